/**
 * The clone settings that are needed to run an instance's agent, including those that are passed to
 * the agent.
 */
import { memoize } from "../../base/mod.ts";
import {
  cloneInstanceNumberOf,
  type ClusterConfig,
  isUniqueClone,
  type ResourceConfig,
  type ResourceId,
  type ResourceMetaAttributes,
  stripInstanceSuffix,
  unitsOf,
} from "../../model/mod.ts";

export interface EffectiveCloneMetaAttributes {
  readonly max: number;
  readonly nodeMax: number;
  /** True for a globally unique clone, whose instances have their own names: `web:0`, `web:1`, … */
  readonly unique: boolean;
  readonly notify: boolean;
  /** The limits for promoted instances. Null if the clone is not promotable. */
  readonly promoted: { readonly max: number; readonly nodeMax: number } | null;
}

/** Returns a resource id without the instance number of a unique clone: `web:1` becomes `web`. */
export const resourceIdWithoutInstanceNumber = (id: ResourceId): ResourceId =>
  stripInstanceSuffix(id) as ResourceId;

/**
 * Returns every resource that can run on a node, with its clone settings. A globally unique clone
 * has one entry per instance: `web:0`, `web:1`, …
 */
export const resourceInstancesOf = memoize((
  config: Pick<ClusterConfig, "resources" | "clones" | "groups" | "nodes" | "defaults">,
): readonly (readonly [ResourceConfig, EffectiveCloneMetaAttributes | null])[] => {
  const clones = traitsByResource(config);
  return config.resources.flatMap((resource) => {
    const clone = clones.get(resource.id) ?? null;
    if (!clone?.unique) return [[resource, clone] as const];
    return Array.from({ length: clone.max }, (_, index) => {
      const id = `${resource.id}:${index}` as ResourceId;
      return [{ ...resource, id }, clone] as const;
    });
  });
});

function traitsByResource(
  config: Pick<ClusterConfig, "resources" | "clones" | "groups" | "nodes" | "defaults">,
): ReadonlyMap<ResourceId, EffectiveCloneMetaAttributes> {
  const runnableNodes = config.nodes.filter(({ witness }) => !witness).length;
  return new Map(
    unitsOf(config).flatMap((unit) => {
      if (unit.clone === null) return [];
      const traits = traitsOfClone(
        { ...config.defaults, ...unit.clone.meta },
        isUniqueClone(unit),
        runnableNodes,
      );
      return unit.members.map(({ id }) => [id, traits] as const);
    }),
  );
}

/**
 * Returns a clone's settings, with the defaults from Pacemaker Explained 2.1, "Clones" and
 * "Promotable clones".
 */
function traitsOfClone(
  all: ResourceMetaAttributes,
  unique: boolean,
  nodes: number,
): EffectiveCloneMetaAttributes {
  const promoted = { max: all.promotedMax ?? 1, nodeMax: all.promotedNodeMax ?? 1 };
  return {
    max: all.cloneMax ?? nodes,
    nodeMax: unique ? all.cloneNodeMax ?? 1 : 1,
    unique,
    notify: all.notify ?? false,
    promoted: all.promotable ? promoted : null,
  };
}

/**
 * Returns the clone variables that Pacemaker passes to agents, including their names from before
 * Pacemaker 2.0.
 */
export function cloneMetaVariables(
  id: ResourceId,
  clone: EffectiveCloneMetaAttributes,
): Readonly<Record<string, string>> {
  const { max, nodeMax, unique, notify, promoted } = clone;
  return {
    clone: cloneInstanceNumberOf(id) ?? "0",
    clone_max: String(max),
    clone_node_max: String(nodeMax),
    globally_unique: String(unique),
    notify: String(notify),
    ...promoted === null ? {} : {
      promotable: "true",
      promoted_max: String(promoted.max),
      promoted_node_max: String(promoted.nodeMax),
      master_max: String(promoted.max),
      master_node_max: String(promoted.nodeMax),
    },
  };
}
