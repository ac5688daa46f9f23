/** Parses the output of agents and of `systemctl show`. */
import { stripControlCodes } from "../../../base/mod.ts";
import { truncateWithEllipsis } from "../../../model/mod.ts";

/** The state of a service. The field `like` holds the equivalent OCF exit status. */
export interface ServiceStateAsOcfStatus {
  readonly like: 0 | 1 | 5 | 6 | 7;
  readonly reason: string;
}

/** Parses the output of `systemctl show`. */
export const parseSystemdUnitProperties = (output: string): ReadonlyMap<string, string> =>
  new Map(
    output.split("\n").map((line) => {
      const [name = "", ...value] = line.trim().split("=");
      return [name, value.join("=")];
    }),
  );

/**
 * Splits a list-valued property of a systemd unit into names, and unquotes them. systemctl uses
 * shell quoting for a name that contains a backslash, such as an escaped mount point.
 */
export const unitListOf = (
  unit: ReadonlyMap<string, string> | undefined,
  property: string,
): readonly string[] =>
  (unit?.get(property) ?? "").split(" ").filter((word) => word !== "")
    .map((word) => /^".*"$/.test(word) ? word.slice(1, -1).replaceAll("\\\\", "\\") : word);

/**
 * A systemd unit that fails within this time after becoming active counts as a failed start.
 * Pacemaker 2.1 checks a started unit after the same delay.
 */
const START_PHASE_MICROSECONDS = 2_000_000;

const SIGKILL = "9";

/**
 * Whether a systemd unit failed right after it became active. A SIGKILL does not count, because it
 * comes from outside the service.
 */
export function didSystemdUnitCrashAtStart(output: string): boolean {
  const properties = parseSystemdUnitProperties(output);
  const activeFor = Number(properties.get("ActiveExitTimestampMonotonic")) -
    Number(properties.get("ActiveEnterTimestampMonotonic"));
  const wasKilled = properties.get("Result") === "signal" &&
    properties.get("ExecMainStatus") === SIGKILL;
  return properties.get("ActiveState") === "failed" && !wasKilled &&
    activeFor > 0 && activeFor < START_PHASE_MICROSECONDS;
}

/**
 * Converts the output of `systemctl show --property=LoadState,ActiveState,SubState,Result` to an
 * OCF status.
 *
 * - ActiveState takes precedence over LoadState, because a service keeps running if its unit file
 *   is removed or masked.
 * - A `failed` service counts as stopped, because systemd does not restart it. Result gives the
 *   reason. The exception is a service with a surviving process.
 * - A service that is still activating after the timeout is in a restart loop. It counts as failed
 *   and possibly running.
 */
export function parseSystemdServiceState(output: string): ServiceStateAsOcfStatus {
  const properties = parseSystemdUnitProperties(output);
  const survivor = properties.get("Survivor");
  if (survivor !== undefined) {
    return { like: 1, reason: `the unit is not active, but its process ${survivor} still runs` };
  }
  const active = properties.get("ActiveState") ?? "";
  const load = properties.get("LoadState") ?? "";
  const result = properties.get("Result") ?? "";
  switch (active) {
    case "active":
    case "reloading":
    case "refreshing":
      return { like: 0, reason: "" };
    case "inactive":
      if (load === "not-found") return { like: 5, reason: "the unit does not exist" };
      if (load === "masked") return { like: 5, reason: "the unit is masked" };
      if (load !== "loaded") return { like: 6, reason: `the unit cannot be loaded: ${load}` };
      return { like: 7, reason: "" };
    case "failed":
      return { like: 7, reason: `the unit has failed: ${result}` };
    default:
      return {
        like: 1,
        reason: `the unit is ${active || "in an unknown state"} (${
          properties.get("SubState") ?? ""
        })`,
      };
  }
}

/**
 * Whether a Heartbeat script reports a running resource. Heartbeat evaluates only the output, so
 * the exit status is ignored.
 */
export function heartbeatScriptReportsRunning(output: string): boolean {
  if (/not\s+running|stopped/i.test(output)) return false;
  return /running/i.test(output) || /\bOK\b/.test(output);
}

/**
 * The prefix of the line in which an agent explains its failure. Source: ocf-shellfuncs,
 * ocf_exit_reason.
 */
export const EXIT_REASON_PREFIX = "ocf-exit-reason:";

const MAX_REASON_LENGTH = 200;

/**
 * Returns the line of an agent's output to show to the user: the last exit reason, or else the last
 * line. It has at most 200 characters.
 */
export function extractAgentExitReason(output: string): string {
  const lines = output.split("\n").map(stripControlCodes).filter((line) => line !== "");
  const given = lines.findLast((line) => line.includes(EXIT_REASON_PREFIX));
  const line = given === undefined
    ? lines.at(-1) ?? ""
    : given.slice(given.indexOf(EXIT_REASON_PREFIX) + EXIT_REASON_PREFIX.length).trim();
  return truncateWithEllipsis(line, MAX_REASON_LENGTH);
}
