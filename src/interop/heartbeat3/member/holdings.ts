/**
 * The groups that a node owns, as a bit mask of Heartbeat's `rsc_hold` values. `local` stands for
 * the groups that prefer that node, and `foreign` for those that prefer its peer.
 */
export type Holdings = number;

export const NONE: Holdings = 0;
export const LOCAL: Holdings = 1;
export const FOREIGN: Holdings = 2;
export const ALL: Holdings = LOCAL | FOREIGN;

const WORDS = ["none", "local", "foreign", "all"];

export const holdingsWord = (held: Holdings): string => WORDS[held] ?? "none";

/** Parses an `rsc_hold` value. Returns null if it is missing or invalid. */
export function parseHoldings(word: string | null): Holdings | null {
  const held = word === null ? -1 : WORDS.indexOf(word);
  return held < 0 ? null : held;
}

/** The same groups from the other node's point of view. */
export const mirrored = (held: Holdings): Holdings =>
  ((held & LOCAL) << 1) | ((held & FOREIGN) >> 1);
