/**
 * Resolves a split brain, in which a resource or group is active on several nodes, for example
 * after a network partition. The DC chooses one node on which it keeps running without a restart.
 * The extra copies on the other nodes are hidden from the scheduler. Actions that stop those copies
 * are then added to the scheduler's plan.
 */
import {
  type LocalStopOrDemoteStep,
  localStopOrder,
  resourceIdWithoutInstanceNumber,
} from "../../../executor/mod.ts";
import {
  applyRuntimeMetaOverrides,
  type ClusterNodeState,
  type ClusterState,
  isMember,
  isVirtualIp,
  membersAllowedToOverlapInMove,
  type NodeName,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import {
  formatActionId,
  type PlannedAction,
  type PlannedActionId,
  prerequisitesOf,
} from "../../transition_plan.ts";
import {
  nodesWithActiveUnitMember,
  type PlannerResourceStatus,
  resourceStatusOn,
} from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/**
 * True if a standalone resource or a group member is active on several nodes although it must not
 * be. The `overlap` setting lets a resource run on two nodes during a move, but only while the DC
 * has quorum.
 */
export function isWronglyActiveOnSeveralNodes(
  unit: Unit,
  nodes: readonly ClusterNodeState[],
  { config, quorum }: Pick<ClusterState, "config" | "quorum">,
): boolean {
  if (unit.clone !== null) return false;
  const twice = unit.members.filter((member) =>
    nodesWithActiveUnitMember({ ...unit, members: [member] }, nodes).length > 1
  );
  if (twice.length === 0) return false;
  const overlapping = quorum ? membersAllowedToOverlapInMove(unit, config) : [];
  return twice.some((member) => !overlapping.includes(member));
}

/**
 * Returns the nodes' states as the scheduler should see them. If a split brain left extra copies of
 * a resource running, those copies are marked as stopped.
 */
export const nodeStatesHidingSplitBrainLosers = (
  input: ScheduleInput,
): readonly ClusterNodeState[] =>
  input.nodes.map((node) => {
    const hidden = input.units.filter((unit) => isDuplicateOn(unit, node, input));
    return withResourcesAsStopped(
      node,
      hidden.flatMap(({ members }) => members.map(({ id }) => id)),
    );
  });

/** Shows resources as stopped on the node. A report with the state "unknown" stays unchanged. */
export function withResourcesAsStopped(
  node: ClusterNodeState,
  ids: readonly ResourceId[],
): ClusterNodeState {
  if (ids.length === 0 || node.resources === null) return node;
  const [resources, ordered] = [{ ...node.resources }, { ...node.ordered }];
  for (const id of ids) {
    // A pending start would count as a second copy, and restart the one that is kept.
    delete ordered[id];
    const report = resources[id];
    if (report === undefined || report.state === "unknown") continue;
    resources[id] = { ...report, state: "stopped", busy: null };
  }
  return { ...node, resources, ordered };
}

/**
 * True if `node` must stop its copy of the resource or group, because the DC chose another node to
 * keep it after a split brain. Always false if `multiple_active` is configured, because the
 * scheduler then applies that policy.
 */
function isDuplicateOn(unit: Unit, node: ClusterNodeState, input: ScheduleInput): boolean {
  const keeper = input.kept[unit.name];
  const configured = unit.members.some(({ meta }) => meta.multipleActive !== undefined);
  return keeper !== undefined && keeper !== node.name && !configured &&
    isUnitManagedOnNode(unit, node, input);
}

/**
 * True if hb may stop the resource, group or clone on the node. All its resources must be managed,
 * and neither the node nor the cluster may be in maintenance mode.
 */
export function isUnitManagedOnNode(
  unit: Unit,
  { standing }: ClusterNodeState,
  { config, wishes }: ScheduleInput,
): boolean {
  if (standing === "maintenance" || (wishes.maintenance ?? config.options.maintenanceMode)) {
    return false;
  }
  return unit.members.every(({ id, meta }) =>
    applyRuntimeMetaOverrides(meta, [id, unit.name], wishes).managed !== false
  );
}

type Conditions = Pick<PlannedAction, "after" | "waits">;

interface DuplicateStops {
  readonly stops: readonly PlannedAction[];
  /**
   * Pairs each already planned stop or demotion on the node with the new stops that it must wait
   * for. The new stops remove the extra copies of resources that a split brain left running.
   */
  readonly awaited: readonly (readonly [PlannedActionId, readonly PlannedActionId[]])[];
}

/**
 * Returns the stop actions for the extra copies of resources that a split brain left on one node.
 * The order of the stops respects groups and order constraints.
 */
function duplicateStopsOn(
  node: ClusterNodeState,
  planned: readonly PlannedAction[],
  input: ScheduleInput,
): DuplicateStops {
  const keepers = new Map(
    input.units.filter((unit) => isDuplicateOn(unit, node, input))
      .flatMap(({ name, members }) => members.map(({ id }) => [id, input.kept[name]] as const)),
  );
  if (keepers.size === 0) return { stops: [], awaited: [] };
  const stops = new Map<PlannedActionId, PlannedAction>();
  const awaited: [PlannedActionId, readonly PlannedActionId[]][] = [];
  const byId = new Map(planned.map((action) => [action.id, action]));
  const plannedFor = Map.groupBy(
    planned,
    ({ kind, resource, node }) =>
      formatActionId(kind, resourceIdWithoutInstanceNumber(resource), node),
  );
  // True if the action depends on a start, directly or indirectly. The stop of an extra copy of a
  // resource must not wait for such an action. Starts may wait for that stop, so the plan could
  // deadlock.
  const followsStart = (action: PlannedAction): boolean =>
    [...prerequisitesOf(action, byId)].some((id) => byId.get(id)?.kind === "start");
  /**
   * The loop below visits the node's stops and demotions in stop order. This map holds, for each
   * visited step, the prerequisites that later steps inherit from it. A step that needs no action
   * passes on the prerequisites that it inherited.
   */
  const conditions = new Map<LocalStopOrDemoteStep, Conditions>();
  for (const step of localStopOrder(input.config)) {
    const { resource, action } = step;
    const earlier = step.after.flatMap((each) => conditions.get(each) ?? []);
    const after = [...new Set(earlier.flatMap((each) => each.after))];
    const keeper = action === "stop" ? keepers.get(resource) : undefined;
    const status = resourceStatusOn(node, { id: resource });
    const waits = earlier.some((each) => each.waits) ||
      (keeper !== undefined && mayTurnOutActive(status));
    if (keeper === undefined || (status.state !== "on" && status.state !== "failed")) {
      const own = plannedFor.get(formatActionId(action, resource, node.name)) ?? [];
      const duplicates = after.filter((id) => stops.has(id));
      for (const { id } of own) awaited.push([id, duplicates]);
      const more = own.filter((each) => !followsStart(each)).map(({ id }) => id);
      conditions.set(step, { after: [...after, ...more], waits });
      continue;
    }
    const id = formatActionId("stop", resource, node.name);
    const because = { kind: "kept", by: keeper } as const;
    stops.set(id, { id, kind: "stop", resource, node: node.name, after, waits, meta: {}, because });
    conditions.set(step, { after: [id], waits });
  }
  return { stops: [...stops.values()], awaited };
}

/**
 * Whether the resource might be running, because its state is unknown or an operation is in
 * progress.
 */
const mayTurnOutActive = ({ state, busy }: PlannerResourceStatus): boolean =>
  busy || state === "unknown";

/**
 * Adds stop actions to the plan for the extra copies of resources that a split brain left running.
 * Any start of the same resource waits for these stops. If the plan already stops such a copy, for
 * example after a failed migration, the new stop replaces that action.
 */
export function withStopsOfSplitBrainCopies(
  actions: readonly PlannedAction[],
  input: ScheduleInput,
): readonly PlannedAction[] {
  const onNodes = input.nodes.filter(isMember).map((node) =>
    duplicateStopsOn(node, actions, input)
  );
  const stops = onNodes.flatMap((each) => each.stops);
  if (stops.length === 0) return actions;
  const ids = new Set(stops.map(({ id }) => id));
  const awaited = new Map(onNodes.flatMap((each) => each.awaited));
  const stopsOf = Map.groupBy(stops, ({ resource }) => resource);
  const later = actions.filter(({ id }) => !ids.has(id)).map((action) => {
    const first = action.kind === "start"
      ? stopsOf.get(action.resource)?.map(({ id }) => id) ?? []
      : awaited.get(action.id) ?? [];
    return { ...action, after: [...new Set([...action.after, ...first])] };
  });
  return inExecutionOrder([...stops, ...later]);
}

/** Sorts the actions topologically, so that each comes after the actions that it waits for. */
function inExecutionOrder(actions: readonly PlannedAction[]): readonly PlannedAction[] {
  const open = new Map(actions.map((action) => [action.id, action]));
  const take = (id: PlannedActionId): readonly PlannedAction[] => {
    const action = open.get(id);
    open.delete(id);
    return action === undefined ? [] : [...action.after.flatMap(take), action];
  };
  return actions.flatMap(({ id }) => take(id));
}

/**
 * Plans gratuitous ARP from the node that keeps a virtual IP after a split brain, because neighbors
 * may have cached the other node's MAC address.
 */
export function gratuitousArpActions(
  actions: readonly PlannedAction[],
  input: ScheduleInput,
): readonly PlannedAction[] {
  const due = new Set(input.announce);
  const actionsOf = Map.groupBy(actions, ({ resource }) => resource);
  return input.units.filter(({ name }) => due.has(name)).flatMap((unit) => {
    const keeper = input.kept[unit.name] ?? onlyActiveNode(unit, input);
    const node = input.nodes.find(({ name }) => name === keeper);
    if (node === undefined) return [];
    if (!isMember(node) || node.standing === "maintenance") return [];
    return unit.members.flatMap((member): readonly PlannedAction[] => {
      if (!isVirtualIp(member.agent)) return [];
      const { state, busy } = resourceStatusOn(node, member);
      const mine = actionsOf.get(member.id) ?? [];
      if (state !== "on" || busy || mine.some((one) => one.node === node.name)) return [];
      const stops = mine.filter(({ kind }) => kind === "stop");
      const isSoonAlone = input.nodes.every((other) =>
        other === node || resourceStatusOn(other, member).state === "off" ||
        stops.some((stop) => stop.node === other.name)
      );
      if (!isSoonAlone) return [];
      return [{
        id: formatActionId("announce", member.id, node.name),
        kind: "announce",
        resource: member.id,
        node: node.name,
        after: stops.map(({ id }) => id),
        waits: false,
        meta: {},
        because: { kind: "wasDoubled" },
      }];
    });
  });
}

function onlyActiveNode({ members }: Unit, { nodes }: ScheduleInput): NodeName | null {
  const whole = nodes.filter((node) =>
    members.every((member) => resourceStatusOn(node, member).state === "on")
  );
  return whole.length === 1 ? whole[0]?.name ?? null : null;
}
