/**
 * Checks each constraint in isolation: its resources and nodes must exist, and must support its
 * roles and actions.
 */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import type {
  ConstraintResourceRef,
  ParsedConstraintResourceSet,
} from "../schema/constraint_values.ts";
import { nodeNamesInRule } from "../rule/static_evaluation.ts";
import type { TomlPath } from "../toml/tree.ts";

export const checkLocationConstraints: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  for (const { index, value: location } of definedEntriesWithIndex(checking.draft.location)) {
    const path = ["location", index];
    const { resource, node, rule, score, score_attribute, role, discovery } = location;
    checkTarget(checking, [...path, "resource"], resource, role);
    const [byNode, byRule] = [node !== null, rule !== null];
    const isPlaced = byNode || byRule;
    if (byNode === byRule) {
      const reason = byNode
        ? "node and rule are mutually exclusive; remove one"
        : 'it has neither node nor rule; add node = "…" or rule = "…"';
      checking.error(path, `Cannot use this [[location]]: ${reason}`);
    }
    if (byNode && score_attribute) {
      checking.error(
        [...path, "score_attribute"],
        "Cannot use score_attribute with node: it requires rule; use score instead",
      );
    } else if (score !== null && score_attribute) {
      checking.error(path, "Cannot use both score and score_attribute; keep one");
    } else if (score === null && score_attribute === null && discovery === "always" && isPlaced) {
      checking.error(
        path,
        'Cannot use this [[location]]: score is missing; add score = 100, or "-INFINITY" ' +
          "for a ban",
      );
    }
    const why = node ? directory.explainUnknownNode(node) : null;
    if (why !== null) checking.error([...path, "node"], `Cannot use node = "${node}": ${why}`);
    for (const name of rule ? nodeNamesInRule(rule) : []) {
      const reason = directory.explainUnknownNode(name);
      if (reason !== null) {
        checking.warning([...path, "rule"], `The rule refers to ${name}: ${reason}`);
      }
    }
  }
};

export const checkColocationConstraints: ConfigValidationRule = (checking) => {
  for (const { index, value } of definedEntriesWithIndex(checking.draft.colocation)) {
    const path = ["colocation", index];
    const { resource, with: other, sets, role, with_role, node_attribute } = value;
    checkSides(checking, path, "resource", resource, "with", other, sets);
    checkTarget(checking, [...path, "resource"], resource, role);
    checkTarget(checking, [...path, "with"], other, with_role);
    checkSets(checking, [...path, "sets"], sets);
    if (sets && node_attribute !== "#uname") refuseBeside(checking, path, "node_attribute");
    if (sets && role) refuseBeside(checking, path, "role");
    if (sets && with_role) refuseBeside(checking, path, "with_role");
  }
};

export const checkOrderConstraints: ConfigValidationRule = (checking) => {
  for (const { index, value } of definedEntriesWithIndex(checking.draft.order)) {
    const path = ["order", index];
    const { first, then, sets, kind, symmetrical, first_action, then_action, require_all } = value;
    const before = first && { ...first, word: first.word ?? first_action ?? "start" };
    const after = then && { ...then, word: then.word ?? then_action ?? before?.word ?? "start" };
    checkSides(checking, path, "first", before, "then", after, sets);
    checkTarget(checking, [...path, "first"], first, first_action);
    checkTarget(checking, [...path, "then"], then, then_action);
    checkSets(checking, [...path, "sets"], sets);
    if (kind === "serialize" && symmetrical) {
      checking.error(
        [...path, "symmetrical"],
        'Cannot use symmetrical with kind = "serialize", which has no order to reverse; ' +
          "remove it",
      );
    }
    if (sets && first_action) refuseBeside(checking, path, "first_action");
    if (sets && then_action) refuseBeside(checking, path, "then_action");
    if (sets && require_all !== null) refuseBeside(checking, path, "require_all");
  }
};

const refuseBeside = (checking: ConfigValidationContext, path: TomlPath, key: string): void =>
  checking.error(
    [...path, key],
    `Cannot use ${key} together with sets; put options inside each set: sets = [{ ` +
      'resources = ["a", "b"], … }, ["c"]]',
  );

type SomeTarget = ConstraintResourceRef<string> | null | undefined;

/** Checks that a constraint names either two different resources or resource sets, but not both. */
function checkSides(
  checking: ConfigValidationContext,
  path: TomlPath,
  oneKey: string,
  one: SomeTarget,
  otherKey: string,
  other: SomeTarget,
  sets: readonly (ParsedConstraintResourceSet | undefined)[] | null | undefined,
): void {
  const title = `[[${path[0]}]]`;
  if (sets !== null) {
    const beside = [one === null ? null : oneKey, other === null ? null : otherKey]
      .filter((key) => key !== null);
    if (beside.length > 0) {
      checking.error(
        path,
        `Cannot use ${beside.join(" and ")} together with sets; choose one form`,
      );
    }
    return;
  }
  for (const [key, value] of [[oneKey, one], [otherKey, other]] as const) {
    if (value !== null) continue;
    checking.error(
      path,
      `Cannot use ${title}: ${key} is missing; add ${key} = "…", or sets = [["a", "b"], ["c"]]`,
    );
  }
  if (!one || !other) return;
  const { directory } = checking;
  const [targets, others] = [directory.targetsOf(one.name), directory.targetsOf(other.name)];
  const both = targets.find((name) => others.includes(name));
  if (both !== undefined) {
    // An order constraint may relate two different actions of the same resource, such as a clone's
    // start and its promotion.
    const isStep = path[0] === "order" && one.name === other.name && one.word !== other.word;
    if (!isStep) {
      checking.error(path, `Cannot use ${title}: ${both} is on both sides of the constraint`);
    }
  } else if (isIn(one.name, other.name) || isIn(other.name, one.name)) {
    const [group, member] = isIn(one.name, other.name) ? [other, one] : [one, other];
    checking.error(
      path,
      `Cannot use ${title}: ${member.name} is a member of group ${group.name}, which ` +
        "already colocates and orders its members",
    );
  }

  function isIn(member: string, group: string): boolean {
    return directory.groupOf(member)?.name === group && directory.kindOf(group) === "group";
  }
}

function checkTarget(
  checking: ConfigValidationContext,
  path: TomlPath,
  target: SomeTarget,
  key: string | null | undefined,
): void {
  if (!target) return;
  const reason = explainTarget(checking, target.name) ??
    explainRoleOrAction(checking, target, key);
  if (reason !== null) {
    checking.error(path, `Cannot use ${path.at(-1)} = "${written(target)}": ${reason}`);
  }
}

const written = ({ name, word }: ConstraintResourceRef<string>): string =>
  word === null ? name : `${name}:${word}`;

function explainTarget({ directory }: ConfigValidationContext, name: string): string | null {
  const kind = directory.kindOf(name);
  if (kind === null) {
    if (!directory.knowsAllNames) return null;
    const known = directory.namesOf("resource", "group", "clone", "template", "tag");
    return `there is no such resource, group, clone or tag${formatSpellingSuggestion(name, known)}`;
  }
  if (kind === "template" && directory.membersOf(name).length === 0) {
    return "it is a template that no resource uses";
  }
  const clone = kind === "resource" || kind === "group"
    ? directory.enclosingClone(name)
    : undefined;
  if (clone?.name === undefined) return null;
  return `it belongs to clone ${clone.name}; refer to "${clone.name}" instead`;
}

/**
 * Validates the role or action that a constraint specifies for a resource. Returns null if it is
 * valid, or an error message in these cases:
 * - It is specified twice: after the name, as in `db:promoted`, and in a separate key.
 * - It involves promotion or demotion, but the resource is not promotable.
 */
function explainRoleOrAction(
  { directory }: ConfigValidationContext,
  { name, word }: ConstraintResourceRef<string>,
  key: string | null | undefined,
): string | null {
  if (word !== null && key) {
    return "the role or action is set both after the colon and in a separate key; remove one";
  }
  const roleOrAction = word ?? key;
  if (!roleOrAction || !/^(un)?promote|^demote/.test(roleOrAction) || !directory.knowsAllNames) {
    return null;
  }
  const others = directory.targetsOf(name).filter((each) => !directory.isPromotable(each));
  return others.length === 0
    ? null
    : `${
      others[0]
    } is not promotable; "${roleOrAction}" requires a [[clone]] with promotable = true`;
}

function checkSets(
  checking: ConfigValidationContext,
  path: TomlPath,
  sets: readonly (ParsedConstraintResourceSet | undefined)[] | null | undefined,
): void {
  if (sets?.length === 0) {
    checking.error(path, 'Cannot use sets: the list is empty; write sets = [["a", "b"], ["c"]]');
  }
  const seen = new Set<string>();
  for (const { index, value: set } of definedEntriesWithIndex(sets ?? [])) {
    const here = [...path, index];
    const isOnly = sets?.length === 1 && set.resources?.length === 1;
    if (set.resources?.length === 0 || isOnly) {
      const reason = isOnly ? "a constraint needs at least two resources" : "it is empty";
      checking.error(here, `Cannot use this set: ${reason}`);
    }
    for (const { index: position, value: name } of definedEntriesWithIndex(set.resources)) {
      const there = set.isList ? [...here, position] : [...here, "resources", position];
      const reason = explainTarget(checking, name) ??
        explainRoleOrAction(checking, { name, word: set.role ?? set.action ?? null }, null) ??
        explainTwice(name);
      if (reason !== null) checking.error(there, `Cannot use "${name}" in this set: ${reason}`);
      for (const target of checking.directory.targetsOf(name)) seen.add(target);
    }
  }

  function explainTwice(name: string): string | null {
    const twice = checking.directory.targetsOf(name).find((target) => seen.has(target));
    if (twice === undefined) return null;
    return `${twice === name ? "it" : twice} already appears in these sets`;
  }
}
