/**
 * A *site* is a group with its addresses, its own applications and its check. A resource has only one
 * group, so a site *uses* a stateless service of another group, such as a shared nginx. That tie ranks
 * the nodes as a membership does, but `hb stop` of the site does not stop the service.
 */
import {
  addConfigObject,
  composeTomlEdits,
  configuredVipAddresses,
  insertTomlItem,
  listConfigObjects,
} from "../../config/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  INFINITY,
  isIpAddressAgent,
  type ResourceConfig,
  serviceKindOf,
  statelessClonesOf,
  statelessUseId,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import { unwrapOrAbort } from "../ssh/failure.ts";
import { healthCheckEndpointOnVirtualIp } from "./services.ts";

export const unitOf = (config: ClusterConfig, id: string): Unit =>
  unitsOf(config).find(({ members }) => members.some((one) => one.id === id))!;

export const addressesOf = ({ members }: Unit): readonly ResourceConfig[] =>
  members.filter(({ agent }) => isIpAddressAgent(agent));

export const hasOnlyAddresses = (unit: Unit): boolean =>
  unit.clone === null && addressesOf(unit).length === unit.members.length;

/** The group whose member the service is, or else the service's own unit. */
export const homeOf = (config: ClusterConfig, { id }: ResourceConfig): Unit =>
  unitsOf(config).find(({ name }) => statelessClonesOf(config, name).some(({ of }) => of === id)) ??
    unitOf(config, id);

/** The unit's own services, and those that it is tied to. */
export const servicesOf = (config: ClusterConfig, unit: string): readonly ResourceConfig[] =>
  colocatedUnits(config, [unit], "primaries", ({ score }) => score >= INFINITY)
    .flatMap(({ members }) => members).filter(({ agent }) => !isIpAddressAgent(agent));

/** The service that accepts the clients, if its check or its name shows that. */
export function serverAmong(
  services: readonly ResourceConfig[],
  config: ClusterConfig,
): ResourceConfig | undefined {
  const vips = [...configuredVipAddresses(config)];
  return services.find((one) => healthCheckEndpointOnVirtualIp(one, vips) !== null) ??
    services.find(({ agent }) => ["web", "proxy", "dns"].includes(serviceKindOf(agent.type) ?? ""));
}

/**
 * The units that an address without ties needs for a stateless service. They include its group if that
 * has a single instance, because the service may need it on its own node.
 */
export function unitsToUse(config: ClusterConfig, service: ResourceConfig): readonly Unit[] {
  const home = homeOf(config, service);
  const hasSingleInstance = home.clone === null && !hasOnlyAddresses(home);
  return [unitOf(config, service.id), ...hasSingleInstance ? [home] : []];
}

/** Ties the site to each unit. Only a group has the key `uses`, and only for a stateless resource. */
export function tieSite(text: string, site: string, units: readonly Unit[]): string {
  const objects = listConfigObjects(text);
  const written = objects.map(({ name }) => name);
  const isGroup = objects.some(({ kind, name }) => kind === "group" && name === site);
  const edits = units.flatMap(({ name, clone, isGroup: hasMembers }) => {
    if (isGroup && clone && !hasMembers) return [insertTomlItem(["group", site, "uses"], clone.of)];
    // The file does not name a clone that `stateless = true` generates.
    const primary = written.includes(name) ? name : clone?.of ?? name;
    return [
      addConfigObject("colocation", {
        ...clone && { name: statelessUseId(site, clone.of) },
        resource: site,
        with: primary,
        influence: false,
      }),
      addConfigObject("order", { first: primary, then: site, kind: "optional" }),
    ];
  });
  return unwrapOrAbort(composeTomlEdits(edits)(text));
}
