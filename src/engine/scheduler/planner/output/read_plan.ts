/**
 * Extracts the actions that nodes must execute from the scheduler's graph. The graph also contains
 * pseudo actions, which only mark a state such as "group web is running". The result has only real
 * operations, each with its prerequisites.
 */
import { assert } from "../../../../base/mod.ts";
import type {
  ClusterDecisionReason,
  DispatchedActionName,
  NodeName,
  ResourceId,
} from "../../../../model/mod.ts";
import type { GraphAction } from "../../state/action.ts";
import type { SchedulerNode } from "../../state/node.ts";
import { ORDERING_FLAGS } from "../../state/ordering.ts";
import { type Primitive, primitivesOf } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { formatActionId, type PlannedAction, type PlannedActionId } from "../../transition_plan.ts";

/** Maps the scheduler's tasks to the actions that can be dispatched to nodes. */
const KINDS: ReadonlyMap<string, DispatchedActionName> = new Map([
  ["start", "start"],
  ["stop", "stop"],
  ["promote", "promote"],
  ["demote", "demote"],
  ["notify", "notify"],
  ["reload-agent", "reload"],
  ["migrate_to", "migrate_to"],
  ["migrate_from", "migrate_from"],
]);

/**
 * Returns true if a planned action must wait for a pending operation of `resource` on `node`. An
 * operation is pending if it is running or has been sent to the node.
 * @param wanted the planned action's task, such as "stop", or null if that action is for a
 * different resource.
 */
export type PendingOperationWaitPredicate = (
  resource: ResourceId,
  node: NodeName,
  wanted: string | null,
) => boolean;

export interface PlanExtractedFromActionGraph {
  /** The actions in topological order. */
  readonly actions: readonly PlannedAction[];
  /**
   * The actions that must wait until a node is fenced. The field `actions` omits them and all
   * actions that depend on them.
   */
  readonly postponed: readonly ActionAwaitingFencing[];
  /**
   * The planned stops and demotions that cannot run, because a dependent resource must stop first
   * and cannot be stopped. The value is the reason.
   */
  readonly stalled: ReadonlyMap<PlannedActionId, ClusterDecisionReason>;
}

export interface ActionAwaitingFencing {
  readonly action: PlannedAction;
  /** The node that must be fenced first. */
  readonly fenced: NodeName;
}

/** @param independent the cloned resources whose instances do not wait for each other. */
export function extractPlanFromActionGraph(
  working: WorkingSet,
  isBusy: PendingOperationWaitPredicate,
  reasonOf: (action: GraphAction) => ClusterDecisionReason,
  independent: ReadonlySet<string> = new Set(),
): PlanExtractedFromActionGraph {
  const ids = new Map(
    working.actions.filter(isResourceAgentGraphAction).filter(({ inPlan }) => inPlan)
      .map((action) => [action, plannedActionIdOfGraphAction(action)]),
  );
  const postponed: ActionAwaitingFencing[] = [];
  const stalled = new Map<PlannedActionId, ClusterDecisionReason>();
  const all = [...ids].map(([action, id]): PlannedAction => {
    const [resource, node] = [resourceIdInReports(action.resource), action.node.name as NodeName];
    const isSibling = (first: ResourceAgentGraphAction): boolean =>
      independent.has(resource) && first.resource.baseId === resource && first.node.name !== node;
    const before = new PrerequisiteCollector(ids, isBusy, isSibling);
    before.collect(action);
    const order = {
      id,
      kind: KINDS.get(action.task) as DispatchedActionName,
      resource,
      node,
      after: [...before.ids],
      waits: before.waits || isBusy(resource, node, action.task),
      meta: Object.fromEntries(action.meta),
      because: reasonOf(action),
    };
    if (before.fenced !== null) postponed.push({ action: order, fenced: before.fenced });
    const [dependent] = before.unstoppable;
    const [host] = dependent?.runningOn ?? [];
    if (dependent && host && (order.kind === "stop" || order.kind === "demote")) {
      const by = resourceIdInReports(dependent);
      stalled.set(id, { kind: "needed", resource, by, node: host.name as NodeName });
    }
    return order;
  });
  const left = createDependentActionFinder(all)(postponed.map(({ action }) => action.id));
  return { actions: inTopologicalOrder(all.filter(({ id }) => !left.has(id))), postponed, stalled };
}

/** A graph action that a node executes, as opposed to a pseudo action or fencing. */
export interface ResourceAgentGraphAction extends GraphAction {
  readonly resource: Primitive;
  readonly node: SchedulerNode;
}

export const isResourceAgentGraphAction = (
  action: GraphAction,
): action is ResourceAgentGraphAction =>
  KINDS.has(action.task) && !action.pseudo && action.node !== null &&
  action.resource?.kind === "primitive";

export function plannedActionIdOfGraphAction(
  { task, meta, resource, node }: ResourceAgentGraphAction,
): PlannedActionId {
  const operation = task === "notify"
    ? `notify ${meta.get("notify_type")}-${meta.get("notify_operation")}`
    : KINDS.get(task);
  return formatActionId(
    operation as DispatchedActionName,
    resourceIdInReports(resource),
    node.name as NodeName,
  );
}

/**
 * Returns a function that extends a set of actions with all actions that transitively wait for
 * them.
 */
export function createDependentActionFinder(
  actions: readonly PlannedAction[],
): (first: readonly PlannedActionId[]) => ReadonlySet<PlannedActionId> {
  let next: ReadonlyMap<PlannedActionId, readonly PlannedActionId[]> | null = null;
  return (first) => {
    const found = new Set(first);
    if (first.length === 0) return found;
    next ??= nextIn(actions);
    for (const id of found) for (const follower of next.get(id) ?? []) found.add(follower);
    return found;
  };
}

function nextIn(
  actions: readonly PlannedAction[],
): ReadonlyMap<PlannedActionId, readonly PlannedActionId[]> {
  const next = new Map<PlannedActionId, PlannedActionId[]>(actions.map(({ id }) => [id, []]));
  for (const { id, after } of actions) for (const before of after) next.get(before)?.push(id);
  return next;
}

/**
 * Sorts the actions topologically, and removes transitively redundant entries from each `after`.
 */
export function inTopologicalOrder(actions: readonly PlannedAction[]): readonly PlannedAction[] {
  const byId = new Map(actions.map((action) => [action.id, action]));
  const placed = new Map<PlannedActionId, PlannedAction>();
  const earlier = new Map<PlannedActionId, Prerequisites>();
  const shared = new Map<string, Prerequisites>();
  const begun = new Set<PlannedActionId>();
  const earlierOf = ({ after }: PlannedAction): Prerequisites => {
    const all = new Set<PlannedActionId>();
    // The actions in `after` may share `Prerequisites` objects. Deduplicate the objects, so that
    // each is read only once.
    for (const one of new Set(after.map((id) => earlier.get(id)))) {
      for (const id of one?.all ?? []) all.add(id);
    }
    const direct = after.filter((id) => !all.has(id));
    for (const id of after) all.add(id);
    return { all, direct };
  };
  const place = (action: PlannedAction): void => {
    // Skip an action that was already visited. This also breaks dependency cycles. The order within
    // a cycle is irrelevant, because actions in a cycle never run.
    if (begun.has(action.id)) return;
    begun.add(action.id);
    for (const id of action.after) {
      const before = byId.get(id);
      if (before !== undefined) place(before);
    }
    const key = action.after.join();
    const known = shared.get(key) ?? earlierOf(action);
    shared.set(key, known);
    earlier.set(action.id, known);
    placed.set(action.id, { ...action, after: known.direct });
  };
  for (const action of actions) place(action);
  return [...placed.values()];
}

/**
 * The actions that must finish before an action, both directly and transitively. Actions with
 * identical dependency lists share one such object.
 */
interface Prerequisites {
  readonly all: ReadonlySet<PlannedActionId>;
  readonly direct: readonly PlannedActionId[];
}

/**
 * The id that nodes use for a resource: `db` for an anonymous clone instance, and `db:1` for a
 * unique one.
 */
export const resourceIdInReports = (resource: Primitive): ResourceId =>
  (resource.unique ? resource.id : resource.baseId) as ResourceId;

/** Collects the real operations that precede an action, searching through pseudo actions. */
class PrerequisiteCollector {
  readonly ids = new Set<PlannedActionId>();
  /** True if the action must wait for an operation that is already running. */
  waits = false;
  /** A node that must be fenced first, or null. */
  fenced: NodeName | null = null;
  /**
   * The failed, blocked resources that prevent this action. They keep their group or clone from
   * stopping, and this action must wait for that stop.
   */
  readonly unstoppable: Primitive[] = [];
  /**
   * The actions that the search has visited. The value is true if the search reached the action
   * through orderings that are all in the plan.
   */
  readonly #seen = new Map<GraphAction, boolean>();

  constructor(
    private readonly planned: ReadonlyMap<ResourceAgentGraphAction, PlannedActionId>,
    private readonly isBusy: PendingOperationWaitPredicate,
    private readonly isIgnored: (first: ResourceAgentGraphAction) => boolean,
  ) {}

  /**
   * Collects the prerequisites of `action` by following its orderings backwards. Once the search
   * passes an ordering that is not in the plan, it ignores planned actions. From there on, it
   * checks only for operations that are already running.
   */
  collect(action: GraphAction, isPlanned = true): void {
    for (const { action: first, type, state } of action.before) {
      if (type === ORDERING_FLAGS.none) continue;
      const follows = isPlanned && state === "inPlan";
      const seen = this.#seen.get(first);
      if (seen === true || seen === follows) continue;
      this.#seen.set(first, follows);
      if (follows && isFencingActionInPlan(first)) this.fenced = first.node?.name as NodeName;
      if (follows) this.unstoppable.push(...blockersOf(first));
      if (!isResourceAgentGraphAction(first)) this.collect(first, follows && first.inPlan);
      else if (this.isIgnored(first)) continue;
      else if (!first.inPlan) {
        this.waits ||= this.isBusy(
          resourceIdInReports(first.resource),
          first.node.name as NodeName,
          null,
        );
      } else if (follows) {
        const id = this.planned.get(first);
        assert(id !== undefined, "an action of the plan is not in its list");
        this.ids.add(id);
      }
    }
  }
}

/**
 * Returns the failed, blocked resources that prevent a group or clone from stopping. Returns none
 * unless the action is an unrunnable `stopped` pseudo action. In Pacemaker, the actions that depend
 * on such a pseudo action wait forever.
 */
const blockersOf = ({ task, runnable, resource }: GraphAction): readonly Primitive[] =>
  task === "stopped" && !runnable && resource !== null
    ? primitivesOf(resource).filter(({ failed, blocked }) => failed && blocked)
    : [];

/** Whether this is a fencing action (not unfencing) in the plan. */
export const isFencingActionInPlan = ({ task, inPlan, meta }: GraphAction): boolean =>
  task === "stonith" && inPlan && meta.get("stonith_action") !== "on";
