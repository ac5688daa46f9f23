/** Replays the operation history of a resource on a node to derive its current state. */
import { type Millis, stripInstanceSuffix } from "../../../model/mod.ts";
import { roleRank, type SchedulerOnFailPolicy } from "../../../engine/scheduler/mod.ts";
import type { CibNode } from "../node.ts";
import {
  isMaskedProbeFailure,
  isProbe,
  OCF_EXIT_STATUS,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
} from "./entry.ts";
import { decideResourceFailureExpiry, hasBlockingFailure } from "./expiry.ts";
import {
  applyFailedMigrateFrom,
  replayFailedMigrateTo,
  replaySuccessfulMigrateTo,
} from "./migration.ts";
import { type OperationExecutionAndExitStatus, remapOperationOutcome } from "./outcome.ts";
import { isMoreSevereOnFailPolicy, onFailPolicyForFailedOperation } from "./reaction.ts";
import type { OperationHistoryReplayState } from "./state.ts";

/** Actions whose results do not show whether the resource is running. */
const IGNORED_ACTIONS: ReadonlySet<string> = new Set(["notify", "meta-data"]);

export function replayOperationHistoryEntry(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): void {
  if (entry.task === "" || IGNORED_ACTIONS.has(entry.task)) return;
  const { execution } = entry;
  if (
    execution === null || execution < OPERATION_EXECUTION_STATUS.pending ||
    execution > OPERATION_EXECUTION_STATUS.noSecrets
  ) {
    return;
  }
  if (execution === OPERATION_EXECUTION_STATUS.cancelled) return;
  const expired = isExpired(state, entry);
  const outcome = remapOperationOutcome(state, entry);
  if (expired && dropExpired(state, entry, outcome)) return;
  if (isMaskedProbeFailure(entry)) {
    const invalid = entry.exit === OCF_EXIT_STATUS.invalidParameter;
    if (state.node.online && ranOnNode(entry, state.node)) {
      state.probeFailure ??= invalid ? "invalid parameter" : "not installed";
    }
    succeed(state, entry, entry.expected);
    state.ban(state.node.name, "masked-probe-failure");
    return;
  }
  switch (outcome.execution) {
    case OPERATION_EXECUTION_STATUS.pending:
      return applyPending(state, entry);
    case OPERATION_EXECUTION_STATUS.done:
      return succeed(state, entry, outcome.exit);
    case OPERATION_EXECUTION_STATUS.notInstalled:
      if (onFailPolicyForFailedOperation(state, entry) === "ignore") state.reaction = "ban";
      state.ban(state.node.name, "hard-error");
      return fail(state, entry, outcome);
    default:
      applyFailure(state, entry, outcome);
  }
}

/**
 * True if the entry's `on_node` names this node. Entries from old Pacemaker versions lack that
 * attribute.
 */
const ranOnNode = ({ onNode }: OperationHistoryEntry, { name }: CibNode): boolean =>
  onNode === name.toLowerCase();

function applyFailure(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  outcome: OperationExecutionAndExitStatus,
): void {
  if (onFailPolicyForFailedOperation(state, entry) === "ignore") {
    succeed(state, entry, entry.expected);
    state.failureIgnored = true;
    return;
  }
  fail(state, entry, outcome);
  if (outcome.execution === OPERATION_EXECUTION_STATUS.hardError) {
    state.ban(state.node.name, "hard-error");
  }
  if (outcome.execution === OPERATION_EXECUTION_STATUS.fatalError) state.ban(null, "fatal-error");
}

function isExpired(state: OperationHistoryReplayState, entry: OperationHistoryEntry): boolean {
  const { primitive, node, record, interpreter: { reading, failcounts, digests } } = state;
  const unique = primitive.clone === null || primitive.clone.unique;
  const name = unique ? record.id : stripInstanceSuffix(record.id);
  const failures = failcounts.of(name, node);
  const { expired, clear } = decideResourceFailureExpiry({
    entry,
    failures,
    now: reading.now,
    timeout: timeoutOf(state, failures.count > 0, entry) / 1000,
    redefined: () =>
      entry.element.attributes["op-digest"] !== undefined &&
      digests.compare(primitive, entry, node) !== "same",
  });
  state.clearFailures ??= clear;
  return expired;
}

function timeoutOf(
  { primitive, record }: OperationHistoryReplayState,
  failed: boolean,
  entry: OperationHistoryEntry,
): Millis {
  const timeout = primitive.input.meta.failureTimeout ?? primitive.input.defaults.failureTimeout ??
    0;
  return timeout > 0 && failed && hasBlockingFailure(primitive, record, entry) ? 0 : timeout;
}

/**
 * Handles an operation history entry that is older than `failure-timeout`. Returns true if the
 * caller must ignore the entry, which happens only for failed operations.
 */
function dropExpired(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  outcome: OperationExecutionAndExitStatus,
): boolean {
  if (isMaskedProbeFailure(entry) && entry.exit !== entry.expected) {
    if (roleRank(state.role) <= roleRank("stopped")) state.role = "unknown";
    return true;
  }
  if (outcome.exit === entry.expected) return false;
  if (entry.interval === 0) return true;
  if (!state.node.online || state.node.unclean !== null) return false;
  // The failure has expired, but the resource may still be failing. A recurring monitor reports
  // only changes of its result, so restart the monitor to get a new result.
  state.stale.push(entry);
  return true;
}

function applyPending(state: OperationHistoryReplayState, entry: OperationHistoryEntry): void {
  const { task } = entry;
  if (task === "start") {
    state.startPending = true;
    state.setActive();
  } else if (task === "promote") {
    state.role = "promoted";
  } else if (task === "migrate_to" && state.node.unclean !== null) {
    const target = entry.element.attributes["migrate_target"];
    if (target !== undefined) state.noteMigration({ stopOn: target });
  }
  if (!isProbe(entry)) state.pending ??= task;
}

/** Applies an operation that succeeded or is treated as successful. */
function succeed(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  exit: number,
): void {
  if (applySuccess(state, entry, exit)) cancelRecovery(state);
}

/**
 * Updates the resource's role after a successful operation. Returns true if that operation also
 * clears earlier failures.
 */
function applySuccess(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  exit: number,
): boolean {
  if (exit === OCF_EXIT_STATUS.notInstalled || isMaskedProbeFailure(entry)) {
    state.role = "stopped";
    return false;
  }
  if (exit === OCF_EXIT_STATUS.notRunning) return true;
  switch (entry.task) {
    case "monitor":
      if (!state.active) state.setActive();
      return state.lastFailure !== null && state.lastFailure.key === entry.key;
    case "start":
    case "migrate_from":
      state.role = "started";
      return true;
    case "stop":
      state.role = "stopped";
      return true;
    case "promote":
      state.role = "promoted";
      return true;
    case "demote":
      state.role = "unpromoted";
      return state.reaction === "demote";
    case "migrate_to":
      replaySuccessfulMigrateTo(state, entry);
      return false;
    default:
      if (!state.active) state.setActive();
      return false;
  }
}

/**
 * Cancels the recovery from an earlier failure, because a later operation succeeded. Does nothing
 * if the recovery is to stop or ban the resource, or to fence the node or put it in standby.
 */
function cancelRecovery(state: OperationHistoryReplayState): void {
  if (["stop", "fence", "ban", "standby"].includes(state.reaction)) return;
  state.reaction = "ignore";
  state.clearNextRole();
}

function fail(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
  { exit }: OperationExecutionAndExitStatus,
): void {
  const { task } = entry;
  const reaction = onFailPolicyForFailedOperation(state, entry);
  state.lastFailure = entry;
  if (isMoreSevereOnFailPolicy(reaction, state.reaction)) state.reaction = reaction;
  switch (task) {
    case "stop":
      state.ban(state.node.name, "__stop_fail__", true);
      break;
    case "migrate_to":
      replayFailedMigrateTo(state, entry);
      break;
    case "migrate_from":
      applyFailedMigrateFrom(state, entry);
      break;
    case "promote":
      state.role = "promoted";
      break;
    case "demote":
      failDemotion(state, exit, reaction);
  }
  if (isProbe(entry) && exit === OCF_EXIT_STATUS.notInstalled) state.role = "stopped";
  else if (!state.active) state.setActive();
  if (task === "promote") state.raiseNextRole(reaction === "stop" ? "stopped" : "unpromoted");
  else if (reaction === "stop") state.raiseNextRole("stopped");
  if (reaction === "stop") state.bans.push({ node: null, why: "on-fail=stop", whole: true });
}

/**
 * Sets the resource's role after a failed demote. With `on-fail=block`, the resource stays
 * promoted. In all other cases it loses that role, so that later plans do not repeat the demote.
 */
function failDemotion(
  state: OperationHistoryReplayState,
  exit: number,
  reaction: SchedulerOnFailPolicy,
): void {
  if (reaction === "block") {
    state.role = "promoted";
    state.clearNextRole();
    state.raiseNextRole("stopped");
  } else {
    state.role = exit === OCF_EXIT_STATUS.notRunning ? "stopped" : "unpromoted";
  }
}
