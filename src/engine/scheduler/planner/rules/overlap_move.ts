/**
 * Reorders the actions of a move for resources with `overlap = true`, which may briefly run on two
 * nodes (see `overlap.ts`). Such a resource starts on the new node before anything stops on the old
 * one. If that start fails, the service is still running on the old node.
 */
import {
  isMember,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import {
  formatActionId,
  type PlannedAction,
  type PlannedActionId,
  prerequisitesOf,
} from "../../transition_plan.ts";
import type { ExtraInstanceDuringMove, UnitAllowingMoveOverlap } from "./overlap.ts";
import { isUnitManagedOnNode } from "./multiple_active.ts";
import { inTopologicalOrder } from "../output/read_plan.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export function reorderMovesToStartBeforeStop(
  actions: readonly PlannedAction[],
  overlapping: readonly UnitAllowingMoveOverlap[],
  copies: readonly ExtraInstanceDuringMove[],
  input: ScheduleInput,
  working: WorkingSet,
): readonly PlannedAction[] {
  const changed = overlapping.reduce((plan, { unit, members }) => {
    const mine = copies.filter((copy) => copy.unit === unit);
    const moved = reorderedForOverlap(plan, unit, members, mine, input);
    return withStops(moved, members, mine, input, working);
  }, actions);
  return changed === actions ? actions : inTopologicalOrder(changed);
}

/**
 * The changes to a planned move that let resources with `overlap = true` start on the new node
 * before they stop on the old one.
 */
interface Changes {
  /**
   * The start actions to drop from the plan, because the resource is already running and healthy on
   * their node.
   */
  readonly done: ReadonlySet<PlannedActionId>;
  /** The start actions that are moved before all stop actions. */
  readonly early: ReadonlySet<PlannedActionId>;
  /** The stop actions that are moved after all start actions. */
  readonly late: ReadonlySet<PlannedActionId>;
  /**
   * The actions that must wait until the resources have started on the new node. These are the
   * stops on the old node and their prerequisites.
   */
  readonly held: ReadonlySet<PlannedActionId>;
  readonly starts: readonly PlannedActionId[];
}

function reorderedForOverlap(
  plan: readonly PlannedAction[],
  unit: Unit,
  members: readonly ResourceConfig[],
  copies: readonly ExtraInstanceDuringMove[],
  input: ScheduleInput,
): readonly PlannedAction[] {
  const mine = plan.filter(({ resource }) => unit.members.some(({ id }) => id === resource));
  const changes = changesTo(mine, unit, members, copies, input);
  if (changes === null) return plan;
  const byId = new Map(plan.map((action) => [action.id, action]));
  const held = new Set(
    [...changes.held].flatMap((
      id,
    ) => [id, ...prerequisitesOf(byId.get(id) as PlannedAction, byId)]),
  );
  return inNewOrder(plan, { ...changes, held }, new Set(mine.map(({ id }) => id)));
}

/**
 * Reorders a move so that resources with `overlap = true` start on the new node before they stop on
 * the old one. Returns the actions to drop, advance or delay, or null if nothing changes.
 */
function changesTo(
  actions: readonly PlannedAction[],
  { members: all }: Unit,
  members: readonly ResourceConfig[],
  copies: readonly ExtraInstanceDuringMove[],
  { nodes }: ScheduleInput,
): Changes | null {
  const starts = actions.filter(({ kind }) => kind === "start");
  const to = starts[0]?.node;
  const stops = actions.filter(({ kind, node }) => kind === "stop" && node !== to);
  const from = nodes.find(({ name }) => name === stops[0]?.node);
  const isWhole = from !== undefined &&
    all.every((one) => resourceStatusOn(from, one).state === "on");
  const [done, early] = [new Set<PlannedActionId>(), new Set<PlannedActionId>()];
  for (const { id, resource, node } of starts) {
    const copy = copies.find((one) => one.resource === resource && one.node.name === node);
    if (copy?.isGood) done.add(id);
    else if (isWhole && members.some((member) => member.id === resource)) early.add(id);
  }
  if (to === undefined || done.size + early.size === 0) return null;
  const isLate = ({ resource }: PlannedAction) => {
    const start = formatActionId("start", resource, to);
    return done.has(start) || early.has(start);
  };
  return {
    done,
    early,
    late: new Set(stops.filter(isLate).map(({ id }) => id)),
    held: new Set(stops.map(({ id }) => id)),
    starts: starts.map(({ id }) => id).filter((id) => !done.has(id)),
  };
}

function inNewOrder(
  plan: readonly PlannedAction[],
  { done, early, late, held, starts }: Changes,
  own: ReadonlySet<PlannedActionId>,
): readonly PlannedAction[] {
  const byId = new Map(plan.map((action) => [action.id, action]));
  /**
   * Returns an action's prerequisites after the reordering. If a prerequisite was removed or moved,
   * the action inherits the prerequisites of that action.
   */
  const before = (action: PlannedAction): readonly PlannedActionId[] =>
    action.after.flatMap((id) => {
      const earlier = byId.get(id);
      const isPassed = done.has(id) || early.has(id) || (late.has(id) && own.has(action.id));
      if (earlier === undefined || !isPassed) return id;
      return [...early.has(id) ? [id] : [], ...before(earlier)];
    });
  return plan.filter(({ id }) => !done.has(id)).map((action): PlannedAction => {
    const { id } = action;
    if (late.has(id)) return { ...action, after: [...new Set([...action.after, ...starts])] };
    const after = before(action);
    if (early.has(id)) return { ...action, after: after.filter((one) => early.has(one)) };
    return { ...action, after: [...new Set([...after, ...held.has(id) ? early : []])] };
  });
}

/**
 * Adds stop actions for surplus copies of resources with `overlap = true`. Such resources may run
 * on two nodes during a move.
 *
 * A healthy copy stops only after the planned starts on other nodes. The exception is a copy whose
 * group the plan already stops, at least partly, on the same node.
 */
function withStops(
  plan: readonly PlannedAction[],
  members: readonly ResourceConfig[],
  copies: readonly ExtraInstanceDuringMove[],
  input: ScheduleInput,
  working: WorkingSet,
): readonly PlannedAction[] {
  const needless = copies.filter(({ unit, resource, node, isGood }) => {
    const { state } = resourceStatusOn(node, { id: resource });
    const isNeeded = isGood && assignedNodeOf(resource, working) === node.name;
    return (state === "on" || state === "failed") && !isNeeded && isMember(node) &&
      isUnitManagedOnNode(unit, node, input);
  });
  if (needless.length === 0) return plan;
  const stops = needless.map((copy, index) =>
    stopOf(copy, needless.slice(index + 1), plan, input, working)
  );
  const later = plan.map((action) => {
    const first = stops.filter(({ node, resource }) =>
      node === action.node && comesBefore(resource, action, members)
    );
    return first.length === 0
      ? action
      : { ...action, after: [...action.after, ...first.map(({ id }) => id)] };
  });
  return [...stops, ...later];
}

/**
 * An `overlap` resource runs on two nodes during a move. Returns true if the unwanted copy must stop
 * before the given action on its node. That applies if the action starts the same resource, or
 * stops an earlier member of its group.
 */
function comesBefore(
  copy: ResourceId,
  { kind, resource }: PlannedAction,
  members: readonly ResourceConfig[],
): boolean {
  const placeIn = (id: ResourceId) => members.findIndex((member) => member.id === id);
  if (kind === "start") return resource === copy;
  return kind === "stop" && placeIn(resource) >= 0 && placeIn(resource) < placeIn(copy);
}

function stopOf(
  { unit, resource, node, isGood }: ExtraInstanceDuringMove,
  others: readonly ExtraInstanceDuringMove[],
  plan: readonly PlannedAction[],
  input: ScheduleInput,
  working: WorkingSet,
): PlannedAction {
  const mine = plan.filter((one) => unit.members.some(({ id }) => id === one.resource));
  const isLeft = mine.some((one) => one.kind === "stop" && one.node === node.name);
  // If the resource still provides the service on this node, stop it only after the planned starts
  // on other nodes.
  const elsewhere = isGood && !isLeft
    ? mine.filter((one) => one.kind === "start" && one.node !== node.name)
    : [];
  const later = others.filter((one) => one.node === node);
  return {
    id: formatActionId("stop", resource, node.name),
    kind: "stop",
    resource,
    node: node.name,
    after: [
      ...elsewhere.map(({ id }) => id),
      ...later.map((one) => formatActionId("stop", one.resource, node.name)),
    ],
    waits: isChanging(unit, input),
    meta: {},
    because: { kind: "placed", node: assignedNodeOf(resource, working) },
  };
}

/**
 * True if a pending operation on any node changes the state of the resource, or of any member of
 * the group. After that operation, the next plan may start the resource elsewhere.
 */
const isChanging = ({ members }: Unit, { nodes }: ScheduleInput): boolean =>
  nodes.some((node) => members.some((member) => resourceStatusOn(node, member).changing));

/** The node to which the resource is assigned, or null if it should be stopped. */
function assignedNodeOf(id: ResourceId, { byId }: WorkingSet): NodeName | null {
  const resource = byId.get(id);
  if (resource?.kind !== "primitive" || resource.nextRole === "stopped") return null;
  return (resource.assignedTo?.name ?? null) as NodeName | null;
}
