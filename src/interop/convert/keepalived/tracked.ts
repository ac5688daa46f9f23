/**
 * Reads the `track_script`, `track_interface` and similar entries of a keepalived VRRP instance,
 * with the weight of each.
 */
import type { KeepalivedDirective } from "./entry.ts";
import type { KeepalivedHost } from "./host.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";

const KINDS = ["track_interface", "track_script", "track_process", "track_file"] as const;

export interface VrrpTrackedCheck {
  /** The host whose VRRP instance uses this check. */
  readonly host: KeepalivedHost;
  readonly kind: typeof KINDS[number];
  /** The name of the interface, or of the `vrrp_script` or similar block. */
  readonly name: string;
  /**
   * The weight that the entry in `track_script` or a similar block specifies. If null, the weight
   * in the check's own definition applies.
   */
  readonly weight: VrrpTrackPriorityWeight | null;
  /** The setting that makes keepalived ignore this check's weight, if there is one. */
  readonly weightsDisabledBy?: "a sync group" | "priority 255";
  readonly entry: KeepalivedDirective;
}

export interface VrrpTrackPriorityWeight {
  /**
   * The amount by which the check changes the VRRP priority. With 0, a failed check puts the
   * instance into the FAULT state, so that the host gives up its virtual IPs.
   */
  readonly value: number;
  /**
   * True if the weight has keepalived's `reverse` keyword. The keyword inverts the effect: the host
   * is penalized if the check succeeds, not if it fails.
   */
  readonly isReversed: boolean;
}

export const readVrrpTrackedChecks = (
  host: KeepalivedHost,
  blocks: ReadonlyMap<string, readonly KeepalivedDirective[]>,
  reporter: KeepalivedConversionReporter,
): readonly VrrpTrackedCheck[] =>
  KINDS.flatMap((kind) =>
    (blocks.get(kind) ?? []).map((entry): VrrpTrackedCheck => {
      const [word, ...rest] = entry.args;
      const words = word === "weight" ? rest : entry.args;
      const weight = words.length === 0
        ? null
        : readVrrpTrackPriorityWeight(entry, words, reporter);
      return { host, kind, name: entry.keyword, weight, entry };
    })
  );

/**
 * Parses a weight such as `-20` or `2 reverse`. Reports an error and returns null if it is invalid.
 */
export function readVrrpTrackPriorityWeight(
  entry: KeepalivedDirective,
  [text = "", ...rest]: readonly string[],
  reporter: KeepalivedConversionReporter,
): VrrpTrackPriorityWeight | null {
  if (/^[+-]?\d{1,3}$/.test(text) && Math.abs(Number(text)) <= 254) {
    return { value: Number(text), isReversed: rest[0] === "reverse" };
  }
  reporter.refused(entry, `${text || "an empty value"} is not a weight between -253 and 253`);
  return null;
}

/**
 * Returns the numeric value of a keepalived directive, or null if the directive is missing. For an
 * invalid or out-of-range value, it reports an error and returns null.
 */
export function readKeepalivedNumberInRange(
  directives: ReadonlyMap<string, KeepalivedDirective>,
  word: string,
  [min, max]: readonly [number, number],
  reporter: KeepalivedConversionReporter,
): number | null {
  const entry = directives.get(word);
  if (entry === undefined) return null;
  const text = entry.args[0] ?? "";
  const value = Number(text);
  if (/^\d+(\.\d+)?$/.test(text) && value >= min && value <= max) return value;
  reporter.refused(entry, `${text || "an empty value"} is not a number between ${min} and ${max}`);
  return null;
}
