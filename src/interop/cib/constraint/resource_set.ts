/** Reads the resources that a constraint names, in its attributes or in `resource_set` elements. */
import type { OrderConstraintAction, ResourceRole } from "../../../model/mod.ts";
import type { NodeHealthColorScores } from "../../../engine/scheduler/mod.ts";
import { childElementsNamed, type XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readCibEnumValue, readCibRole } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";

export interface CibConstraintReadContext {
  readonly reading: CibReadContext;
  readonly names: ConstraintResourceIdResolver;
  readonly health: NodeHealthColorScores;
  /** The names of the configured nodes. */
  readonly nodes: ReadonlySet<string>;
}

export interface ResourceSet {
  readonly id: string;
  readonly attributes: XmlElement["attributes"];
  /** Null for a name that is no resource. */
  readonly members: readonly (string | null)[];
}

/** The resources that one attribute names. */
export interface Side {
  readonly name: string;
  readonly resources: readonly string[];
  /** The name is a template or tag. */
  readonly isList: boolean;
}

/** Null if the constraint applies to every role. */
export function readConstraintRoleFilter(text: string | undefined): ResourceRole | null {
  const role = readCibRole(text);
  return role === "started" || role === "unknown" ? null : role;
}

export const readOrderConstraintAction = (text: string | undefined): OrderConstraintAction | null =>
  readCibEnumValue(text, ["start", "stop", "promote", "demote"]);

/** The items before the first null. A constraint ends at a name that is no resource. */
export function untilGap<Item>(items: readonly (Item | null)[]): readonly Item[] {
  const gap = items.indexOf(null);
  return (gap < 0 ? items : items.slice(0, gap)) as readonly Item[];
}

const unknown = (name: string | undefined): string => `${name} is not a resource, template or tag`;

/** Warns and returns null if the attribute names nothing. */
export function readSide(
  { reading, names }: CibConstraintReadContext,
  constraint: XmlElement,
  attribute: string,
): Side | null {
  const name = constraint.attributes[attribute];
  const resource = names.resource(name);
  const resources = resource === null ? names.expand(name) : [resource];
  if (name !== undefined && resources !== null) {
    return { name, resources: resources.filter((id) => id !== null), isList: resource === null };
  }
  reading.warn(constraint, `is ignored: ${unknown(name)}`, "unknownReference");
  return null;
}

/** Null if the constraint has no sets. Empty if the `id-ref` of a set names nothing. */
export function readSets(
  { reading, names }: CibConstraintReadContext,
  constraint: XmlElement,
): readonly ResourceSet[] | null {
  const written = childElementsNamed(constraint, "resource_set");
  if (written.length === 0) return null;
  const sets = written.flatMap((set) => reading.resolve(set) ?? []);
  if (sets.length < written.length) return [];
  const namesIn = (set: XmlElement) =>
    childElementsNamed(set, "resource_ref").map(({ attributes }) => attributes["id"]);
  const missing = sets.flatMap(namesIn)
    .filter((name) => (names.resource(name) ?? names.expand(name)) === null);
  if (missing.length > 0) {
    reading.warn(constraint, `is partly ignored: ${unknown(missing[0])}`, "unknownReference");
  }
  return sets.map((set) => ({
    id: set.attributes["id"] ?? "",
    attributes: set.attributes,
    // Templates and tags count only in a constraint whose names are all valid.
    members: namesIn(set).flatMap((name) =>
      names.resource(name) ?? (missing.length === 0 ? names.expand(name) : null)
    ),
  }));
}

/** The members of all sets, each with its set. */
export const membersOf = (sets: readonly ResourceSet[]) =>
  untilGap(
    sets.flatMap((set) =>
      set.members.map((resource) => resource === null ? null : { resource, set })
    ),
  );
