/**
 * Converts cluster.toml, with the runtime settings applied, into the scheduler's resources,
 * constraints and options.
 */
import { type EffectiveCloneMetaAttributes, resourceInstancesOf } from "../../../executor/mod.ts";
import {
  type AgentRef,
  applyRuntimeMetaOverrides,
  type ClusterConfig,
  type GroupConfig,
  INFINITY,
  isFencingEnabled,
  isWitness,
  type LocationConstraint,
  type NodeName,
  type OperationOptions,
  preferredNodeScoresOf,
  type ResourceConfig,
  type ResourceId,
  type ResourceMetaAttributes,
  type RuntimeResourceOverrides,
  type Score,
  statelessResourcesOf,
} from "../../../../model/mod.ts";
import type {
  AgentClassProviderType,
  PlannerLocationConstraint,
  SchedulerClusterProperties,
  SchedulerConstraints,
  SchedulerGroupInput,
  SchedulerOrder,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../../input.ts";

/** The number of nodes that may run a resource at the same time. */
export interface ConcurrentNodeLimit {
  /**
   * The maximum number of nodes that may run the resource in any role. Infinity if every node may
   * run it.
   */
  readonly active: number;
  /**
   * The maximum number of nodes on which the resource may be promoted. It is 0 if the resource is
   * not promotable.
   */
  readonly promoted: number;
}

/**
 * A resource, or one instance of a globally unique clone. `resource.id` is the ID that the nodes
 * use, such as `db` or `db:0`.
 */
export interface ConfiguredResourceInstance {
  readonly resource: ResourceConfig;
  readonly limit: ConcurrentNodeLimit;
}

export const configuredInstancesOf = (
  config: ClusterConfig,
): readonly ConfiguredResourceInstance[] => {
  const known = INSTANCES.get(config);
  if (known !== undefined) return known;
  const able = config.nodes.filter(({ name }) => !isWitness(config, name)).length;
  const instances = resourceInstancesOf(config).map(([resource, clone]) => ({
    resource,
    limit: limitIn(clone, able),
  }));
  INSTANCES.set(config, instances);
  return instances;
};

/**
 * Caches the result of `configuredInstancesOf` for each configuration, because several stages of
 * every plan need it.
 */
const INSTANCES = new WeakMap<ClusterConfig, readonly ConfiguredResourceInstance[]>();

const ONE: ConcurrentNodeLimit = { active: 1, promoted: 0 };

/**
 * Returns how many nodes may run one resource at the same time.
 * @param clone the settings of the resource's clone, or null if it is not cloned.
 * @param able the number of nodes that can run resources.
 */
const limitIn = (clone: EffectiveCloneMetaAttributes | null, able: number): ConcurrentNodeLimit =>
  clone === null ? ONE : {
    active: clone.unique ? 1 : clone.max < able ? clone.max : Infinity,
    promoted: clone.promoted?.max ?? 0,
  };

export type ConcurrentNodeLimitLookup = (id: ResourceId) => ConcurrentNodeLimit;

/**
 * Returns a function that gives the number of nodes that may run a resource at the same time. For a
 * resource that is no longer configured, it is 1.
 */
export function concurrentNodeLimitLookup(
  instances: readonly ConfiguredResourceInstance[],
): ConcurrentNodeLimitLookup {
  const limits = new Map(instances.map(({ resource, limit }) => [resource.id, limit]));
  return (id) => limits.get(id) ?? ONE;
}

/** The runtime state that affects the resources' meta attributes. */
export interface MetaAttributeRuntimeInputs {
  readonly overrides: RuntimeResourceOverrides;
  /** Whether the resource may leave its node despite its stickiness, as during `hb move`. */
  readonly mayMove: (id: string) => boolean;
  /** Returns Pacemaker's `requires` for the resource, or undefined for the default. */
  readonly requiresOf: (id: ResourceId) => ResourceMetaAttributes["requires"];
}

/** The scheduler's resources: groups, then ungrouped resources, then clones, each in file order. */
export function schedulerResourceInputsOf(
  config: ClusterConfig,
  runtimeInputs: MetaAttributeRuntimeInputs,
): readonly SchedulerResourceInput[] {
  const { overrides } = runtimeInputs;
  const byId = new Map(config.resources.map((resource) => [resource.id as string, resource]));
  const groups = new Map(config.groups.map((group) => [group.name as string, group]));
  const primitive = (id: string, around: readonly string[]): SchedulerPrimitiveInput =>
    primitiveOf(byId.get(id) as ResourceConfig, around, config, runtimeInputs);
  const group = (
    { name, meta, members }: GroupConfig,
    around: readonly string[],
  ): SchedulerGroupInput => ({
    kind: "group",
    id: name,
    // Default `ordered` to true, so that a cloned group does not inherit its clone's value. The
    // attribute has two meanings: it orders a clone's instances, but a group's members.
    meta: { ordered: true, ...applyRuntimeMetaOverrides(meta, [name, ...around], overrides) },
    defaults: config.defaults,
    members: members.map((id) => primitive(id, [name, ...around])),
  });
  const inside = new Set<string>([
    ...config.groups.flatMap(({ members }) => members),
    ...config.clones.map(({ of }) => of as string),
  ]);
  const lone = (id: string) => !inside.has(id);
  return [
    ...config.groups.filter(({ name }) => lone(name)).map((one) => group(one, [])),
    ...config.resources.filter(({ id }) => lone(id)).map(({ id }) => primitive(id, [])),
    ...config.clones.map(({ name, of, meta }): SchedulerResourceInput => {
      const cloned = groups.get(of);
      return {
        kind: "clone",
        id: name,
        meta: applyRuntimeMetaOverrides(meta, [name], overrides),
        defaults: config.defaults,
        child: cloned === undefined ? primitive(of, [name]) : group(cloned, [name]),
      };
    }),
  ];
}

function primitiveOf(
  resource: ResourceConfig,
  around: readonly string[],
  { autoFailback, defaults }: ClusterConfig,
  { overrides, mayMove, requiresOf }: MetaAttributeRuntimeInputs,
): SchedulerPrimitiveInput {
  const { id, agent, migrationThreshold, failureTimeout } = resource;
  const stickiness = stickinessOf(resource, autoFailback, mayMove);
  const meta = applyRuntimeMetaOverrides(resource.meta, [id, ...around], overrides);
  return {
    kind: "primitive",
    id,
    agent: toSchedulerAgentName(agent),
    meta: {
      ...meta,
      migrationThreshold,
      failureTimeout,
      stickiness,
      ...optional({ requires: requiresOf(id) }),
    },
    defaults,
    operations: operationsOf(resource),
    operationDefaults: () => ({}),
    utilization: new Map(Object.entries(resource.utilization)),
    params: new Map(Object.entries(resource.params)),
  };
}

export const toSchedulerAgentName = (agent: AgentRef): AgentClassProviderType => ({
  class: agent.class,
  provider: agent.class === "ocf" ? agent.provider : null,
  type: agent.type,
});

/**
 * Returns the resource's effective stickiness. If `auto_failback` is off, the stickiness is
 * INFINITY, which keeps the resource on its node. If `mayMove` returns true, as during `hb move`,
 * the result is at most `LOW_STICKINESS`.
 */
export function stickinessOf(
  { id, stickiness }: ResourceConfig,
  autoFailback: boolean,
  mayMove: MetaAttributeRuntimeInputs["mayMove"],
): Score {
  // Raise a stickiness of 0 to 1, so that the resource does not move to an equally good node.
  const usual = autoFailback ? stickiness || 1 : INFINITY;
  return mayMove(id) ? Math.min(usual, LOW_STICKINESS) : usual;
}

function operationsOf(resource: ResourceConfig): readonly OperationOptions[] {
  const names = ["start", "stop", "promote", "demote", "migrate_to", "migrate_from"] as const;
  return names.flatMap((name): readonly OperationOptions[] => {
    const onFail = resource.onFail[name];
    return onFail === undefined ? [] : [{ name, interval: 0, role: null, onFail }];
  });
}

export function monitorOperationsOf(resource: ResourceConfig): readonly OperationOptions[] {
  return resource.monitors.map(({ interval, role, onFail, enabled }) => ({
    name: "monitor",
    interval,
    role,
    ...optional({ onFail: onFail ?? resource.onFail.monitor, enabled }),
  }));
}

/** Removes undefined fields, because an optional field may be absent but not undefined. */
const optional = <Fields extends object>(fields: Fields) =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> };

/**
 * The cap on a resource's stickiness while hb allows it to move, as during `hb move`. It is higher
 * than the sum of the configured node preferences, but does not exceed the score of `hb move`.
 */
const LOW_STICKINESS: Score = 10_000;

export function schedulerConstraintsOf(
  config: ClusterConfig,
  more: readonly PlannerLocationConstraint[],
): SchedulerConstraints {
  const preferences = preferredNodeScoresOf(config)
    .map(({ resource, node, score }) => locationConstraintForNode("prefer", resource, node, score));
  return {
    locations: [...preferences, ...config.locations, ...more],
    colocations: config.colocations,
    colocationSets: config.colocationSets,
    orders: ordersOf(config),
    orderSets: config.orderSets,
    tickets: [],
  };
}

/**
 * Creates a location constraint for one node. `name` labels its score in `hb explain` and `hb
 * status`.
 */
export const locationConstraintForNode = (
  name: string,
  resource: string,
  node: NodeName,
  score: Score,
): LocationConstraint => ({
  id: name,
  resource,
  where: { kind: "node", node, score },
  role: null,
  discovery: "always",
});

export const clusterOptionsOf = (
  config: ClusterConfig,
  overrides: RuntimeResourceOverrides,
): SchedulerClusterProperties => ({
  clusterName: config.name,
  noQuorumPolicy: config.noQuorum,
  symmetric: config.options.symmetric,
  stopAllResources: config.options.stopAllResources,
  maintenanceMode: overrides.maintenance ?? config.options.maintenanceMode,
  // The scheduler plans no probes, because in a running cluster each node schedules its own.
  enableStartupProbes: false,
  fencingEnabled: isFencingEnabled(config.fencing),
  fencingAction: config.fencing.action,
  startupFencing: config.fencing.startup,
  concurrentFencing: true,
  priorityFencingDelay: config.fencing.priorityDelay,
  watchdogFencing: false,
  stopOrphanResources: true,
  stopOrphanActions: true,
  removeAfterStop: false,
  nodeHealth: config.options.nodeHealth,
  placementStrategy: config.options.placementStrategy,
  shutdownLock: null,
  unfencing: false,
});

/**
 * Returns the given names, plus everything linked to them directly or indirectly by a group, a
 * clone or a colocation.
 */
export function colocationClosureOf(
  config: ClusterConfig,
  first: Iterable<string>,
): ReadonlySet<string> {
  const pairs = [
    ...config.colocations.map((one) => [one.resource, one.with]),
    ...config.colocationSets.map(({ sets }) => sets.flatMap(({ resources }) => resources)),
    ...config.groups.map(({ name, members }) => [name as string, ...members]),
    ...config.clones.map(({ name, of }) => [name as string, of as string]),
  ];
  const tied = new Set(first);
  for (let before = -1; before < tied.size;) {
    before = tied.size;
    for (const pair of pairs) {
      if (pair.some((id) => tied.has(id))) { for (const id of pair) tied.add(id); }
    }
  }
  return tied;
}

/** An address that leaves a frozen stateless instance must not wait for that instance's restart. */
function ordersOf(config: ClusterConfig): readonly SchedulerOrder[] {
  const stateless: ReadonlySet<string> = statelessResourcesOf(config);
  const clones = new Set<string>(
    config.clones.filter(({ of }) => stateless.has(of)).map(({ name }) => name),
  );
  return config.orders.map((order) =>
    order.kind === "optional" && clones.has(order.first) ? { ...order, isLocal: true } : order
  );
}
