/** Branded string types, so that the compiler rejects a node name in place of a resource ID. */

declare const brand: unique symbol;

/** A node's name, as `uname -n` gives it (ha.cf: `node`). */
export type NodeName = string & { readonly [brand]: "NodeName" };

/** A resource's name in cluster.toml, unique in the cluster. */
export type ResourceId = string & { readonly [brand]: "ResourceId" };

/** The name of a group, a clone or a standalone resource. */
export type UnitName = string & { readonly [brand]: "UnitName" };

/** A link's name in status and logs: its kind and interface, e.g. `ucast:eth1`. */
export type LinkName = string & { readonly [brand]: "LinkName" };

/** A fence device's name in cluster.toml. */
export type FenceDeviceName = string & { readonly [brand]: "FenceDeviceName" };

/** The name of a ping node or ping group. The default is its address. */
export type PingNodeName = string & { readonly [brand]: "PingName" };

export const asNodeName = (text: string): NodeName => text as NodeName;
export const asResourceId = (text: string): ResourceId => text as ResourceId;
export const asUnitName = (text: string): UnitName => text as UnitName;
export const asLinkName = (text: string): LinkName => text as LinkName;
export const asFenceDeviceName = (text: string): FenceDeviceName => text as FenceDeviceName;
export const asPingNodeName = (text: string): PingNodeName => text as PingNodeName;

const INSTANCE_SUFFIX = /:(\d+)$/;

/** Removes a clone instance suffix: `rsc:2` becomes `rsc`. */
export const stripInstanceSuffix = (id: string): string =>
  id.includes(":") ? id.replace(INSTANCE_SUFFIX, "") : id;

/** Returns the number of a clone instance, or undefined if the id has none: `2` for `rsc:2`. */
export const cloneInstanceNumberOf = (id: string): string | undefined =>
  INSTANCE_SUFFIX.exec(id)?.[1];

/**
 * Returns the name of the transient node attribute that marks a virtual IP's interface as
 * disconnected. Its value is "out" while the interface cannot reach any client, for example after
 * it loses its carrier.
 */
export const carrierLossAttributeName = (address: ResourceId): string => `cable-${address}`;

/**
 * Returns the name of the transient node attribute that marks a lost default route on a virtual
 * IP's interface. Its value is then "out". A lost carrier has a separate attribute, for which a
 * location rule may ban the node. That ban would be wrong here, because the node can still serve
 * its own subnet.
 */
const routeAttribute = (address: ResourceId): string => `route-${address}`;

/**
 * A transient node attribute for fence races: no client can reach one of the node's virtual IPs. It
 * is set immediately, whereas the active node delays the attributes that affect placement.
 */
export const UNPLUGGED_ATTRIBUTE = "hb-unplugged";

export const isVipConnectivityAttribute = (name: string): boolean => /^(cable|route)-/.test(name);

/**
 * The levels of a virtual IP's network connectivity on a node, from best to worst: all clients,
 * only the local subnet, or none.
 */
export const VIP_CONNECTIVITY_LEVELS = ["full", "subnet", "none"] as const;
export type VirtualIpConnectivity = typeof VIP_CONNECTIVITY_LEVELS[number];

/** True if no client can reach one of the virtual IPs on the node with these attributes. */
export const hasCarrierLoss = (attributes: Readonly<Record<string, string>>): boolean =>
  Object.entries(attributes).some(([name, value]) => name.startsWith("cable-") && value === "out");

export function virtualIpConnectivityOf(
  address: ResourceId,
  attributes: Readonly<Record<string, string>>,
): VirtualIpConnectivity {
  if (attributes[carrierLossAttributeName(address)] === "out") return "none";
  return attributes[routeAttribute(address)] === "out" ? "subnet" : "full";
}

/**
 * Returns the node attribute updates that record which clients this node can reach on a virtual
 * IP's interface. A null value deletes the attribute.
 */
export const vipConnectivityAttributeUpdates = (
  address: ResourceId,
  connectivity: VirtualIpConnectivity,
): readonly { readonly name: string; readonly value: string | null }[] => [
  { name: routeAttribute(address), value: connectivity === "subnet" ? "out" : null },
  { name: carrierLossAttributeName(address), value: connectivity === "none" ? "out" : null },
];

/**
 * The text for each kind of connectivity loss. Each text completes a message that begins with "the
 * network interface …".
 */
export const VIP_CONNECTIVITY_LOSS_TEXTS = {
  subnet: "has lost its default route",
  none: "has no carrier or has lost the host's address",
} as const;

/**
 * Returns the configured spelling of a node name that was typed in any case, or else `typed`. The
 * result is unambiguous, because two nodes' names must differ in more than case.
 */
export const spellNodeName = (
  typed: string,
  nodes: readonly { readonly name: string }[],
): NodeName =>
  (nodes.find(({ name }) => name.toLowerCase() === typed.toLowerCase())?.name ?? typed) as NodeName;

/** Compares names in natural order, ignoring case, so that node2 precedes node10. */
export function compareNames(one: string, other: string): number {
  const ours = one.toLowerCase().match(PARTS) ?? [];
  const theirs = other.toLowerCase().match(PARTS) ?? [];
  for (let at = 0; at < Math.min(ours.length, theirs.length); at++) {
    const order = compareParts(ours[at] as string, theirs[at] as string);
    if (order !== 0) return order;
  }
  return ours.length - theirs.length;
}

const PARTS = /\d+|\D/g;

function compareParts(one: string, other: string): number {
  const numbers = /^\d/.test(one) && /^\d/.test(other);
  if (numbers) return Number(one) - Number(other);
  return one === other ? 0 : one < other ? -1 : 1;
}
