/**
 * Reads `rsc_colocation` constraints. Resource sets are expanded into pairs, in Pacemaker's order.
 */
import {
  type ColocationConstraint,
  parsePacemakerBoolean,
  type ResourceRole,
  type Score,
} from "../../../model/mod.ts";
import type { XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readCibScore } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";
import {
  type ParsedResourceSet,
  readConstraintRoleFilter,
  readResourceSets,
  resolveConstraintReference,
  toResourceSet,
} from "./resource_set.ts";

/** The settings shared by all pairs that one constraint expands to. */
interface ColocationSettings {
  readonly id: string;
  readonly score: Score;
  readonly influence: boolean | null;
}

export function readColocation(
  reading: CibReadContext,
  names: ConstraintResourceIdResolver,
  element: XmlElement,
): readonly ColocationConstraint[] {
  const { id = "", score, influence, rsc } = element.attributes;
  const tie: ColocationSettings = {
    id,
    score: readCibScore(score),
    influence: parsePacemakerBoolean(influence),
  };
  const sets = readResourceSets(reading, names, element);
  if (sets === null) return [];
  if (sets.length > 0) return colocateSets(tie, sets);
  const withRsc = element.attributes["with-rsc"];
  const role = readConstraintRoleFilter(element.attributes["rsc-role"]);
  const withRole = readConstraintRoleFilter(element.attributes["with-rsc-role"]);
  const dependent = resolveConstraintReference(names, rsc, { role });
  const primary = resolveConstraintReference(names, withRsc, { role: withRole });
  if (dependent === null || primary === null) {
    const missing = dependent === null ? rsc : withRsc;
    reading.warn(
      element,
      `is ignored: ${missing} is not a resource, template or tag`,
      "unknownReference",
    );
    return [];
  }
  if (dependent.kind === "several" && primary.kind === "several") {
    reading.warn(element, "is ignored: two templates or tags cannot be colocated");
    return [];
  }
  if (dependent.kind === "several" || primary.kind === "several") {
    return colocateSets(tie, [
      toResourceSet(dependent, { role }),
      toResourceSet(primary, { role: withRole }),
    ]);
  }
  const nodeAttribute = element.attributes["node-attribute"] ?? "#uname";
  return pair(tie, dependent.resource, role, primary.resource, withRole, nodeAttribute);
}

function colocateSets(
  tie: ColocationSettings,
  sets: readonly ParsedResourceSet[],
): readonly ColocationConstraint[] {
  return sets.flatMap((set, index) => {
    const before = sets[index - 1];
    return [
      ...colocateWithinSet(tie, set),
      ...(before === undefined ? [] : colocateBetweenSets(tie, before, set)),
    ];
  });
}

/**
 * Creates the colocations within a sequential resource set. Normally, each pair of adjacent members
 * gets one. If the score is negative, every pair of members gets one.
 */
function colocateWithinSet(
  tie: ColocationSettings,
  set: ParsedResourceSet,
): readonly ColocationConstraint[] {
  if (!set.sequential) return [];
  const own = { ...tie, id: set.id, score: set.score ?? tie.score };
  const { resources, role } = set;
  if (own.score < 0) {
    return resources.flatMap((one, index) =>
      resources.slice(0, resources.indexOf(one) === index ? index : resources.indexOf(one))
        .flatMap((other) => pair(own, one, role, other, role))
    );
  }
  return resources.slice(1).flatMap((one, index) => {
    const before = resources[index] as string;
    return set.ordering === "group"
      ? pair(own, one, role, before, role)
      : pair(own, before, role, one, role);
  });
}

/**
 * Colocates two adjacent resource sets. If the first set is sequential, only its first member is
 * used. If the second set is sequential, only its last member is used. A set that is not sequential
 * uses all its members.
 */
function colocateBetweenSets(
  tie: ColocationSettings,
  first: ParsedResourceSet,
  second: ParsedResourceSet,
): readonly ColocationConstraint[] {
  const dependents = first.sequential ? first.resources.slice(0, 1) : first.resources;
  const primaries = second.sequential ? lastOf(second) : second.resources;
  return dependents.flatMap((one) =>
    primaries.flatMap((other) => pair(tie, one, first.role, other, second.role))
  );
}

const lastOf = ({ last }: ParsedResourceSet): readonly string[] => last === null ? [] : [last];

function pair(
  { id, score, influence }: ColocationSettings,
  resource: string,
  resourceRole: ResourceRole | null,
  withResource: string,
  withRole: ResourceRole | null,
  nodeAttribute = "#uname",
): readonly ColocationConstraint[] {
  if (score === 0) return [];
  return [{
    id,
    resource,
    resourceRole,
    with: withResource,
    withRole,
    score,
    nodeAttribute,
    influence,
  }];
}
