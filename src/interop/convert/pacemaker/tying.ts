/**
 * Helpers shared by the converters of all constraints: resolving resources and sets, and creating
 * the table.
 */
import { childrenOf, type Element } from "../../cib/mod.ts";
import type { Table } from "../draft.ts";
import type { Configuration } from "./configuration.ts";
import type { Named, Names } from "./names.ts";
import type { OldNode } from "./nodes.ts";
import { left, needless, type Reason } from "../reason.ts";

export interface Tying {
  readonly configuration: Configuration;
  /** The converted resources, groups, clones, templates and tags. */
  readonly names: Names;
  /** The names of constraints, which have a separate namespace. */
  readonly constraintNames: Names;
  readonly nodes: readonly OldNode[];
  /** Ids of all resources, templates and tags of the CIB. */
  readonly ids: ReadonlySet<string>;
  /** The ids of fence devices, and of the groups and clones that contain one. */
  readonly fences: ReadonlySet<string>;
}

export function newTable(
  { configuration, constraintNames }: Tying,
  header: "[[location]]" | "[[colocation]]" | "[[order]]",
  element: Element,
): Table {
  const table = configuration.task.draft.table(header);
  const { id = element.name } = element.attributes;
  configuration.set(table, "name", constraintNames.make(id, 255), element, "id");
  return table;
}

/** Resolves a resource id, or returns the reason why a constraint on it cannot be converted. */
export function meantBy({ names, ids, fences }: Tying, id = ""): Named | Reason {
  const found = names.find(id);
  if (found?.isUnused) return needless(`no resource uses template ${id}`);
  if (found !== null) return found;
  if (fences.has(id)) return needless("fence devices are not resources in hb");
  return ids.has(id)
    ? left(`${id} was not converted`)
    : needless(`${id || "the resource"} does not exist, so this constraint has no effect`);
}

export const isReason = (found: Named | Reason): found is Reason => "fate" in found;

/**
 * Resolves the resource sets of a constraint. Returns null if it has none, or a reason if a member
 * cannot be resolved.
 */
export function setsOf(
  tying: Tying,
  constraint: Element,
): Sets | Reason | null {
  const { configuration } = tying;
  const elements = childrenOf(constraint, "resource_set")
    .flatMap((reference) => configuration.resolve(reference) ?? []);
  if (elements.length === 0) return null;
  const found = elements.flatMap((element) =>
    childrenOf(element, "resource_ref").filter(({ attributes: { id = "" } }) =>
      tying.names.find(id) !== null || !tying.fences.has(id)
    ).map((reference) => ({
      element,
      reference,
      meant: meantBy(tying, reference.attributes["id"]),
    }))
  );
  const wrong = found.map(({ meant }) => meant).find(isReason);
  if (wrong !== undefined) return wrong;
  const seen = new Set<string>();
  return elements.map((element) => {
    const members = found.flatMap(({ element: of, meant, reference }) => {
      if (of !== element || isReason(meant) || seen.has(meant.name)) return [];
      seen.add(meant.name);
      return [{ meant, reference }];
    });
    return { element, members: members.map(({ meant }) => meant) };
  }).filter(({ members }) => members.length > 0);
}

export type Sets = readonly {
  readonly element: Element;
  readonly members: readonly Named[];
}[];
