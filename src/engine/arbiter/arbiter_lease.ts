/**
 * Acquires and renews the arbiter's vote for this node, and tracks how long it counts for quorum.
 *
 * The vote counts for ¾ of `ttl` from the time at which this node sent the successful request.
 * Another node that sees the lease expire waits a whole `ttl` before it may acquire the vote.
 */
import { assert } from "../../base/mod.ts";
import {
  type ArbiterConfig,
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import type { ArbiterRequest, ArbiterResponse, ArbiterVoteState } from "./arbiter_request.ts";

/**
 * How long the arbiter's vote counts for this node's quorum, as a fraction of `ttl`. The time
 * starts when the node sends its request. Another node waits a whole `ttl` after it sees the lease
 * expire. This node therefore has a quarter of `ttl` to stop its resources.
 *
 * Clock drift is negligible. A drift of 0.1%, which no working clock reaches, uses only 1/250 of
 * that margin.
 */
const VALID_FRACTION = 0.75;

/**
 * The interval at which a node renews the arbiter's vote, as a fraction of `ttl`. It leaves time
 * for a second attempt if the first one times out.
 */
const RENEW_FRACTION = 0.2;

/**
 * The time after which etcd expires a lease that is not renewed, as a fraction of `ttl`. The owner
 * counts the arbiter's vote for longer than this. That is safe, because other nodes wait a whole
 * `ttl` after the expiry. This value only decides when their wait begins.
 */
const STORE_TTL_FRACTION = 0.5;

/**
 * The interval at which a node polls the arbiter's health while it does not need the vote, as a
 * fraction of `ttl`.
 */
const POLL_FRACTION = 0.5;

/**
 * The interval at which a node that needs the arbiter's vote polls for it or retries a failed
 * request.
 */
const RETRY_EVERY: Millis = 250;

/**
 * The engine gives up on an arbiter request after this multiple of the configured `timeout`. This
 * is only a fallback: the daemon normally aborts the request after one `timeout`.
 */
const RESPONSE_TIMEOUT_FACTOR = 2;

/** The arbiter is reported as failing only after this many consecutive failures. */
const FAILURES_BEFORE_WARNING = 2;

/** The etcd lease ID and revision that this node received when it acquired the arbiter's vote. */
interface OwnRecord {
  readonly lease: string;
  readonly revision: string;
  readonly ttl: Millis;
}

export interface ArbiterLeaseStatus {
  readonly kind: ArbiterConfig["kind"];
  readonly key: string;
  /** True if this node has the arbiter's vote. */
  readonly held: boolean;
  /**
   * How much longer the arbiter's vote counts for this node, by this node's clock. Null if this
   * node does not have the vote.
   */
  readonly leaseFor: Millis | null;
  /**
   * The node that has the arbiter's vote, according to the arbiter's last response. Null if no
   * owner is known.
   */
  readonly holder: string | null;
  /** The error of the last request. Null if it succeeded. */
  readonly problem: string | null;
}

export class ArbiterLease {
  readonly #out: ArbiterRequest[] = [];
  #config: ArbiterConfig;
  #wanted = false;
  #own: OwnRecord | null = null;
  #until: Instant | null = null;
  /**
   * The state of the arbiter's vote as last read from etcd, and when this node first saw that
   * state. Null before the first response.
   */
  #seen: { readonly record: ArbiterVoteState; readonly since: Instant } | null = null;
  #pending: { readonly request: ArbiterRequest; readonly sentAt: Instant } | null = null;
  #nextRequestAt: Instant;
  #requests = 0;
  #problem: string | null = null;
  #failures = 0;
  #reportedHeld = false;

  /**
   * @param inheritedUntil the latest time at which the arbiter's vote may have counted for this
   * node's previous daemon. Null if that daemon never had the vote.
   */
  constructor(
    config: ArbiterConfig,
    private readonly self: NodeName,
    private readonly inheritedUntil: Instant | null,
    now: Instant,
  ) {
    this.#config = config;
    this.#nextRequestAt = now;
  }

  /**
   * Applies a new arbiter configuration. This node keeps the arbiter's vote unless the setting
   * `kind` or `key` has changed.
   */
  configure(config: ArbiterConfig, now: Instant): readonly Event[] {
    const isOther = config.kind !== this.#config.kind || config.key !== this.#config.key;
    this.#config = config;
    if (isOther) this.#forget();
    this.#nextRequestAt = now;
    return this.#settle("the arbiter key was changed", now);
  }

  /**
   * Sets whether this node needs the arbiter's vote. If `wanted` is true, the node acquires the
   * vote as soon as possible and keeps renewing it. If false, the node releases the vote.
   *
   * Pass false while the nodes have a majority without the arbiter. If a node then dies, the
   * survivor can acquire the vote without waiting for a lease to expire.
   */
  want(wanted: boolean, now: Instant): readonly Event[] {
    if (wanted === this.#wanted) return [];
    this.#wanted = wanted;
    this.#nextRequestAt = now;
    return this.#settle("the vote is no longer needed", now);
  }

  /**
   * Call this after the daemon was paused. The arbiter's vote then does not count until the arbiter
   * confirms it again.
   */
  resetAfterPause(now: Instant): readonly Event[] {
    this.#until = null;
    this.#pending = null;
    this.#nextRequestAt = now;
    return this.#settle("this node stalled", now);
  }

  /**
   * Handles a response from the arbiter. Ignores a late response to an earlier request. No
   * information is lost, because the next read shows whether that request took effect.
   */
  answered(id: number, answer: ArbiterResponse, now: Instant): readonly Event[] {
    if (this.#pending?.request.id !== id) return [];
    const { request, sentAt } = this.#pending;
    this.#pending = null;
    const news = this.#trackReachability(answer.kind === "failed" ? answer.why : null);
    switch (answer.kind) {
      case "held":
        this.#onAcquired(request, answer.lease, answer.revision, sentAt, now);
        break;
      case "found":
        this.#onRecord(answer.record, now);
        break;
      case "failed":
        this.#nextRequestAt = instantAfter(
          sentAt,
          this.#wanted || this.#isOurs ? RETRY_EVERY : this.#pollInterval,
        );
        break;
    }
    return [...news, ...this.#settle(lossReasonOf(answer), now)];
  }

  /** Handles timeouts and sends the request that is due. */
  tick(now: Instant): readonly Event[] {
    if (this.#pending === null || now < this.#responseDeadline()) {
      return this.#settle(this.#problem ?? "the lease was not renewed in time", now);
    }
    const { id } = this.#pending.request;
    return this.answered(id, { kind: "failed", why: "the request timed out" }, now);
  }

  /** The time at which `tick` must be called next. */
  deadline(): Instant {
    const requestDeadline = this.#pending === null ? this.#nextRequestAt : this.#responseDeadline();
    return earliestInstant(requestDeadline, this.#reportedHeld ? this.until ?? NEVER : NEVER);
  }

  /** Returns and clears the requests that must be sent. */
  drain(): readonly ArbiterRequest[] {
    return this.#out.splice(0);
  }

  /**
   * The time at which the arbiter's vote stops counting for this node, which may be in the past.
   * Null if this node does not have the vote. Other nodes can acquire the vote a quarter of `ttl`
   * later at the earliest.
   */
  get until(): Instant | null {
    return this.#wanted ? this.#until : null;
  }

  /** True if the arbiter's vote counts towards this node's quorum now. */
  holds(now: Instant): boolean {
    return this.until !== null && now < this.until;
  }

  view(now: Instant): ArbiterLeaseStatus {
    const { kind, key } = this.#config;
    const held = this.holds(now);
    const leaseFor = held ? millisBetween(now, this.until ?? now) : null;
    const record = this.#seen?.record;
    const holder = held ? this.self : record?.kind === "held" ? record.by : null;
    return { kind, key, held, leaseFor, holder, problem: this.#problem };
  }

  #onAcquired(
    request: ArbiterRequest,
    lease: string,
    revision: string,
    sentAt: Instant,
    now: Instant,
  ): void {
    const ttl = request.kind === "acquire" ? request.ttl : this.#own?.ttl ?? this.#config.ttl;
    this.#own = { lease, revision, ttl };
    this.#until = instantAfter(sentAt, ttl * VALID_FRACTION);
    this.#storeRecord({ kind: "held", by: this.self, lease, revision }, now);
    this.#nextRequestAt = this.#wanted ? instantAfter(sentAt, ttl * RENEW_FRACTION) : now;
  }

  /**
   * Handles a response in which the arbiter reports who owns its vote.
   *
   * The response may show that etcd has expired this node's lease early. The node then still counts
   * the vote until the original end time. That is safe, because other nodes wait a whole `ttl`
   * after an expiry.
   */
  #onRecord(record: ArbiterVoteState, now: Instant): void {
    this.#own = null;
    this.#storeRecord(record, now);
    if (!this.#isOurs) this.#until = null;
    this.#nextRequestAt = this.#nextPollAt(now);
  }

  #storeRecord(record: ArbiterVoteState, now: Instant): void {
    const before = this.#seen?.record;
    const isSame = before?.kind === record.kind && before.revision === record.revision;
    if (!isSame) this.#seen = { record, since: now };
  }

  /**
   * Sends the next request to the arbiter if it is due. Returns an event if this node has gained or
   * lost the arbiter's vote.
   */
  #settle(lossBecause: string, now: Instant): readonly Event[] {
    if (this.#pending === null && now >= this.#nextRequestAt) this.#send(this.#next(now), now);
    const held = this.holds(now);
    if (held === this.#reportedHeld) return [];
    this.#reportedHeld = held;
    const why = held ? "" : lossBecause;
    return [{ kind: "arbiterVote", held, wanted: this.#wanted, why }];
  }

  #send(request: ArbiterRequest, now: Instant): void {
    assert(this.#pending === null, "the arbiter is asked one thing at a time");
    assert(request.kind !== "release" || this.#until === null, "a vote given back does not count");
    this.#pending = { request, sentAt: now };
    this.#out.push(request);
  }

  /**
   * Chooses the next request to the arbiter.
   *
   * The arbiter may list this node as the owner of its vote without this process knowing it. That
   * happens after a daemon restart or a lost response. The node then acquires the vote again. This
   * changes the revision in etcd, so a delayed release request has no effect.
   */
  #next(now: Instant): ArbiterRequest {
    const id = ++this.#requests;
    const record = this.#seen?.record;
    if (!this.#wanted) return this.#release(id, record, now);
    if (this.#own !== null) {
      const { lease, revision } = this.#own;
      return { id, kind: "renew", lease, revision };
    }
    if (record === undefined || now < this.#replaceableAt()) return { id, kind: "read" };
    const { ttl } = this.#config;
    const keep = ttl * STORE_TTL_FRACTION;
    return { id, kind: "acquire", by: this.self, keep, ttl, after: record.revision };
  }

  /**
   * Stops counting the arbiter's vote, and returns the request that releases it. Returns a read
   * request instead in two cases:
   * - This node does not own the vote.
   * - This node's previous daemon acquired the vote, and that daemon's lease has not ended yet.
   */
  #release(id: number, record: ArbiterVoteState | undefined, now: Instant): ArbiterRequest {
    const isInherited = this.#isInherited(now);
    this.#own = null;
    this.#until = null;
    const isOwn = record?.kind === "held" && record.by === this.self;
    if (!isOwn || isInherited) return { id, kind: "read" };
    return { id, kind: "release", lease: record.lease, revision: record.revision };
  }

  /**
   * True if this node's previous daemon acquired the arbiter's vote, and that daemon's lease may
   * not have ended yet. A peer may still count that lease, even if this daemon has a new one.
   */
  #isInherited(now: Instant): boolean {
    return this.inheritedUntil !== null && now <= this.inheritedUntil;
  }

  /**
   * Returns the earliest time at which this node may acquire the arbiter's vote. If another node's
   * lease has expired, this node first waits a whole `ttl`. The wait prevents split brain if etcd
   * expires a lease too early. Chubby and Consul call it lock-delay.
   */
  #replaceableAt(): Instant {
    if (this.#seen === null) return NEVER;
    const { record, since: seenAt } = this.#seen;
    if (this.#isOurs) return seenAt;
    switch (record.kind) {
      case "free":
        return seenAt;
      case "held":
        return NEVER;
      case "none":
        return instantAfter(seenAt, Math.max(this.#config.ttl, record.last?.ttl ?? 0));
    }
  }

  #nextPollAt(now: Instant): Instant {
    if (!this.#wanted) {
      const mustRelease = this.#seen?.record.kind === "held" && this.#isOurs &&
        !this.#isInherited(now);
      return mustRelease ? now : instantAfter(now, this.#pollInterval);
    }
    const at = this.#replaceableAt();
    return at <= now ? now : earliestInstant(instantAfter(now, RETRY_EVERY), at);
  }

  /**
   * True if the arbiter lists this node as the owner of its vote. If the lease has expired, the
   * last owner counts.
   */
  get #isOurs(): boolean {
    const record = this.#seen?.record;
    if (record?.kind === "held") return record.by === this.self;
    return record?.kind === "none" && record.last?.by === this.self;
  }

  get #pollInterval(): Millis {
    return this.#config.ttl * POLL_FRACTION;
  }

  #responseDeadline(): Instant {
    return instantAfter(
      this.#pending?.sentAt ?? NEVER,
      this.#config.timeout * RESPONSE_TIMEOUT_FACTOR,
    );
  }

  #trackReachability(problem: string | null): readonly Event[] {
    const wasReported = this.#failures >= FAILURES_BEFORE_WARNING;
    this.#problem = problem;
    this.#failures = problem === null ? 0 : this.#failures + 1;
    if (problem === null) return wasReported ? [{ kind: "arbiterAnswers" }] : [];
    return this.#failures === FAILURES_BEFORE_WARNING
      ? [{ kind: "arbiterFails", why: problem }]
      : [];
  }

  #forget(): void {
    this.#own = null;
    this.#until = null;
    this.#seen = null;
    this.#pending = null;
  }
}

/** Returns the reason to log if this node loses the arbiter's vote after this response. */
function lossReasonOf(answer: ArbiterResponse): string {
  if (answer.kind === "failed") return answer.why;
  if (answer.kind === "held") return "the response arrived too late";
  const { record } = answer;
  return record.kind === "held"
    ? `${record.by} holds the lease`
    : "the lease record no longer exists";
}
