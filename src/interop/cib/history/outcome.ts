/** Remaps an operation's execution status and exit status according to the expected result. */
import { EXECUTION_STATUS, EXIT, isMaskedProbe, isProbe, type LrmOperation } from "./entry.ts";
import type { HistoryState } from "./state.ts";

export interface OperationOutcome {
  readonly execution: number;
  readonly exit: number;
}

/**
 * Returns an operation's execution status and exit status, adjusted for the result that was
 * expected. Also updates `state` if the exit status shows that the resource is stopped or promoted,
 * or must be blocked.
 */
export function remapOutcome(state: HistoryState, entry: LrmOperation): OperationOutcome {
  let execution = entry.execution ?? EXECUTION_STATUS.error;
  let exit = entry.task === "monitor" ? healthy(entry.exit) : entry.exit;
  if (isMaskedProbe(entry)) {
    execution = EXECUTION_STATUS.done;
    exit = EXIT.notRunning;
  }
  if (execution === EXECUTION_STATUS.noFenceDevice || execution === EXECUTION_STATUS.noSecrets) {
    return { execution: EXECUTION_STATUS.hardError, exit };
  }
  if (execution !== EXECUTION_STATUS.done && execution !== EXECUTION_STATUS.error) {
    return { execution, exit };
  }
  execution = exit === entry.expected ? EXECUTION_STATUS.done : EXECUTION_STATUS.error;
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
      return isProbe(entry) && entry.expected === EXIT.notRunning
        ? EXECUTION_STATUS.done
        : execution;
    case EXIT.notRunning:
      if (!isProbe(entry) && entry.expected !== exit && state.managed) return execution;
      state.role = "stopped";
      state.reaction = "ignore";
      state.clearNextRole();
      return EXECUTION_STATUS.done;
    case EXIT.promoted:
      state.role = "promoted";
      return isProbe(entry) && exit !== entry.expected ? EXECUTION_STATUS.done : execution;
    case EXIT.degradedPromoted:
    case EXIT.failedPromoted:
      state.role = "promoted";
      return EXECUTION_STATUS.error;
    case EXIT.notConfigured:
      return EXECUTION_STATUS.fatalError;
    case EXIT.notImplemented:
      if (entry.interval > 0) return EXECUTION_STATUS.notSupported;
      blockIfUnrecoverable(state, entry);
      return EXECUTION_STATUS.hardError;
    case EXIT.notInstalled:
    case EXIT.invalidParameter:
    case EXIT.notPrivileged:
      blockIfUnrecoverable(state, entry);
      return EXECUTION_STATUS.hardError;
    default:
      return execution === EXECUTION_STATUS.done ? EXECUTION_STATUS.error : execution;
  }
}

/**
 * Blocks the resource if a stop failed and the node cannot be fenced, because only fencing recovers
 * from a failed stop.
 */
function blockIfUnrecoverable(state: HistoryState, { task }: LrmOperation): void {
  if (task === "stop" && !state.interpreter.canFence(state.node)) state.block();
}
