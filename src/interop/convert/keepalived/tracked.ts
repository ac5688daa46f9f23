/** Reads the checks that an instance tracks, and the weight of each. */
import type { Entry } from "./entry.ts";
import type { Host } from "./host.ts";
import type { Judge } from "./judge.ts";

const KINDS = ["track_interface", "track_script", "track_process", "track_file"] as const;

export interface Tracked {
  /** The host whose instance tracks the check. */
  readonly host: Host;
  readonly kind: typeof KINDS[number];
  /** The name of the interface, or of the `vrrp_script` or similar block. */
  readonly name: string;
  /** The weight on the tracking line. If null, the weight in the check's definition applies. */
  readonly weight: Weight | null;
  /** The reason why keepalived does not apply a weight here. */
  readonly weightsDisabledBy?: "a sync group" | "priority 255";
  readonly entry: Entry;
}

export interface Weight {
  /**
   * The priority adjustment. With 0, a failure puts the instance into the FAULT state, so that it
   * leaves the host.
   */
  readonly value: number;
  /** True for `reverse`: a successful check counts against the host. */
  readonly isReversed: boolean;
}

export const trackedIn = (
  host: Host,
  blocks: ReadonlyMap<string, readonly Entry[]>,
  judge: Judge,
): readonly Tracked[] =>
  KINDS.flatMap((kind) =>
    (blocks.get(kind) ?? []).map((entry): Tracked => {
      const [word, ...rest] = entry.args;
      const words = word === "weight" ? rest : entry.args;
      const weight = words.length === 0 ? null : readWeight(entry, words, judge);
      return { host, kind, name: entry.keyword, weight, entry };
    })
  );

/**
 * Parses a weight such as `-20` or `2 reverse`. Reports an error and returns null if it is invalid.
 */
export function readWeight(
  entry: Entry,
  [text = "", ...rest]: readonly string[],
  judge: Judge,
): Weight | null {
  if (/^[+-]?\d{1,3}$/.test(text) && Math.abs(Number(text)) <= 254) {
    return { value: Number(text), isReversed: rest[0] === "reverse" };
  }
  judge.refused(entry, `${text || "an empty value"} is not a weight between -253 and 253`);
  return null;
}

/**
 * Returns the numeric value of a directive. Null if the directive is missing, or if it is invalid
 * or out of range, which is reported.
 */
export function numberOf(
  said: ReadonlyMap<string, Entry>,
  word: string,
  [least, most]: readonly [number, number],
  judge: Judge,
): number | null {
  const entry = said.get(word);
  if (entry === undefined) return null;
  const text = entry.args[0] ?? "";
  const value = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && value >= least && value <= most) return value;
  judge.refused(entry, `${text || "an empty value"} is not a number between ${least} and ${most}`);
  return null;
}
