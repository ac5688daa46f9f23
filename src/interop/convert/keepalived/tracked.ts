/** What an instance tracks: the thing, and what its failure does to the priority. */
import type { Entry } from "./entry.ts";
import type { Host } from "./host.ts";
import type { Judge } from "./judge.ts";

const KINDS = ["track_interface", "track_script", "track_process", "track_file"] as const;

export interface Tracked {
  /** Whose instance tracks it. */
  readonly host: Host;
  readonly kind: typeof KINDS[number];
  /** An interface, or what a `vrrp_script` and the like is called. */
  readonly name: string;
  /** Null: what the script or process says for itself. */
  readonly weight: Weight | null;
  /** The reason why keepalived does not apply a weight here. */
  readonly weightsDisabledBy?: "a sync group" | "priority 255";
  readonly entry: Entry;
}

export interface Weight {
  /** 0: a failure is a FAULT, and the instance leaves the host. */
  readonly value: number;
  /** It is the success that counts against the host. */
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

/** Reads `-20`, `2 reverse`. Null where it is neither, which is told. */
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

/** A number that keepalived would take; null where nothing is said, or none, which is told. */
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
