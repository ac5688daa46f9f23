/**
 * A stateless member of a group runs as a clone outside the group, which follows it. The name of
 * that colocation records the membership, so that it survives printing the configuration.
 */
import type { CloneConfig, ClusterConfig } from "./cluster.ts";
import type { ResourceId } from "../names.ts";

/** The resources that may run on all nodes at once. */
export const statelessResourcesOf = (
  { resources }: Pick<ClusterConfig, "resources">,
): ReadonlySet<ResourceId> =>
  new Set(resources.filter(({ stateless }) => stateless).map(({ id }) => id));

export const statelessColocationId = (group: string, member: string): string =>
  `${group}-with-stateless-${member}`;

/** The clones of a group's stateless members. Commands for the group also apply to them. */
export const statelessClonesOf = (
  { clones, colocations }: Pick<ClusterConfig, "clones" | "colocations">,
  group: string,
): readonly CloneConfig[] =>
  colocations.filter(({ resource }) => resource === group).flatMap(({ id }) =>
    clones.filter(({ of }) => id === statelessColocationId(group, of))
  );
