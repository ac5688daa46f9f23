/** Reads `rsc_order` constraints, between two resources or between resource sets. */
import {
  type OrderConstraint,
  type OrderSetConstraint,
  parsesAsBooleanTrue,
} from "../../../model/mod.ts";
import type { XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readCibEnumValue, readCibScore } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";
import {
  readOrderConstraintAction,
  readResourceSets,
  resolveConstraintReference,
  toResourceSet,
  truncateAfterIncompleteResourceSet,
} from "./resource_set.ts";

export type ParsedOrderConstraint =
  | { readonly kind: "simple"; readonly order: OrderConstraint }
  | { readonly kind: "sets"; readonly sets: OrderSetConstraint };

/**
 * Parses an `rsc_order` element. If the constraint must be ignored, records a warning and returns
 * null.
 */
export function readOrderConstraint(
  reading: CibReadContext,
  names: ConstraintResourceIdResolver,
  element: XmlElement,
): ParsedOrderConstraint | null {
  const { id = "", first, then } = element.attributes;
  const kind = readKind(reading, element);
  const symmetrical = readSymmetry(element, kind);
  const sets = readResourceSets(reading, names, element);
  if (sets === null) return null;
  if (sets.length > 0) {
    const known = truncateAfterIncompleteResourceSet(sets).filter(({ complete }) => complete);
    return { kind: "sets", sets: { id, sets: known, kind, symmetrical } };
  }
  const firstAction = readOrderConstraintAction(element.attributes["first-action"]);
  const thenAction = readOrderConstraintAction(element.attributes["then-action"]);
  const former = resolveConstraintReference(names, first, { action: firstAction });
  const latter = resolveConstraintReference(names, then, { action: thenAction });
  if (former === null || latter === null) {
    const missing = former === null ? first : then;
    reading.warn(
      element,
      `is ignored: ${missing} is not a resource, template or tag`,
      "unknownReference",
    );
    return null;
  }
  if (former.kind === "several" || latter.kind === "several") {
    const both = [
      toResourceSet(former, { action: firstAction }),
      toResourceSet(latter, { action: thenAction }),
    ];
    return { kind: "sets", sets: { id, sets: both, kind, symmetrical } };
  }
  const requireAll = element.attributes["require-all"];
  return {
    kind: "simple",
    order: {
      id,
      first: former.resource,
      firstAction: firstAction ?? "start",
      then: latter.resource,
      thenAction: thenAction ?? firstAction ?? "start",
      kind,
      symmetrical,
      requireAll: requireAll === undefined || parsesAsBooleanTrue(requireAll),
    },
  };
}

/**
 * Reads the `kind` of an order constraint. Legacy configurations have no `kind` and mark an order
 * as optional with a score of 0.
 */
function readKind(reading: CibReadContext, element: XmlElement): OrderConstraint["kind"] {
  const { kind, score } = element.attributes;
  if (kind === undefined) {
    return score !== undefined && readCibScore(score) === 0 ? "optional" : "mandatory";
  }
  const known = readCibEnumValue(kind, ["mandatory", "optional", "serialize"]);
  if (known !== null) return known;
  reading.warn(element, `has unknown kind ${kind}; assuming Mandatory`);
  return "mandatory";
}

const readSymmetry = (element: XmlElement, kind: OrderConstraint["kind"]): boolean =>
  kind !== "serialize" &&
  (element.attributes["symmetrical"] === undefined ||
    parsesAsBooleanTrue(element.attributes["symmetrical"]));
