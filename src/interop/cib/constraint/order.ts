/** Reads `rsc_order`. */
import {
  type ConstraintResourceSet,
  type OrderConstraint,
  type OrderSetConstraint,
  parsesAsBooleanTrue,
} from "../../../model/mod.ts";
import type { XmlElement } from "../element.ts";
import { readCibEnumValue, readCibScore } from "../value.ts";
import {
  type CibConstraintReadContext,
  readConstraintRoleFilter,
  readOrderConstraintAction,
  readSets,
  readSide,
  type ResourceSet,
  type Side,
  untilGap,
} from "./resource_set.ts";

const isOn = (text = "true"): boolean => parsesAsBooleanTrue(text);

/** A constraint that names a template or tag becomes an order between two sets. */
export function readOrder(
  context: CibConstraintReadContext,
  element: XmlElement,
): OrderConstraint | OrderSetConstraint | null {
  const { attributes } = element;
  const kind = kindOf(context, element);
  const symmetrical = kind !== "serialize" && isOn(attributes["symmetrical"]);
  const common = { id: attributes["id"] ?? "", kind, symmetrical };
  const sets = readSets(context, element);
  if (sets !== null) return { ...common, sets: untilGap(sets.map(completeSet)) };
  const first = readSide(context, element, "first");
  const then = first && readSide(context, element, "then");
  if (first === null || then === null) return null;
  if (first.isList || then.isList) {
    const sides = [
      asSet(first, attributes["first-action"]),
      asSet(then, attributes["then-action"]),
    ];
    return { ...common, sets: untilGap(sides.map(completeSet)) };
  }
  const firstAction = readOrderConstraintAction(attributes["first-action"]) ?? "start";
  return {
    ...common,
    first: first.resources[0] as string,
    firstAction,
    then: then.resources[0] as string,
    thenAction: readOrderConstraintAction(attributes["then-action"]) ?? firstAction,
    requireAll: isOn(attributes["require-all"]),
  };
}

/** Older CIBs have a score instead of a kind. */
function kindOf(
  { reading }: CibConstraintReadContext,
  element: XmlElement,
): OrderConstraint["kind"] {
  const { kind, score = "INFINITY" } = element.attributes;
  if (kind === undefined) return readCibScore(score) === 0 ? "optional" : "mandatory";
  const known = readCibEnumValue(kind, ["mandatory", "optional", "serialize"]);
  if (known === null) reading.warn(element, `has unknown kind ${kind}; assuming Mandatory`);
  return known ?? "mandatory";
}

const asSet = ({ name, resources, isList }: Side, action = ""): ResourceSet => ({
  id: name,
  attributes: { action, sequential: String(!isList) },
  members: resources,
});

/** Null if the set names something that is no resource. */
const completeSet = ({ id, attributes, members }: ResourceSet): ConstraintResourceSet | null =>
  members.includes(null) ? null : {
    id,
    resources: untilGap(members),
    sequential: isOn(attributes["sequential"]),
    requireAll: isOn(attributes["require-all"]),
    action: readOrderConstraintAction(attributes["action"]),
    role: readConstraintRoleFilter(attributes["role"]),
    score: null,
  };
