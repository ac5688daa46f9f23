/** Reads `rsc_order` constraints, between two resources or between resource sets. */
import { isTrue, type OrderConstraint, type OrderSetConstraint } from "../../../model/mod.ts";
import type { Element } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { readKeyword, readScore } from "../value.ts";
import type { ConstraintReferences } from "./names.ts";
import {
  readOrderAction,
  readResourceSets,
  resolveConstraintReference,
  setsUpToFirstUnknownMember,
  toResourceSet,
} from "./resource_set.ts";

export type ParsedOrder =
  | { readonly kind: "simple"; readonly order: OrderConstraint }
  | { readonly kind: "sets"; readonly sets: OrderSetConstraint };

/** Returns null, after recording a warning, if the constraint is ignored. */
export function readOrder(
  reading: CibReadContext,
  names: ConstraintReferences,
  element: Element,
): ParsedOrder | null {
  const { id = "", first, then } = element.attributes;
  const kind = readKind(reading, element);
  const symmetrical = readSymmetry(element, kind);
  const sets = readResourceSets(reading, names, element);
  if (sets === null) return null;
  if (sets.length > 0) {
    const known = setsUpToFirstUnknownMember(sets).filter(({ complete }) => complete);
    return { kind: "sets", sets: { id, sets: known, kind, symmetrical } };
  }
  const firstAction = readOrderAction(element.attributes["first-action"]);
  const thenAction = readOrderAction(element.attributes["then-action"]);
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
      requireAll: requireAll === undefined || isTrue(requireAll),
    },
  };
}

/**
 * Reads the `kind` of an order constraint. Legacy configurations have no `kind` and mark an order
 * as optional with a score of 0.
 */
function readKind(reading: CibReadContext, element: Element): OrderConstraint["kind"] {
  const { kind, score } = element.attributes;
  if (kind === undefined) {
    return score !== undefined && readScore(score) === 0 ? "optional" : "mandatory";
  }
  const known = readKeyword(kind, ["mandatory", "optional", "serialize"]);
  if (known !== null) return known;
  reading.warn(element, `has unknown kind ${kind}; assuming Mandatory`);
  return "mandatory";
}

const readSymmetry = (element: Element, kind: OrderConstraint["kind"]): boolean =>
  kind !== "serialize" &&
  (element.attributes["symmetrical"] === undefined || isTrue(element.attributes["symmetrical"]));
