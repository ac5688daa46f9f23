/**
 * Builds the snapshot's units: their active nodes, what blocks them, and their resources' states on
 * each node.
 */
import {
  type EffectiveCloneMetaAttributes,
  resourceIdWithoutInstanceNumber,
  resourceInstancesOf,
} from "../../executor/mod.ts";
import { redactAgentArguments, virtualIpsOf } from "../../../config/mod.ts";
import {
  acceptedStatusesOf,
  type ClusterConfig,
  createStoppedDependencyLookup,
  drainOf,
  effectiveMetaAttributes,
  isUnitFullyActiveOnNode,
  mayDrain,
  membersAllowedToOverlapInMove,
  type NodeName,
  type ResourceConfig,
  resourceHierarchyByName,
  type ResourceHierarchyEntry,
  type ResourceId,
  type ResourceReport,
  type RuntimeResourceOverrides,
  servingMembers,
  statelessClonesOf,
  type Unit,
} from "../../../model/mod.ts";
import type { PlacementDecision } from "../../scheduler/mod.ts";
import type { BlockedUnit } from "../../wire/mod.ts";
import type {
  CloneView,
  NodeView,
  ResourceStatusOnNode,
  ResourceView,
  UnitView,
} from "./snapshot.ts";

export interface UnitViewSources {
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
  readonly overrides: RuntimeResourceOverrides;
  readonly nodes: readonly Pick<NodeView, "name" | "attributes">[];
  /** The resources that each node reports. */
  readonly resources: ReadonlyMap<NodeName, Readonly<Record<ResourceId, ResourceReport>>>;
  /** The resources that each node left running at its shutdown. */
  readonly left: UnitViewSources["resources"];
  /** True if a node whose report is missing probably runs resources. */
  readonly mayRunUnreported?: boolean;
  readonly blocked: readonly BlockedUnit[];
  readonly placements: readonly PlacementDecision[];
}

export function buildUnitViews(sources: UnitViewSources): readonly UnitView[] {
  const instances = new Map<ResourceId, Instances>();
  for (const [{ id }, traits] of resourceInstancesOf(sources.config)) {
    const base = traits?.unique ? resourceIdWithoutInstanceNumber(id) : id;
    const known = instances.get(base);
    if (known === undefined) instances.set(base, { ids: [id], traits });
    else known.ids.push(id);
  }
  const parts = resourceHierarchyByName(sources.config);
  const disabledDependencyOf = createStoppedDependencyLookup(
    sources.config,
    sources.units,
    sources.overrides,
  );
  const placements = Map.groupBy(sources.placements, ({ unit }) => unit);
  const blocked = Map.groupBy(sources.blocked, ({ unit }) => unit);
  return sources.units.map((unit) => ({
    ...viewUnit(
      unit,
      instances,
      parts,
      sources,
      placements.get(unit.name)?.[0],
      blocked.get(unit.name)?.[0],
    ),
    lacks: disabledDependencyOf(unit.name),
  }));
}

const drainsOn = (id: ResourceId, { nodes }: UnitViewSources): ResourceView["draining"] =>
  nodes.flatMap(({ name: node, attributes }) => {
    const drain = drainOf(id, attributes.transient);
    return drain === null || drain.isStandIn ? [] : { node, connections: drain.connections };
  });

/**
 * The IDs under which a resource runs. A globally unique clone has a separate ID for each instance.
 */
interface Instances {
  readonly ids: ResourceId[];
  readonly traits: EffectiveCloneMetaAttributes | null;
}

function viewUnit(
  unit: Unit,
  instances: ReadonlyMap<ResourceId, Instances>,
  parts: ReadonlyMap<string, ResourceHierarchyEntry>,
  sources: UnitViewSources,
  placement: PlacementDecision | undefined,
  obstacle: BlockedUnit | undefined,
): Omit<UnitView, "lacks"> {
  const idsOf = ({ id }: ResourceConfig) => instances.get(id)?.ids ?? [id];
  const [first] = unit.members;
  const traits = first === undefined ? null : instances.get(first.id)?.traits ?? null;
  const wanted = servingMembers(
    unit.members,
    ({ id }) => desiredStateOf(parts.get(id), sources).targetRole === "stopped",
  );
  const activeNodes = activeNodesOf(unit, wanted.map(idsOf), sources);
  const overlapping = membersAllowedToOverlapInMove(unit, sources.config);
  const statelessClones = statelessClonesOf(sources.config, unit.name).map(({ name }) => name);
  const wasStarted = [...sources.resources.values()].some((reports) =>
    unit.members.flatMap(idsOf).some((id) => (reports[id]?.definition ?? null) !== null)
  );
  return {
    name: unit.name,
    isGroup: unit.isGroup,
    clone: viewClone(unit, traits),
    ...statelessClones.length === 0 ? {} : { statelessClones },
    ...desiredStateOf(parts.get(unit.name), sources),
    holders: activeNodes,
    holder: activeNodes[0] ?? null,
    ...wasStarted || sources.mayRunUnreported ? {} : { cold: true },
    blocked: obstacle?.why ?? null,
    unsureOf: obstacle?.unsureOf ?? null,
    ...obstacle?.isDiskBusy && { isDiskBusy: true },
    resources: unit.members.flatMap((member) => {
      const desired = desiredStateOf(parts.get(member.id), sources);
      const overlaps = overlapping.includes(member) ? { overlaps: true } as const : {};
      const addresses = virtualIpsOf(member);
      const acceptedStatuses = acceptedStatusesOf(member.check);
      return idsOf(member).map((id) => ({
        ...viewResource(id, member, desired, sources),
        ...overlaps,
        ...member.stateless && { stateless: true as const },
        ...addresses.length === 0 ? {} : { addresses },
        ...acceptedStatuses && { acceptedStatuses },
        ...mayDrain(member) ? { draining: drainsOn(id, sources) } : {},
      }));
    }),
    scores: placement?.candidates.map(({ node, total, parts }) => ({
      node,
      total,
      parts: parts.map(({ name, score }) => ({ name, score })),
    })) ?? [],
  };
}

/**
 * Returns the nodes that run a resource, whole group or clone instance (promoted, if promotable).
 *
 * @param ids the instance IDs of each group member.
 */
function activeNodesOf(
  { clone }: Unit,
  ids: readonly (readonly ResourceId[])[],
  { config, resources }: UnitViewSources,
): readonly NodeName[] {
  const promotable = clone?.meta.promotable === true;
  const instances = ids[0]?.map((_, index) => ids.flatMap((names) => names[index] ?? [])) ?? [];
  return config.nodes.map(({ name }) => name).filter((name) => {
    const reports = resources.get(name) ?? {};
    return instances.some((instance) =>
      isUnitFullyActiveOnNode(instance.map((id) => reports[id]), promotable)
    );
  });
}

function viewClone({ clone }: Unit, traits: EffectiveCloneMetaAttributes | null): CloneView | null {
  if (clone === null || traits === null) return null;
  const { unique, max, notify, promoted } = traits;
  return {
    of: clone.of,
    promotable: promoted !== null,
    unique,
    max,
    promotedMax: promoted?.max ?? 0,
    notify,
  };
}

type DesiredState = Pick<UnitView, "targetRole" | "managed" | "maintenance">;

function desiredStateOf(
  part: ResourceHierarchyEntry | undefined,
  { config, overrides: overrides }: UnitViewSources,
): DesiredState {
  const meta = part === undefined ? {} : effectiveMetaAttributes(part, config.defaults, overrides);
  const everywhere = overrides.maintenance ?? config.options.maintenanceMode;
  const maintenance = everywhere || (meta.maintenance ?? false);
  const managed = (meta.managed ?? true) && !maintenance;
  return { targetRole: meta.targetRole ?? null, managed, maintenance };
}

function viewResource(
  id: ResourceId,
  { agent, migrationThreshold, failureTimeout, monitors }: ResourceConfig,
  desired: DesiredState,
  { resources, left }: UnitViewSources,
): ResourceView {
  const on = [...resources].flatMap(([node, reports]): readonly ResourceStatusOnNode[] => {
    const report = reports[id] ?? left.get(node)?.[id];
    if (report === undefined) return [];
    const { state, promoted, busy, failcount, lastFailure, failures, history } = report;
    const { check, retry, lockedOut, stoppedByReboot, agentProblem } = report;
    const optional = {
      ...check && { check },
      ...retry && { retry },
      ...lockedOut && { lockedOut },
      ...agentProblem && { agentProblem },
      ...stoppedByReboot && { stoppedByReboot },
    };
    return [{
      node,
      state,
      promoted,
      busy,
      failcount,
      lastFailure,
      failures,
      history,
      ...optional,
    }];
  });
  const limits = { migrationThreshold, failureTimeout };
  const unmonitored = monitors.length === 0 ? { unmonitored: true } as const : {};
  return { id, agent: redactAgentArguments(agent), ...desired, ...limits, ...unmonitored, on };
}
