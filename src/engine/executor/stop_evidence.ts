/**
 * Decides whether a resource counts as stopped if its agent was unable to check the service.
 *
 * This happens if the agent is missing, lacks a program that it needs, or rejects its parameters.
 * On a node that never ran the resource, such an error is normal and the resource counts as
 * stopped. On a node that has run it, the service may still be running.
 */
import type { AgentAction } from "../../model/mod.ts";
import {
  type InterpretedAgentResult,
  isAgentUnavailable,
  isHardFailure,
} from "./agent/exit_status.ts";
import type { RawAgentRunResult } from "./operation.ts";
import type { ExecutorResourceState } from "./resource_record.ts";

export function adjustResultOfUnavailableAgent(
  record: ExecutorResourceState,
  action: AgentAction,
  outcome: RawAgentRunResult,
  meaning: InterpretedAgentResult,
): InterpretedAgentResult {
  const isUnchecked = isHardFailure(meaning) &&
    (outcome.kind === "notSpawned" || isAgentUnavailable(meaning.status));
  if (!isUnchecked) return meaning;
  if (action === "stop" && record.runningAs === null) {
    return { ...meaning, verdict: "done", severity: "none" };
  }
  return action === "probe" && mayStillRun(record) ? { ...meaning, verdict: "failed" } : meaning;
}

/**
 * True if the resource may still be running on this node. It must not have been seen to stop, and
 * one of these must apply:
 * - This node recorded a start time for it.
 * - It has a failure that has not been cleaned up.
 * - It was inherited from the previous daemon, which may have exited during a start.
 */
const mayStillRun = (
  { runningAs, startedAt, lastFailure, history }: ExecutorResourceState,
): boolean =>
  runningAs !== null && (startedAt !== null || lastFailure !== null || history.length === 0);

/**
 * True if a resource cleanup counts as the administrator's confirmation that the resource was
 * stopped manually. It does after a failed stop, if hb cannot probe the resource because its agent
 * or its configuration is missing.
 */
export const cleanupConfirmsStop = (
  { state, config, lastFailure }: ExecutorResourceState,
): boolean => state === "stopFailed" && (config === null || lastFailure?.notExecuted === true);
