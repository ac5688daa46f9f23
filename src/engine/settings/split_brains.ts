/**
 * Records the split brains that no administrator has acknowledged yet.
 *
 * The records are stored as runtime settings, so they survive restarts and a change of DC. Every
 * node saves and forwards these settings, even a node with an older hb version.
 */
import {
  errorIfRuntimeSettingsTooLarge,
  type Millis,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { RuntimeSettingUpdater } from "./setting_kind.ts";
import {
  RUNTIME_SETTING_KINDS,
  RUNTIME_SETTING_WILDCARD,
  type SplitBrainRecord,
} from "./setting_kinds.ts";

export interface UnitSplitBrainRecord extends SplitBrainRecord {
  /**
   * The affected resource, group or clone. Null in the overflow record, which covers all further
   * split brains once `MAX_RECORDS` records exist.
   */
  readonly unit: string | null;
}

/**
 * The maximum number of separate split-brain records. Each record is a runtime setting, and nodes
 * send all runtime settings in their reports. A split brain of 1,000 resources must therefore not
 * add 1,000 records.
 */
const MAX_RECORDS = 16;
/**
 * The maximum number of nodes in a split-brain record. The record is stored as a runtime setting,
 * whose length is limited.
 */
const MAX_NODES = 8;
/**
 * Two split-brain records count as one incident if they are at most this far apart. This allows for
 * two DCs with slightly different clocks that record the same incident.
 */
const CLOCK_TOLERANCE: Millis = 2000;

export const unacknowledgedSplitBrainsIn = (
  settings: RuntimeSettingsByKey,
): readonly UnitSplitBrainRecord[] =>
  RUNTIME_SETTING_KINDS.splitBrain.entriesIn(settings)
    .map(({ names: [unit], value }) => ({
      unit: unit === RUNTIME_SETTING_WILDCARD ? null : unit,
      ...value,
    }));

/** Adds split brains to the runtime settings, or updates those that are already recorded. */
export const recordSplitBrains: RuntimeSettingUpdater<
  [incidents: ReadonlyMap<string, Omit<SplitBrainRecord, "count">>]
> = (settings, incidents, ...now) => {
  const names = new Set(Object.keys(RUNTIME_SETTING_KINDS.splitBrain.valuesIn(settings)));
  const records = new Map<string, SplitBrainRecord>();
  for (const [unit, incident] of incidents) {
    const name = names.has(unit) || names.size < MAX_RECORDS ? unit : RUNTIME_SETTING_WILDCARD;
    names.add(name);
    const last = RUNTIME_SETTING_KINDS.splitBrain.valueIn(settings, name);
    const isNew = last === null || incident.began > last.began + last.duration + CLOCK_TOLERANCE;
    records.set(name, {
      began: isNew ? incident.began : Math.min(last.began, incident.began),
      duration: isNew ? incident.duration : Math.max(last.duration, incident.duration),
      nodes: incident.nodes.slice(0, MAX_NODES),
      count: (last?.count ?? 0) + (isNew ? 1 : 0),
    });
  }
  const written = [...records].reduce(
    (all, [name, record]) => RUNTIME_SETTING_KINDS.splitBrain.change(all, [name], record, ...now),
    settings,
  );
  return errorIfRuntimeSettingsTooLarge(written) === null ? written : settings;
};

/**
 * Removes the split-brain record of the named resource, group or clone. Removes all records if
 * `unit` is null.
 */
export const acknowledgeSplitBrains: RuntimeSettingUpdater<[unit: string | null]> = (
  settings,
  unit,
  ...now
) =>
  RUNTIME_SETTING_KINDS.splitBrain.entriesIn(settings).filter(({ names: [name] }) =>
    name === (unit ?? name)
  )
    .reduce(
      (all, { names }) => RUNTIME_SETTING_KINDS.splitBrain.write(all, names, null, ...now),
      settings,
    );
