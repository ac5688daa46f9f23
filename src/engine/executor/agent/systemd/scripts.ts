/** Chooses the shell script and its arguments for an operation of a systemd unit. */
import { shellProgram } from "../../../../base/mod.ts";
import type { ResourceAgentOperation } from "../../operation.ts";
import MONITOR from "./monitor.sh" with { type: "text" };
import PARTS from "./parts.sh" with { type: "text" };
import SHUTDOWN from "./shutdown.sh" with { type: "text" };
import START from "./start.sh" with { type: "text" };
import STOP from "./stop.sh" with { type: "text" };
import UNIT from "./unit.sh" with { type: "text" };

/** systemd stops the units that are ordered before this target only after hb has exited. */
export const RESOURCES_TARGET = "hb-resources.target";

export const SHUTDOWN_FUNCTIONS: string = shellProgram(SHUTDOWN);

const FUNCTIONS = shellProgram(SHUTDOWN, UNIT, PARTS);
const SCRIPTS = {
  start: FUNCTIONS + shellProgram(START),
  stop: FUNCTIONS + shellProgram(STOP),
  monitor: FUNCTIONS + shellProgram(MONITOR),
  reload: `${FUNCTIONS}run_job reload`,
} as const;

/** Returns the arguments of `sh -c`. */
export function systemdScriptOf(
  { action, purpose, signalsReadiness, staleBefore, timeout }: ResourceAgentOperation,
  unit: string,
): readonly string[] {
  switch (action) {
    case "start": {
      const microseconds = staleBefore === undefined ? "" : `${Math.floor(staleBefore * 1000)}`;
      return [SCRIPTS.start, unit, microseconds, signalsReadiness ? "notifies" : ""];
    }
    case "stop":
      // By default, half of the timeout exceeds the unit's TimeoutStopSec.
      return [
        SCRIPTS.stop,
        unit,
        `${Math.ceil(timeout / 2000)}`,
        purpose === "restart" ? "restart" : "",
      ];
    case "reload":
      return [SCRIPTS.reload, unit];
    case "probe":
    case "monitor":
      return [SCRIPTS.monitor, unit];
    default:
      return ['echo "systemd units do not support $1"; exit 3', unit, action];
  }
}

/** True if the script was waiting for a response from systemd when its output ended. */
export const didOutputEndWaitingForSystemd = (output: string): boolean =>
  output.trimEnd().split("\n").at(-2) === "Responding=no";

/** True if a start restarted a unit that was already active outside of hb. */
export const didRestartAlreadyActiveService = (output: string): boolean =>
  output.split("\n").includes("RestartedStray=yes");
