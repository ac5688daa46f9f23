/**
 * Converts constraints. `rsc_colocation` and `rsc_order` become [[colocation]] and [[order]]
 * tables.
 */
import { isTrue, readBoolean } from "../../../model/mod.ts";
import { childOf, type Element, readAction, readScore, roleFilter } from "../../cib/mod.ts";
import type { TomlValue } from "../../../config/mod.ts";
import type { Table } from "../draft.ts";
import { convertLocation } from "./locations.ts";
import { scoreOf } from "./toml_values.ts";
import type { Named } from "./names.ts";
import { left, needless, type Reason } from "../reason.ts";
import { isReason, meantBy, newTable, type Sets, setsOf, type Tying } from "./tying.ts";

export function convertConstraint(tying: Tying, element: Element): void {
  const reason = convertOne(tying, element);
  if (reason !== null) tying.configuration.tell(reason.fate, element, reason.text);
}

function convertOne(tying: Tying, element: Element): Reason | null {
  if (childOf(element, "lifetime") !== null) {
    return left(
      "hb does not support constraint lifetimes; use a date in the rule of a [[location]]",
    );
  }
  switch (element.name) {
    case "rsc_location":
      return convertLocation(tying, element);
    case "rsc_colocation":
      return convertColocation(tying, element);
    case "rsc_order":
      return convertOrder(tying, element);
    case "rsc_ticket":
      return left("hb does not support tickets or multi-site clusters");
    default:
      return left(`hb does not support ${element.name}`);
  }
}

interface Two {
  readonly first: Named;
  readonly second: Named;
}

/**
 * Resolves the two resources of a constraint without sets, or returns the reason why one cannot be
 * resolved.
 */
function pairOf(tying: Tying, element: Element, one: string, other: string): Two | Reason {
  const first = meantBy(tying, element.attributes[one]);
  const second = meantBy(tying, element.attributes[other]);
  if (isReason(first)) return first;
  return isReason(second) ? second : { first, second };
}

function convertColocation(tying: Tying, element: Element): Reason | null {
  const { configuration } = tying;
  const { score, influence, "node-attribute": attribute } = element.attributes;
  const sets = setsOf(tying, element);
  if (sets !== null && "fate" in sets) return sets;
  if (sets !== null && isAlone(sets)) {
    return needless("a colocation with only one resource has no effect");
  }
  const isListed =
    sets?.some(({ element: { attributes } }) =>
      (attributes["ordering"] ?? "group").toLowerCase() !== "group"
    ) ?? false;
  if (isListed && sets?.length !== 1) {
    return left(
      "hb does not support the ordering attribute with multiple sets; split the constraint",
    );
  }
  if (sets === null && readScore(score) === 0) {
    return needless("a colocation with score 0 has no effect");
  }
  const pair = sets === null ? pairOf(tying, element, "rsc", "with-rsc") : null;
  if (pair !== null && "fate" in pair) return pair;
  if (pair !== null && pair.first.name === pair.second.name) {
    return needless("this constraint relates a resource to itself");
  }
  const table = newTable(tying, "[[colocation]]", element);
  if (sets !== null) setSets(tying, table, sets, isListed);
  if (pair !== null) {
    const sides = [
      ["resource", "rsc", "role", pair.first],
      ["with", "with-rsc", "with_role", pair.second],
    ] as const;
    for (const [key, name, , named] of sides) {
      configuration.set(table, key, named.name, element, name);
    }
    for (const [, name, key, named] of sides) {
      const role = roleOf(element.attributes[`${name}-role`], named);
      if (role !== null) configuration.set(table, key, role, element, `${name}-role`);
    }
    if (attribute !== undefined) {
      configuration.set(table, "node_attribute", attribute, element, "node-attribute");
    }
  }
  configuration.set(table, "score", scoreOf(score), element, "score");
  const isInfluence = readBoolean(influence);
  if (isInfluence !== null) {
    configuration.set(table, "influence", isInfluence, element, "influence");
  }
  configuration.usual(element, "rsc-role", "with-rsc-role", ...OF_SETS);
  return null;
}

function convertOrder(tying: Tying, element: Element): Reason | null {
  const { configuration } = tying;
  const { kind, score, symmetrical, "require-all": all } = element.attributes;
  const sets = setsOf(tying, element);
  if (sets !== null && "fate" in sets) return sets;
  if (sets !== null && isAlone(sets)) {
    return needless("an order with only one resource has no effect");
  }
  const pair = sets === null ? pairOf(tying, element, "first", "then") : null;
  if (pair !== null && "fate" in pair) return pair;
  const never = pair === null ? null : neverDone(pair, element);
  if (never !== null) {
    return left(
      `Pacemaker ignores this order because ${never.name} is not promotable; to start it ` +
        'after the promotion, add an [[order]] with then_action = "start"',
    );
  }
  const table = newTable(tying, "[[order]]", element);
  if (sets !== null) setSets(tying, table, sets, false);
  if (pair !== null) {
    const sides = [["first", pair.first], ["then", pair.second]] as const;
    for (const [key, named] of sides) configuration.set(table, key, named.name, element, key);
    for (const [key, named] of sides) {
      const action = actionOf(element.attributes[`${key}-action`], named);
      if (action !== null) {
        configuration.set(table, `${key}_action`, action, element, `${key}-action`);
      }
    }
    if (all !== undefined) {
      configuration.set(table, "require_all", isTrue(all), element, "require-all");
    }
  }
  // Legacy configurations mark an order as optional with a score of 0.
  const isOptional = score !== undefined && readScore(score) === 0;
  const word = kind?.toLowerCase() ?? (isOptional ? "optional" : null);
  if (word === "optional" || word === "serialize") {
    configuration.set(table, "kind", word, element, kind === undefined ? "score" : "kind");
  }
  if (symmetrical !== undefined && word !== "serialize") {
    configuration.set(table, "symmetrical", isTrue(symmetrical), element, "symmetrical");
  }
  const usual = ["kind", "score", "symmetrical", "first-action", "then-action"];
  configuration.usual(element, ...usual, ...OF_SETS);
  return null;
}

const OF_SETS = ["sequential", "require-all", "role", "action", "ordering"];

const isAlone = (sets: Sets): boolean => sets.flatMap(({ members }) => members).length < 2;

/** Returns the role to write. Promoted and Unpromoted matter only for a promotable resource. */
function roleOf(text: string | undefined, { promotable }: Named): string | null {
  const role = roleFilter(text);
  return promotable || role === "stopped" ? role : null;
}

function actionOf(text: string | undefined, { promotable }: Named): string | null {
  const action = readAction(text);
  return promotable || action === "start" || action === "stop" ? action : null;
}

/**
 * Returns the resource that an order would promote or demote although it is not promotable, or
 * null.
 */
function neverDone({ first, second }: Two, { attributes }: Element): Named | null {
  const firstAction = readAction(attributes["first-action"]) ?? "start";
  const thenAction = readAction(attributes["then-action"]) ?? firstAction;
  const isOfRoles = (action: string) => action === "promote" || action === "demote";
  if (isOfRoles(firstAction) && !first.promotable) return first;
  return isOfRoles(thenAction) && !second.promotable ? second : null;
}

/**
 * Writes the `sets` key of a constraint.
 *
 * @param isListed true for `ordering="listed"`, whose members are colocated in the reverse order of
 * a group's.
 */
function setSets(
  { configuration }: Tying,
  table: Table,
  sets: Sets,
  isListed: boolean,
): void {
  const value = sets.map(({ element, members }): TomlValue => {
    const { sequential, action, role, score, "require-all": all } = element.attributes;
    const names = members.map(({ name }) => name);
    const resources = isListed ? names.toReversed() : names;
    const everyone: Named = {
      name: "",
      kind: "tag",
      promotable: members.every((one) => one.promotable),
    };
    const more: Record<string, TomlValue | null> = {
      sequential: sequential !== undefined && !isTrue(sequential) ? false : null,
      require_all: all !== undefined && !isTrue(all) ? false : null,
      role: roleOf(role, everyone),
      action: actionOf(action, everyone),
      score: score === undefined ? null : scoreOf(score),
    };
    const said = Object.entries(more).flatMap(([key, each]) => each === null ? [] : [[key, each]]);
    return said.length === 0 ? resources : { resources, ...Object.fromEntries(said) };
  });
  const said = sets.flatMap(({ element }) => [
    ...configuration.of(element, "sequential", "require-all", "role", "action", "score"),
    ...element.children.flatMap((reference) => configuration.of(reference)),
  ]);
  // Quote only the first statement, because a line for each member would bury the other comments.
  configuration.setBy(table, "sets", value, said.slice(0, 1));
  for (const statement of said) configuration.task.account.carried(statement);
}
