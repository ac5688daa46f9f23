/** Resolves the addresses of health checks, and finds checks that can never pass or never run. */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import {
  checkKindOf,
  type ClusterConfig,
  healthCheckEndpoint,
  isIpAddressAgent,
  unitsOf,
} from "../../model/mod.ts";
import { NAMED_HOST } from "../schema/check_schema.ts";
import { ipAddressesAddedByResource } from "./addresses.ts";
import type { ConfigValidationContext } from "./checking.ts";

/** Replaces each `[NAME]` in a check with the first address of that virtual IP. */
export function resolveNamedHosts(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): ClusterConfig {
  const addresses = new Map<string, string>(config.resources.flatMap((one, index) => {
    const address = ipAddressesAddedByResource(one, index)[0]?.address;
    // A URL cannot contain the interface of a link-local address.
    if (address === undefined || address.includes("%")) return [];
    return [[one.id, address.includes(":") ? `[${address}]` : address]];
  }));
  const resources = config.resources.map((resource, index) => {
    const { id, check } = resource;
    if (check === undefined) return resource;
    const kind = checkKindOf(check);
    const target = check[kind];
    if (typeof target !== "string") return resource;
    const name = NAMED_HOST.exec(target)?.[1];
    if (name === undefined) return resource;
    const address = addresses.get(name);
    if (address === undefined) {
      checking.error(
        ["resource", index, "check", kind],
        `Cannot use [${name}] in the check of ${id}: no virtual IP with a global address has ` +
          `that name${formatSpellingSuggestion(name, [...addresses.keys()])}`,
      );
    }
    return { ...resource, check: { ...check, [kind]: target.replace(NAMED_HOST, address ?? "") } };
  });
  return { ...config, resources };
}

export function validateHealthCheckConfigs(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): void {
  for (const { name, members, clone } of unitsOf(config)) {
    for (const [position, resource] of members.entries()) {
      const { id, agent, check } = resource;
      if (check === undefined) continue;
      const index = config.resources.indexOf(resource);
      const path = ["resource", index, "check"];
      if (check.role !== undefined && clone?.meta.promotable !== true) {
        checking.error(
          [...path, "role"],
          `Cannot use role in the check of ${id}: ${id} is not in a promotable clone`,
        );
      }
      if (!isIpAddressAgent(agent)) continue;
      const service =
        members.slice(position + 1).find((each) => !isIpAddressAgent(each.agent))?.id ??
          config.orders.find(({ first }) => first === id || first === name)?.then;
      if (service === undefined) continue;
      const host = healthCheckEndpoint(check)?.host ?? "";
      const testsThisNode = /^(127\.|localhost$|::1$)/.test(host) ||
        ipAddressesAddedByResource(resource, index).some(({ address }) => address === host);
      if (!testsThisNode) continue;
      const advice = `${service} starts only after this check has passed; move the check to the ` +
        "resource that serves the port";
      const mayBeServed =
        members.slice(0, position).some((each) => !isIpAddressAgent(each.agent)) ||
        !members.some((each) => each.id === service);
      if (mayBeServed) checking.warning(path, `The check of ${id} may never pass: ${advice}`);
      else checking.error(path, `Cannot use the check of virtual IP ${id}: ${advice}`);
    }
  }
}
