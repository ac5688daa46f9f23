/**
 * Finds the cluster's running and planned work, so that a waiting command can give up once the
 * cluster is idle.
 */
import { type ClusterState, type Millis, stripInstanceSuffix } from "../../model/mod.ts";
import { constraintClosureOf, initialScheduleInput, schedule } from "../../engine/scheduler/mod.ts";
import { partlyActiveOn, promotedOn, type StatusDocument } from "../../views/status/mod.ts";
import { operationsInProgress } from "../target.ts";

/**
 * The cluster at one moment. `picture` is the planner's input, and is null in Heartbeat 3 mode,
 * which has no planner.
 */
export interface ClusterObservation {
  readonly document: StatusDocument;
  readonly picture: ClusterState | null;
}

/**
 * Describes the first operation, fencing or action that is running or planned, or returns null if
 * there is none. A retry after a back-off does not count, because the first attempt has already
 * failed.
 *
 * @param related the resources and units to consider (default: all).
 */
export function pendingWork(
  { document, picture }: ClusterObservation,
  related?: ReadonlySet<string>,
): string | null {
  const { units } = document.snapshot;
  const matters = (name: string): boolean => related?.has(stripInstanceSuffix(name)) ?? true;
  const resources = units.flatMap((unit) => unit.resources).filter(({ id }) => matters(id));
  const [operation] = operationsInProgress(resources, document);
  if (operation !== undefined) return operation;
  if (picture === null) return "a plan";
  const { actions, fences, blocked } = schedule(initialScheduleInput(picture));
  // The DC reports a temporary obstacle only after it has lasted for deadtime.
  const reported = new Set(units.flatMap(({ name, blocked }) => blocked === null ? [] : name));
  return [
    ...fences.map(({ node }) => `the fencing of ${node}`),
    ...actions.filter(({ resource }) => matters(resource)).map(({ id }) => id),
    ...blocked.flatMap(({ unit, passing }) =>
      passing && matters(unit) && !reported.has(unit) ? unit : []
    ),
  ][0] ?? null;
}

/** Reports of different nodes arrive separately, so a moment without work proves nothing. */
const SETTLE_TIME: Millis = 500;

/** Decides when the cluster has finished all work on some resources, whatever the result. */
export class IdleWatch {
  #busyAt: Millis;
  #checkedAt: Millis;

  constructor(private readonly names: readonly string[], now: Millis) {
    this.#busyAt = now;
    this.#checkedAt = now;
  }

  /** Planning is expensive, so it is rate-limited and a fast command never does it. */
  isDue(now: Millis): boolean {
    return now - this.#checkedAt >= SETTLE_TIME / 2;
  }

  isIdle(state: ClusterObservation, now: Millis): boolean {
    const { document: { snapshot }, picture } = state;
    const wasIdle = this.#busyAt < this.#checkedAt;
    this.#checkedAt = now;
    if (picture !== null && snapshot.coordinator !== null) {
      const related = constraintClosureOf(picture.config, this.names);
      if (!isMembershipChanging(state) && pendingWork(state, related) === null) {
        return wasIdle && now - this.#busyAt >= SETTLE_TIME + promotionDelay(state, related);
      }
    }
    this.#busyAt = now;
    return false;
  }
}

/** A node is about to join or to be declared dead, and the plan will change then. */
const isMembershipChanging = ({ document: { snapshot } }: ClusterObservation): boolean =>
  snapshot.nodes.some(({ late, state, stopEvidence }) =>
    late || state === "joining" || (state === "silent" && stopEvidence === undefined)
  );

/** If a running clone has no promoted instance, its agent may set a score in the next monitors. */
function promotionDelay(
  { document: { snapshot }, picture }: ClusterObservation,
  related: ReadonlySet<string>,
): Millis {
  const unpromoted = snapshot.units.filter((unit) =>
    related.has(unit.name) && unit.clone?.promotable === true &&
    promotedOn(unit, snapshot).length === 0 && partlyActiveOn(unit, snapshot).length > 0
  );
  const ids = new Set(
    unpromoted.flatMap(({ resources }) => resources.map(({ id }) => stripInstanceSuffix(id))),
  );
  const monitors = picture?.config.resources.flatMap(({ id, monitors }) =>
    ids.has(id) ? monitors : []
  );
  return 2 * Math.max(0, ...(monitors ?? []).map(({ interval }) => interval));
}
