/**
 * The arbiter's vote on one node: when to ask for it, and until when it counts.
 *
 *     sent: acquire, renew                ¾ ttl: does not count here any more
 *         ├──────── counts here ─────────────┤
 *               seen as ended by another node ├──────── waits a whole ttl ────────┤ may acquire it
 */
import { assert } from "../../base/mod.ts";
import {
  type ArbiterConfig,
  earliest,
  type Event,
  type Instant,
  later,
  type Millis,
  NEVER,
  type NodeName,
  since,
} from "../../model/mod.ts";
import type { ArbiterAnswer, ArbiterRecord, ArbiterRequest } from "./arbiter_request.ts";

/**
 * The vote counts for this part of `ttl`, from when the request was sent. Another node waits a
 * whole `ttl` from when it has seen the end. The last quarter is for releasing resources. Clocks
 * that differ by a thousandth, more than any that work, take 1/250 of it.
 */
const COUNTED_PART = 0.75;

/** Early enough for a second renewal if the first one takes its whole `timeout`. */
const RENEW_PART = 0.2;

/**
 * How long the store keeps the lease without a renewal. It may end before the vote does: the holder
 * goes on, and is the first that may acquire it again. So this only decides how soon the others
 * begin to wait.
 */
const KEPT_PART = 0.5;

/** How often a node that does not want the vote looks whether the arbiter answers. */
const LOOK_PART = 0.5;

/** How often a node that wants the vote looks whether it is free, and repeats a failed request. */
const RETRY_EVERY: Millis = 250;

/** `io` ends a request after `timeout`. Soon after that its answer counts as lost. */
const GIVEN_UP_PART = 2;

/** A single failure is not told. */
const FAILURES_TOLD = 2;

/** The vote as this life has acquired it; null while it is being released. */
interface OwnRecord {
  readonly lease: string;
  readonly revision: string;
  readonly ttl: Millis;
}

export interface ArbiterView {
  readonly kind: ArbiterConfig["kind"];
  readonly key: string;
  /** Whether this node has the vote. */
  readonly held: boolean;
  /** For how long this node still has it, by its own clock; null: it does not have it. */
  readonly leaseFor: Millis | null;
  /** The node that has it, by the last answer; null: none, or unknown. */
  readonly holder: string | null;
  /** Why the last request has failed; null: it has not. */
  readonly problem: string | null;
}

export class ArbiterLease {
  readonly #out: ArbiterRequest[] = [];
  #config: ArbiterConfig;
  #wanted = false;
  #own: OwnRecord | null = null;
  #until: Instant | null = null;
  /** The store's last record, and since when it is the same; null: none yet. */
  #seen: { readonly record: ArbiterRecord; readonly since: Instant } | null = null;
  #pending: { readonly request: ArbiterRequest; readonly sentAt: Instant } | null = null;
  #askAt: Instant;
  #requests = 0;
  #problem: string | null = null;
  #failures = 0;
  #toldHeld = false;

  /** @param left until when this node's last life may have counted on the vote; null: never. */
  constructor(
    config: ArbiterConfig,
    private readonly self: NodeName,
    private readonly left: Instant | null,
    now: Instant,
  ) {
    this.#config = config;
    this.#askAt = now;
  }

  /** Another key is another vote. With the same key, a vote that is held stays so. */
  configure(config: ArbiterConfig, now: Instant): readonly Event[] {
    const isOther = config.kind !== this.#config.kind || config.key !== this.#config.key;
    this.#config = config;
    if (isOther) this.#forget();
    this.#askAt = now;
    return this.#settle("the arbiter key was changed", now);
  }

  /**
   * @param wanted true: the vote is acquired as soon as possible, and kept. False: it is given
   * back.
   *
   * Nobody should want it while the nodes' own votes are enough. Then the first node that needs it
   * has it at once, and need not wait for the lease of a dead one.
   */
  want(wanted: boolean, now: Instant): readonly Event[] {
    if (wanted === this.#wanted) return [];
    this.#wanted = wanted;
    this.#askAt = now;
    return this.#settle("the vote is no longer needed", now);
  }

  /** After a pause of this node the vote counts once the store has confirmed it again. */
  startOver(now: Instant): readonly Event[] {
    this.#until = null;
    this.#pending = null;
    this.#askAt = now;
    return this.#settle("this node stalled", now);
  }

  /** Takes an answer. One to an older request is ignored: its effect will be found in the store. */
  answered(id: number, answer: ArbiterAnswer, now: Instant): readonly Event[] {
    if (this.#pending?.request.id !== id) return [];
    const { request, sentAt } = this.#pending;
    this.#pending = null;
    const news = this.#noteReach(answer.kind === "failed" ? answer.why : null);
    switch (answer.kind) {
      case "held":
        this.#hold(request, answer.lease, answer.revision, sentAt, now);
        break;
      case "found":
        this.#find(answer.record, now);
        break;
      case "failed":
        this.#askAt = later(sentAt, this.#wanted || this.#isOurs ? RETRY_EVERY : this.#lookEvery);
        break;
    }
    return [...news, ...this.#settle(lossOf(answer), now)];
  }

  /** Applies what the time alone has changed. */
  tick(now: Instant): readonly Event[] {
    if (this.#pending === null || now < this.#givenUpAt()) {
      return this.#settle(this.#problem ?? "the lease was not renewed in time", now);
    }
    const { id } = this.#pending.request;
    return this.answered(id, { kind: "failed", why: "the request timed out" }, now);
  }

  /** When `tick` is due. */
  deadline(): Instant {
    const asking = this.#pending === null ? this.#askAt : this.#givenUpAt();
    return earliest(asking, this.#toldHeld ? this.until ?? NEVER : NEVER);
  }

  /** The requests to be sent now. */
  drain(): readonly ArbiterRequest[] {
    return this.#out.splice(0);
  }

  /**
   * Until when the vote counts, which may be past; null: this node does not have it. Other nodes
   * cannot have it before a quarter of `ttl` later.
   */
  get until(): Instant | null {
    return this.#wanted ? this.#until : null;
  }

  /** Whether the vote counts now. */
  holds(now: Instant): boolean {
    return this.until !== null && now < this.until;
  }

  view(now: Instant): ArbiterView {
    const { kind, key } = this.#config;
    const held = this.holds(now);
    const leaseFor = held ? since(now, this.until ?? now) : null;
    const record = this.#seen?.record;
    const holder = held ? this.self : record?.kind === "held" ? record.by : null;
    return { kind, key, held, leaseFor, holder, problem: this.#problem };
  }

  #hold(
    request: ArbiterRequest,
    lease: string,
    revision: string,
    sentAt: Instant,
    now: Instant,
  ): void {
    const ttl = request.kind === "acquire" ? request.ttl : this.#own?.ttl ?? this.#config.ttl;
    this.#own = { lease, revision, ttl };
    this.#until = later(sentAt, ttl * COUNTED_PART);
    this.#see({ kind: "held", by: this.self, lease, revision }, now);
    this.#askAt = this.#wanted ? later(sentAt, ttl * RENEW_PART) : now;
  }

  /**
   * If the store has ended the lease too early, the vote still counts here to its end: the others
   * wait that long, and this node may acquire it first.
   */
  #find(record: ArbiterRecord, now: Instant): void {
    this.#own = null;
    this.#see(record, now);
    if (!this.#isOurs) this.#until = null;
    this.#askAt = this.#nextLook(now);
  }

  #see(record: ArbiterRecord, now: Instant): void {
    const before = this.#seen?.record;
    const isSame = before?.kind === record.kind && before.revision === record.revision;
    if (!isSame) this.#seen = { record, since: now };
  }

  /** Sends the request that is due, and tells whether the vote was won or lost. */
  #settle(lossBecause: string, now: Instant): readonly Event[] {
    if (this.#pending === null && now >= this.#askAt) this.#ask(this.#next(now), now);
    const held = this.holds(now);
    if (held === this.#toldHeld) return [];
    this.#toldHeld = held;
    const why = held ? "" : lossBecause;
    return [{ kind: "arbiterVote", held, wanted: this.#wanted, why }];
  }

  #ask(request: ArbiterRequest, now: Instant): void {
    assert(this.#pending === null, "the arbiter is asked one thing at a time");
    assert(request.kind !== "release" || this.#until === null, "a vote given back does not count");
    this.#pending = { request, sentAt: now };
    this.#out.push(request);
  }

  /**
   * A vote that is this node's, but not in `#own`, belongs to an earlier life or to a lost answer.
   * It is acquired again, which changes the revision: a late request to release it has no effect
   * then.
   */
  #next(now: Instant): ArbiterRequest {
    const id = ++this.#requests;
    const record = this.#seen?.record;
    if (!this.#wanted) return this.#giveBack(id, record, now);
    if (this.#own !== null) {
      const { lease, revision } = this.#own;
      return { id, kind: "renew", lease, revision };
    }
    if (record === undefined || now < this.#replaceableAt()) return { id, kind: "look" };
    const { ttl } = this.#config;
    const keep = ttl * KEPT_PART;
    return { id, kind: "acquire", by: this.self, keep, ttl, after: record.revision };
  }

  /** The vote does not count any more. One that the last life may count on is not given back. */
  #giveBack(id: number, record: ArbiterRecord | undefined, now: Instant): ArbiterRequest {
    const isLeft = this.#isLeft(now);
    this.#own = null;
    this.#until = null;
    const isOwn = record?.kind === "held" && record.by === this.self;
    if (!isOwn || isLeft) return { id, kind: "look" };
    return { id, kind: "release", lease: record.lease, revision: record.revision };
  }

  /** Whether the last life has acquired the vote, and may still count on it. */
  #isLeft(now: Instant): boolean {
    return this.#own === null && this.left !== null && now <= this.left;
  }

  /**
   * When this node may acquire the vote. The record may have ended just before this node saw that,
   * so its holder may count on the vote for a whole `ttl` from then. So it does not matter if the
   * store ends a lease too early (Chubby and Consul: lock-delay).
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
        return later(seenAt, Math.max(this.#config.ttl, record.last?.ttl ?? 0));
    }
  }

  #nextLook(now: Instant): Instant {
    if (!this.#wanted) {
      const isToGive = this.#seen?.record.kind === "held" && this.#isOurs && !this.#isLeft(now);
      return isToGive ? now : later(now, this.#lookEvery);
    }
    const at = this.#replaceableAt();
    return at <= now ? now : earliest(later(now, RETRY_EVERY), at);
  }

  /** This node has the vote, or had it last and has not given it back. */
  get #isOurs(): boolean {
    const record = this.#seen?.record;
    if (record?.kind === "held") return record.by === this.self;
    return record?.kind === "none" && record.last?.by === this.self;
  }

  get #lookEvery(): Millis {
    return this.#config.ttl * LOOK_PART;
  }

  #givenUpAt(): Instant {
    return later(this.#pending?.sentAt ?? NEVER, this.#config.timeout * GIVEN_UP_PART);
  }

  #noteReach(problem: string | null): readonly Event[] {
    const wasTold = this.#failures >= FAILURES_TOLD;
    this.#problem = problem;
    this.#failures = problem === null ? 0 : this.#failures + 1;
    if (problem === null) return wasTold ? [{ kind: "arbiterAnswers" }] : [];
    return this.#failures === FAILURES_TOLD ? [{ kind: "arbiterFails", why: problem }] : [];
  }

  #forget(): void {
    this.#own = null;
    this.#until = null;
    this.#seen = null;
    this.#pending = null;
  }
}

/** Why the vote is lost with this answer. */
function lossOf(answer: ArbiterAnswer): string {
  if (answer.kind === "failed") return answer.why;
  if (answer.kind === "held") return "the response arrived too late";
  const { record } = answer;
  return record.kind === "held"
    ? `${record.by} holds the lease`
    : "the lease record no longer exists";
}
