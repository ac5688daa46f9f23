/**
 * Recognizes renamed resources. No other code does so.
 *
 * A file that was copied by hand does not record a rename: it only lacks one resource and adds
 * another. The added resource that most resembles the removed one is its successor. This is a
 * guess, so it may only order actions. A node adopts the service after a probe has found it.
 */
import { formatAgentRef } from "./config/agent_ref.ts";
import type { ResourceConfig } from "./config/resource_config.ts";
import { digestListsOverlap } from "./digest.ts";
import { type ResourceId, stripInstanceSuffix } from "./names.ts";

export interface Rename {
  readonly from: ResourceConfig;
  readonly to: ResourceConfig;
  /** The parameters differ too, so the service must restart or reload. */
  readonly isEdited: boolean;
}

/**
 * Pairs removed and added resources that have the same agent, each at most once. The pairs with
 * the fewest changed parameters are chosen first, and the order of the lists breaks ties.
 */
export function findRenames(
  before: readonly ResourceConfig[],
  after: readonly ResourceConfig[],
): readonly Rename[] {
  const added = Map.groupBy(without(after, before), ({ agent }) => formatAgentRef(agent));
  const pairs = without(before, after).flatMap((from) =>
    (added.get(formatAgentRef(from.agent)) ?? []).map((to) => ({
      from,
      to,
      edits: edits(from, to),
    }))
  );
  const paired = new Set<ResourceConfig>();
  return pairs.sort((one, other) => one.edits - other.edits).flatMap(({ from, to, edits }) => {
    if (paired.has(from) || paired.has(to)) return [];
    paired.add(from).add(to);
    return { from, to, isEdited: edits > 0 };
  });
}

function without(
  all: readonly ResourceConfig[],
  others: readonly ResourceConfig[],
): readonly ResourceConfig[] {
  const ids = new Set(others.map(({ id }) => id));
  return all.filter(({ id }) => !ids.has(id));
}

const edits = ({ params: one }: ResourceConfig, { params: other }: ResourceConfig): number =>
  Object.keys({ ...one, ...other }).filter((key) => one[key] !== other[key]).length;

/**
 * The configured names that a reported resource may have, or none if `id` itself is configured. A
 * report has only a digest of the definition, so this cannot recognize an edited resource.
 */
export const otherNamesOf = (
  id: string,
  digest: string | null | undefined,
  definitions: Readonly<Record<ResourceId, string>>,
): readonly ResourceId[] =>
  !digest || Object.hasOwn(definitions, stripInstanceSuffix(id))
    ? []
    : Object.entries(definitions).flatMap(([name, other]) =>
      digestListsOverlap(other, digest) ? name as ResourceId : []
    );

/**
 * Adds the possible successors to a saved list of names. If the list has a name that is no longer
 * configured, any configured resource may be its successor, except the `unrelated` ones.
 */
export function withPossibleSuccessors(
  ids: readonly ResourceId[],
  configured: readonly ResourceId[],
  unrelated: readonly ResourceId[] = [],
): readonly ResourceId[] {
  const [listed, all] = [new Set(ids), new Set(configured)];
  return [...listed.isSubsetOf(all) ? listed : listed.union(all.difference(new Set(unrelated)))];
}
