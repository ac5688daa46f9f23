/**
 * Decides whether the result of an agent that could not check its service counts as "stopped".
 *
 * An agent that is missing, lacks a tool or rejects its parameters reports nothing about the
 * service. That is normal on a node that never ran the resource. On a node that did, it may still
 * run.
 */
import type { AgentAction } from "../../model/mod.ts";
import {
  type InterpretedAgentResult,
  isAgentUnavailable,
  isHardFailure,
} from "./agent/exit_status.ts";
import type { Outcome } from "./operation.ts";
import type { ResourceRecord } from "./resource_record.ts";

export function adjustResultOfUnavailableAgent(
  record: ResourceRecord,
  action: AgentAction,
  outcome: Outcome,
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
 * Whether the resource may still run on this node: it was running, has a failure that no
 * administrator has cleaned up, or was left by the previous daemon, possibly in the middle of its
 * start.
 */
const mayStillRun = ({ runningAs, startedAt, lastFailure, history }: ResourceRecord): boolean =>
  runningAs !== null && (startedAt !== null || lastFailure !== null || history.length === 0);

/**
 * Whether a cleanup counts as the administrator's confirmation that the resource was stopped
 * manually. It does after a failed stop that no agent can verify, because the agent is missing or
 * the resource was removed.
 */
export const cleanupConfirmsStop = ({ state, config, lastFailure }: ResourceRecord): boolean =>
  state === "stopFailed" && (config === null || lastFailure?.notExecuted === true);
