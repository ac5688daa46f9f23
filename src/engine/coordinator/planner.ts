/**
 * Caches the DC's last plan and computes the next one. For a large cluster, the computation is
 * split into short stages, so that the daemon can send heartbeats in between.
 */
import { type Instant, instantAfter, type Millis, NEVER } from "../../model/mod.ts";
import {
  computePlan,
  computePlanInStages,
  hasChangeNotCausedByPlan,
  inputForRetryAfterPlanLoop,
  isPausedByPlanLoop,
  retryDelayAfterPlanLoop,
  type ScheduleInput,
  type TransitionPlan,
} from "../scheduler/mod.ts";

export interface PlanWithInputClusterState {
  readonly input: ScheduleInput;
  readonly transition: TransitionPlan;
}

/** The cache key of a plan: cheaply compared values that change whenever a new plan is needed. */
export type PlanCacheKey = readonly unknown[];

interface Planning {
  readonly cacheKey: PlanCacheKey;
  readonly input: ScheduleInput;
  readonly stages: Generator<void, TransitionPlan>;
  /** The finished plan. Null while it is still being computed. */
  made: TransitionPlan | null;
}

/**
 * The DC computes a plan in stages if the number of resources times the number of nodes reaches
 * this value. A smaller cluster's plan takes at most tens of milliseconds.
 */
const MIN_STAGED_SIZE = 500;

/** The minimum time between plans, so that one plan covers a burst of reports. */
const MIN_PLAN_INTERVAL: Millis = 5;
/**
 * The DC limits how often it computes a plan if the number of resources times the number of nodes
 * reaches this value. A smaller cluster's plan takes less than a millisecond.
 */
const MIN_RATE_LIMITED_SIZE = 100;

/**
 * The cost of one plan in the leaky bucket that limits how often the DC plans. The cost is a few
 * times the plan's computing time. When 200 resources start, this limit reduces the DC's busy time
 * from 14 s to 4 s.
 */
const planCost = (size: number): Millis =>
  size < MIN_RATE_LIMITED_SIZE ? 0 : Math.min(1000, size / 4);
/**
 * The capacity of the leaky bucket that limits how often the DC plans. It allows at least three
 * plans in quick succession. Moving a resource needs that many: one plan for the stop and up to two
 * for the start.
 */
const bucketCapacity = (size: number): Millis => Math.max(400, 3 * planCost(size));

/**
 * How many times the DC tries to compute a large plan in stages. The cluster state may change
 * between stages, which makes the plan outdated. After this many attempts, the DC computes the plan
 * in one go, even if that delays a heartbeat.
 */
const MAX_STAGED_ATTEMPTS = 5;

export class Planner {
  #cacheKey: PlanCacheKey = [];
  #last: PlanWithInputClusterState | null = null;
  #planning: Planning | null = null;
  #attempts = 0;
  /** The time at which the rate limiter's leaky bucket is empty. */
  #bucketEmptyAt = -Infinity as Instant;
  /** When the next plan may begin. */
  #nextPlanAt = -Infinity as Instant;
  /** True if a new plan is needed but must wait for the rate limit on planning. */
  #isPostponed = false;
  /**
   * When to retry the actions that were paused because they kept leading back to an earlier state.
   * `NEVER` if no actions are paused.
   */
  #retryAt: Instant = NEVER;

  get last(): PlanWithInputClusterState | null {
    return this.#last;
  }

  /**
   * The time at which the DC must run the planner again, even if the cluster state does not change.
   */
  deadline(now: Instant): Instant {
    if (this.#planning !== null) return instantAfter(now, 1);
    const due = this.#isPostponed ? this.#nextPlanAt : this.#retryAt;
    // Set no timer if the next plan is already overdue. It can be overdue only while the DC waits
    // for nodes to join, and their arrival will trigger the plan.
    return due > now ? due : NEVER;
  }

  /**
   * Computes the next stage of a large plan. Returns true if no plan is available yet, because more
   * stages remain or the rate limit on planning applies. The caller then need not rebuild the
   * cluster state.
   */
  continuePlanning(now: Instant): boolean {
    if (this.#planning === null) return this.#mustWait(now);
    if (this.#planning.made === null) {
      const { done, value } = this.#planning.stages.next();
      if (!done) return true;
      this.#planning.made = value;
    }
    return false;
  }

  #mustWait(now: Instant): boolean {
    this.#isPostponed ||= now < this.#nextPlanAt;
    return now < this.#nextPlanAt;
  }

  /**
   * Returns the plan for the current cluster state. Returns null while the plan is still being
   * computed, or if the rate limit on planning delays it.
   */
  plan(cacheKey: PlanCacheKey, input: () => ScheduleInput, now: Instant): TransitionPlan | null {
    this.#isPostponed = false;
    const isRetry = now >= this.#retryAt;
    if (this.#last !== null && !isRetry && isSame(cacheKey, this.#cacheKey)) {
      this.#planning = null;
      return this.#last.transition;
    }
    if (this.#planning !== null) {
      const { made, input: planned, cacheKey: old } = this.#planning;
      if (made === null) return null;
      if (!hasChangeNotCausedByPlan(planned, input())) {
        this.#finish(old, planned, made, now);
        // If the state changed during planning, for example because an action completed, another
        // plan is needed.
        this.#isPostponed = !isSame(cacheKey, old);
        return made;
      }
      this.#planning = null;
    } else if (this.#mustWait(now)) return null;
    this.#attempts += 1;
    const known = isRetry ? inputForRetryAfterPlanLoop(input()) : input();
    if (sizeOf(known) < MIN_STAGED_SIZE || this.#attempts > MAX_STAGED_ATTEMPTS) {
      return this.#finish(cacheKey, known, computePlan(known), now);
    }
    this.#planning = { cacheKey, input: known, stages: computePlanInStages(known), made: null };
    return null;
  }

  /**
   * The DC pauses actions that form an endless loop, and retries them after a delay. This method
   * ends that delay, so that the next plan retries them.
   */
  retryNow(now: Instant): void {
    if (this.#retryAt !== NEVER) this.#retryAt = now;
  }

  /**
   * Keeps the cached plan valid after its actions were sent to the nodes. Sending them changes the
   * cache key from `before` to `now`, which would otherwise trigger a new plan.
   */
  noteDispatched(before: PlanCacheKey, now: PlanCacheKey): void {
    if (isSame(before, this.#cacheKey)) this.#cacheKey = now;
  }

  #finish(
    cacheKey: PlanCacheKey,
    input: ScheduleInput,
    transition: TransitionPlan,
    now: Instant,
  ): TransitionPlan {
    const size = sizeOf(input);
    this.#bucketEmptyAt = instantAfter(
      Math.max(this.#bucketEmptyAt, now) as Instant,
      planCost(size),
    );
    this.#nextPlanAt = size < MIN_RATE_LIMITED_SIZE ? now : Math.max(
      instantAfter(now, MIN_PLAN_INTERVAL),
      instantAfter(this.#bucketEmptyAt, -bucketCapacity(size)),
    ) as Instant;
    if (!isPausedByPlanLoop(transition)) this.#retryAt = NEVER;
    else if (this.#retryAt === NEVER) {
      this.#retryAt = instantAfter(now, retryDelayAfterPlanLoop(input));
    }
    this.#cacheKey = cacheKey;
    this.#last = { input, transition };
    this.#planning = null;
    this.#attempts = 0;
    return transition;
  }
}

const sizeOf = ({ config, nodes }: ScheduleInput): number => config.resources.length * nodes.length;

const isSame = (one: PlanCacheKey, other: PlanCacheKey): boolean =>
  one.length === other.length && one.every((part, index) => part === other[index]);
