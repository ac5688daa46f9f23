/**
 * The scheduler's input for a running cluster. It combines the configuration, the runtime settings,
 * the nodes' reports and hb's temporary constraints.
 */
import {
  type ClusterNodeState,
  failsBack,
  isWitness,
  type ResourceConfig,
  stripNumber,
} from "../../../../model/mod.ts";
import type { RecurringFact, ResourceFact, ResourceInput, SchedulerInput } from "../../input.ts";
import { rank } from "../../state/resource.ts";
import { addedLocations, nodesReachingFewer, nodesWithoutCable } from "./added_locations.ts";
import {
  constraintsOf,
  instancesIn,
  type LimitOf,
  limitsOf,
  monitorOperationsOf,
  optionsOf,
  resourcesOf,
  tiedTo,
} from "./configured_input.ts";
import { eachPrimitive } from "../rules/corrected_input.ts";
import { type Fencing, fencingIn, noQuorumIn } from "../rules/fencing.ts";
import { lastActiveNodes } from "./last_active.ts";
import { lastResortsIn } from "../rules/last_resorts.ts";
import { withoutDuplicates } from "../rules/multiple_active.ts";
import { obstaclesIn } from "../rules/obstacles.ts";
import { factsOf, failuresOf, nodeInputOf, uncleanFacts } from "./reported_facts.ts";
import { activeNodesOf, isActive, statusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

export interface LiveInput extends SchedulerInput {
  readonly limitOf: LimitOf;
  readonly byId: ReadonlyMap<string, ResourceConfig>;
  readonly fencing: Fencing;
}

export function liveInput(input: ScheduleInput): LiveInput {
  const { config, nodes, wishes } = input;
  const byId = new Map<string, ResourceConfig>(
    config.resources.map((resource) => [resource.id, resource]),
  );
  const instances = instancesIn(config);
  const limitOf = limitsOf(instances);
  const fencing = fencingIn(input);
  const obstacles = obstaclesIn(input, instances, fencing);
  const obstructed = new Set(
    obstacles.flatMap(({ resource, node }) => node === null ? resource : []),
  );
  const mayMove = mayMoveIn(input);
  const locations = addedLocations(input, { obstructed, mayMove });
  const last = lastPlaces(input);
  const shown = withoutDuplicates(input);
  const known = { byId, limitOf, fencing, isGroupOn: groupsIn(input) };
  return {
    now: input.now,
    options: optionsOf({ ...config, noQuorum: noQuorumIn(input) }, wishes),
    quorum: input.quorum,
    nodes: nodes.filter((node) => !isWitness(config, node.name))
      .map((node) => nodeInputOf(node, input)),
    resources: runningFirst(
      resourcesOf({ ...config, autoFailback: failsBack(input) }, {
        wishes,
        mayMove,
        requiresOf: fencing.requiresOf,
      }),
      input,
      last,
    ),
    constraints: constraintsOf(config, locations),
    lastResorts: lastResortsIn(input, locations),
    tickets: [],
    facts: shown.flatMap((node) =>
      node.standing === "unclean"
        ? uncleanFacts(node, instances, known, shown)
        : factsOf(node, known, { ...input, nodes: shown })
    ),
    failures: nodes.flatMap(failuresOf),
    obstacles,
    comesToRest: true,
    ranOn: last,
    intended: new Map(
      input.targets.flatMap((target) => target.resources.map((name) => [name, target] as const)),
    ),
    hasFenceDevices: true,
    limitOf,
    byId,
    fencing,
  };
}

/** Adds probes and recurring monitors for display. In a running cluster each node schedules its own. */
export function withMonitors(live: LiveInput, { config }: ScheduleInput): SchedulerInput {
  return {
    ...live,
    options: { ...live.options, enableStartupProbes: config.options.enableStartupProbes },
    resources: live.resources.map((resource) =>
      eachPrimitive(resource, (one) => ({
        ...one,
        operations: [
          ...one.operations,
          ...monitorOperationsOf(live.byId.get(one.id) as ResourceConfig),
        ],
      }))
    ),
    facts: live.facts.map((fact) => ({
      ...fact,
      recurring: monitorsOf(live.byId.get(stripNumber(fact.resource)), fact),
    })),
  };
}

/** The monitors that a node runs for the resource in its role. */
const monitorsOf = (
  config: ResourceConfig | undefined,
  { role }: ResourceFact,
): readonly RecurringFact[] =>
  rank(role) <= rank("stopped") ? [] : (config?.monitors ?? [])
    .filter((monitor) => (monitor.role === "promoted") === (role === "promoted"))
    .map(({ interval }) => ({
      name: "monitor",
      interval,
      same: true,
      expects: role === "promoted" ? 8 : 0,
    }));

/**
 * Returns a predicate for the resources that may leave their node despite stickiness. These are
 * units that an administrator moves, that are multiply active, or whose node has worse ping or
 * interface connectivity, plus everything colocated with them. With auto_failback, only an
 * administrator's move overrides the configured stickiness.
 */
function mayMoveIn(input: ScheduleInput) {
  const { config, units, nodes, moves } = input;
  const fewer = nodesReachingFewer(nodes);
  const moving = failsBack(input) ? [] : units.filter((unit) => {
    const holders = activeNodesOf(unit, nodes);
    const last = lastActiveNodes(unit, input);
    const worse = fewer.union(nodesWithoutCable(unit, nodes));
    return holders.length > 1 || [...holders, ...last].some((name) => worse.has(name));
  });
  const tied = tiedTo(config, [...Object.keys(moves), ...moving.map(({ name }) => name)]);
  return (id: string): boolean => tied.has(id);
}

/**
 * Sorts running units first, so that they are assigned first. A stopped unit whose last node is
 * online counts as running, because it may be halfway through a plan.
 */
function runningFirst(
  resources: readonly ResourceInput[],
  { units, nodes }: ScheduleInput,
  last: ReadonlyMap<string, string>,
): readonly ResourceInput[] {
  const running = new Set<string>(
    units.filter((unit) => activeNodesOf(unit, nodes).length > 0).map(({ name }) => name),
  );
  const runs = ({ id }: ResourceInput) => running.has(id) || last.has(id);
  return [...resources.filter(runs), ...resources.filter((one) => !runs(one))];
}

/** The last active node of each group and ungrouped resource, if that node is online. */
function lastPlaces(input: ScheduleInput): ReadonlyMap<string, string> {
  const { units, nodes } = input;
  const online = new Set(nodes.flatMap(({ name, standing }) => standing === "online" ? name : []));
  return new Map(
    units.flatMap((unit): readonly (readonly [string, string])[] => {
      if (unit.clone !== null) return [];
      const [node] = lastActiveNodes(unit, input);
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
    groups.get(id)?.some((one) => one.id as string !== id && isActive(statusOn(node, one))) ===
      true;
}
