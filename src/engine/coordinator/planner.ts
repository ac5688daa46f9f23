/**
 * The coordinator's last plan, and the next one while it is being made. A large cluster's plan is made in
 * stages, one in each step of the engine, so that keepalives leave on time.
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

/** Short values that change whenever a new plan is needed. */
export type Basis = readonly unknown[];

interface Planning {
  readonly basis: Basis;
  readonly input: ScheduleInput;
  readonly stages: Generator<void, Transition>;
  /** Null: it is not finished. */
  made: Transition | null;
}

/** Resources times nodes: from here on a plan is made in stages. A smaller one takes at most tens of milliseconds. */
const STAGED_FROM = 500;

/** After a plan the next one waits so long, so that a burst of reports is planned for together. */
const BURST: Millis = 5;
/** Resources times nodes: from here on that is so. A smaller plan takes less than a millisecond. */
const BURSTS_FROM = 100;

/**
 * Each plan is paid for with time, a few times as much as it takes. Some may be owed, so that a few steps in
 * a row follow at once; after that plans come as slowly as they are paid. Without that 200 resources that
 * start keep the coordinator busy for 14 s, and with it for 4.
 */
const priceOf = (size: number): Millis => size < BURSTS_FROM ? 0 : Math.min(1000, size / 4);
/** A move needs a plan for its stops, and one or two for its starts, at any size. */
const mostOwed = (size: number): Millis => Math.max(400, 3 * priceOf(size));

/** A plan that was out of date so often when it was finished is made at once, though a keepalive waits. */
const MAX_BEGINNINGS = 5;

export class Planner {
  #basis: Basis = [];
  #last: Planned | null = null;
  #planning: Planning | null = null;
  #begun = 0;
  /** When the plans so far are paid for. */
  #paidAt = -Infinity as Instant;
  /** When the next plan may begin. */
  #next = -Infinity as Instant;
  /** The next plan is due at `#next`. */
  #waits = false;
  /** When a plan that is paused because of a cycle is tried again. */
  #retryAt: Instant = NEVER;

  get last(): Planned | null {
    return this.#last;
  }

  /** When to call `plan` again though nothing has changed. */
  deadline(now: Instant): Instant {
    if (this.#planning !== null) return later(now, 1);
    const due = this.#waits ? this.#next : this.#retryAt;
    // If it is due already, the coordinator still waits for nodes to join, and plans once they have.
    return due > now ? due : NEVER;
  }

  /**
   * Goes on with a large plan. @returns whether there is nothing to look at yet: it is not finished, or the
   * next one waits for more changes. To look all the same would keep the coordinator busy.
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

  /** The plan for what is known now; null: it is not finished yet, or waits. */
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
        // What has been carried out meanwhile is for the next plan.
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

  /** Orders of the last plan have begun, which it has counted on. */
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
