/**
 * Checks the invariants of a running cluster's plans, independently of how they are computed. The
 * simulator and the scheduler's tests apply it to every plan.
 */
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import {
  type ClusterNodeState,
  effectiveMetaAttributes,
  INFINITY,
  isMember,
  membersAllowedToOverlapInMove,
  mustStopWithoutQuorum,
  type NodeName,
  type ResourceConfig,
  resourceHierarchyByName,
  type ResourceId,
  type ResourceMetaAttributes,
  stripInstanceSuffix,
  type Unit,
} from "../../../../src/model/mod.ts";
import {
  isActiveFailedOrChanging,
  onlyPossiblyActiveNodeOf,
  resourceStatusOn,
} from "../../../../src/engine/scheduler/planner/mod.ts";
import {
  configuredInstancesOf,
  type PlannedAction,
  type PlannedActionId,
  type PlannedFencing,
  prerequisitesOf,
  type ScheduleInput,
  type TransitionPlan,
} from "../../../../src/engine/scheduler/mod.ts";

/** Returns one message for each violated invariant. Empty for a valid plan. */
export function planViolations(
  transition: TransitionPlan,
  input: ScheduleInput,
): readonly string[] {
  const plan = new Plan(transition.actions);
  return [
    ...transition.blocked.flatMap(({ reason }) =>
      reason.kind === "unsafePlan" ? `the final check rejected ${reason.action}` : []
    ),
    ...falseCycles(transition, input),
    ...(plan.byId.size === transition.actions.length ? [] : ["duplicate action"]),
    ...transition.actions.flatMap((action) => dangling(action, plan)),
    ...(isCyclic(plan) ? ["the actions wait for each other in a circle"] : []),
    ...transition.actions.flatMap((action) => misplaced(action, input)),
    ...transition.actions.flatMap((action) => duplicateStartViolations(action, plan, input)),
    ...instanceLimitViolations(transition.actions, input),
    ...transition.actions.flatMap((action) =>
      colocationViolations(action, transition.actions, input)
    ),
    ...transition.actions.flatMap((action) => unfencedStartViolations(action, input)),
    ...transition.fences.flatMap((fence) => fencingViolations(fence, plan, input)),
    ...transition.actions.flatMap((action) => outOfGroupOrder(action, plan, input)),
    ...transition.actions.flatMap((action) => outOfOrder(action, plan, input)),
  ];
}

/**
 * Finds resources that the plan blocks because of a dependency cycle that cannot exist. Checks only
 * configurations in which no resource depends on another.
 */
function falseCycles({ blocked }: TransitionPlan, { config }: ScheduleInput): readonly string[] {
  const { clones, colocations, colocationSets, orders, orderSets, options } = config;
  const ties = [clones, colocations, colocationSets, orders, orderSets];
  if (ties.some(({ length }) => length > 0) || options.placementStrategy !== "default") return [];
  return blocked.flatMap(({ unit, reason }) =>
    reason.kind === "cycle" ? `${unit} is paused for a cycle that cannot exist` : []
  );
}

class Plan {
  readonly byId: ReadonlyMap<PlannedActionId, PlannedAction>;

  constructor(readonly actions: readonly PlannedAction[]) {
    this.byId = new Map(actions.map((action) => [action.id, action]));
  }

  /** All direct and indirect prerequisites of the action. */
  before(action: PlannedAction): readonly PlannedAction[] {
    return [...prerequisitesOf(action, this.byId)].flatMap((id) => this.byId.get(id) ?? []);
  }

  holds(kind: PlannedAction["kind"], resource: string, node: NodeName): boolean {
    return this.actions.some((one) =>
      one.kind === kind && one.resource as string === resource && one.node === node
    );
  }
}

const dangling = (action: PlannedAction, { byId }: Plan): readonly string[] =>
  action.after.filter((id) => !byId.has(id)).map((id) =>
    `${action.id} waits for an unknown action: ${id}`
  );

function isCyclic({ byId }: Plan): boolean {
  const left = new Map([...byId.values()].map(({ id, after }) => [id, after.length]));
  const followers = new Map<PlannedActionId, PlannedActionId[]>();
  for (const { id, after } of byId.values()) {
    for (const before of after) followers.set(before, [...followers.get(before) ?? [], id]);
  }
  const ready = [...left].flatMap(([id, count]) => count === 0 ? id : []);
  let done = 0;
  for (let id = ready.pop(); id !== undefined; id = ready.pop()) {
    done += 1;
    for (const follower of followers.get(id) ?? []) {
      const count = (left.get(follower) ?? 0) - 1;
      left.set(follower, count);
      if (count === 0) ready.push(follower);
    }
  }
  return done < byId.size;
}

const ACTIVATIONS: ReadonlySet<PlannedAction["kind"]> = new Set([
  "start",
  "promote",
  "migrate_from",
]);

/**
 * Checks that the action's node is a cluster member that can run it. For a start that requires
 * quorum, also checks that the cluster has quorum.
 */
function misplaced(action: PlannedAction, input: ScheduleInput): readonly string[] {
  const { nodes, quorum, config } = input;
  const node = nodes.find(({ name }) => name === action.node);
  if (node === undefined || !isMember(node)) return [`${action.id}: the node is not a member`];
  if (node.standing === "witness") return [`${action.id}: the node is a witness`];
  if (node.standing === "maintenance") return [`${action.id}: the node is in maintenance`];
  if (!ACTIVATIONS.has(action.kind)) return [];
  if (node.standing !== "online") return [`${action.id}: the node is ${node.standing}`];
  // With no_quorum = "demote", an instance of a promotable clone may start without quorum, because
  // it starts unpromoted.
  const demoted = config.noQuorum === "demote" && action.kind === "start" &&
    configuredInstancesOf(config).some(({ resource, limit }) =>
      resource.id === action.resource && limit.promoted > 0
    );
  const unasked = metaIn(action.resource, input).requires === "nothing";
  const fine = quorum || demoted || unasked || !mustStopWithoutQuorum(config);
  return fine ? [] : [`${action.id}: there is no quorum`];
}

const overlaps = (resource: ResourceId, unit: Unit, { config }: ScheduleInput): boolean =>
  membersAllowedToOverlapInMove(unit, config).some(({ id }) => id === resource);

/**
 * Checks that a started resource is stopped on all other nodes, or that the plan stops it there
 * first.
 */
function duplicateStartViolations(
  action: PlannedAction,
  plan: Plan,
  input: ScheduleInput,
): readonly string[] {
  const unit = unitOf(action.resource, input);
  if (action.kind !== "start" || unit === undefined || unit.clone !== null) return [];
  const freed = new Set(
    plan.before(action)
      .filter(({ kind, resource }) => kind === "stop" && resource === action.resource)
      .map(({ node }) => node),
  );
  const isOverlapping = overlaps(action.resource, unit, input);
  return input.nodes.flatMap((node) => {
    if (freed.has(node.name) || node.standing === "unclean") return [];
    if (
      isOverlapping && isActiveFailedOrChanging(resourceStatusOn(node, { id: action.resource }))
    ) return [];
    const { state, busy } = resourceStatusOn(node, { id: action.resource });
    if (state === "off" && !busy) return [];
    const elsewhere = (onlyPossiblyActiveNodeOf(action.resource, input) ?? node.name) !== node.name;
    if (state === "unknown" && elsewhere) return [];
    return [`${action.id}: it is ${busy ? "busy" : state} on ${node.name}`];
  });
}

/**
 * Checks that a resource starts only after the fencing of every unclean node that may still run it.
 * Resources with `requires` set to "quorum" or "nothing" are exempt.
 */
function unfencedStartViolations(action: PlannedAction, input: ScheduleInput): readonly string[] {
  if (!ACTIVATIONS.has(action.kind) || isUnderWay(action, input)) return [];
  const { requires } = metaIn(action.resource, input);
  if (requires === "quorum" || requires === "nothing") return [];
  const last = onlyPossiblyActiveNodeOf(action.resource, input);
  const held = requires !== "fencing" && unitOf(action.resource, input)?.clone === null;
  return input.nodes.flatMap(({ name, standing }) => {
    if (standing !== "unclean" || (held && last !== undefined && last !== name)) return [];
    return [`${action.id}: ${name} must be fenced first`];
  });
}

/**
 * Checks a planned fencing. The plan must have a reason to fence the node, and this partition must
 * be allowed to fence. No resource may start on the fenced node.
 */
function fencingViolations(
  { node: name }: PlannedFencing,
  plan: Plan,
  input: ScheduleInput,
): readonly string[] {
  const { config, quorum } = input;
  const node = input.nodes.find((one) => one.name === name);
  if (node === undefined || !config.fencing.enabled) {
    return [`fence ${name}: the node is unknown or fencing is disabled`];
  }
  const lost = !quorum && config.noQuorum === "fence" && isMember(node);
  const failed = Object.entries(node.resources ?? {}).some(([id, { state }]) =>
    (state === "stopFailed" || state === "failed") && metaIn(id, input).managed !== false
  );
  const begun = plan.actions.filter(({ kind, node }) => ACTIVATIONS.has(kind) && node === name);
  return [
    ...(node.standing === "unclean" || lost || failed ? [] : [`fence ${name}: for no reason`]),
    ...(quorum || config.noQuorum === "ignore" || node.standing !== "unclean"
      ? []
      : [`fence ${name}: there is no quorum`]),
    ...begun.map(({ id }) => `${id}: the node will be fenced`),
  ];
}

/**
 * True if the action is already running because an earlier plan started it. It was checked with
 * that plan, so it is not checked again.
 */
const isUnderWay = ({ resource, node, waits }: PlannedAction, { nodes }: ScheduleInput): boolean =>
  waits && nodes.some((one) => one.name === node && resourceStatusOn(one, { id: resource }).busy);

/**
 * Checks that a group member starts only on a node where the previous member runs or is started
 * first.
 */
function outOfGroupOrder(
  action: PlannedAction,
  plan: Plan,
  input: ScheduleInput,
): readonly string[] {
  if (action.kind !== "start" || isUnderWay(action, input)) return [];
  const unit = unitOf(action.resource, input);
  const index = unit?.members.findIndex(({ id }) => id === action.resource) ?? 0;
  const earlier = unit?.members[index - 1];
  const node = input.nodes.find(({ name }) => name === action.node);
  if (earlier === undefined || node === undefined || isUnmanaged(earlier, input)) return [];
  if (unit !== undefined && overlaps(action.resource, unit, input)) return [];
  return runsOrStarts(earlier, node, action, plan)
    ? []
    : [`${action.id}: ${earlier.id} does not run there before`];
}

/**
 * Checks mandatory order constraints. The `then` resource may start only if the `first` resource is
 * running or starts before it.
 */
function outOfOrder(action: PlannedAction, plan: Plan, input: ScheduleInput): readonly string[] {
  if (action.kind !== "start" || isUnderWay(action, input)) return [];
  const unit = unitOf(action.resource, input);
  return input.config.orders.flatMap((order) => {
    const first = input.units.find(({ name }) => name as string === order.first);
    const named = order.then === action.resource as string || order.then === unit?.name;
    const plain = order.kind === "mandatory" && order.requireAll &&
      order.firstAction === "start" && order.thenAction === "start";
    if (!named || !plain || first === undefined || first.clone !== null) return [];
    const late = first.members.filter((member) =>
      !isUnmanaged(member, input) &&
      !input.nodes.some((node) => runsOrStarts(member, node, action, plan))
    );
    return late.map(({ id }) => `${action.id}: ${id} (${order.id}) does not run before`);
  });
}

/**
 * True if the resource is unmanaged. As in Pacemaker, resources that depend on an unmanaged
 * resource need not wait for it to start.
 */
const isUnmanaged = ({ id }: ResourceConfig, input: ScheduleInput): boolean =>
  metaIn(id, input).managed === false;

function metaIn(id: string, { config, wishes }: ScheduleInput): ResourceMetaAttributes {
  const part = resourceHierarchyByName(config).get(stripInstanceSuffix(id));
  return part === undefined ? {} : effectiveMetaAttributes(part, config.defaults, wishes);
}

function runsOrStarts(
  member: ResourceConfig,
  node: ClusterNodeState,
  action: PlannedAction,
  plan: Plan,
): boolean {
  const { state, busy } = resourceStatusOn(node, member);
  // Treat a failed resource as running, unless the plan stops it.
  const runs = (state === "on" || state === "failed") && !plan.holds("stop", member.id, node.name);
  // The action is also valid if it is waiting and the group member has an operation in progress.
  // The DC plans the action again when that operation ends.
  return runs || (action.waits && busy) ||
    plan.before(action).some((before) =>
      (before.kind === "start" || before.kind === "migrate_from") &&
      before.resource === member.id && before.node === node.name
    );
}

const unitOf = (resource: string, { units }: ScheduleInput): Unit | undefined =>
  units.find(({ members }) => members.some(({ id }) => id as string === resource));

/** Checks that the plan does not exceed the limits for active and promoted instances. */
const instanceLimitViolations = (
  actions: readonly PlannedAction[],
  input: ScheduleInput,
): readonly string[] =>
  resourceInstancesOf(input.config).flatMap(([{ id }, clone]) => {
    const end = endOf(id, actions, input);
    const unit = unitOf(id, input);
    // Skip a resource with `overlap = true`, because it may run on two nodes during a move. hb
    // cannot stop it on the old node until that node accepts actions again.
    if (clone === null && unit !== undefined && overlaps(id, unit, input)) return [];
    const copies = clone === null || clone.unique ? 1 : clone.max;
    const promoted = clone?.promoted?.max ?? 0;
    return [
      ...(end.started && end.active > copies ? [`${id}: ${end.active} of ${copies}`] : []),
      ...(end.promoting && end.promoted > promoted
        ? [`${id}: ${end.promoted} of ${promoted} promoted`]
        : []),
    ];
  });

/** The numbers of active and promoted instances after the plan, and whether the plan adds any. */
function endOf(id: ResourceId, actions: readonly PlannedAction[], input: ScheduleInput) {
  const mine = actions.filter(({ resource }) => resource === id);
  const does = (node: NodeName, ...kinds: readonly PlannedAction["kind"][]) =>
    mine.some((one) => one.node === node && kinds.includes(one.kind));
  let [active, promoted] = [0, 0];
  for (const node of input.nodes) {
    const { name } = node;
    const fact = resourceStatusOn(node, { id });
    const starts = does(name, "start", "migrate_from");
    if (starts || (isActiveFailedOrChanging(fact) && !does(name, "stop", "migrate_to"))) {
      active += 1;
    }
    const stays = fact.promoted && !does(name, "demote", "stop");
    if (does(name, "promote") || stays) promoted += 1;
  }
  // Tests whether the plan adds an instance. Actions that must still wait do not count, because the
  // next plan is checked for them. An action also does not count if the preceding group member
  // already runs on its node.
  const adds = (...kinds: readonly PlannedAction["kind"][]) =>
    mine.some((one) => kinds.includes(one.kind) && !one.waits && !isBegun(one, input));
  return { active, promoted, started: adds("start", "migrate_from"), promoting: adds("promote") };
}

/**
 * True if the resource is in a group whose previous member already runs on the action's node. The
 * action then continues an existing instance of the group, and does not add one.
 */
function isBegun({ resource, node }: PlannedAction, { units, nodes }: ScheduleInput): boolean {
  const unit = units.find((one) => one.members.some(({ id }) => id === resource));
  const earlier = unit?.members[unit.members.findIndex(({ id }) => id === resource) - 1];
  const here = nodes.find(({ name }) => name === node);
  return earlier !== undefined && here !== undefined &&
    isActiveFailedOrChanging(resourceStatusOn(here, earlier));
}

/** Checks that a start satisfies the mandatory colocations after the plan has run. */
function colocationViolations(
  { id, kind, resource, node }: PlannedAction,
  actions: readonly PlannedAction[],
  { config, units, nodes }: ScheduleInput,
): readonly string[] {
  const unit = units.find(({ members }) => members.some((one) => one.id === resource));
  const here = nodes.find(({ name }) => name === node);
  if (kind !== "start" || unit === undefined || unit.clone !== null || here === undefined) {
    return [];
  }
  return config.colocations.flatMap((colocation) => {
    const other = units.find(({ name }) => name as string === colocation.with);
    const plain = colocation.resource === unit.name as string && colocation.withRole === null &&
      colocation.resourceRole === null && colocation.nodeAttribute === "#uname";
    if (!plain || other === undefined || other.clone !== null) return [];
    const together = isThere(other, here, actions);
    if (colocation.score >= INFINITY && !together) {
      return [`${id}: the colocated ${other.name} does not run on that node`];
    }
    if (colocation.score <= -INFINITY && together) {
      return [`${id}: the anti-colocated ${other.name} runs on that node`];
    }
    return [];
  });
}

/**
 * True if the resource, or the first member of the group, is active on the node after the plan has
 * run.
 */
function isThere(
  { members }: Unit,
  node: ClusterNodeState,
  actions: readonly PlannedAction[],
): boolean {
  const first = members[0];
  if (first === undefined) return false;
  const does = (kind: PlannedAction["kind"]) =>
    actions.some((one) => one.kind === kind && one.resource === first.id && one.node === node.name);
  return does("start") || does("migrate_from") ||
    (isActiveFailedOrChanging(resourceStatusOn(node, first)) && !does("stop") &&
      !does("migrate_to"));
}
