/**
 * Converts constraints. `rsc_colocation` and `rsc_order` become [[colocation]] and [[order]]
 * tables.
 */
import { parsePacemakerBoolean, parsesAsBooleanTrue } from "../../../model/mod.ts";
import {
  firstChildElementNamed,
  readCibScore,
  readConstraintRoleFilter,
  readOrderConstraintAction,
  type XmlElement,
} from "../../cib/mod.ts";
import type { TomlValue } from "../../../config/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import { convertLocationConstraint } from "./locations.ts";
import { toTomlScore } from "./toml_values.ts";
import type { ConvertedCibObject } from "./names.ts";
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";
import {
  addConstraintTomlTable,
  type ConstraintConversionContext,
  isSettingOmissionReason,
  resolveConstraintResource,
  type ResolvedResourceSets,
  resolveResourceSets,
} from "./constraint_context.ts";

export function convertConstraint(context: ConstraintConversionContext, element: XmlElement): void {
  const reason = convertOne(context, element);
  if (reason !== null) context.configuration.report(reason.outcome, element, reason.text);
}

function convertOne(
  context: ConstraintConversionContext,
  element: XmlElement,
): SettingOmissionReason | null {
  if (firstChildElementNamed(element, "lifetime") !== null) {
    return unconvertedSettingReason(
      "hb does not support constraint lifetimes; use a date in the rule of a [[location]]",
    );
  }
  switch (element.name) {
    case "rsc_location":
      return convertLocationConstraint(context, element);
    case "rsc_colocation":
      return convertColocation(context, element);
    case "rsc_order":
      return convertOrder(context, element);
    case "rsc_ticket":
      return unconvertedSettingReason("hb does not support tickets or multi-site clusters");
    default:
      return unconvertedSettingReason(`hb does not support ${element.name}`);
  }
}

interface Two {
  readonly first: ConvertedCibObject;
  readonly second: ConvertedCibObject;
}

/**
 * Looks up the two resources of a constraint that has no resource sets. If a lookup fails, returns
 * the reason.
 */
function pairOf(
  context: ConstraintConversionContext,
  element: XmlElement,
  one: string,
  other: string,
): Two | SettingOmissionReason {
  const first = resolveConstraintResource(context, element.attributes[one]);
  const second = resolveConstraintResource(context, element.attributes[other]);
  if (isSettingOmissionReason(first)) return first;
  return isSettingOmissionReason(second) ? second : { first, second };
}

function convertColocation(
  context: ConstraintConversionContext,
  element: XmlElement,
): SettingOmissionReason | null {
  const { configuration } = context;
  const { score, influence, "node-attribute": attribute } = element.attributes;
  const sets = resolveResourceSets(context, element);
  if (sets !== null && "outcome" in sets) return sets;
  if (sets !== null && isAlone(sets)) {
    return unnecessarySettingReason("a colocation with only one resource has no effect");
  }
  const isListed =
    sets?.some(({ element: { attributes } }) =>
      (attributes["ordering"] ?? "group").toLowerCase() !== "group"
    ) ?? false;
  if (isListed && sets?.length !== 1) {
    return unconvertedSettingReason(
      "hb does not support the ordering attribute with multiple sets; split the constraint",
    );
  }
  if (sets === null && readCibScore(score) === 0) {
    return unnecessarySettingReason("a colocation with score 0 has no effect");
  }
  const pair = sets === null ? pairOf(context, element, "rsc", "with-rsc") : null;
  if (pair !== null && "outcome" in pair) return pair;
  if (pair !== null && pair.first.name === pair.second.name) {
    return unnecessarySettingReason("this constraint relates a resource to itself");
  }
  const table = addConstraintTomlTable(context, "[[colocation]]", element);
  if (sets !== null) setSets(context, table, sets, isListed);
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
  configuration.set(table, "score", toTomlScore(score), element, "score");
  const isInfluence = parsePacemakerBoolean(influence);
  if (isInfluence !== null) {
    configuration.set(table, "influence", isInfluence, element, "influence");
  }
  configuration.markImplied(element, "rsc-role", "with-rsc-role", ...SET_ATTRIBUTES);
  return null;
}

function convertOrder(
  context: ConstraintConversionContext,
  element: XmlElement,
): SettingOmissionReason | null {
  const { configuration } = context;
  const { kind, score, symmetrical, "require-all": all } = element.attributes;
  const sets = resolveResourceSets(context, element);
  if (sets !== null && "outcome" in sets) return sets;
  if (sets !== null && isAlone(sets)) {
    return unnecessarySettingReason("an order with only one resource has no effect");
  }
  const pair = sets === null ? pairOf(context, element, "first", "then") : null;
  if (pair !== null && "outcome" in pair) return pair;
  const never = pair === null ? null : findUnpromotable(pair, element);
  if (never !== null) {
    return unconvertedSettingReason(
      `Pacemaker ignores this order because ${never.name} is not promotable; to start it ` +
        'after the promotion, add an [[order]] with then_action = "start"',
    );
  }
  const table = addConstraintTomlTable(context, "[[order]]", element);
  if (sets !== null) setSets(context, table, sets, false);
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
      configuration.set(table, "require_all", parsesAsBooleanTrue(all), element, "require-all");
    }
  }
  // Legacy configurations mark an order as optional with a score of 0.
  const isOptional = score !== undefined && readCibScore(score) === 0;
  const word = kind?.toLowerCase() ?? (isOptional ? "optional" : null);
  if (word === "optional" || word === "serialize") {
    configuration.set(table, "kind", word, element, kind === undefined ? "score" : "kind");
  }
  if (symmetrical !== undefined && word !== "serialize") {
    configuration.set(
      table,
      "symmetrical",
      parsesAsBooleanTrue(symmetrical),
      element,
      "symmetrical",
    );
  }
  const usual = ["kind", "score", "symmetrical", "first-action", "then-action"];
  configuration.markImplied(element, ...usual, ...SET_ATTRIBUTES);
  return null;
}

const SET_ATTRIBUTES = ["sequential", "require-all", "role", "action", "ordering"];

const isAlone = (sets: ResolvedResourceSets): boolean =>
  sets.flatMap(({ members }) => members).length < 2;

/**
 * Converts a constraint's role for cluster.toml. Returns null if the role must be omitted. The
 * roles Promoted and Unpromoted are kept only for a promotable resource.
 */
function roleOf(text: string | undefined, { promotable }: ConvertedCibObject): string | null {
  const role = readConstraintRoleFilter(text);
  return promotable || role === "stopped" ? role : null;
}

function actionOf(text: string | undefined, { promotable }: ConvertedCibObject): string | null {
  const action = readOrderConstraintAction(text);
  return promotable || action === "start" || action === "stop" ? action : null;
}

/**
 * Finds a resource that the order constraint promotes or demotes although it is not promotable.
 * Returns null if there is none.
 */
function findUnpromotable(
  { first, second }: Two,
  { attributes }: XmlElement,
): ConvertedCibObject | null {
  const firstAction = readOrderConstraintAction(attributes["first-action"]) ?? "start";
  const thenAction = readOrderConstraintAction(attributes["then-action"]) ?? firstAction;
  const isOfRoles = (action: string) => action === "promote" || action === "demote";
  if (isOfRoles(firstAction) && !first.promotable) return first;
  return isOfRoles(thenAction) && !second.promotable ? second : null;
}

/**
 * Writes the `sets` key of a constraint.
 *
 * @param isListed true for `ordering="listed"`. Pacemaker then colocates the members in the
 * opposite order to a group, so this function reverses the list.
 */
function setSets(
  { configuration }: ConstraintConversionContext,
  table: ConvertedTomlTableBuilder,
  sets: ResolvedResourceSets,
  isListed: boolean,
): void {
  const value = sets.map(({ element, members }): TomlValue => {
    const { sequential, action, role, score, "require-all": all } = element.attributes;
    const names = members.map(({ name }) => name);
    const resources = isListed ? names.toReversed() : names;
    const everyone: ConvertedCibObject = {
      name: "",
      kind: "tag",
      promotable: members.every((one) => one.promotable),
    };
    const more: Record<string, TomlValue | null> = {
      sequential: sequential !== undefined && !parsesAsBooleanTrue(sequential) ? false : null,
      require_all: all !== undefined && !parsesAsBooleanTrue(all) ? false : null,
      role: roleOf(role, everyone),
      action: actionOf(action, everyone),
      score: score === undefined ? null : toTomlScore(score),
    };
    const specified = Object.entries(more).flatMap(([key, each]) =>
      each === null ? [] : [[key, each]]
    );
    return specified.length === 0 ? resources : { resources, ...Object.fromEntries(specified) };
  });
  const declared = sets.flatMap(({ element }) => [
    ...configuration.of(element, "sequential", "require-all", "role", "action", "score"),
    ...element.children.flatMap((reference) => configuration.of(reference)),
  ]);
  // The generated TOML has comments that quote the original configuration. Quote only the first
  // statement here, because a quote of every set member would bury the other comments.
  configuration.setBy(table, "sets", value, declared.slice(0, 1));
  for (const statement of declared) configuration.task.account.carried(statement);
}
