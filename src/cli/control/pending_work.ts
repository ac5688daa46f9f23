/**
 * Finds the cluster's running and planned work, so that a waiting command can give up once the
 * cluster is idle.
 */
import {
  type ClusterState,
  isPgsql,
  type Millis,
  type NodeName,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import {
  computePlan,
  failbackGroupsOf,
  failbacksOf,
  initialScheduleInput,
  resourcesLinkedByConstraints,
} from "../../engine/scheduler/mod.ts";
import {
  describeDrain,
  drainsOf,
  nodesWithAnyResourceActive,
  promotedNodesOf,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { describeOperationsInProgress } from "../target.ts";
import { restartRequestsIn } from "./restart_requests.ts";

/**
 * The cluster's status (`document`) and the planner's input (`state`), taken at the same moment.
 * `state` is null if hb has joined a Heartbeat 3 cluster, because no planner runs then.
 */
export interface StatusAndPlannerInput {
  readonly document: StatusDocument;
  readonly state: ClusterState | null;
}

/**
 * Describes the first resource operation or fencing action that is running or planned. Returns null
 * if there is none. A delayed retry does not count as pending, because its first attempt has
 * already failed.
 *
 * @param related the resources, groups and clones to consider (default: all).
 */
export function describeFirstPendingOperation(
  { document, state }: StatusAndPlannerInput,
  related?: ReadonlySet<string>,
): string | null {
  const { units, nodes } = document.snapshot;
  const matters = (name: string): boolean => related?.has(stripInstanceSuffix(name)) ?? true;
  const resources = units.flatMap((unit) => unit.resources).filter(({ id }) => matters(id));
  const [operation] = describeOperationsInProgress(resources, document);
  if (operation !== undefined) return operation;
  // A stateless start ends on any HTTP response, and its check continues.
  const starting = resources.find(({ on }) => on.some(({ check }) => check?.isStarting));
  if (starting !== undefined) return `the start of ${starting.id}`;
  if (restartRequestsIn({ resources }, document).length > 0) return "a restart";
  // A node that is not online stops its service after the drain.
  const drain = drainsOf(document.snapshot).find(({ node, resource }) =>
    matters(resource) && nodes.some(({ name, standing }) => name === node && standing !== "online")
  );
  if (drain !== undefined) return `a drain (${describeDrain(drain)})`;
  if (state === null) return "a plan";
  const { actions, fences, blocked } = computePlan(initialScheduleInput(state));
  // A temporarily blocked resource, group or clone counts as pending work until `hb status` shows
  // it as blocked. That happens after `deadtime`.
  const reported = new Set(units.flatMap(({ name, blocked }) => blocked === null ? [] : name));
  return [
    ...fences.map(({ node }) => `the fencing of ${node}`),
    ...actions.filter(({ resource }) => matters(resource)).map(({ id }) => id),
    ...blocked.flatMap(({ unit, passing }) =>
      passing && matters(unit) && !reported.has(unit) ? unit : []
    ),
  ][0] ?? null;
}

/**
 * The cluster counts as idle only after this long without work. The nodes' reports arrive
 * separately, so a short gap between actions proves nothing.
 */
const SETTLE_TIME: Millis = 500;

/**
 * Detects when the named resources have no running or planned actions left. It does not check
 * whether the actions succeeded.
 */
export class ResourceActionsIdleDetector {
  #busyAt: Millis;
  #checkedAt: Millis;

  constructor(private readonly names: readonly string[], now: Millis) {
    this.#busyAt = now;
    this.#checkedAt = now;
  }

  /**
   * True if it is time to call `isIdle` again. The calls are rate-limited because each one runs the
   * planner, which is expensive.
   */
  isDue(now: Millis): boolean {
    return now - this.#checkedAt >= SETTLE_TIME / 2;
  }

  isIdle(state: StatusAndPlannerInput, now: Millis): boolean {
    const { document: { snapshot }, state: clusterState } = state;
    const wasIdle = this.#busyAt < this.#checkedAt;
    this.#checkedAt = now;
    if (clusterState !== null && snapshot.coordinator !== null) {
      const related = resourcesLinkedByConstraints(clusterState.config, this.names);
      if (!isMembershipChanging(state) && describeFirstPendingOperation(state, related) === null) {
        return wasIdle && now - this.#busyAt >= SETTLE_TIME + promotionDelay(state, related);
      }
    }
    this.#busyAt = now;
    return false;
  }
}

/** True if a node is about to join or to be declared dead, which will change the plan. */
const isMembershipChanging = ({ document: { snapshot } }: StatusAndPlannerInput): boolean =>
  snapshot.nodes.some(({ late, state, stopEvidence }) =>
    late || state === "joining" || (state === "silent" && stopEvidence === undefined)
  );

/**
 * Returns the extra time to wait for a promotion, or 0 if no running promotable clone lacks a
 * promoted instance. The clone's agent may still set a promotion score within two monitors, and
 * PostgreSQL's needs those of its election as well.
 */
function promotionDelay(
  { document: { snapshot }, state }: StatusAndPlannerInput,
  related: ReadonlySet<string>,
): Millis {
  const unpromoted = snapshot.units.filter((unit) =>
    related.has(unit.name) && unit.clone?.promotable === true &&
    promotedNodesOf(unit, snapshot).length === 0 &&
    nodesWithAnyResourceActive(unit, snapshot).length > 0
  );
  const ids = new Set(
    unpromoted.flatMap(({ resources }) => resources.map(({ id }) => stripInstanceSuffix(id))),
  );
  const delays = state?.config.resources.flatMap(({ id, agent, params, monitors }) => {
    const election = isPgsql(agent) ? Number(params["xlog_check_count"]) || 3 : 0;
    return ids.has(id) ? monitors.map(({ interval }) => (2 + election) * interval) : [];
  });
  return Math.max(0, ...delays ?? []);
}

/** Describes a stop or demotion of one of the resources that is running or planned. */
export function findPendingStop(state: ClusterState, ids: ReadonlySet<string>): string | undefined {
  const running = state.nodes.flatMap(({ name: node, resources }) =>
    Object.entries(resources ?? {}).map(([resource, { busy: kind }]) => ({
      resource,
      node,
      kind,
    }))
  );
  const stop = [...running, ...computePlan(initialScheduleInput(state)).actions].find((one) =>
    (one.kind === "stop" || one.kind === "demote") && ids.has(one.resource)
  );
  return stop && `${stop.resource} has yet to ${stop.kind} on ${stop.node}`;
}

/** Describes a comparison of files that a failback to the node awaits. */
export function findPendingComparison(state: ClusterState, node: NodeName): string | undefined {
  const { awaited } = [...new Set(failbackGroupsOf(state.config).values())]
    .flatMap((group) => failbacksOf(group, state))
    .find(({ to, awaited }) => to === node && awaited?.state === "unknown") ?? {};
  return awaited && `the files of ${awaited.resource} have not been compared`;
}
