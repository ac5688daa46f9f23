/**
 * Serializes and validates the saved state.
 *
 *     { "format": 1, "boot": …, "epoch": …, … }
 *
 * Compatibility between versions:
 *
 * - `format` comes first, so that it can be found even if the rest of the file is damaged.
 * - It rises only if an older hb could misread the file, for example after a new enum value.
 * - A new field needs no new format: it has a default for older files, and an older hb ignores it.
 * - In formats above 1, `readableFrom` is the oldest format whose readers may use the fields that
 *   they know. It defaults to `format`.
 * - A newer hb's file is preserved (`state.json.format2`), because this version overwrites the
 *   original.
 * - Every format stays readable forever; `tests/unit/daemon/saved/` has a file of each.
 */
import * as v from "valibot";
import { ok, refuse, type Result, toEscapedJson } from "../../base/mod.ts";
import {
  MAX_SAVED_EPOCH,
  MAX_SAVED_LOGICAL_TIMESTAMP,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import { SAVED_STATE_SCHEMA, type SavedState } from "../../engine/node/mod.ts";

export const SAVED_STATE_FORMAT = 1;

/**
 * Serializes the state so that `readSavedState` always accepts it. An epoch above its limit is
 * clamped, and entries whose logical timestamp is above its limit are dropped.
 */
export function serializeSavedState(state: SavedState): string {
  const bounded: SavedState = {
    ...state,
    epoch: Math.min(state.epoch, MAX_SAVED_EPOCH),
    settings: entriesUpTo(
      MAX_SAVED_LOGICAL_TIMESTAMP,
      state.settings,
      ({ stamp }) => stamp.counter,
    ),
    cleaned: entriesUpTo(MAX_SAVED_LOGICAL_TIMESTAMP, state.cleaned, (counter) => counter),
  };
  return `${toEscapedJson({ format: SAVED_STATE_FORMAT, ...bounded }, 1)}\n`;
}

const entriesUpTo = <Value>(
  max: number,
  entries: Readonly<Record<string, Value>>,
  counterOf: (value: Value) => number,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(Object.entries(entries).filter(([, value]) => counterOf(value) <= max));

/** Returns the file's format if it is newer than this version's, or else null. */
export function stateFormatVersionIfNewer(text: string): number | null {
  const format = Number(/^\s*\{\s*"format"\s*:\s*(\d{1,6})\s*[,}]/.exec(text)?.[1] ?? 0);
  return format > SAVED_STATE_FORMAT ? format : null;
}

/** Parses and validates the saved state. On failure, returns the reason. */
export function readSavedState(text: string): Result<SavedState, string> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    return refuse((error as Error).message);
  }
  const header = v.safeParse(HEADER_SCHEMA, json);
  if (!header.success) return refuse(explain(header.issues));
  const { format, readableFrom = format } = header.output;
  if (readableFrom > SAVED_STATE_FORMAT) {
    return refuse(
      `a newer version of hb wrote it in format ${format}; this version supports formats up ` +
        `to ${SAVED_STATE_FORMAT}`,
    );
  }
  const read = v.safeParse(SAVED_STATE_SCHEMA, json);
  return read.success ? ok(read.output) : refuse(explain(read.issues));
}

const explain = ([issue]: readonly [v.BaseIssue<unknown>, ...unknown[]]): string =>
  `${v.getDotPath(issue) ?? "top level"}: ${issue.message}`;

const HEADER_SCHEMA = v.object({
  format: v.pipe(WHOLE_NUMBER_SCHEMA, v.minValue(1)),
  readableFrom: v.optional(v.pipe(WHOLE_NUMBER_SCHEMA, v.minValue(1))),
});
