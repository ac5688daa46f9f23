/**
 * Caches the DC's last plan and computes the next one. A large cluster's plan is computed in
 * stages, one for each step of the engine, so that heartbeats leave on time.
 */
import { type Instant, later, type Millis, NEVER } from "../../model/mod.ts";
import {
  hasChangedOutside,
  isPaused,
  retried,
  retryDelay,
  schedule,
  type ScheduleInput,
  scheduleInStages,
  type Transition,
} from "../scheduler/mod.ts";

export interface Planned {
  readonly input: ScheduleInput;
  readonly transition: Transition;
}

/** The cache key of a plan: cheaply compared values that change whenever a new plan is needed. */
export type Basis = readonly unknown[];

interface Planning {
  readonly basis: Basis;
  readonly input: ScheduleInput;
  readonly stages: Generator<void, Transition>;
  /** Null until the last stage has finished. */
  made: Transition | null;
}

/**
 * Plans of at least this size (resources times nodes) are computed in stages. A smaller plan takes
 * at most tens of milliseconds.
 */
const STAGED_FROM = 500;

/** The minimum time between plans, so that one plan covers a burst of reports. */
const BURST: Millis = 5;
/**
 * Plans of at least this size (resources times nodes) are rate-limited. A smaller plan takes less
 * than a millisecond.
 */
const BURSTS_FROM = 100;

/**
 * The cost of a plan in the leaky bucket that rate-limits planning: a few times its computing time.
 * The bucket allows a short burst of plans. The limit cuts the DC's busy time for 200 starting
 * resources from 14 s to 4 s.
 */
const priceOf = (size: number): Millis => size < BURSTS_FROM ? 0 : Math.min(1000, size / 4);
/**
 * The bucket holds at least three plans, because a move needs one for its stops and up to two for
 * its starts.
 */
const mostOwed = (size: number): Millis => Math.max(400, 3 * priceOf(size));

/**
 * After this many staged plans were outdated on completion, the next is computed in one step, even
 * if that delays a heartbeat.
 */
const MAX_BEGINNINGS = 5;

export class Planner {
  #basis: Basis = [];
  #last: Planned | null = null;
  #planning: Planning | null = null;
  #begun = 0;
  /** The time at which the rate limiter's leaky bucket is empty. */
  #paidAt = -Infinity as Instant;
  /** When the next plan may begin. */
  #next = -Infinity as Instant;
  /** Whether a plan was postponed until `#nextPlanAt`. */
  #waits = false;
  /** When a plan that is paused because of a cycle is tried again. */
  #retryAt: Instant = NEVER;

  get last(): Planned | null {
    return this.#last;
  }

  /** The time at which `plan` must be called even if nothing changes. */
  deadline(now: Instant): Instant {
    if (this.#planning !== null) return later(now, 1);
    const due = this.#waits ? this.#next : this.#retryAt;
    // An overdue plan sets no timer: the DC is waiting for nodes to join, and plans once they have.
    return due > now ? due : NEVER;
  }

  /**
   * Computes the next stage of a large plan. Returns true if the plan is unfinished or the next one
   * is rate-limited, so that the DC need not rebuild the cluster state yet.
   */
  goOn(now: Instant): boolean {
    if (this.#planning === null) return this.#mustWait(now);
    if (this.#planning.made === null) {
      const { done, value } = this.#planning.stages.next();
      if (!done) return true;
      this.#planning.made = value;
    }
    return false;
  }

  #mustWait(now: Instant): boolean {
    this.#waits ||= now < this.#next;
    return now < this.#next;
  }

  /** Returns the plan for the current state, or null if it is unfinished or rate-limited. */
  plan(basis: Basis, input: () => ScheduleInput, now: Instant): Transition | null {
    this.#waits = false;
    const isRetry = now >= this.#retryAt;
    if (this.#last !== null && !isRetry && isSame(basis, this.#basis)) {
      this.#planning = null;
      return this.#last.transition;
    }
    if (this.#planning !== null) {
      const { made, input: planned, basis: old } = this.#planning;
      if (made === null) return null;
      if (!hasChangedOutside(planned, input())) {
        this.#finish(old, planned, made, now);
        // Actions that completed during planning need another plan.
        this.#waits = !isSame(basis, old);
        return made;
      }
      this.#planning = null;
    } else if (this.#mustWait(now)) return null;
    this.#begun += 1;
    const known = isRetry ? retried(input()) : input();
    if (sizeOf(known) < STAGED_FROM || this.#begun > MAX_BEGINNINGS) {
      return this.#finish(basis, known, schedule(known), now);
    }
    this.#planning = { basis, input: known, stages: scheduleInStages(known), made: null };
    return null;
  }

  /** Ends the pause after a cycle early. */
  retryNow(now: Instant): void {
    if (this.#retryAt !== NEVER) this.#retryAt = now;
  }

  /**
   * Keeps the last plan valid after its actions were dispatched, which changes the cache key but
   * not the plan.
   */
  noteBegun(before: Basis, now: Basis): void {
    if (isSame(before, this.#basis)) this.#basis = now;
  }

  #finish(
    basis: Basis,
    input: ScheduleInput,
    transition: Transition,
    now: Instant,
  ): Transition {
    const size = sizeOf(input);
    this.#paidAt = later(Math.max(this.#paidAt, now) as Instant, priceOf(size));
    this.#next = size < BURSTS_FROM
      ? now
      : Math.max(later(now, BURST), later(this.#paidAt, -mostOwed(size))) as Instant;
    if (!isPaused(transition)) this.#retryAt = NEVER;
    else if (this.#retryAt === NEVER) this.#retryAt = later(now, retryDelay(input));
    this.#basis = basis;
    this.#last = { input, transition };
    this.#planning = null;
    this.#begun = 0;
    return transition;
  }
}

const sizeOf = ({ config, nodes }: ScheduleInput): number => config.resources.length * nodes.length;

const isSame = (one: Basis, other: Basis): boolean =>
  one.length === other.length && one.every((part, index) => part === other[index]);
