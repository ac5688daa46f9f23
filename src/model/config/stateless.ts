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

/** The name of a colocation that ranks the nodes as a membership does (`services_behind.ts`). */
export const statelessUseId = (unit: string, service: string): string =>
  `${unit}-uses-stateless-${service}`;

export const statelessOrderId = (first: string, then: string): string =>
  `stateless-${first}-then-${then}`;

/** The clones of a group's stateless members. Commands for the group also apply to them. */
export const statelessClonesOf = (
  { clones, colocations }: Pick<ClusterConfig, "clones" | "colocations">,
  group: string,
): readonly CloneConfig[] =>
  colocations.filter(({ resource }) => resource === group).flatMap(({ id }) =>
    clones.filter(({ of }) => id === statelessColocationId(group, of))
  );

/** True for a constraint that `stateless = true` generates for a group's member. */
export const isStatelessConstraint = (id: string, config: ClusterConfig): boolean =>
  id.includes("stateless-") && config.groups.some(({ name: group }) => {
    const clones = statelessClonesOf(config, group);
    return clones.some(({ name, of }, at) =>
      id === statelessColocationId(group, of) || id === statelessOrderId(name, group) ||
      id === statelessOrderId(name, clones[at + 1]?.name ?? group)
    );
  });
