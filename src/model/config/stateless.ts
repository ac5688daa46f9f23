/**
 * A stateless member of a group runs as a clone outside the group, which follows it. The name of
 * that colocation records the membership, so that it survives printing the configuration.
 */
import { getOrInsertComputed, memoize } from "../../base/mod.ts";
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

type Configured = Pick<ClusterConfig, "clones" | "colocations">;

const clonesByGroup = memoize(({ clones, colocations }: Configured) => {
  const byMember = Map.groupBy(clones, ({ of }): string => of);
  const byGroup = new Map<string, CloneConfig[]>();
  for (const { id, resource } of colocations) {
    const prefix = statelessColocationId(resource, "");
    if (!id.startsWith(prefix)) continue;
    getOrInsertComputed(byGroup, resource, () => [])
      .push(...byMember.get(id.slice(prefix.length)) ?? []);
  }
  return byGroup;
});

/** The clones of a group's stateless members. Commands for the group also apply to them. */
export const statelessClonesOf = (config: Configured, group: string): readonly CloneConfig[] =>
  clonesByGroup(config).get(group) ?? [];

const generatedIdsOf = memoize((config: ClusterConfig) =>
  new Set(
    config.groups.flatMap(({ name: group }) =>
      statelessClonesOf(config, group).flatMap(({ name, of }, at, clones) => [
        statelessColocationId(group, of),
        statelessOrderId(name, group),
        statelessOrderId(name, clones[at + 1]?.name ?? group),
      ])
    ),
  )
);

/** True for a constraint that `stateless = true` generates for a group's member. */
export const isStatelessConstraint = (id: string, config: ClusterConfig): boolean =>
  generatedIdsOf(config).has(id);
