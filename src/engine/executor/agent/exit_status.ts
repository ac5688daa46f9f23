/** Interprets an agent's exit status and output as a resource state and a failure severity. */
import { type AgentAction, type AgentRef, isInProcessAgent } from "../../../model/mod.ts";
import type { RawAgentRunResult, ResourceAgentOperation } from "../operation.ts";
import {
  extractAgentExitReason,
  heartbeatScriptReportsRunning,
  parseSystemdServiceState,
} from "./output.ts";

export interface InterpretedAgentResult {
  /**
   * The outcome of the action. For a probe or monitor, it is `running`, `stopped` or `failed`. A
   * failed resource is unhealthy but may still be running. For any other action, it is `done` or
   * `failed`.
   */
  readonly verdict: "running" | "stopped" | "done" | "failed";
  /** The agent reports the resource as promoted, healthy or not. */
  readonly promoted: boolean;
  readonly severity: FailureSeverity;
  /**
   * The agent's exit status. Null if the agent timed out, or if the host lacked the resources to
   * run it.
   */
  readonly status: number | null;
  /** The result as crm_mon prints it: `ok`, `not running`, `timed out`. */
  readonly text: string;
  /** One line of the agent's output, with a limited length. Empty if there is no problem. */
  readonly reason: string;
}

/**
 * The severity of a failure, as in Pacemaker:
 * - none: the result is the expected one.
 * - soft: a retry may succeed.
 * - hard: the resource cannot run on this node.
 * - fatal: the resource cannot run on any node.
 *
 * A probe that finds a stopped resource yields `none`, or `hard` if the software is not installed.
 */
export type FailureSeverity = "none" | "soft" | "hard" | "fatal";

/** Whether a retry on this node cannot succeed. */
export const isHardFailure = ({ severity }: InterpretedAgentResult): boolean =>
  severity === "hard" || severity === "fatal";

/**
 * Interprets the outcome of an agent run. Sources: OCF resource agent API 1.1, LSB 5 "Init Script
 * Actions".
 */
export function interpretAgentOutcome(
  agent: AgentRef,
  action: AgentAction,
  outcome: RawAgentRunResult,
): InterpretedAgentResult {
  const meaning = judge(agent, action, outcome);
  return {
    ...meaning,
    promoted: agent.class === "ocf" && PROMOTED.has(meaning.status ?? OCF.success),
  };
}

type Judgement = Omit<InterpretedAgentResult, "promoted">;

function judge(agent: AgentRef, action: AgentAction, outcome: RawAgentRunResult): Judgement {
  switch (outcome.kind) {
    case "timedOut":
      return {
        verdict: "failed",
        severity: "soft",
        status: null,
        text: "timed out",
        reason: extractAgentExitReason(outcome.output) ||
          `did not finish within ${Math.round(outcome.after) / 1000}s`,
      };
    case "notSpawned":
      return notSpawned(action, outcome);
    case "exited":
      if (
        agent.class === "systemd" && action === "start" &&
        /^Result=timeout$/m.test(outcome.output) && outcome.status !== 0
      ) {
        return { ...judgeChange(action, outcome.status, outcome.output), text: "timed out" };
      }
      return isProbeOrMonitor(action)
        ? judgeCheck(agent, action, outcome.status, outcome.output)
        : judgeChange(action, outcome.status, outcome.output);
  }
}

const isProbeOrMonitor = (action: AgentAction): action is "probe" | "monitor" =>
  action === "probe" || action === "monitor";

/**
 * Interprets the failure to execute an agent.
 * - A probe reports "stopped", because hb cannot have started the service without the agent.
 * - A stop fails, because the service may have been started before the agent disappeared.
 *
 * The exit statuses are those that Pacemaker uses for ENOENT and EACCES.
 */
function notSpawned(
  action: AgentAction,
  { why, transient, forbidden }: RawAgentRunResult & { readonly kind: "notSpawned" },
): Judgement {
  if (transient) {
    return { verdict: "failed", severity: "soft", status: null, text: "error", reason: why };
  }
  const status = forbidden ? OCF.forbidden : OCF.notInstalled;
  const verdict = action === "probe" ? "stopped" : "failed";
  return { verdict, ...describeOcfStatus(status), status, reason: why };
}

/**
 * Interprets the result of an action other than a probe or monitor. All agent classes use the same
 * exit statuses for these.
 */
function judgeChange(action: AgentAction, status: number, output: string): Judgement {
  const { text, severity } = describeOcfStatus(status);
  const alreadyStopped = action === "stop" && status === OCF.notRunning;
  if (status === OCF.success || alreadyStopped) {
    return { verdict: "done", severity: "none", status, text, reason: "" };
  }
  const failed = severity === "none" ? "soft" : severity;
  return {
    verdict: "failed",
    severity: failed,
    status,
    text,
    reason: failureReason(status, output),
  };
}

/** Interprets the result of a probe or monitor. */
function judgeCheck(
  agent: AgentRef,
  action: "probe" | "monitor",
  status: number,
  output: string,
): Judgement {
  switch (agent.class) {
    case "hb":
    case "ocf":
      return judgeStatus(action, status, status, output);
    case "lsb": {
      const state = LSB_STATUS[status];
      return state === undefined
        ? judgeStatus(action, OCF.error, status, output)
        : judgeStatus(action, state.like, status, output, state.reason);
    }
    case "heartbeat": {
      if (status >= CANNOT_RUN) return judgeStatus(action, OCF.error, status, output);
      return judgeStatus(
        action,
        heartbeatScriptReportsRunning(output) ? OCF.success : OCF.notRunning,
        status,
        output,
      );
    }
    case "systemd": {
      if (status !== 0) return judgeStatus(action, status, status, output);
      const state = parseSystemdServiceState(output);
      return judgeStatus(action, state.like, status, "", state.reason);
    }
  }
}

/**
 * Returns two OCF exit statuses for a failed operation: the actual one (`rc`) and the expected one
 * (`targetRc`). Results of other agent classes are converted to OCF statuses.
 */
export function actualAndExpectedOcfStatus(
  { resource: { agent }, action }: ResourceAgentOperation,
  { verdict, status }: InterpretedAgentResult,
  isPromoted: boolean,
): { readonly rc: number; readonly targetRc: number } {
  const isOcf = agent.class === "ocf" || isInProcessAgent(agent);
  const targetRc = action === "monitor" && isPromoted ? OCF.promoted : OCF.success;
  if (verdict === "stopped") return { rc: OCF.notRunning, targetRc };
  const isUsable = (isOcf || !isProbeOrMonitor(action)) && status !== null && status !== targetRc;
  return { rc: isUsable ? status : OCF.error, targetRc };
}

/**
 * Whether the failed stop of an LSB or Heartbeat script must be verified with the script's `status`
 * action. Many scripts report an error if the service is already stopped.
 */
export const needsStatusCheckAfterStop = (
  { resource: { agent }, action }: ResourceAgentOperation,
  outcome: RawAgentRunResult,
): boolean =>
  action === "stop" && (agent.class === "lsb" || agent.class === "heartbeat") &&
  outcome.kind === "exited" && interpretAgentOutcome(agent, action, outcome).verdict === "failed";

/**
 * Corrects the result of an init script's failed `stop`, using the result of a later `status` call.
 * If `status` clearly shows that the service is stopped, returns "not running". If `status` prints
 * a usage message, the script lacks that action, and the failure stands.
 */
export function reinterpretStopFromStatusCall(
  agent: AgentRef,
  stop: RawAgentRunResult,
  status: RawAgentRunResult,
): RawAgentRunResult {
  if (stop.kind !== "exited" || status.kind !== "exited" || /usage/i.test(status.output)) {
    return stop;
  }
  // If `stop` and `status` fail with the same output, the script probably aborts before it reads
  // its argument. In that case, the exit status of `status` does not prove that the service is
  // stopped.
  const aborts = status.status === stop.status && status.output === stop.output &&
    stop.output !== "";
  const printsStopped = /not\s+running|stopped/i.test(status.output);
  const isStopped = agent.class === "heartbeat"
    ? printsStopped
    : LSB_STATUS[status.status]?.like === OCF.notRunning && (printsStopped || !aborts);
  return isStopped ? { ...stop, status: OCF.notRunning } : stop;
}

/**
 * Interprets the exit status of a probe or monitor.
 * @param like the exit status, translated to its OCF equivalent.
 * @param status the exit status that the agent returned.
 */
function judgeStatus(
  action: "probe" | "monitor",
  like: number,
  status: number,
  output: string,
  reason = "",
): Judgement {
  const { text, severity } = describeOcfStatus(like);
  if (like === OCF.success) {
    return { verdict: "running", severity: "none", status, text, reason: "" };
  }
  if (RUNNING.has(like)) {
    return {
      verdict: "running",
      severity: "none",
      status,
      text,
      reason: extractAgentExitReason(output),
    };
  }
  const because = reason || failureReason(status, output);
  if (like === OCF.notRunning) {
    const expected = action === "probe";
    return {
      verdict: "stopped",
      severity: expected ? "none" : "soft",
      status,
      text,
      reason: expected && reason === "" ? "" : because,
    };
  }
  const verdict = action === "probe" && isAgentUnavailable(like) ? "stopped" : "failed";
  return { verdict, severity, status, text, reason: because };
}

/**
 * Returns true for the exit statuses "invalid parameter" and "not installed". They mean that the
 * agent cannot work on this node and did not check the service. As in Pacemaker
 * (pcmk_is_masked_probe), a probe with such a status counts as "stopped". See `stop_evidence.ts`
 * for exceptions.
 */
export const isAgentUnavailable = (status: number | null): boolean =>
  status === OCF.invalidParameter || status === OCF.notInstalled;

function failureReason(status: number, output: string): string {
  const agentReason = extractAgentExitReason(output);
  if (agentReason !== "") return agentReason;
  if (status in OCF_STATUS) return "";
  // Shells and hb's process runner (`host/process`) return 128 + N if signal N killed the process.
  return status > 128 && status <= 192
    ? `killed by signal ${status - 128}`
    : `exit status ${status}`;
}

/** The exit statuses of the OCF resource agent API that hb returns or tests for. */
export const OCF = {
  success: 0,
  error: 1,
  invalidParameter: 2,
  unimplemented: 3,
  forbidden: 4,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  promoted: 8,
} as const;

/**
 * The lowest exit status that comes from the shell rather than from the script. Such a status
 * means, for example, that a command was not found or was killed by a signal.
 */
const CANNOT_RUN = 126;

/** The exit statuses of a running resource, which include promoted and degraded. */
const RUNNING: ReadonlySet<number> = new Set([OCF.success, 8, 190, 191]);

const PROMOTED: ReadonlySet<number> = new Set([8, 9, 191]);

const OCF_STATUS: Readonly<Record<number, Pick<Judgement, "text" | "severity">>> = {
  0: { text: "ok", severity: "none" },
  1: { text: "error", severity: "soft" },
  2: { text: "invalid parameter", severity: "hard" },
  3: { text: "unimplemented feature", severity: "hard" },
  4: { text: "insufficient privileges", severity: "hard" },
  5: { text: "not installed", severity: "hard" },
  6: { text: "not configured", severity: "fatal" },
  7: { text: "not running", severity: "soft" },
  8: { text: "promoted", severity: "none" },
  9: { text: "promoted (failed)", severity: "soft" },
  190: { text: "degraded", severity: "none" },
  191: { text: "promoted (degraded)", severity: "none" },
};

const describeOcfStatus = (status: number) =>
  OCF_STATUS[status] ?? { text: "error", severity: "soft" };

/**
 * Maps the exit statuses of an LSB script's `status` action to OCF statuses. The actions `start`
 * and `stop` use different statuses.
 *
 * Statuses 1 and 2 mean that a dead program left a PID or lock file. They count as "not running",
 * because many scripts return 1 instead of 3 for a stopped service. Source: Pacemaker's
 * services_result2ocf.
 */
const LSB_STATUS: Readonly<Record<number, { like: number; reason: string }>> = {
  0: { like: OCF.success, reason: "" },
  1: { like: OCF.notRunning, reason: "the program is dead and its pid file exists" },
  2: { like: OCF.notRunning, reason: "the program is dead and its lock file exists" },
  3: { like: OCF.notRunning, reason: "" },
  4: { like: OCF.error, reason: "" },
};
