/**
 * The saved state as a file's text, and back; what has another form is refused, never trusted.
 *
 *     { "format": 1, "boot": …, "epoch": …, … }
 *
 * How versions of hb read each other's files:
 *
 * - `format` stands first, so that it is found even in a file that is damaged further on.
 * - It rises only where an older hb could misread the file, e.g. for a new word in a list of words.
 * - A new field raises nothing: it has a default for older files, and an older hb passes it over.
 * - `readableFrom`, in formats above 1, is the oldest format whose readers may read the file. They
 *   take what they know. Where it is missing they are those of `format` itself.
 * - A newer hb's file is kept beside (`state.json.format2`), for what this hb saves takes its place.
 * - Each format stays readable for ever; `tests/unit/daemon/saved/` has a file of each.
 */
import * as v from "valibot";
import { ok, printableJson, refuse, type Result } from "../../base/mod.ts";
import { MAX_SAVED_EPOCH, MAX_SAVED_STAMP, WHOLE } from "../../model/mod.ts";
import { SAVED_STATE, type SavedState } from "../../engine/node/mod.ts";

export const FORMAT = 1;

/** Nothing that `readSavedState` would refuse, however far the cluster has counted meanwhile. */
export function printSavedState(state: SavedState): string {
  const believable: SavedState = {
    ...state,
    epoch: Math.min(state.epoch, MAX_SAVED_EPOCH),
    settings: entriesUpTo(MAX_SAVED_STAMP, state.settings, ({ stamp }) => stamp.counter),
    cleaned: entriesUpTo(MAX_SAVED_STAMP, state.cleaned, (counter) => counter),
  };
  return `${printableJson({ format: FORMAT, ...believable }, 1)}\n`;
}

const entriesUpTo = <Value>(
  most: number,
  entries: Readonly<Record<string, Value>>,
  counterOf: (value: Value) => number,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(Object.entries(entries).filter(([, value]) => counterOf(value) <= most));

/** The format of a text that a newer hb wrote; null: none did. */
export function newerFormat(text: string): number | null {
  const format = Number(/^\s*\{\s*"format"\s*:\s*(\d{1,6})\s*[,}]/.exec(text)?.[1] ?? 0);
  return format > FORMAT ? format : null;
}

/** The problem is the rest of a sentence about the file. */
export function readSavedState(text: string): Result<SavedState, string> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    return refuse((error as Error).message);
  }
  const header = v.safeParse(HEADER, json);
  if (!header.success) return refuse(explain(header.issues));
  const { format, readableFrom = format } = header.output;
  if (readableFrom > FORMAT) {
    return refuse(
      `a newer version of hb wrote it in format ${format}; this version supports formats up ` +
        `to ${FORMAT}`,
    );
  }
  const read = v.safeParse(SAVED_STATE, json);
  return read.success ? ok(read.output) : refuse(explain(read.issues));
}

const explain = ([issue]: readonly [v.BaseIssue<unknown>, ...unknown[]]): string =>
  `${v.getDotPath(issue) ?? "top level"}: ${issue.message}`;

const HEADER = v.object({
  format: v.pipe(WHOLE, v.minValue(1)),
  readableFrom: v.optional(v.pipe(WHOLE, v.minValue(1))),
});
