/**
 * The runtime settings: a map that is replicated to all nodes. For each key, the latest write wins.
 * Merging is commutative, associative and idempotent, so the nodes converge even if messages are
 * reordered or duplicated.
 */
import * as v from "valibot";
import { jsonByteLength, MAX_LOGICAL_TIMESTAMP, MAX_SETTINGS_BYTES } from "../config/bounds.ts";
import type { NodeName } from "../names.ts";
import {
  castSchemaType,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  wholeNumberSchemaUpTo,
} from "../schema.ts";

/**
 * Builds the schema of one runtime setting from the schemas of its fields. The field schemas are
 * parameters because settings on disk are read without a length limit.
 * `dropInvalidOrExcessSettings` later removes those that are too long.
 */
export const buildRuntimeSettingSchema = (
  text: v.GenericSchema<unknown, string>,
  name: v.GenericSchema<unknown, string>,
  counter: v.GenericSchema<unknown, number>,
) =>
  v.object({
    /** Null if the setting was removed (a tombstone). */
    value: v.nullable(text),
    stamp: v.object({
      /**
       * The setting's version, from a hybrid logical clock. A node that writes a setting uses the
       * highest version that it knows plus one. If its wall-clock time in seconds is higher, it
       * uses that time instead.
       */
      counter,
      by: castSchemaType<NodeName>(name),
    }),
    /**
     * The user whose command wrote the setting. Absent if the user is unknown, or if hb wrote the
     * setting itself.
     */
    user: v.optional(name),
  });
const SETTING = buildRuntimeSettingSchema(
  LENGTH_LIMITED_TEXT_SCHEMA,
  LENGTH_LIMITED_NAME_SCHEMA,
  wholeNumberSchemaUpTo(MAX_LOGICAL_TIMESTAMP),
);
export interface RuntimeSetting extends Infer<typeof SETTING> {}
export type SettingLogicalTimestamp = RuntimeSetting["stamp"];

/**
 * The runtime settings by key, such as `standby/NODE`. `engine/settings/setting_kinds.ts` lists the
 * kinds of settings that this version of hb supports.
 */
export const SETTINGS_SCHEMA = nameKeyedRecordSchema(SETTING);
export type RuntimeSettingsByKey = Infer<typeof SETTINGS_SCHEMA>;

const compareStamps = (one: SettingLogicalTimestamp, other: SettingLogicalTimestamp): number =>
  one.counter - other.counter || (one.by < other.by ? -1 : one.by > other.by ? 1 : 0);

/** Keeps the later entry of each key. Returns `mine` itself if `theirs` has nothing newer. */
export function mergeRuntimeSettings(
  mine: RuntimeSettingsByKey,
  theirs: RuntimeSettingsByKey,
): RuntimeSettingsByKey {
  const newer = Object.entries(theirs).filter(([key, setting]) => {
    const known = mine[key];
    return known === undefined || compareStamps(setting.stamp, known.stamp) > 0;
  });
  return newer.length === 0 ? mine : { ...mine, ...Object.fromEntries(newer) };
}

/** Records `user` as the author of every setting in `mine` that differs from `before`. */
export function recordSettingsAuthor(
  mine: RuntimeSettingsByKey,
  before: RuntimeSettingsByKey,
  user: string,
): RuntimeSettingsByKey {
  if (mine === before) return mine;
  const signed = Object.entries(mine).map(([key, setting]) =>
    [key, setting === before[key] ? setting : { ...setting, user }] as const
  );
  return Object.fromEntries(signed);
}

/**
 * Returns a copy of the settings with `key` set to `value` by the node `by`. The new entry gets the
 * highest logical timestamp, so it wins a merge with the existing entries.
 */
export function withRuntimeSetting(
  mine: RuntimeSettingsByKey,
  key: string,
  value: string | null,
  by: NodeName,
  wallSeconds: number,
): RuntimeSettingsByKey {
  const highest = Object.values(mine).reduce((top, { stamp }) => Math.max(top, stamp.counter), 0);
  const counter = Math.min(MAX_LOGICAL_TIMESTAMP, Math.max(highest + 1, Math.floor(wallSeconds)));
  return { ...mine, [key]: { value, stamp: { counter, by } } };
}

/** Returns an error message if the settings exceed the size limit, otherwise null. */
export function errorIfRuntimeSettingsTooLarge(settings: RuntimeSettingsByKey): string | null {
  const bytes = jsonByteLength(settings);
  return bytes <= MAX_SETTINGS_BYTES
    ? null
    : `runtime settings would use ${bytes} bytes; the limit is ${MAX_SETTINGS_BYTES}`;
}

/**
 * Removes the saved runtime settings that peers would reject as invalid. If the rest exceed the
 * size limit, the oldest are removed too.
 */
export function dropInvalidOrExcessSettings(saved: RuntimeSettingsByKey): RuntimeSettingsByKey {
  const entries = Object.entries(saved).filter(isValidOnWire);
  let bytes = 0;
  return Object.fromEntries(
    entries.toSorted(([, one], [, other]) => compareStamps(other.stamp, one.stamp))
      .filter(([key, setting]) =>
        (bytes += jsonByteLength({ [key]: setting })) <= MAX_SETTINGS_BYTES
      ),
  );
}

/**
 * True if the setting satisfies the schema for network messages. Peers reject a whole message if it
 * contains one invalid setting.
 */
const isValidOnWire = ([key, setting]: readonly [string, RuntimeSetting]): boolean =>
  v.is(SETTINGS_SCHEMA, { [key]: setting });
