/** Reads the resource sets of constraints, and expands templates and tags to their resources. */
import {
  type ConstraintResourceSet,
  type OrderConstraintAction,
  parsesAsBooleanTrue,
} from "../../../model/mod.ts";
import { childElementsNamed, type XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readCibEnumValue, readCibRole, readCibScore } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";

export interface ParsedResourceSet extends ConstraintResourceSet {
  /**
   * The set's `ordering` attribute in the CIB. The value `group` colocates each member with the
   * member before it.
   */
  readonly ordering: string;
  /**
   * True if every resource that the set names exists. If false, `resources` lists only the members
   * before the first missing one.
   */
  readonly complete: boolean;
  /** The id of the last resource that the set names, or null if no such resource exists. */
  readonly last: string | null;
}

/** The members of a set in order, with null for each resource that does not exist. */
type Members = readonly (string | null)[];

/**
 * Returns the resource sets of a constraint, or null if a set's `id-ref` cannot be resolved.
 * Resource templates and CIB tags are expanded to their resources. As in Pacemaker, that expansion
 * is skipped for the whole constraint if any member id is unknown.
 */
export function readResourceSets(
  reading: CibReadContext,
  names: ConstraintResourceIdResolver,
  constraint: XmlElement,
): readonly ParsedResourceSet[] | null {
  const elements: XmlElement[] = [];
  for (const reference of childElementsNamed(constraint, "resource_set")) {
    const element = reading.resolve(reference);
    if (element === null) return null;
    elements.push(element);
  }
  const named = elements.map(namesIn);
  const wrong = named.flat().find((name) =>
    names.resource(name) === null && names.expand(name) === null
  );
  if (wrong !== undefined) {
    reading.warn(
      constraint,
      `is partly ignored: ${wrong} is not a resource, template or tag`,
      "unknownReference",
    );
  }
  return elements.map((element, index) =>
    readSet(
      element,
      (named[index] ?? []).flatMap((name): Members =>
        wrong === undefined ? membersOf(names, name) : [names.resource(name)]
      ),
    )
  );
}

const namesIn = (set: XmlElement): readonly string[] =>
  childElementsNamed(set, "resource_ref").map(({ attributes }) => attributes["id"] ?? "");

function membersOf(names: ConstraintResourceIdResolver, name: string): Members {
  const one = names.resource(name);
  return one !== null ? [one] : (names.expand(name) ?? []).map((id) => names.resource(id));
}

function readSet(element: XmlElement, members: Members): ParsedResourceSet {
  const { id = "", sequential, score, action, role, ordering } = element.attributes;
  const requireAll = element.attributes["require-all"];
  const gap = members.indexOf(null);
  return {
    id,
    resources: members.slice(0, gap < 0 ? undefined : gap) as readonly string[],
    complete: gap < 0,
    last: members.at(-1) ?? null,
    sequential: sequential === undefined || parsesAsBooleanTrue(sequential),
    orderedByEnds: sequential !== undefined && parsesAsBooleanTrue(sequential),
    requireAll: requireAll === undefined || parsesAsBooleanTrue(requireAll),
    action: readOrderConstraintAction(action),
    role: readConstraintRoleFilter(role),
    score: score === undefined ? null : readCibScore(score),
    ordering: ordering?.toLowerCase() ?? "group",
  };
}

/** Truncates the list of resource sets after the first set that names a nonexistent resource. */
export function truncateAfterIncompleteResourceSet(
  sets: readonly ParsedResourceSet[],
): readonly ParsedResourceSet[] {
  const gap = sets.findIndex(({ complete }) => !complete);
  return gap < 0 ? sets : sets.slice(0, gap + 1);
}

export type ResolvedConstraintReference =
  | { readonly kind: "one"; readonly resource: string }
  | { readonly kind: "several"; readonly set: ParsedResourceSet };

/**
 * Resolves an id in a constraint, such as the value of its `rsc` attribute. A resource id gives
 * that resource, and a template or tag gives a set of resources. Returns null if the id is unknown.
 */
export function resolveConstraintReference(
  names: ConstraintResourceIdResolver,
  name: string | undefined,
  { role = null, action = null }: Partial<Pick<ConstraintResourceSet, "role" | "action">>,
): ResolvedConstraintReference | null {
  const one = names.resource(name);
  if (one !== null) return { kind: "one", resource: one };
  const several = names.expand(name);
  if (several === null) return null;
  const resources = several.flatMap((id) => names.resource(id) ?? []);
  return {
    kind: "several",
    set: newSet(name ?? "", resources, { role, action, sequential: false }),
  };
}

/**
 * Converts one side of a constraint to a resource set. A single resource becomes a set with one
 * member. This is needed if the constraint's other side is a template or tag.
 */
export const toResourceSet = (
  meant: ResolvedConstraintReference,
  settings: Partial<Pick<ConstraintResourceSet, "role" | "action">>,
): ParsedResourceSet =>
  meant.kind === "several" ? meant.set : newSet(meant.resource, [meant.resource], settings);

const newSet = (
  id: string,
  resources: readonly string[],
  settings: Partial<Pick<ConstraintResourceSet, "role" | "action" | "sequential">>,
): ParsedResourceSet => ({
  id,
  resources,
  sequential: true,
  requireAll: true,
  action: null,
  role: null,
  score: null,
  ordering: "group",
  complete: true,
  last: resources.at(-1) ?? null,
  ...settings,
});

export const readOrderConstraintAction = (text: string | undefined): OrderConstraintAction | null =>
  readCibEnumValue(text, ["start", "stop", "promote", "demote"]);

/**
 * Parses the role to which a colocation or ticket constraint is limited. Returns null if the
 * constraint applies to any role, as it does with `Started`.
 */
export function readConstraintRoleFilter(text: string | undefined) {
  const role = readCibRole(text);
  return role === "started" || role === "unknown" ? null : role;
}
