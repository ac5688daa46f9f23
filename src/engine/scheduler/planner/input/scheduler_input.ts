/**
 * Builds the scheduler's input for a running cluster. It combines the configuration, the runtime
 * settings, the nodes' reports and the location constraints that hb adds for each plan.
 */
import {
  type ClusterNodeState,
  isFailbackAllowed,
  isWitness,
  type ResourceConfig,
  stripInstanceSuffix,
  type Unit,
} from "../../../../model/mod.ts";
import type {
  RecurringOperationState,
  ResourceStateOnNode,
  SchedulerInput,
  SchedulerResourceInput,
} from "../../input.ts";
import { roleRank } from "../../state/resource.ts";
import { locationConstraintsAddedPerPlan } from "./added_locations.ts";
import {
  clusterOptionsOf,
  colocationClosureOf,
  type ConcurrentNodeLimitLookup,
  concurrentNodeLimitLookup,
  configuredInstancesOf,
  monitorOperationsOf,
  schedulerConstraintsOf,
  schedulerResourceInputsOf,
} from "./configured_input.ts";
import { mapPrimitives } from "../rules/corrected_input.ts";
import {
  effectiveNoQuorumPolicy,
  type FencingRequirements,
  fencingRequirementsOf,
} from "../rules/fencing.ts";
import { lastActiveNodesOfUnit } from "./last_active.ts";
import { flawsByResource } from "../rules/flaws.ts";
import { nodeStatesHidingSplitBrainLosers } from "../rules/multiple_active.ts";
import { findBlockedStartsAndPromotions } from "../rules/obstacles.ts";
import {
  reportedResourceStatesOf,
  resourceStatesOnUncleanNode,
  toSchedulerFailCounts,
  toSchedulerNodeInput,
} from "./reported_facts.ts";
import {
  isActiveFailedOrChanging,
  nodesWithActiveUnitMember,
  resourceStatusOn,
} from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

export interface LiveClusterSchedulerInput extends SchedulerInput {
  readonly limitOf: ConcurrentNodeLimitLookup;
  readonly byId: ReadonlyMap<string, ResourceConfig>;
  readonly fencing: FencingRequirements;
}

export function schedulerInputForLiveCluster(input: ScheduleInput): LiveClusterSchedulerInput {
  const { config, nodes, wishes } = input;
  const byId = new Map<string, ResourceConfig>(
    config.resources.map((resource) => [resource.id, resource]),
  );
  const instances = configuredInstancesOf(config);
  const limitOf = concurrentNodeLimitLookup(instances);
  const fencing = fencingRequirementsOf(input);
  const obstacles = findBlockedStartsAndPromotions(input, instances, fencing);
  const obstructed = new Set(
    obstacles.flatMap(({ resource, node }) => node === null ? resource : []),
  );
  const mayMove = mayMoveIn(input);
  const locations = locationConstraintsAddedPerPlan(input, { obstructed, mayMove });
  const last = lastOnlineNodes(input, ({ clone }) => clone === null);
  const shown = nodeStatesHidingSplitBrainLosers(input);
  const known = { byId, limitOf, fencing, isGroupOn: groupsIn(input) };
  return {
    now: input.now,
    options: clusterOptionsOf({ ...config, noQuorum: effectiveNoQuorumPolicy(input) }, wishes),
    quorum: input.quorum,
    nodes: nodes.filter((node) => !isWitness(config, node.name))
      .map((node) => toSchedulerNodeInput(node, input)),
    resources: runningFirst(
      schedulerResourceInputsOf({ ...config, autoFailback: isFailbackAllowed(input) }, {
        overrides: wishes,
        mayMove,
        requiresOf: fencing.requiresOf,
      }),
      input,
      last,
    ),
    constraints: schedulerConstraintsOf(config, locations),
    flaws: flawsByResource(input, locations),
    tickets: [],
    facts: shown.flatMap((node) =>
      node.standing === "unclean"
        ? resourceStatesOnUncleanNode(node, instances, known, shown)
        : reportedResourceStatesOf(node, known, { ...input, nodes: shown })
    ),
    failures: nodes.flatMap((node) => toSchedulerFailCounts(node, nodes, known)),
    obstacles,
    ensureConvergence: true,
    ranOn: last,
    promotedOn: lastOnlineNodes(input, ({ clone }) => clone?.meta.promotable === true),
    intended: new Map(
      input.targets.flatMap((target) => target.resources.map((name) => [name, target] as const)),
    ),
    hasFenceDevices: true,
    limitOf,
    byId,
    fencing,
  };
}

/**
 * Adds probes and recurring monitors to the scheduler's input, so that simulations can show them. A
 * running cluster does not need this, because each node schedules its own probes and monitors.
 */
export function withProbesAndMonitors(
  live: LiveClusterSchedulerInput,
  { config }: ScheduleInput,
): SchedulerInput {
  return {
    ...live,
    options: { ...live.options, enableStartupProbes: config.options.enableStartupProbes },
    resources: live.resources.map((resource) =>
      mapPrimitives(resource, (one) => ({
        ...one,
        operations: [
          ...one.operations,
          ...monitorOperationsOf(live.byId.get(one.id) as ResourceConfig),
        ],
      }))
    ),
    facts: live.facts.map((fact) => ({
      ...fact,
      recurring: monitorsOf(live.byId.get(stripInstanceSuffix(fact.resource)), fact),
    })),
  };
}

/** Returns the recurring monitors that apply to the resource's current role. */
const monitorsOf = (
  config: ResourceConfig | undefined,
  { role }: ResourceStateOnNode,
): readonly RecurringOperationState[] =>
  roleRank(role) <= roleRank("stopped") ? [] : (config?.monitors ?? [])
    .filter((monitor) => (monitor.role === "promoted") === (role === "promoted"))
    .map(({ interval }) => ({
      name: "monitor",
      interval,
      same: true,
      expects: role === "promoted" ? 8 : 0,
    }));

/**
 * Returns a function that tests whether a resource may leave its node despite stickiness. It may
 * leave if one of these is true for it, or for a resource colocated with it:
 * - An administrator is moving it.
 * - It is active on several nodes.
 *
 * While automatic failback is allowed, only the first case overrides the configured stickiness.
 */
function mayMoveIn(input: ScheduleInput) {
  const { config, units, nodes, moves } = input;
  const moving = isFailbackAllowed(input)
    ? []
    : units.filter((unit) => nodesWithActiveUnitMember(unit, nodes).length > 1);
  const tied = colocationClosureOf(config, [
    ...Object.keys(moves),
    ...moving.map(({ name }) => name),
  ]);
  return (id: string): boolean => tied.has(id);
}

/**
 * Sorts running resources first, so that the scheduler assigns their nodes first. A stopped
 * resource counts as running if the node that last ran it is online, because a plan may have
 * stopped it only temporarily.
 */
function runningFirst(
  resources: readonly SchedulerResourceInput[],
  { units, nodes }: ScheduleInput,
  last: ReadonlyMap<string, string>,
): readonly SchedulerResourceInput[] {
  const running = new Set<string>(
    units.filter((unit) => nodesWithActiveUnitMember(unit, nodes).length > 0).map(({ name }) =>
      name
    ),
  );
  const runs = ({ id }: SchedulerResourceInput) => running.has(id) || last.has(id);
  return [...resources.filter(runs), ...resources.filter((one) => !runs(one))];
}

/** The last active node of each selected unit, if that node is online. */
function lastOnlineNodes(
  input: ScheduleInput,
  selects: (unit: Unit) => boolean,
): ReadonlyMap<string, string> {
  const { units, nodes } = input;
  const online = new Set(nodes.flatMap(({ name, standing }) => standing === "online" ? name : []));
  return new Map(
    units.flatMap((unit): readonly (readonly [string, string])[] => {
      if (!selects(unit)) return [];
      const [node] = lastActiveNodesOfUnit(unit, input);
      return node !== undefined && online.has(node) ? [[unit.name, node]] : [];
    }),
  );
}

/** Returns a predicate: whether another member of the resource's group is active on the node. */
function groupsIn({ units }: ScheduleInput): (id: string, node: ClusterNodeState) => boolean {
  const groups = new Map(
    units.flatMap(({ clone, members }) =>
      clone === null ? members.map(({ id }) => [id as string, members] as const) : []
    ),
  );
  return (id, node) =>
    groups.get(id)?.some((one) =>
      one.id as string !== id && isActiveFailedOrChanging(resourceStatusOn(node, one))
    ) ===
      true;
}
