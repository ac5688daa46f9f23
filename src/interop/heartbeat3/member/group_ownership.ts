/**
 * A bit mask of the resource groups that a node owns. It corresponds to the `rsc_hold` field in
 * Heartbeat's messages. One bit stands for all groups that prefer this node, and the other for all
 * groups that prefer its peer.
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
 * Converts a mask of owned resource groups to the peer's point of view, by swapping its two bits.
 * The groups that prefer this node are, for the peer, the groups that prefer the other node.
 */
export const ownershipMaskFromOtherNodesView = (
  held: ResourceGroupOwnershipMask,
): ResourceGroupOwnershipMask =>
  ((held & OWNS_GROUPS_PREFERRING_SELF) << 1) | ((held & OWNS_GROUPS_PREFERRING_PEER) >> 1);
