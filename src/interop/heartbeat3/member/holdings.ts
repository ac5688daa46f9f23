/**
 * The groups that a node holds, in Heartbeat's words (rsc_hold). `local`: the groups that prefer
 * that node. `foreign`: those that prefer the other one. Each is a bit.
 */
export type Holdings = number;

export const NONE: Holdings = 0;
export const LOCAL: Holdings = 1;
export const FOREIGN: Holdings = 2;
export const ALL: Holdings = LOCAL | FOREIGN;

const WORDS = ["none", "local", "foreign", "all"];

export const holdingsWord = (held: Holdings): string => WORDS[held] ?? "none";

/** Null: not one of Heartbeat's words. */
export function parseHoldings(word: string | null): Holdings | null {
  const held = word === null ? -1 : WORDS.indexOf(word);
  return held < 0 ? null : held;
}

/** The same groups from the other node's point of view. */
export const mirrored = (held: Holdings): Holdings =>
  ((held & LOCAL) << 1) | ((held & FOREIGN) >> 1);
