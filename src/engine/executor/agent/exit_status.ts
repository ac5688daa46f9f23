/** What the result of an agent's run says about the resource. */
import { type AgentAction, type AgentRef, runsInProcess } from "../../../model/mod.ts";
import type { Operation, Outcome } from "../operation.ts";
import { readHeartbeatStatus, readSystemdState, reasonIn } from "./output.ts";

export interface Meaning {
  /**
   * For a probe or monitor: running, stopped, or failed (it may run, and is not well). For all
   * other actions: done or failed.
   */
  readonly verdict: "running" | "stopped" | "done" | "failed";
  /** The agent reports the resource as promoted, healthy or not. */
  readonly promoted: boolean;
  readonly severity: Severity;
  /** The agent's exit status; null: it timed out, or could not be run for want of memory. */
  readonly status: number | null;
  /** The verdict in crm_mon's words: `ok`, `not running`, `timed out`. */
  readonly text: string;
  /** One line of the agent's output, bounded; empty where all is well. */
  readonly reason: string;
}

/**
 * none: as expected. soft: another try may help. hard: it cannot work on this node. fatal: it
 * cannot work on any node. A probe that finds a stopped resource has `none`, or `hard` where the
 * software is missing.
 */
export type Severity = "none" | "soft" | "hard" | "fatal";

/** Whether another attempt on this node cannot help. */
export const isFinal = ({ severity }: Meaning): boolean =>
  severity === "hard" || severity === "fatal";

/** Sources: OCF resource agent API 1.1, LSB 5 "Init Script Actions". */
export function meaningOf(agent: AgentRef, action: AgentAction, outcome: Outcome): Meaning {
  const meaning = judge(agent, action, outcome);
  return { ...meaning, promoted: agent.class === "ocf" && PROMOTED.has(meaning.status ?? OK) };
}

type Judgement = Omit<Meaning, "promoted">;

function judge(agent: AgentRef, action: AgentAction, outcome: Outcome): Judgement {
  switch (outcome.kind) {
    case "timedOut":
      return {
        verdict: "failed",
        severity: "soft",
        status: null,
        text: "timed out",
        reason: reasonIn(outcome.output) ||
          `did not finish within ${Math.round(outcome.after) / 1000}s`,
      };
    case "notSpawned":
      return notSpawned(action, outcome);
    case "exited":
      return isQuestion(action)
        ? judgeCheck(agent, action, outcome.status, outcome.output)
        : judgeChange(action, outcome.status, outcome.output);
  }
}

const isQuestion = (action: AgentAction): action is "probe" | "monitor" =>
  action === "probe" || action === "monitor";

/**
 * The agent is missing. hb cannot have started anything with it, so a probe finds the resource
 * stopped. A stop fails: a service that was started before the agent vanished may still run. The
 * statuses are Pacemaker's for ENOENT and EACCES.
 */
function notSpawned(
  action: AgentAction,
  { why, transient, forbidden }: Outcome & { readonly kind: "notSpawned" },
): Judgement {
  if (transient) {
    return { verdict: "failed", severity: "soft", status: null, text: "error", reason: why };
  }
  const status = forbidden ? INSUFFICIENT_PRIVILEGES : NOT_INSTALLED;
  const verdict = action === "probe" ? "stopped" : "failed";
  return { verdict, ...wordsFor(status), status, reason: why };
}

/** The result of an action that changes something. All classes have the same exit statuses. */
function judgeChange(action: AgentAction, status: number, output: string): Judgement {
  const { text, severity } = wordsFor(status);
  const alreadyStopped = action === "stop" && status === NOT_RUNNING;
  if (status === OK || alreadyStopped) {
    return { verdict: "done", severity: "none", status, text, reason: "" };
  }
  const failed = severity === "none" ? "soft" : severity;
  return { verdict: "failed", severity: failed, status, text, reason: why(status, output) };
}

/** The result of a probe or monitor. */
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
        ? judgeStatus(action, GENERIC, status, output)
        : judgeStatus(action, state.like, status, output, state.reason);
    }
    case "heartbeat": {
      if (status >= CANNOT_RUN) return judgeStatus(action, GENERIC, status, output);
      return judgeStatus(action, readHeartbeatStatus(output) ? OK : NOT_RUNNING, status, output);
    }
    case "systemd": {
      if (status !== 0) return judgeStatus(action, status, status, output);
      const state = readSystemdState(output);
      return judgeStatus(action, state.like, status, "", state.reason);
    }
  }
}

/** The actual and the expected OCF exit status of a failed operation, for any class of agent. */
export function ocfStatusesOf(
  { resource: { agent }, action }: Operation,
  { verdict, status }: Meaning,
  isPromoted: boolean,
): { readonly rc: number; readonly targetRc: number } {
  const isOcf = agent.class === "ocf" || runsInProcess(agent);
  const targetRc = action === "monitor" && isPromoted ? RUNNING_PROMOTED : OK;
  if (verdict === "stopped") return { rc: NOT_RUNNING, targetRc };
  const isUsable = (isOcf || !isQuestion(action)) && status !== null && status !== targetRc;
  return { rc: isUsable ? status : GENERIC, targetRc };
}

/** Many scripts fail to stop a service that is stopped already. Then `status` is asked. */
export const isDoubtfulStop = (
  { resource: { agent }, action }: Operation,
  outcome: Outcome,
): boolean =>
  action === "stop" && (agent.class === "lsb" || agent.class === "heartbeat") &&
  outcome.kind === "exited" && meaningOf(agent, action, outcome).verdict === "failed";

/**
 * The result of a failed stop, with the answer to `status` after it. The answer must say clearly
 * that nothing runs; a script without `status` prints how it is to be used.
 */
export function judgeStopByStatus(agent: AgentRef, stop: Outcome, status: Outcome): Outcome {
  if (stop.kind !== "exited" || status.kind !== "exited" || /usage/i.test(status.output)) {
    return stop;
  }
  // A script that aborts before it reads its argument prints the same error for every action.
  const aborts = status.status === stop.status && status.output === stop.output &&
    stop.output !== "";
  const printsStopped = /not\s+running|stopped/i.test(status.output);
  const isStopped = agent.class === "heartbeat"
    ? printsStopped
    : LSB_STATUS[status.status]?.like === NOT_RUNNING && (printsStopped || !aborts);
  return isStopped ? { ...stop, status: NOT_RUNNING } : stop;
}

/** @param like the OCF exit status that means the same as the answer. */
function judgeStatus(
  action: "probe" | "monitor",
  like: number,
  status: number,
  output: string,
  reason = "",
): Judgement {
  const { text, severity } = wordsFor(like);
  if (like === OK) return { verdict: "running", severity: "none", status, text, reason: "" };
  if (RUNNING.has(like)) {
    return { verdict: "running", severity: "none", status, text, reason: reasonIn(output) };
  }
  const because = reason || why(status, output);
  if (like === NOT_RUNNING) {
    const expected = action === "probe";
    return {
      verdict: "stopped",
      severity: expected ? "none" : "soft",
      status,
      text,
      reason: expected && reason === "" ? "" : because,
    };
  }
  const verdict = action === "probe" && isUnavailable(like) ? "stopped" : "failed";
  return { verdict, severity, status, text, reason: because };
}

/**
 * The agent cannot work on this node, and has not checked the service. As in Pacemaker
 * (pcmk_is_masked_probe), such a probe counts as "stopped"; `stop_evidence.ts` limits that.
 */
export const isUnavailable = (status: number | null): boolean =>
  status === INVALID_PARAMETER || status === NOT_INSTALLED;

function why(status: number, output: string): string {
  const said = reasonIn(output);
  if (said !== "") return said;
  if (status in OCF_STATUS) return "";
  // Shells, and `io/process`, return 128 + N after signal N.
  return status > 128 && status <= 192
    ? `killed by signal ${status - 128}`
    : `exit status ${status}`;
}

const OK = 0;
const GENERIC = 1;
const INVALID_PARAMETER = 2;
const INSUFFICIENT_PRIVILEGES = 4;
const NOT_INSTALLED = 5;
const NOT_RUNNING = 7;
const RUNNING_PROMOTED = 8;

/** From here on the status is the shell's, not the script's: not found, a signal. */
const CANNOT_RUN = 126;

/** Promoted and degraded resources run. */
const RUNNING: ReadonlySet<number> = new Set([OK, 8, 190, 191]);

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

const wordsFor = (status: number) => OCF_STATUS[status] ?? { text: "error", severity: "soft" };

/**
 * Exit statuses of `status`, which differ from those of start and stop. A dead program is stopped,
 * whatever files it has left (Pacemaker: services_result2ocf): many scripts return 1 for LSB's 3.
 */
const LSB_STATUS: Readonly<Record<number, { like: number; reason: string }>> = {
  0: { like: OK, reason: "" },
  1: { like: NOT_RUNNING, reason: "the program is dead and its pid file exists" },
  2: { like: NOT_RUNNING, reason: "the program is dead and its lock file exists" },
  3: { like: NOT_RUNNING, reason: "" },
  4: { like: GENERIC, reason: "" },
};
