/**
 * Keeps the prediction of which resources could fail over up to date, without delaying cluster
 * operations.
 *
 * A prediction is expensive, because it runs the scheduler at least once for each active node. It
 * is therefore recomputed only if its input has changed, and the work is spread over several calls.
 * It is also postponed while resources start or stop. The status shows the previous prediction
 * meanwhile, so moving a resource causes no warning.
 */
import {
  type ClusterConfig,
  type ClusterState,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
  type Rule,
} from "../../model/mod.ts";
import { nodeKeyFor } from "../scheduler/mod.ts";
import { assessFailoverReadiness } from "./assess.ts";
import type { FailoverReadinessView, UnitFailoverPrediction } from "./view.ts";
import type { FailoverInput } from "../node/mod.ts";

/**
 * The longest time for which the failover prediction is postponed while resources start or stop.
 * Without this limit, one slow operation could keep the prediction outdated.
 */
const MAX_POSTPONEMENT: Millis = 5000;
/**
 * How long a change in which resources can fail over must last before it is logged. The delay keeps
 * a daemon restart from raising an alert.
 */
const REPORT_AFTER: Millis = 10_000;

/**
 * The inputs from which a failover prediction was computed. If any element changes, the prediction
 * must be recomputed.
 */
type Basis = readonly unknown[];

export class FailoverTracker {
  #view: FailoverReadinessView | null = null;
  #basis: Basis = [];
  #work: { readonly basis: Basis; readonly stages: Generator<void, FailoverReadinessView> } | null =
    null;
  #outdatedSince: Instant | null = null;
  #reported = "";
  #unreportedSince: Instant | null = null;

  /**
   * The latest prediction of which resources could fail over. Null until the first prediction has
   * finished, and while this node has no DC.
   */
  get view(): FailoverReadinessView | null {
    return this.#view;
  }

  /**
   * Runs at most one step of the incremental computation that predicts whether resources could fail
   * over. Returns true if the next step can run immediately.
   */
  advance(input: FailoverInput, now: Instant): boolean {
    if (input.cluster.coordinator === null) {
      [this.#view, this.#basis, this.#work, this.#outdatedSince] = [null, [], null, null];
      return false;
    }
    const basis = basisOf(input);
    if (this.#work === null && isSame(basis, this.#basis)) {
      this.#outdatedSince = null;
      return false;
    }
    this.#outdatedSince ??= now;
    if (millisBetween(this.#outdatedSince, now) < MAX_POSTPONEMENT) {
      if (this.#work !== null && !isSame(basis, this.#work.basis)) this.#work = null;
      if (isInTransition(input.cluster)) return false;
    }
    this.#work ??= { basis, stages: assessFailoverReadiness(input) };
    const { done, value } = this.#work.stages.next();
    if (!done) return true;
    [this.#view, this.#basis] = [value, this.#work.basis];
    [this.#work, this.#outdatedSince] = [null, null];
    return false;
  }

  /**
   * Returns an event if the set of resources that cannot fail over has changed since the last
   * event. The change must have lasted for `REPORT_AFTER`.
   */
  takeEvent(now: Instant): Event | null {
    if (this.#view === null) return null;
    // A normal start begins no alarm, but it ends none either.
    const before = this.#reported.split(",");
    const exposed = this.#view.units.filter((one) =>
      isUnitUnableToFailOver(one) && (!isOnlyStarting(one) || before.includes(one.unit))
    );
    const units = [...new Set(exposed.map(({ unit }) => unit))];
    if (units.join() === this.#reported) {
      this.#unreportedSince = null;
      return null;
    }
    this.#unreportedSince ??= now;
    if (millisBetween(this.#unreportedSince, now) < REPORT_AFTER) return null;
    [this.#reported, this.#unreportedSince] = [units.join(), null];
    const [first] = exposed;
    const isLastResort = exposed.every(({ state }) => state === "unready");
    return first === undefined ? { kind: "failoverPossible", units: before } : {
      kind: "failoverImpossible",
      units,
      why: describeWhyFailoverIsBlocked(first),
      ...isLastResort && { isLastResort },
    };
  }
}

export const isUnitUnableToFailOver = ({ state }: UnitFailoverPrediction): boolean =>
  state === "impossible" || state === "unready";

/** True if the successor becomes ready once its starts have succeeded. */
export const isOnlyStarting = ({ to, obstacles }: UnitFailoverPrediction): boolean =>
  obstacles.some(({ node, inProgress }) => node === to && inProgress);

/** The maximum number of reasons listed in a message about why a resource cannot fail over. */
const MAX_LISTED = 3;

/**
 * Formats the reasons why a resource, group or clone cannot fail over. Each reason is followed by
 * its remedy.
 */
export const describeWhyFailoverIsBlocked = ({ obstacles }: UnitFailoverPrediction): string =>
  obstacles.slice(0, MAX_LISTED).map(({ reason, remedy }) => `${reason}; ${remedy}`).join(
    "; also, ",
  );

const isInTransition = ({ nodes, moves }: ClusterState): boolean =>
  Object.keys(moves).length > 0 ||
  nodes.some(({ ordered, resources }) =>
    Object.keys(ordered).length > 0 ||
    Object.values(resources ?? {}).some(({ busy }) => busy !== null && busy !== "monitor")
  );

const basisOf = (
  { view, cluster, versions, hasArbiter, selfResetting, pausable }: FailoverInput,
): Basis => [
  view.config,
  view.definitions,
  view.settings,
  hasArbiter,
  selfResetting.join(),
  pausable.join(),
  JSON.stringify([cluster.outdatedReplicas, cluster.hinderedReplicas]),
  // Time alone changes date rules, and ends the warning for a failed health check.
  Math.floor(cluster.now / (dependsOnDate(view.config) ? 60 : 600)),
  ...versions,
  ...cluster.nodes.flatMap(nodeKeyFor("forecast")),
];

const dependsOnDate = ({ locations }: ClusterConfig): boolean =>
  locations.some(({ where }) => where.kind === "rule" && hasDate(where.rule));

const hasDate = (rule: Rule): boolean =>
  rule.kind === "date" || ((rule.kind === "all" || rule.kind === "any") && rule.of.some(hasDate));

const isSame = (one: Basis, other: Basis): boolean =>
  one.length === other.length && one.every((part, index) => part === other[index]);
