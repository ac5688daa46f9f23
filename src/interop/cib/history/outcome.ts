/** Remaps an operation's execution status and exit status according to the expected result. */
import { EXECUTION, EXIT, isMaskedProbe, isProbe, type LrmOperation } from "./entry.ts";
import type { HistoryState } from "./state.ts";

export interface Outcome {
  readonly execution: number;
  readonly exit: number;
}

/**
 * Returns the remapped statuses. Also updates `state` if the exit status shows that the resource is
 * stopped or promoted, or must be blocked.
 */
export function judgeOutcome(state: HistoryState, entry: LrmOperation): Outcome {
  let execution = entry.execution ?? EXECUTION.error;
  let exit = entry.task === "monitor" ? healthy(entry.exit) : entry.exit;
  if (isMaskedProbe(entry)) {
    execution = EXECUTION.done;
    exit = EXIT.notRunning;
  }
  if (execution === EXECUTION.noFenceDevice || execution === EXECUTION.noSecrets) {
    return { execution: EXECUTION.hardError, exit };
  }
  if (execution !== EXECUTION.done && execution !== EXECUTION.error) return { execution, exit };
  execution = exit === entry.expected ? EXECUTION.done : EXECUTION.error;
  return { execution: refine(state, entry, exit, execution), exit };
}

/** Maps a monitor's degraded exit statuses to their healthy equivalents. */
const healthy = (exit: number): number =>
  exit === EXIT.degraded ? EXIT.ok : exit === EXIT.degradedPromoted ? EXIT.promoted : exit;

function refine(
  state: HistoryState,
  entry: LrmOperation,
  exit: number,
  execution: number,
): number {
  switch (exit) {
    case EXIT.ok:
      return isProbe(entry) && entry.expected === EXIT.notRunning ? EXECUTION.done : execution;
    case EXIT.notRunning:
      if (!isProbe(entry) && entry.expected !== exit && state.managed) return execution;
      state.role = "stopped";
      state.reaction = "ignore";
      state.clearNextRole();
      return EXECUTION.done;
    case EXIT.promoted:
      state.role = "promoted";
      return isProbe(entry) && exit !== entry.expected ? EXECUTION.done : execution;
    case EXIT.degradedPromoted:
    case EXIT.failedPromoted:
      state.role = "promoted";
      return EXECUTION.error;
    case EXIT.notConfigured:
      return EXECUTION.fatalError;
    case EXIT.notImplemented:
      if (entry.interval > 0) return EXECUTION.notSupported;
      blockIfBeyondRepair(state, entry);
      return EXECUTION.hardError;
    case EXIT.notInstalled:
    case EXIT.invalidParameter:
    case EXIT.notPrivileged:
      blockIfBeyondRepair(state, entry);
      return EXECUTION.hardError;
    default:
      return execution === EXECUTION.done ? EXECUTION.error : execution;
  }
}

/**
 * Blocks the resource if a stop failed and the node cannot be fenced, because only fencing recovers
 * from a failed stop.
 */
function blockIfBeyondRepair(state: HistoryState, { task }: LrmOperation): void {
  if (task === "stop" && !state.interpreter.canFence(state.node)) state.block();
}
