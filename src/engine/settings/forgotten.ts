/**
 * Finds the runtime settings that have disabled failover for too long to be work in progress.
 * Warning at once would page for routine work, and never warning would leave the status OK.
 */
import {
  type Condition,
  conditionOf,
  type RuntimeSettingsByKey,
  type WallTime,
} from "../../model/mod.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";
import { timeLimitedSettingsIn } from "./time_limits.ts";

const HOUR_IN_SECONDS = 3600;

/** @param names the configured nodes, resources, groups and clones. */
export function warnOfForgottenSettings(
  settings: RuntimeSettingsByKey,
  names: () => ReadonlySet<string>,
  wall: WallTime,
): readonly Condition[] {
  const { maintenance, nodeMaintenance, managed } = RUNTIME_SETTING_KINDS;
  const suspensions = [
    ...maintenance.valueIn(settings)
      ? [{ key: maintenance.keyOf([]), names: [], verb: "maintenance off" }]
      : [],
    ...nodeMaintenance.entriesIn(settings).filter(({ value }) => value)
      .map((one) => ({ ...one, verb: "maintenance off" })),
    ...managed.entriesIn(settings).filter(({ value }) => !value)
      .map((one) => ({ ...one, verb: "manage" })),
  ];
  const now = wall / 1000;
  // A setting's version is the time of its command, unless a clock was ahead.
  const commands = suspensions
    .filter(({ key }) => now - (settings[key]?.stamp.counter ?? now) > HOUR_IN_SECONDS)
    .filter(({ key }) => !timeLimitedSettingsIn(settings).some((one) => one.key === key))
    .filter((one) => [...one.names].every((name) => names().has(name)))
    .map((one) => ["hb", one.verb, ...one.names].join(" "));
  return commands.length === 0 ? [] : [conditionOf(
    "failover_suspended",
    "Failover suspended: resources have been in maintenance or unmanaged for over an hour. If " +
      `the work is done, run: ${commands.join(" && ")}`,
  )];
}
