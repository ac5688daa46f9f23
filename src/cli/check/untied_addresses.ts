/** Notes a virtual IP on which a stateless server listens, but which does not follow any service. */
import { ipAddressesAddedByResource } from "../../config/mod.ts";
import { findUnitPortsLazily } from "../../host/mod.ts";
import {
  type ClusterConfig,
  companionsOf,
  isIpAddressAgent,
  namesOfUnit,
  type ResourceConfig,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

/**
 * These lines are no warnings, because the address may have another purpose, and a server on the
 * wildcard address listens on it all the same.
 */
export async function adviseOnUntiedAddresses(
  config: ClusterConfig,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly string[]> {
  const untied = unitsOf(config).filter((unit) => isUntied(unit, config))
    .flatMap(({ members }) => members)
    .flatMap((one) => addressesOf(one, config).map((address) => ({ id: one.id, address })));
  if (untied.length === 0) return [];
  const lines: string[] = [];
  for (const { agent, stateless } of config.resources) {
    if (!stateless || agent.class !== "systemd") continue;
    const sockets = await findUnitPortsLazily(agent.type, runTool);
    const bound = sockets.ok ? sockets.value.map(({ address }) => address) : [];
    for (const { id, address } of untied) {
      const wildcard = address.includes(":") ? "::" : "0.0.0.0";
      if (!bound.includes(address) && !bound.includes(wildcard)) continue;
      lines.push(
        `The virtual IP ${id} is tied to no service, so it stays on a node on which ` +
          `${agent.type} has failed. If clients reach ${agent.type} on it, run: hb service add ` +
          `--vip ${address} --service ${agent.type} --stateless`,
      );
    }
  }
  return lines;
}

const addressesOf = (resource: ResourceConfig, { resources }: ClusterConfig): readonly string[] =>
  ipAddressesAddedByResource(resource, resources.indexOf(resource)).map(({ address }) => address);

/** A location rule counts as a tie, because it may follow the attribute of a check. */
function isUntied(unit: Unit, config: ClusterConfig): boolean {
  const names = companionsOf(config, namesOfUnit(unit));
  return unit.clone === null &&
    config.resources.every(({ id, agent }) => !names.has(id) || isIpAddressAgent(agent)) &&
    !config.locations.some(({ resource, where }) => names.has(resource) && where.kind === "rule");
}
