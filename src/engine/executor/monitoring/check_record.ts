/**
 * The recent attempts of one health check. They give the facts for `check_reaction.ts`, and show
 * whether a move to this node could help.
 *
 * A shared backend fails the check on all nodes, but they notice its failure and its recovery at
 * different moments. A peer's last status therefore proves nothing. Instead, a clone instance
 * "outdoes" a failing peer if it passes an attempt that began after the peer's report arrived, and
 * has not failed recently itself. A new instance may have missed a shared failure, so its first
 * attempt counts as failed if a peer was failing already.
 */
import {
  type CheckSymptom,
  type HealthCheck,
  type HealthCheckResult,
  type Instant,
  isRefusal,
  isUnanswered,
  isWrongResponse,
  type Millis,
  millisBetween,
  type NodeName,
  type SignOfLife,
  SIGNS_OF_LIFE,
} from "../../../model/mod.ts";
import { nonDisruptiveRetryDelay } from "../failure/backoff.ts";
import type { Rivals } from "./check_peers.ts";
import { BRIEF, type CheckFacts, PAUSE } from "./check_reaction.ts";

/** After an error response, the check makes this many attempts in the next interval. */
export const ATTEMPTS_AFTER_ERROR = 4;

/** The load of a virtual IP can take this long to fill its new node. */
const FILL_TIME: Millis = 30_000;
/**
 * Earlier errors do not show that a node would fill up too, so they count only this long against a
 * peer's overload. The errors may return, so that overload must be more than a brief peak.
 */
const DOUBT_OF_ERRORS: Millis = 15_000;
/** A full httpd is `slow` if its workers wait for a backend. */
const OVERLOADS: readonly CheckSymptom[] = ["busy", "waiting", "slow"];
const holdTime = (holds: number): Millis => Math.min(3_600_000, 60_000 * 2 ** (holds - 1));

/** A WebSocket's pings, or a proxy's timeouts, are at most this far apart. */
const LIFE_MEMORY: Millis = 60_000;

const LONG_AGO = -Infinity as Instant;

/** Consecutive failed attempts. */
interface Run {
  from: Instant;
  /** The node's recent failures before this run. */
  readonly failures: number;
  readonly signs: Partial<Record<SignOfLife, Instant>>;
  servedAt?: Instant;
  respondedAt?: Instant;
  waitedAt?: Instant;
  isStall?: true;
  refusals: number;
}

export class CheckRecord {
  #failedAt = LONG_AGO;
  #unansweredAt = LONG_AGO;
  /** The last failure that was an error response or a refusal. */
  #answeredAt = LONG_AGO;
  /** How many of the node's recent failures may have had an unanswered attempt. */
  #stalls = Infinity;
  #wrongAt = LONG_AGO;
  #firstAt: Instant | null = null;
  #run: Run | null = null;
  #rivalsSince: ReadonlyMap<NodeName, Instant> = new Map();
  #outdidAt = LONG_AGO;
  /** The outdone peer may have been overloaded: it neither refused nor returned errors. */
  #outdidRush = false;
  /** When a virtual IP came from a failing peer. Null once its fault has followed. */
  #tookOverAt: Instant | null = null;
  /** The number of consecutive takeovers that the fault has followed. */
  #holds = 0;
  #heldAt = LONG_AGO;
  /** The check has passed for a while since then, so only a further wave of a rush is held. */
  #hasRecovered = false;
  /** The fault that followed was an overload, and no mere error response. */
  #wasRush = false;

  /** @param isLate true if a peer's failure may be older than the first attempt. */
  constructor(public isLate: boolean) {}

  add(result: HealthCheckResult, isHealthy: boolean, failures: number, now: Instant): void {
    this.#firstAt ??= now;
    if (result.verdict === "passed" && isHealthy) {
      this.#run = null;
      this.#hasRecovered ||= millisBetween(this.#failedAt, now) >= BRIEF;
    }
    if (this.#run === null) this.#stalls = Math.min(this.#stalls, failures);
    if (result.verdict !== "failed") return;
    const run = this.#run ??= { from: now, failures, signs: {}, refusals: 0 };
    this.#failedAt = now;
    if (isUnanswered(result)) this.#unansweredAt = now;
    else this.#answeredAt = now;
    if (!isHealthy && !run.isStall && this.#unansweredAt >= run.from) {
      run.isStall = true;
      this.#stalls++;
    }
    if (isWrongResponse(result)) this.#wrongAt = now;
    const { sign } = result;
    if (sign !== undefined) run.signs[sign] = now;
    if (result.servesClients) run.servedAt = now;
    if (result.mayRespond) run.respondedAt = now;
    if (result.isWaiting) run.waitedAt = now;
    run.refusals = isRefusal(result) ? run.refusals + 1 : 0;
    if (isHealthy || this.#tookOverAt === null) return;
    const arrival = sign === "busy" && this.#outdidRush ? FILL_TIME : BRIEF;
    if (millisBetween(this.#tookOverAt, run.from) > arrival) return;
    // In one rush, the address returns after this node's hold and the peer's longer one.
    const isSameRush = millisBetween(this.#heldAt, now) < 4 * holdTime(this.#holds);
    this.#holds = isSameRush ? this.#holds + 1 : 1;
    [this.#tookOverAt, this.#heldAt, this.#hasRecovered] = [null, now, false];
    this.#wasRush = sign === "busy" || !isWrongResponse(result);
  }

  get refusals(): number {
    return this.#run?.refusals ?? 0;
  }

  /** A start has had its time, so the current run needs no more. */
  endPatience(): void {
    if (this.#run !== null) this.#run.from = LONG_AGO;
  }

  /** Notes that a virtual IP has started on this node. */
  noteAddress({ interval }: HealthCheck, now: Instant): void {
    if (millisBetween(this.#outdidAt, now) > interval + BRIEF) return;
    if (this.#tookOverAt !== null) this.#holds = 0;
    this.#tookOverAt = now;
  }

  /**
   * True if `result` is an error response within one interval of the first. If one request in ten
   * fails, two in a row fail once in a hundred attempts. Five in a row are rare, and faster attempts
   * find them in the same time.
   */
  isUnconfirmed(result: HealthCheckResult, check: HealthCheck, now: Instant): boolean {
    const lasted = millisBetween(this.#run?.from ?? now, now);
    return check.isPatient === true && isWrongResponse(result) &&
      lasted < check.interval * (1 - 0.5 / ATTEMPTS_AFTER_ERROR);
  }

  /** The facts after the failed attempt `last`. A sign of life stays valid for `PAUSE`. */
  factsAfter(
    last: HealthCheckResult,
    { fall }: HealthCheck,
    now: Instant,
  ): Pick<
    CheckFacts,
    "symptom" | "lasted" | "servesClients" | "mayRespond" | "failures" | "followsAddress"
  > {
    const { from, failures, signs, servedAt, respondedAt, refusals }: Run = this.#run ??
      { from: now, failures: 0, signs: {}, refusals: fall };
    const ageOf = (sign: SignOfLife): Millis => millisBetween(signs[sign] ?? LONG_AGO, now);
    const best = SIGNS_OF_LIFE.find((sign) => ageOf(sign) < PAUSE);
    const symptom = refusals >= (best === undefined ? 1 : fall)
      ? "down"
      : isWrongResponse(last) && best !== "busy"
      ? "wrong"
      : best ?? "frozen";
    const better = SIGNS_OF_LIFE.slice(0, best && SIGNS_OF_LIFE.indexOf(best));
    const began = symptom === "wrong" || symptom === "busy" ? from : Math.max(from, this.#wrongAt);
    return {
      symptom,
      lasted: Math.min(millisBetween(began as Instant, now), ...better.map(ageOf)),
      servesClients: millisBetween(servedAt ?? LONG_AGO, now) < LIFE_MEMORY,
      mayRespond: millisBetween(respondedAt ?? LONG_AGO, now) < LIFE_MEMORY,
      failures,
      followsAddress: (!this.#hasRecovered || (symptom === "busy" && this.#wasRush)) &&
        millisBetween(this.#heldAt, now) < holdTime(this.#holds),
    };
  }

  /** The name under which the status shows a symptom. */
  nameOf(symptom: CheckFacts["symptom"], now: Instant): CheckSymptom {
    const isWaiting = millisBetween(this.#run?.waitedAt ?? LONG_AGO, now) < PAUSE;
    return symptom === "slow" && isWaiting ? "waiting" : symptom;
  }

  /** The peers that a passed attempt outdoes, of those that were failing when it began. */
  outdo(
    rivals: Rivals,
    { rise, interval, timeout, command }: HealthCheck,
    failures: number,
    now: Instant,
  ): readonly NodeName[] {
    const known = this.#rivalsSince;
    this.#rivalsSince = new Map(rivals.keys().map((name) => [name, known.get(name) ?? now]));
    if (rivals.size === 0) return [];
    const recovery = Math.max(BRIEF, (rise + 1) * Math.max(interval, timeout));
    const doubted = this.isLate ? this.#firstAt ?? now : LONG_AGO;
    const since = (at: Instant): Millis => millisBetween(Math.max(at, doubted) as Instant, now);
    const backoff = nonDisruptiveRetryDelay(failures);
    const isFull = (name: NodeName, symptom: CheckSymptom): boolean =>
      OVERLOADS.includes(symptom) && millisBetween(known.get(name) ?? now, now) >= BRIEF;
    const isSteady = (name: NodeName, symptom: CheckSymptom): boolean =>
      since(this.#failedAt) >= recovery &&
      (isFull(name, symptom)
        ? since(this.#unansweredAt) >= nonDisruptiveRetryDelay(Math.min(this.#stalls, failures)) &&
          since(this.#answeredAt) >= Math.min(backoff, DOUBT_OF_ERRORS)
        : since(this.#failedAt) >= backoff);
    // A failed command does not show that the server is dead, and a stall may have been shared.
    const isDead = (symptom: CheckSymptom): boolean =>
      command === undefined &&
      (symptom === "down" || (symptom === "frozen" && since(this.#unansweredAt) >= recovery));
    const outdone = [...rivals].filter(([name, symptom]) =>
      isSteady(name, symptom) || isDead(symptom)
    );
    if (outdone.length > 0) {
      this.#outdidAt = now;
      this.#outdidRush = outdone.some(([, symptom]) => symptom !== "wrong" && symptom !== "down");
    }
    return outdone.map(([name]) => name);
  }
}
