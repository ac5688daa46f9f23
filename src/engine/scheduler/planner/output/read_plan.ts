/**
 * The scheduler's finished plan as orders for the nodes. It has many actions that only mark points in
 * the order ("all of group web is started"). Here only real operations are left, each with those that
 * must be done before it.
 */
import { assert } from "../../../../base/mod.ts";
import type { NodeName, OrderAction, Reason, ResourceId } from "../../../../model/mod.ts";
import type { GraphAction } from "../../state/action.ts";
import type { SchedulerNode } from "../../state/node.ts";
import { ORDER } from "../../state/ordering.ts";
import { type Primitive, primitivesOf } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { type Action, type ActionId, actionId } from "../../transition_plan.ts";

/** Tasks that nodes get orders for. */
const KINDS: ReadonlyMap<string, OrderAction> = new Map([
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
 * Whether an action must wait for a running or ordered operation of the resource on the node.
 * `wanted` is the action's task, or null if the action belongs to another resource.
 */
export type IsBusy = (resource: ResourceId, node: NodeName, wanted: string | null) => boolean;

export interface ReadPlan {
  /** In an order in which they could be done one by one. */
  readonly actions: readonly Action[];
  /** Actions that wait for a fencing. They are not in `actions`, nor is what follows them. */
  readonly postponed: readonly Postponed[];
  /** Stops and demotions in `actions` that must not run, because a dependent cannot be stopped. */
  readonly stalled: ReadonlyMap<ActionId, Reason>;
}

export interface Postponed {
  readonly action: Action;
  /** The node that is to be fenced before. */
  readonly fenced: NodeName;
}

export function readPlan(
  working: WorkingSet,
  isBusy: IsBusy,
  reasonOf: (action: GraphAction) => Reason,
): ReadPlan {
  const ids = new Map(
    working.actions.filter(isForNode).filter(({ inPlan }) => inPlan)
      .map((action) => [action, idOf(action)]),
  );
  const postponed: Postponed[] = [];
  const stalled = new Map<ActionId, Reason>();
  const all = [...ids].map(([action, id]): Action => {
    const before = new Before(ids, isBusy);
    before.collect(action);
    const [resource, node] = [reportedAs(action.resource), action.node.name as NodeName];
    const order = {
      id,
      kind: KINDS.get(action.task) as OrderAction,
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
      const by = reportedAs(dependent);
      stalled.set(id, { kind: "needed", resource, by, node: host.name as NodeName });
    }
    return order;
  });
  const left = followersIn(all)(postponed.map(({ action }) => action.id));
  return { actions: inOrder(all.filter(({ id }) => !left.has(id))), postponed, stalled };
}

/** An action that a node gets an order for. */
export interface NodeAction extends GraphAction {
  readonly resource: Primitive;
  readonly node: SchedulerNode;
}

export const isForNode = (action: GraphAction): action is NodeAction =>
  KINDS.has(action.task) && !action.pseudo && action.node !== null &&
  action.resource?.kind === "primitive";

export function idOf({ task, meta, resource, node }: NodeAction): ActionId {
  const operation = task === "notify"
    ? `notify ${meta.get("notify_type")}-${meta.get("notify_operation")}`
    : KINDS.get(task);
  return actionId(operation as OrderAction, reportedAs(resource), node.name as NodeName);
}

/** For some actions of a plan: these, and all that are to be done after any of them. */
export function followersIn(
  actions: readonly Action[],
): (first: readonly ActionId[]) => ReadonlySet<ActionId> {
  let next: ReadonlyMap<ActionId, readonly ActionId[]> | null = null;
  return (first) => {
    const found = new Set(first);
    if (first.length === 0) return found;
    next ??= nextIn(actions);
    for (const id of found) for (const follower of next.get(id) ?? []) found.add(follower);
    return found;
  };
}

function nextIn(actions: readonly Action[]): ReadonlyMap<ActionId, readonly ActionId[]> {
  const next = new Map<ActionId, ActionId[]>(actions.map(({ id }) => [id, []]));
  for (const { id, after } of actions) for (const before of after) next.get(before)?.push(id);
  return next;
}

/** Each action after those that it waits for. `after` loses those that another one in it waits for. */
export function inOrder(actions: readonly Action[]): readonly Action[] {
  const byId = new Map(actions.map((action) => [action.id, action]));
  const placed = new Map<ActionId, Action>();
  const earlier = new Map<ActionId, Earlier>();
  const shared = new Map<string, Earlier>();
  const begun = new Set<ActionId>();
  const earlierOf = ({ after }: Action): Earlier => {
    const all = new Set<ActionId>();
    // Many of them may share one object: it is read once.
    for (const one of new Set(after.map((id) => earlier.get(id)))) {
      for (const id of one?.all ?? []) all.add(id);
    }
    const direct = after.filter((id) => !all.has(id));
    for (const id of after) all.add(id);
    return { all, direct };
  };
  const place = (action: Action): void => {
    // Actions that wait for each other in a cycle are never begun, so it may be cut anywhere.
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

/** The actions before one; the same object for all that wait for the same actions. */
interface Earlier {
  readonly all: ReadonlySet<ActionId>;
  readonly direct: readonly ActionId[];
}

/** The name by which nodes know an instance: `db` where all are alike, `db:1` where they are not. */
export const reportedAs = (resource: Primitive): ResourceId =>
  (resource.unique ? resource.id : resource.baseId) as ResourceId;

/** The real operations before an action, found through all that only mark points in the order. */
class Before {
  readonly ids = new Set<ActionId>();
  /** An operation that is under way must end before. */
  waits = false;
  /** A node that is to be fenced before; null: there is none. */
  fenced: NodeName | null = null;
  /** Failed resources that keep an earlier group or clone from stopping. */
  readonly unstoppable: Primitive[] = [];
  /** Actions that were looked at, and whether as part of the plan. */
  readonly #seen = new Map<GraphAction, boolean>();

  constructor(
    private readonly planned: ReadonlyMap<NodeAction, ActionId>,
    private readonly isBusy: IsBusy,
  ) {}

  /** Behind a point that is not in the plan only operations that are under way count. */
  collect(action: GraphAction, isPlanned = true): void {
    for (const { action: first, type, state } of action.before) {
      if (type === ORDER.none) continue;
      const follows = isPlanned && state === "inPlan";
      const seen = this.#seen.get(first);
      if (seen === true || seen === follows) continue;
      this.#seen.set(first, follows);
      if (follows && isFencing(first)) this.fenced = first.node?.name as NodeName;
      if (follows) this.unstoppable.push(...blockersOf(first));
      if (!isForNode(first)) this.collect(first, follows && first.inPlan);
      else if (!first.inPlan) {
        this.waits ||= this.isBusy(reportedAs(first.resource), first.node.name as NodeName, null);
      } else if (follows) {
        const id = this.planned.get(first);
        assert(id !== undefined, "an action of the plan is not in its list");
        this.ids.add(id);
      }
    }
  }
}

/**
 * Pacemaker's graph keeps the actions that follow a "stopped" which can never happen, and its
 * controller waits for that input in vain.
 */
const blockersOf = ({ task, runnable, resource }: GraphAction): readonly Primitive[] =>
  task === "stopped" && !runnable && resource !== null
    ? primitivesOf(resource).filter(({ failed, blocked }) => failed && blocked)
    : [];

/** Whether the plan has a node fenced by this action. */
export const isFencing = ({ task, inPlan, meta }: GraphAction): boolean =>
  task === "stonith" && inPlan && meta.get("stonith_action") !== "on";
