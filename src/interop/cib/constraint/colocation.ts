/** Reads `rsc_colocation` as colocations between pairs of resources. */
import {
  type ColocationConstraint,
  parsePacemakerBoolean,
  parsesAsBooleanTrue,
  type Score,
} from "../../../model/mod.ts";
import type { XmlElement } from "../element.ts";
import { readCibScore } from "../value.ts";
import {
  type CibConstraintReadContext,
  readConstraintRoleFilter,
  readSets,
  readSide,
  type ResourceSet,
  untilGap,
} from "./resource_set.ts";

/** Each of `resources` is colocated with each of `others`. */
interface Link {
  readonly id: string;
  readonly score: Score;
  readonly resources: readonly string[];
  readonly others: readonly string[];
  readonly roles: readonly [string | undefined, string | undefined];
  readonly attribute?: string | undefined;
}

export function readColocations(
  context: CibConstraintReadContext,
  element: XmlElement,
): readonly ColocationConstraint[] {
  const { id = "", score, influence } = element.attributes;
  const whole = { id, score: readCibScore(score) };
  const links = readSets(context, element)?.flatMap((set, index, sets) => [
    ...linksWithin(set, whole.score),
    ...index === 0 ? [] : [{ ...whole, ...linkBetween(sets[index - 1] as ResourceSet, set) }],
  ]) ?? plainLinks(context, element).map((link) => ({ ...whole, ...link }));
  return links.filter(({ score }) => score !== 0).flatMap((link: Link) =>
    link.resources.flatMap((resource) =>
      link.others.map((other) => ({
        id: link.id,
        resource,
        resourceRole: readConstraintRoleFilter(link.roles[0]),
        with: other,
        withRole: readConstraintRoleFilter(link.roles[1]),
        score: link.score,
        nodeAttribute: link.attribute ?? "#uname",
        influence: parsePacemakerBoolean(influence),
      }))
    )
  );
}

type Ends = Omit<Link, "id" | "score">;

function plainLinks(context: CibConstraintReadContext, element: XmlElement): readonly Ends[] {
  const dependent = readSide(context, element, "rsc");
  const primary = dependent && readSide(context, element, "with-rsc");
  if (dependent === null || primary === null) return [];
  if (dependent.isList && primary.isList) {
    context.reading.warn(element, "is ignored: two templates or tags cannot be colocated");
    return [];
  }
  const { attributes } = element;
  return [{
    resources: dependent.resources,
    others: primary.resources,
    roles: [attributes["rsc-role"], attributes["with-rsc-role"]],
    attribute: dependent.isList || primary.isList ? undefined : attributes["node-attribute"],
  }];
}

const isSequential = ({ attributes }: ResourceSet): boolean =>
  parsesAsBooleanTrue(attributes["sequential"] ?? "true");

/**
 * A member follows its predecessor, or its successor with `ordering="listed"`. With a negative
 * score, it avoids all earlier members.
 */
function linksWithin(set: ResourceSet, fallback: Score): readonly Link[] {
  if (!isSequential(set)) return [];
  const { role, ordering = "group", score: own } = set.attributes;
  const score = own === undefined ? fallback : readCibScore(own);
  const isReversed = score > 0 && ordering.toLowerCase() !== "group";
  return untilGap(set.members).map((member, index, members) => {
    const earlier = score < 0
      ? members.slice(0, members.indexOf(member))
      : members.slice(Math.max(0, index - 1), index);
    const [resources, others] = isReversed ? [earlier, [member]] : [[member], earlier];
    return { id: set.id, score, resources, others, roles: [role, role] };
  });
}

/** A set follows the next set. A sequential set takes part only with the member at that end. */
const linkBetween = (set: ResourceSet, next: ResourceSet): Ends => ({
  resources: untilGap(isSequential(set) ? set.members.slice(0, 1) : set.members),
  others: untilGap(isSequential(next) ? next.members.slice(-1) : next.members),
  roles: [set.attributes["role"], next.attributes["role"]],
});
