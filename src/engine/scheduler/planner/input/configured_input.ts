/** Facts that the planner and the rest of the engine derive from cluster.toml. */
import {
  type EffectiveCloneMetaAttributes,
  resourceIdWithoutInstanceNumber,
  resourceInstancesOf,
} from "../../../executor/mod.ts";
import {
  type ClusterConfig,
  isWitness,
  type ResourceConfig,
  type ResourceId,
  resourcesNeedingProof,
} from "../../../../model/mod.ts";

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

/** `resourcesNeedingProof`, by the IDs that the nodes use. */
export const instancesNeedingProof = (config: ClusterConfig): readonly ResourceId[] =>
  configuredInstancesOf(config).map(({ resource }) => resource.id)
    .filter((id) => resourcesNeedingProof(config).has(resourceIdWithoutInstanceNumber(id)));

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
