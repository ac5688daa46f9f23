/**
 * The resource groups that a node owns, as a bit mask that mirrors the `rsc_hold` field of
 * Heartbeat's messages. `LOCAL_GROUPS` are the groups that prefer that node, and `FOREIGN_GROUPS`
 * those that prefer its peer.
 */
export type GroupOwnership = number;

export const NO_GROUPS: GroupOwnership = 0;
export const LOCAL_GROUPS: GroupOwnership = 1;
export const FOREIGN_GROUPS: GroupOwnership = 2;
export const LOCAL_AND_FOREIGN_GROUPS: GroupOwnership = LOCAL_GROUPS | FOREIGN_GROUPS;

const RSC_HOLD_VALUES = ["none", "local", "foreign", "all"];

export const formatGroupOwnership = (held: GroupOwnership): string =>
  RSC_HOLD_VALUES[held] ?? "none";

/** Parses an `rsc_hold` value. Returns null if it is missing or invalid. */
export function parseGroupOwnership(value: string | null): GroupOwnership | null {
  const held = value === null ? -1 : RSC_HOLD_VALUES.indexOf(value);
  return held < 0 ? null : held;
}

/**
 * Converts an ownership mask to the other node's point of view: one node's local groups are its
 * peer's foreign groups.
 */
export const swapLocalAndForeignGroups = (held: GroupOwnership): GroupOwnership =>
  ((held & LOCAL_GROUPS) << 1) | ((held & FOREIGN_GROUPS) >> 1);
