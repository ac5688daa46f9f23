/**
 * Time limits for the runtime settings standby, maintenance and ban. A limit is stored separately
 * from its setting, so that older hb versions can still read the setting. Those versions replicate
 * the limit, but do not enforce it.
 */
import {
  type Millis,
  type NodeName,
  type RuntimeSettingsByKey,
  type WallTime,
  withRuntimeSetting,
} from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

/** A runtime setting (standby, maintenance or ban) that is in effect and has a time limit. */
export interface TimeLimitedSetting {
  readonly kind: "standby" | "maintenance" | "ban";
  /** The affected node. Null for cluster maintenance and for a ban. */
  readonly node: NodeName | null;
  /** The key under which the runtime setting is stored. */
  readonly key: string;
  /** The expiry time, on the wall clock of the node that accepted the command (`by`). */
  readonly until: WallTime;
  readonly length: Millis;
  /** The node that accepted the command. */
  readonly by: NodeName;
  /** The runtime setting's version number, which changes whenever the setting is written. */
  readonly counter: number;
}

export const standbySettingKey = (node: NodeName): string =>
  RUNTIME_SETTING_KINDS.standby.keyOf([node]);
export const maintenanceSettingKey = (node: NodeName | null): string =>
  node === null
    ? RUNTIME_SETTING_KINDS.maintenance.keyOf([])
    : RUNTIME_SETTING_KINDS.nodeMaintenance.keyOf([node]);

/**
 * Makes the runtime setting `key` expire after `length`. A null `length` removes its time limit.
 */
export const setSettingTimeLimit: RuntimeSettingUpdater<[key: string, length: Millis | null]> = (
  settings,
  key,
  length,
  ...now
) => {
  const value = settings[key]?.value ?? null;
  if (value === null || length === null) {
    return RUNTIME_SETTING_KINDS.lifetime.change(settings, [key], null, ...now);
  }
  const [by, seconds] = now;
  // The node that last wrote a setting is responsible for removing it when its time limit passes.
  // Write the setting again, so that this node becomes responsible.
  const rewritten = withRuntimeSetting(settings, key, value, by, seconds);
  const of = rewritten[key]?.stamp.counter ?? 0;
  const until = Math.round(seconds * 1000) + length;
  return RUNTIME_SETTING_KINDS.lifetime.write(rewritten, [key], { until, length, of }, ...now);
};

/**
 * Returns the runtime settings that are in effect and have a time limit. A limit is ignored if the
 * setting was written again after the limit was set.
 */
export const timeLimitedSettingsIn = (
  settings: RuntimeSettingsByKey,
): readonly TimeLimitedSetting[] =>
  RUNTIME_SETTING_KINDS.lifetime.entriesIn(settings).flatMap(
    ({ names: [key], value, stamp: { by } }) => {
      const override = settings[key];
      if (value === "over" || override === undefined || override.value === null) return [];
      const { stamp } = override;
      if (stamp.counter !== value.of || stamp.by !== by) return [];
      const { until, length } = value;
      const [kind, node = null] = key.split("/") as [TimeLimitedSetting["kind"], NodeName?];
      return [{
        kind,
        node: kind === "ban" ? null : node,
        key,
        until,
        length,
        by,
        counter: stamp.counter,
      }];
    },
  );

/** Removes a runtime setting whose time limit has passed, and marks the limit as expired. */
export const removeExpiredRuntimeSetting: RuntimeSettingUpdater<[key: string]> = (
  settings,
  key,
  ...now
) =>
  RUNTIME_SETTING_KINDS.lifetime.write(
    withRuntimeSetting(settings, key, null, ...now),
    [key],
    "over",
    ...now,
  );
