/** What is read from the text that agents print. */
import { withoutCodes } from "../../../base/mod.ts";
import { clip } from "../../../model/mod.ts";

/** `like`: the OCF exit status with the same meaning. */
export interface ServiceState {
  readonly like: 0 | 1 | 5 | 6 | 7;
  readonly reason: string;
}

/** Parses the output of `systemctl show`. */
export const unitProperties = (output: string): ReadonlyMap<string, string> =>
  new Map(
    output.split("\n").map((line) => {
      const [name = "", ...value] = line.trim().split("=");
      return [name, value.join("=")];
    }),
  );

/** Pacemaker 2.1 checks a unit this long after its start, and fails the start if it is down. */
const START_PHASE_MICROSECONDS = 2_000_000;

const SIGKILL = "9";

/** Whether a unit failed right after it became active. SIGKILL has a cause outside of the service. */
export function crashedAtStart(output: string): boolean {
  const properties = unitProperties(output);
  const activeFor = Number(properties.get("ActiveExitTimestampMonotonic")) -
    Number(properties.get("ActiveEnterTimestampMonotonic"));
  const wasKilled = properties.get("Result") === "signal" &&
    properties.get("ExecMainStatus") === SIGKILL;
  return properties.get("ActiveState") === "failed" && !wasKilled &&
    activeFor > 0 && activeFor < START_PHASE_MICROSECONDS;
}

/**
 * Reads `systemctl show --property=LoadState,ActiveState,SubState,Result`.
 *
 * ActiveState counts first: a unit still runs if its file was removed or masked meanwhile. After
 * `failed` systemd does not start the unit again, so unless a process has survived it is
 * stopped; Result has the reason. A unit that is still activating at the end of the timeout
 * restarts again and again: it may run, and is not well.
 */
export function readSystemdState(output: string): ServiceState {
  const properties = unitProperties(output);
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
 * Whether a Heartbeat script reports a running resource. Heartbeat reads its text alone, so the
 * exit status means nothing.
 */
export function readHeartbeatStatus(output: string): boolean {
  if (/not\s+running|stopped/i.test(output)) return false;
  return /running/i.test(output) || /\bOK\b/.test(output);
}

/** The prefix of the line that is meant for people. Source: ocf-shellfuncs, ocf_exit_reason. */
export const EXIT_REASON = "ocf-exit-reason:";

const LONGEST = 200;

/**
 * The line of an agent's output that people should see: the last exit reason, else the last line.
 * At most 200 characters.
 */
export function reasonIn(output: string): string {
  const lines = output.split("\n").map(withoutCodes).filter((line) => line !== "");
  const given = lines.findLast((line) => line.includes(EXIT_REASON));
  const line = given === undefined
    ? lines.at(-1) ?? ""
    : given.slice(given.indexOf(EXIT_REASON) + EXIT_REASON.length).trim();
  return clip(line, LONGEST);
}
