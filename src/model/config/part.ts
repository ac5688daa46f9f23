/**
 * Indexes the resources, groups and clones of a configuration ("parts") by name, with their members
 * and parents.
 */
import { memoize } from "../../base/mod.ts";
import type { ClusterConfig } from "./cluster.ts";
import type { ResourceId } from "../names.ts";
import { applyRuntimeMetaOverrides, type RuntimeResourceOverrides } from "../state/overrides.ts";
import type { ResourceMetaAttributes } from "./resource_options.ts";
import { statelessClonesOf, statelessResourcesOf } from "./stateless.ts";

export interface ResourceHierarchyEntry {
  readonly name: string;
  /** The meta attributes that cluster.toml sets directly on this resource, group or clone. */
  readonly meta: ResourceMetaAttributes;
  /** The group and the clone that contain this resource or group, innermost first. */
  readonly parents: readonly ResourceHierarchyEntry[];
  /** The names of all members. For a clone, this includes the cloned group. */
  readonly memberNames: readonly string[];
  /** The primitive resources in this group or clone. A primitive resource lists itself. */
  readonly resources: readonly ResourceId[];
}

type Configured = Pick<ClusterConfig, "groups" | "resources" | "clones" | "defaults">;

export const resourceHierarchyByName = memoize((
  { groups, resources, clones }: Configured,
): ReadonlyMap<string, ResourceHierarchyEntry> => {
  const parts = new Map<string, ResourceHierarchyEntry>();
  const cloneOf = new Map<string, ResourceHierarchyEntry>();
  const groupOf = new Map<string, ResourceHierarchyEntry>();
  const members = new Map(groups.map((group) => [group.name as string, group.members]));
  for (const { name, of, meta } of clones) {
    const inGroup = members.get(of);
    const memberNames: readonly string[] = inGroup === undefined ? [of] : [of, ...inGroup];
    const cloned = inGroup ?? [of as ResourceId];
    const part = { name, meta, parents: [], memberNames, resources: cloned };
    parts.set(name, part);
    cloneOf.set(of, part);
  }
  for (const { name, meta, members } of groups) {
    const clone = cloneOf.get(name);
    const parents = clone === undefined ? [] : [clone];
    const part = { name, meta, parents, memberNames: members, resources: members };
    parts.set(name, part);
    for (const id of members) groupOf.set(id, part);
  }
  for (const { id, meta } of resources) {
    const outer = groupOf.get(id) ?? cloneOf.get(id);
    const parents = outer === undefined ? [] : [outer, ...outer.parents];
    parts.set(id, { name: id, meta, parents: parents, memberNames: [], resources: [id] });
  }
  return parts;
});

/** The part that a command names, and its stateless members. Empty if the name is unknown. */
export function partsSelectedBy(
  config: ClusterConfig,
  name: string,
): readonly ResourceHierarchyEntry[] {
  const parts = resourceHierarchyByName(config);
  return [{ name }, ...statelessClonesOf(config, name)].flatMap((one) => parts.get(one.name) ?? []);
}

/** The stateless resources that a command for `name` applies to. */
export const statelessResourcesIn = (config: ClusterConfig, name: string): readonly ResourceId[] =>
  partsSelectedBy(config, name).flatMap(({ resources }) => resources)
    .filter((id) => statelessResourcesOf(config).has(id));

/**
 * Returns the effective meta attributes of a resource, group or clone. They include inherited
 * values and the effects of runtime settings, such as `hb stop`.
 */
export function effectiveMetaAttributes(
  part: ResourceHierarchyEntry,
  defaults: ResourceMetaAttributes,
  overrides: RuntimeResourceOverrides,
): ResourceMetaAttributes {
  const [outer] = part.parents;
  const inherited = outer === undefined
    ? defaults
    : effectiveMetaAttributes(outer, defaults, overrides);
  const names = [part.name, ...part.parents.map(({ name }) => name)];
  return { ...inherited, ...applyRuntimeMetaOverrides(part.meta, names, overrides) };
}
