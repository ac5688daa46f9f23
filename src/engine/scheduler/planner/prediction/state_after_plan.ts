/** Predicts the cluster state after a plan has succeeded, as input for the following plan. */
import { baseOf } from "../../../executor/mod.ts";
import type {
  AgentAction,
  ClusterNodeState,
  NodeName,
  ResourceId,
  ResourceReport,
  UnitName,
} from "../../../../model/mod.ts";
import type { Action, Transition } from "../../transition_plan.ts";
import { type Instance, instancesIn } from "../input/configured_input.ts";
import { memoryAfter } from "../input/last_active.ts";
import { isActive, type ResourceStatus, statusOn } from "../input/resource_status.ts";
import type { ScheduleInput, Target } from "../input/schedule_input.ts";

/** The cluster state after all pending operations and then these actions have succeeded. */
export function carriedOut(actions: readonly Action[], input: ScheduleInput): ScheduleInput {
  const nodes = input.nodes.map((node): ClusterNodeState => {
    if (node.resources === null) return { ...node, ordered: {} };
    const resources: Record<ResourceId, ResourceReport> = { ...node.resources };
    const carryOut = (id: ResourceId, kind: AgentAction) => {
      const report = resources[id];
      if (report === undefined) return;
      resources[id] = reportAfter(kind, report, input.definitions[baseOf(id)]);
    };
    for (const [id, { busy }] of Object.entries(node.resources) as [ResourceId, ResourceReport][]) {
      const underWay = node.ordered[id] ?? busy;
      if (underWay !== null) carryOut(id, underWay);
    }
    for (const { kind, resource, node: name } of actions) {
      if (name === node.name) carryOut(resource, kind);
    }
    return { ...node, resources, ordered: {} };
  });
  return {
    ...input,
    ...memoryAfter(actions, input),
    nodes,
    moves: withDestinations(actions, input),
  };
}

/**
 * A move without a node means "away from the active node", so each later plan would move the unit
 * again. The DC prevents that by storing the destination of the first plan, and so does this function.
 */
function withDestinations(
  actions: readonly Action[],
  { moves, units }: ScheduleInput,
): ScheduleInput["moves"] {
  const result = { ...moves };
  for (const { name, clone, members } of units) {
    if (moves[name]?.to !== null) continue;
    const arrivals = clone === null ? ["start", "migrate_from"] : ["promote"];
    const arrival = actions.find(({ kind, resource }) =>
      arrivals.includes(kind) && baseOf(resource) === members[0]?.id
    );
    if (arrival !== undefined) result[name] = { to: arrival.node };
  }
  return result;
}

function reportAfter(
  kind: AgentAction,
  before: ResourceReport,
  definition: string | undefined,
): ResourceReport {
  const report = { ...before, busy: null };
  switch (kind) {
    case "start":
    case "migrate_from": {
      // A retry clears the failures, and the start is assumed to pass its health check.
      const { retry, check: _, ...rest } = report;
      const failcount = retry?.cause === "failures" ? 0 : rest.failcount;
      return {
        ...rest,
        failcount,
        state: "started",
        migration: null,
        definition: definition ?? null,
      };
    }
    case "stop":
    case "migrate_to": {
      const { check: _, ...rest } = report;
      return { ...rest, state: "stopped", promoted: false, migration: null };
    }
    case "promote":
      return { ...report, promoted: true };
    case "demote":
      return { ...report, promoted: false };
    default:
      return report;
  }
}

/**
 * The current nodes of the units that these actions affect, as targets for the next plans. Each
 * instance of a unique clone gets its own target.
 */
export function placesOf(
  actions: readonly Action[],
  { config, units, nodes }: ScheduleInput,
): readonly Target[] {
  const touched = new Set<string>(
    actions.filter((one) => !isNotice(one)).map(({ resource }) => baseOf(resource)),
  );
  const instances = Map.groupBy(
    instancesIn(config).map(({ resource }) => resource.id),
    baseOf,
  );
  const nodesWhere = (
    ids: readonly ResourceId[],
    holds: (status: ResourceStatus) => boolean,
  ): ReadonlySet<NodeName> =>
    new Set(
      nodes.flatMap((node) => ids.some((id) => holds(statusOn(node, { id }))) ? node.name : []),
    );
  const placeOf = (
    unit: UnitName,
    ids: readonly ResourceId[],
    resources: Target["resources"],
  ): Target => ({
    unit,
    resources,
    nodes: nodesWhere(ids, isActive),
    promoted: nodesWhere(ids, ({ promoted }) => promoted),
  });
  return units.filter(({ members }) => members.some(({ id }) => touched.has(id))).flatMap(
    ({ name, members }) => {
      const ids = members.map(({ id }) => id);
      const named = ids.flatMap((id) => instances.get(id) ?? []);
      if (named.every((id) => baseOf(id) === id)) return placeOf(name, ids, [name]);
      const byNumber = Map.groupBy(named, (id) => id.slice(baseOf(id).length));
      return [...byNumber.values()].map((instance) => placeOf(name, instance, instance));
    },
  );
}

/** Whether the action is a notification or gratuitous ARP, which changes no resource state. */
export const isNotice = ({ kind }: Action): boolean => kind === "notify" || kind === "announce";

/** Whether the plan changes nothing. */
export const isIdle = ({ actions }: Transition): boolean => actions.every(isNotice);

/** The number of resources that run on the node. A promoted instance counts twice. */
export const servicesOn = (node: ClusterNodeState, instances: readonly Instance[]): number =>
  instances.map(({ resource }) => statusOn(node, resource)).filter(isActive)
    .reduce((sum, { promoted }) => sum + (promoted ? 2 : 1), 0);
