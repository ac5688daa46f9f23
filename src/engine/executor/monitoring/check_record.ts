/**
 * The recent attempts of one health check, which show whether a move could help.
 *
 * A shared backend fails the check on all nodes, but they notice its failure and its recovery at
 * different moments. A peer's last status therefore proves nothing. Instead, a clone instance
 * "outdoes" a failing peer if it passes an attempt that began after the peer's report arrived, and
 * has not failed recently itself. A new instance may have missed a shared failure, so its first
 * attempt counts as failed if a peer was failing already.
 *
 * A single instance has no peer to compare with. It waits for a while if its server still responds.
 */
import {
  type HealthCheck,
  type HealthCheckResult,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../../model/mod.ts";
import { nonDisruptiveRetryDelay } from "../failure/backoff.ts";

/** Long enough for a backend to restart. */
const ERROR_PATIENCE: Millis = 5000;
/** A slow page still serves clients, and its load would follow a move. But it may be a deadlock. */
const SLOW_PATIENCE: Millis = 30_000;
const MAX_PATIENCE: Millis = 60_000;

/** After an error response, the check makes this many attempts in the next interval. */
export const ATTEMPTS_AFTER_ERROR = 4;

/** The peers whose check fails. The value is true if the peer's server does not respond. */
export type FailingPeers = ReadonlyMap<NodeName, boolean>;

export const isWrongResponse = ({ cause }: HealthCheckResult): boolean =>
  cause === "status" || cause === "body" || cause === "tls";

const hasResponded = (result: HealthCheckResult): boolean =>
  isWrongResponse(result) || (result.verdict === "failed" && result.isAlive === true);

export class CheckRecord {
  #failedAt = -Infinity as Instant;
  #firstAt: Instant | null = null;
  /** The current run of failed attempts. */
  #run: { readonly from: Instant; patience: Millis; silences: number } | null = null;

  /** @param isLate true if a peer's failure may be older than the first attempt. */
  constructor(public isLate: boolean) {}

  add(result: HealthCheckResult, isHealthy: boolean, now: Instant): void {
    this.#firstAt ??= now;
    if (result.verdict === "passed" && isHealthy) this.#run = null;
    if (result.verdict !== "failed") return;
    this.#failedAt = now;
    const run = this.#run ??= { from: now, patience: 0, silences: 0 };
    run.silences = hasResponded(result) ? 0 : run.silences + 1;
    // A TLS error will not go away by waiting.
    if (!hasResponded(result) || result.cause === "tls") return;
    run.patience = Math.max(run.patience, result.isAlive ? SLOW_PATIENCE : ERROR_PATIENCE);
  }

  /**
   * True if `result` is an error response within one interval of the first. If one request in ten
   * fails, two in a row fail once in a hundred attempts. Five in a row are rare, and faster attempts
   * find them in the same time.
   */
  mayBeSporadic(result: HealthCheckResult, check: HealthCheck, now: Instant): boolean {
    const lasted = millisBetween(this.#run?.from ?? now, now);
    return check.isPatient === true && result.verdict === "failed" && isWrongResponse(result) &&
      lasted < check.interval * (1 - 0.5 / ATTEMPTS_AFTER_ERROR);
  }

  /** True if the last `fall` failed attempts got no response. */
  isSilent({ fall }: HealthCheck): boolean {
    return (this.#run?.silences ?? 0) >= fall;
  }

  /** True while a single instance waits. Each of its recent `failures` doubles the wait. */
  isTolerable(check: HealthCheck, failures: number, now: Instant): boolean {
    if (!check.isPatient || this.#run === null || this.isSilent(check)) return false;
    const { from, patience } = this.#run;
    return millisBetween(from, now) < Math.min(MAX_PATIENCE, patience * 2 ** failures);
  }

  /** The peers that a passed attempt outdoes, of those that were failing when it began. */
  outdone(
    peers: FailingPeers,
    { rise, interval, timeout, command }: HealthCheck,
    failures: number,
    now: Instant,
  ): readonly NodeName[] {
    const peerRecovery = (rise + 1) * Math.max(interval, timeout);
    const doubted = this.isLate ? this.#firstAt ?? now : this.#failedAt;
    const isSteady = Math.min(millisBetween(this.#failedAt, now), millisBetween(doubted, now)) >=
      Math.max(ERROR_PATIENCE, peerRecovery, nonDisruptiveRetryDelay(failures));
    // Any pass is better than a dead server. A failed command does not show that the server is dead.
    return [...peers].filter(([, isSilent]) => isSteady || (isSilent && command === undefined))
      .map(([name]) => name);
  }
}
