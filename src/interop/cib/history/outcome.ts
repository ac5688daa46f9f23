/**
 * Adjusts the status of an operation in the CIB's history by comparing its actual result with the
 * expected one.
 */
import {
  isMaskedProbeFailure,
  isProbe,
  OCF_EXIT_STATUS,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
} from "./entry.ts";
import type { OperationHistoryReplayState } from "./state.ts";

export interface OperationExecutionAndExitStatus {
  readonly execution: number;
  readonly exit: number;
}

/**
 * Returns an operation's execution status and exit status, adjusted by comparing the actual result
 * with the expected one. Also records in `state` if the result shows that the resource is stopped,
 * is promoted, or must be blocked.
 */
export function remapOperationOutcome(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): OperationExecutionAndExitStatus {
  let execution = entry.execution ?? OPERATION_EXECUTION_STATUS.error;
  let exit = entry.task === "monitor" ? healthy(entry.exit) : entry.exit;
  if (isMaskedProbeFailure(entry)) {
    execution = OPERATION_EXECUTION_STATUS.done;
    exit = OCF_EXIT_STATUS.notRunning;
  }
  if (
    execution === OPERATION_EXECUTION_STATUS.noFenceDevice ||
    execution === OPERATION_EXECUTION_STATUS.noSecrets
  ) {
    return { execution: OPERATION_EXECUTION_STATUS.hardError, exit };
  }
  if (
    execution !== OPERATION_EXECUTION_STATUS.done && execution !== OPERATION_EXECUTION_STATUS.error
  ) {
    return { execution, exit };
  }
  execution = exit === entry.expected
    ? OPERATION_EXECUTION_STATUS.done
    : OPERATION_EXECUTION_STATUS.error;
  return { execution: refine(state, entry, exit, execution), exit };
}

/** Maps a monitor's degraded exit statuses to their healthy equivalents. */
const healthy = (exit: number): number =>
  exit === OCF_EXIT_STATUS.degraded
    ? OCF_EXIT_STATUS.ok
    : exit === OCF_EXIT_STATUS.degradedPromoted
    ? OCF_EXIT_STATUS.promoted
    : exit;

function refine(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  exit: number,
  execution: number,
): number {
  switch (exit) {
    case OCF_EXIT_STATUS.ok:
      return isProbe(entry) && entry.expected === OCF_EXIT_STATUS.notRunning
        ? OPERATION_EXECUTION_STATUS.done
        : execution;
    case OCF_EXIT_STATUS.notRunning:
      if (!isProbe(entry) && entry.expected !== exit && state.managed) return execution;
      state.role = "stopped";
      state.reaction = "ignore";
      state.clearNextRole();
      return OPERATION_EXECUTION_STATUS.done;
    case OCF_EXIT_STATUS.promoted:
      state.role = "promoted";
      return isProbe(entry) && exit !== entry.expected
        ? OPERATION_EXECUTION_STATUS.done
        : execution;
    case OCF_EXIT_STATUS.degradedPromoted:
    case OCF_EXIT_STATUS.failedPromoted:
      state.role = "promoted";
      return OPERATION_EXECUTION_STATUS.error;
    case OCF_EXIT_STATUS.notConfigured:
      return OPERATION_EXECUTION_STATUS.fatalError;
    case OCF_EXIT_STATUS.notImplemented:
      if (entry.interval > 0) return OPERATION_EXECUTION_STATUS.notSupported;
      blockIfUnrecoverable(state, entry);
      return OPERATION_EXECUTION_STATUS.hardError;
    case OCF_EXIT_STATUS.notInstalled:
    case OCF_EXIT_STATUS.invalidParameter:
    case OCF_EXIT_STATUS.notPrivileged:
      blockIfUnrecoverable(state, entry);
      return OPERATION_EXECUTION_STATUS.hardError;
    default:
      return execution === OPERATION_EXECUTION_STATUS.done
        ? OPERATION_EXECUTION_STATUS.error
        : execution;
  }
}

/**
 * Blocks the resource if a stop failed and the node cannot be fenced, because only fencing recovers
 * from a failed stop.
 */
function blockIfUnrecoverable(
  state: OperationHistoryReplayState,
  { task }: OperationHistoryEntry,
): void {
  if (task === "stop" && !state.interpreter.canFence(state.node)) state.block();
}
