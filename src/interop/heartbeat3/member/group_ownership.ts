/**
 * The resource groups that a node owns, as a bit mask that mirrors the `rsc_hold` field of
 * Heartbeat's messages. `OWNS_GROUPS_PREFERRING_SELF` are the groups that prefer that node, and
 * `OWNS_GROUPS_PREFERRING_PEER` those that prefer its peer.
 */
export type ResourceGroupOwnershipMask = number;

export const OWNS_NO_RESOURCE_GROUPS: ResourceGroupOwnershipMask = 0;
export const OWNS_GROUPS_PREFERRING_SELF: ResourceGroupOwnershipMask = 1;
export const OWNS_GROUPS_PREFERRING_PEER: ResourceGroupOwnershipMask = 2;
export const OWNS_ALL_RESOURCE_GROUPS: ResourceGroupOwnershipMask = OWNS_GROUPS_PREFERRING_SELF |
  OWNS_GROUPS_PREFERRING_PEER;

const RSC_HOLD_VALUES = ["none", "local", "foreign", "all"];

export const formatResourceGroupOwnership = (held: ResourceGroupOwnershipMask): string =>
  RSC_HOLD_VALUES[held] ?? "none";

/** Parses an `rsc_hold` value. Returns null if it is missing or invalid. */
export function parseResourceGroupOwnership(
  value: string | null,
): ResourceGroupOwnershipMask | null {
  const held = value === null ? -1 : RSC_HOLD_VALUES.indexOf(value);
  return held < 0 ? null : held;
}

/**
 * Converts an ownership mask to the other node's point of view: one node's local groups are its
 * peer's foreign groups.
 */
export const ownershipMaskFromOtherNodesView = (
  held: ResourceGroupOwnershipMask,
): ResourceGroupOwnershipMask =>
  ((held & OWNS_GROUPS_PREFERRING_SELF) << 1) | ((held & OWNS_GROUPS_PREFERRING_PEER) >> 1);
