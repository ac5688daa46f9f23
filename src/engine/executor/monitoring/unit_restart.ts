/**
 * Recognizes the restart of a systemd unit outside of hb, such as `systemctl restart`.
 *
 * Such a restart is not a failure, so it gets the resource's start timeout. hb's drop-in sets
 * `Restart=no`: a unit that has left the active state returns only if that was requested. A stop or
 * a crash leaves the unit down, which the monitor reports as usual.
 */
import type { Millis } from "../../../model/mod.ts";
import { parseSystemdUnitProperties } from "../agent/output.ts";

export interface UnitRestart {
  /** The CLOCK_MONOTONIC time at which the unit's stop began. It identifies the restart. */
  readonly began: Millis;
  readonly age: Millis;
}

/**
 * Prints what `findUnitRestart` reads, without waiting for the unit. The jobs come first, so that a
 * job that ends in between shows in the state.
 */
export const UNIT_RESTART_SCRIPT: string = `systemctl list-jobs --no-legend --full -- "$0"
systemctl show --property=ActiveState,ActiveExitTimestampMonotonic -- "$0"`;

/** A line of `systemctl list-jobs`. A restart job becomes a start job once the unit has stopped. */
const START_JOB = /^\s*\d+\s+\S+\s+(re)?start\s/m;

const UP: ReadonlySet<string> = new Set(["activating", "active", "reloading", "refreshing"]);

/**
 * Returns the unit's last restart, finished or not, if it began after `since`.
 * @param output the output of a monitor or of `UNIT_RESTART_SCRIPT`.
 */
export function findUnitRestart(output: string, since: Millis, now: Millis): UnitRestart | null {
  const properties = parseSystemdUnitProperties(output);
  const began = Number(properties.get("ActiveExitTimestampMonotonic")) / 1000;
  const returns = UP.has(properties.get("ActiveState") ?? "") || START_JOB.test(output);
  return returns && began > since ? { began, age: now - began } : null;
}
