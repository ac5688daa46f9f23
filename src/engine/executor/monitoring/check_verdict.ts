/**
 * The verdict is this node's knowledge of one resource's health check. Only `next` changes it.
 *
 * A check "fails" in three senses, which begin and end at different times:
 * - `isFailing`: the current status. A brief failure, or that of an unproven check, has only this.
 * - `failure`: the node has counted a failure. It outlasts a stop and a daemon restart, so that the
 *   resource does not return before its retry delay ends.
 * - `failsResource`: `on_fail` made the failure that of a monitor. It ends with the next action.
 *
 * An *episode* lasts from a counted failure until the check passes or the resource stops. Its state
 * says whether a restart may help. Counting, and the report's `checkFault`, follow from that state.
 */
import type {
  CheckReaction,
  HealthCheck,
  HealthCheckStatus,
  Millis,
  NodeName,
  ResourceReport,
} from "../../../model/mod.ts";

export type Episode =
  /** The service is wrong, busy or slow, so a restart would cut the clients that it still serves. */
  | "alive"
  /** The evidence allows a restart. */
  | "dead"
  /** The check has not passed since the start, so the service has just had its restart. */
  | "neverReady"
  /** The failure has outlasted its retry delay, so a restart is the only remedy left. */
  | "overdue";

export interface CheckVerdict {
  readonly status: HealthCheckStatus | null;
  readonly episode: Episode | null;
  readonly failure: CountedFailure | null;
  /** The resource is "failed" because of the check, so a successful monitor does not repair it. */
  readonly failsResource: boolean;
  /** The failing peers that this instance outdoes (`check_record.ts`). */
  readonly outdoes: readonly NodeName[];
  /** The recent failed attempts (`error_rate.ts`). */
  readonly errors: number;
  /** The check passes without sending a request. */
  readonly isUntested: boolean;
  /** How long the resource last took to start and pass its check, on any node. */
  readonly usualStartTime: Millis | null;
  /** The last check that was not unproven (`unproven_check.ts`). */
  readonly proven: HealthCheck | null;
}

interface CountedFailure {
  /** Null if the service did not respond. */
  readonly response: string | null;
  /** A peer has since received the same response. */
  readonly isShared: boolean;
  /** A peer recovered without a restart, so this failure is cleared when its retry delay ends. */
  readonly isCauseGone: boolean;
}

export interface FailedCheck {
  readonly detail: string;
  readonly reaction: CheckReaction;
  /** The service has not passed its check since it started. */
  readonly isStarting: boolean;
}

type Failed = FailedCheck & { readonly wasDemoted: boolean; readonly isRetryDue: boolean };
type History = ResourceReport["history"];

interface PeerReport {
  readonly report: Pick<ResourceReport, "check" | "history" | "lastFailure">;
  /** This is the first pass on a peer since this node's last failure. */
  readonly isFirstPass: boolean;
  readonly interval: Millis;
}

export type VerdictEvent = Readonly<
  | { kind: "status"; status: HealthCheckStatus; keepsEpisode: boolean }
  | { kind: "tested"; isUntested: boolean }
  | { kind: "compared"; outdoes: readonly NodeName[]; errors: number }
  | { kind: "passed"; history: History }
  | { kind: "failed" } & Failed
  | { kind: "peerReported" } & PeerReport
  | { kind: "proven"; check: HealthCheck | null }
  | { kind: "restored"; hasFailed: boolean; proven: HealthCheck | null }
  | { kind: "failedAsMonitor" | "reset" | "stopped" | "cleared" | "redefined" }
>;

export const NO_VERDICT: CheckVerdict = {
  status: null,
  episode: null,
  failure: null,
  failsResource: false,
  outdoes: [],
  errors: 0,
  isUntested: false,
  usualStartTime: null,
  proven: null,
};

const NEW_FAILURE: CountedFailure = { response: null, isShared: false, isCauseGone: false };
const SLOW_START_FACTOR = 4;

export const isFailing = ({ status }: CheckVerdict): boolean => status?.state === "failing";

/** Returns `verdict` itself if a failure does not count, or `tested` or `compared` is no news. */
export function next(verdict: CheckVerdict, event: VerdictEvent): CheckVerdict {
  switch (event.kind) {
    case "status": {
      const { status, keepsEpisode } = event;
      const ends = status.state === "pending" ? !keepsEpisode : status.state === "passing";
      return { ...verdict, status, episode: ends ? null : verdict.episode };
    }
    case "tested":
      if (event.isUntested === verdict.isUntested) return verdict;
      return { ...verdict, isUntested: event.isUntested };
    case "compared": {
      const { outdoes, errors } = event;
      const isSame = outdoes.join() === verdict.outdoes.join() && errors === verdict.errors;
      return isSame ? verdict : { ...verdict, outdoes, errors };
    }
    case "passed": {
      // An untested instance would otherwise attract the address that it has just lost.
      const failure = verdict.isUntested ? verdict.failure : null;
      return { ...withStartTime(verdict, event.history), failure, failsResource: false };
    }
    case "failed":
      return afterFailure(verdict, event);
    case "failedAsMonitor":
      return { ...verdict, failsResource: true };
    case "peerReported":
      return afterPeerReport(verdict, event);
    case "proven":
      return { ...verdict, proven: event.check };
    case "restored":
      return { ...NO_VERDICT, failure: event.hasFailed ? NEW_FAILURE : null, proven: event.proven };
    case "reset":
      return { ...verdict, status: null, outdoes: [], isUntested: false, failsResource: false };
    case "stopped":
      return { ...verdict, status: null, episode: null };
    case "cleared":
      // The DC would otherwise consider this node healthy while the check still fails.
      return isFailing(verdict) ? verdict : { ...verdict, failure: null };
    case "redefined":
      return { ...verdict, failure: null };
  }
}

function afterFailure(verdict: CheckVerdict, event: Failed): CheckVerdict {
  const episode = episodeAfter(verdict, event);
  if (episode === null) return verdict;
  const response = event.reaction === "restart" ? null : event.detail;
  return { ...verdict, episode, failure: { ...NEW_FAILURE, response } };
}

/** Returns null if the attempt is no news. */
function episodeAfter({ episode, failure }: CheckVerdict, event: Failed): Episode | null {
  const { reaction, isStarting, wasDemoted, isRetryDue } = event;
  const isDead = reaction === "restart";
  // A demotion gets the grace period of a start, but it does not count as the service's restart.
  if (isDead && (episode === "alive" || (isStarting && wasDemoted))) return "dead";
  if (failure === null ? reaction === "warn" : !isRetryDue) return null;
  if (isStarting) return "neverReady";
  if (failure !== null) return "overdue";
  return isDead ? "dead" : "alive";
}

function afterPeerReport(verdict: CheckVerdict, event: PeerReport): CheckVerdict {
  const { check, history } = event.report;
  const { failure } = verdict;
  if (check?.state === "pending" && check.detail === failure?.response) {
    return { ...verdict, failure: { ...failure, isShared: true } };
  }
  if (check?.state !== "passing") return verdict;
  const timed = withStartTime(verdict, history);
  if (failure === null || !event.isFirstPass) return timed;
  return { ...timed, failure: { ...failure, isCauseGone: hasPeerRecovered(verdict, event) } };
}

/**
 * Whether the check also failed on a peer, and then recovered there without a restart. The cause
 * was then probably external to both nodes, such as a backend outage.
 */
function hasPeerRecovered(verdict: CheckVerdict, { report, interval }: PeerReport): boolean {
  const { history, lastFailure } = report;
  const start = startsIn(history).at(-1);
  if (start === undefined) return false;
  if (lastFailure?.checkInterval !== undefined && lastFailure.wall >= start.wall) return true;
  // A brief delay may be chance, and an error may be part of every start. Together they are evidence.
  return start.took >=
    (verdict.failure?.isShared
      ? SLOW_START_FACTOR * (verdict.usualStartTime ?? Infinity)
      : unusualStartTime(verdict, interval));
}

export const unusualStartTime = ({ usualStartTime }: CheckVerdict, interval: Millis): Millis =>
  Math.max(2000, 3 * interval, SLOW_START_FACTOR * (usualStartTime ?? Infinity));

const startsIn = (history: History): History =>
  history.filter(({ action }) => action === "start" || action === "promote");

/** @param history that of a node on which the resource is healthy. */
function withStartTime(verdict: CheckVerdict, history: History): CheckVerdict {
  const times = startsIn(history).map(({ took }) => took);
  return times.length === 0 ? verdict : { ...verdict, usualStartTime: Math.max(...times) };
}
