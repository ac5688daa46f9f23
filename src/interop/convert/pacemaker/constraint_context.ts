/**
 * Helpers for converting any kind of CIB constraint. They look up its resources and resource sets,
 * and create its table in cluster.toml.
 */
import { childElementsNamed, type XmlElement } from "../../cib/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { CibConversionTracker } from "./configuration.ts";
import type { CibIdToNameMap, ConvertedCibObject } from "./names.ts";
import type { PacemakerNode } from "./nodes.ts";
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";

export interface ConstraintConversionContext {
  readonly configuration: CibConversionTracker;
  /**
   * The results of converting the CIB's resources, groups, clones, templates and `<tag>` elements,
   * by CIB id.
   */
  readonly names: CibIdToNameMap;
  /** The names of constraints, which have a separate namespace. */
  readonly constraintNames: CibIdToNameMap;
  readonly nodes: readonly PacemakerNode[];
  /** The ids of all resources, resource templates and `<tag>` elements in the CIB. */
  readonly ids: ReadonlySet<string>;
  /** The ids of fence devices, and of the groups and clones that contain one. */
  readonly fences: ReadonlySet<string>;
}

export function addConstraintTomlTable(
  { configuration, constraintNames }: ConstraintConversionContext,
  header: "[[location]]" | "[[colocation]]" | "[[order]]",
  element: XmlElement,
): ConvertedTomlTableBuilder {
  const table = configuration.task.draft.table(header);
  const { id = element.name } = element.attributes;
  configuration.set(table, "name", constraintNames.make(id, 255), element, "id");
  return table;
}

/** Resolves a resource id, or returns the reason why a constraint on it cannot be converted. */
export function resolveConstraintResource(
  { names, ids, fences }: ConstraintConversionContext,
  id = "",
): ConvertedCibObject | SettingOmissionReason {
  const found = names.find(id);
  if (found?.isUnused) return unnecessarySettingReason(`no resource uses template ${id}`);
  if (found !== null) return found;
  if (fences.has(id)) return unnecessarySettingReason("fence devices are not resources in hb");
  return ids.has(id)
    ? unconvertedSettingReason(`${id} was not converted`)
    : unnecessarySettingReason(
      `${id || "the resource"} does not exist, so this constraint has no effect`,
    );
}

export const isSettingOmissionReason = (
  found: ConvertedCibObject | SettingOmissionReason,
): found is SettingOmissionReason => "outcome" in found;

/**
 * Looks up the members of a constraint's resource sets. Returns null if the constraint has no sets.
 * If the lookup of a member fails, returns the reason.
 */
export function resolveResourceSets(
  context: ConstraintConversionContext,
  constraint: XmlElement,
): ResolvedResourceSets | SettingOmissionReason | null {
  const { configuration } = context;
  const elements = childElementsNamed(constraint, "resource_set")
    .flatMap((reference) => configuration.resolve(reference) ?? []);
  if (elements.length === 0) return null;
  const found = elements.flatMap((element) =>
    childElementsNamed(element, "resource_ref").filter(({ attributes: { id = "" } }) =>
      context.names.find(id) !== null || !context.fences.has(id)
    ).map((reference) => ({
      element,
      reference,
      meant: resolveConstraintResource(context, reference.attributes["id"]),
    }))
  );
  const wrong = found.map(({ meant }) => meant).find(isSettingOmissionReason);
  if (wrong !== undefined) return wrong;
  const seen = new Set<string>();
  return elements.map((element) => {
    const members = found.flatMap(({ element: of, meant, reference }) => {
      if (of !== element || isSettingOmissionReason(meant) || seen.has(meant.name)) return [];
      seen.add(meant.name);
      return [{ meant, reference }];
    });
    return { element, members: members.map(({ meant }) => meant) };
  }).filter(({ members }) => members.length > 0);
}

export type ResolvedResourceSets = readonly {
  readonly element: XmlElement;
  readonly members: readonly ConvertedCibObject[];
}[];
