/**
 * Builds the constraints of `ClusterConfig` from the tables in cluster.toml: expands tags and
 * templates to their resources, and fills in defaults.
 */
import type {
  ColocationConstraint,
  ColocationSetConstraint,
  ConstraintResourceSet,
  LocationConstraint,
  OrderConstraint,
  OrderConstraintAction,
  OrderSetConstraint,
} from "../../model/mod.ts";
import type {
  ParsedColocationTable,
  ParsedLocationTable,
  ParsedOrderTable,
} from "../schema/constraint_schema.ts";
import { containsInvalidTomlValue } from "./accepted.ts";
import type {
  ConstraintResourceRef,
  ParsedConstraintResourceSet,
} from "../schema/constraint_values.ts";
import type { ConfigNameIndex } from "./directory.ts";
import type { ParsedConfigTables } from "../schema/cluster_schema.ts";
import type { TomlPath } from "../toml/tree.ts";

/** A constraint, with the path of the TOML table that defines it. */
export interface ConstraintWithTomlPath<Constraint> {
  readonly it: Constraint;
  readonly path: TomlPath;
}

export interface ConstraintsByKind {
  readonly locations: readonly ConstraintWithTomlPath<LocationConstraint>[];
  readonly colocations: readonly ConstraintWithTomlPath<ColocationConstraint>[];
  readonly colocationSets: readonly ConstraintWithTomlPath<ColocationSetConstraint>[];
  readonly orders: readonly ConstraintWithTomlPath<OrderConstraint>[];
  readonly orderSets: readonly ConstraintWithTomlPath<OrderSetConstraint>[];
}

/**
 * Builds the constraints, and skips those whose table contains an invalid value. It does not check
 * that the resources they name exist.
 */
export function readConstraints(
  draft: ParsedConfigTables,
  directory: ConfigNameIndex,
): ConstraintsByKind {
  const names = new ConstraintNames(draft);
  const each = <Value, Constraint>(
    kind: "location" | "colocation" | "order",
    list: readonly (Value | undefined)[] | undefined,
    read: (
      value: Value,
      directory: ConfigNameIndex,
      names: ConstraintNames,
    ) => readonly Constraint[],
  ): readonly ConstraintWithTomlPath<Constraint>[] =>
    (list ?? []).flatMap((value, index) =>
      value === undefined || containsInvalidTomlValue(value)
        ? []
        : read(value, directory, names).map((it) => ({ it, path: [kind, index] }))
    );
  const colocations = each("colocation", draft.colocation, readColocation);
  const orders = each("order", draft.order, readOrder);
  return {
    locations: each("location", draft.location, readLocation),
    colocations: colocations.flatMap(({ it, path }) => "sets" in it ? [] : [{ it, path }]),
    colocationSets: colocations.flatMap(({ it, path }) => "sets" in it ? [{ it, path }] : []),
    orders: orders.flatMap(({ it, path }) => "sets" in it ? [] : [{ it, path }]),
    orderSets: orders.flatMap(({ it, path }) => "sets" in it ? [{ it, path }] : []),
  };
}

/** Makes a unique name for each constraint that has none. */
class ConstraintNames {
  readonly #taken: Set<string>;

  constructor({ location, colocation, order }: ParsedConfigTables) {
    const named = [...location ?? [], ...colocation ?? [], ...order ?? []];
    this.#taken = new Set(named.flatMap((each) => each?.name ?? []));
  }

  make(wanted: string): string {
    const made = wanted.slice(0, 240).replaceAll(/[^A-Za-z0-9_.-]/g, "-");
    for (let count = 1;; count++) {
      const name = count === 1 ? made : `${made}-${count}`;
      if (this.#taken.has(name)) continue;
      this.#taken.add(name);
      return name;
    }
  }
}

function readLocation(
  { name, resource, node, rule, score, score_attribute, role, discovery }: ParsedLocationTable,
  directory: ConfigNameIndex,
  names: ConstraintNames,
): readonly LocationConstraint[] {
  const where = node ? { kind: "node" as const, node, score: score ?? 0 } : rule
    ? {
      kind: "rule" as const,
      rule,
      score: score_attribute ? { attribute: score_attribute } : score ?? 0,
    }
    : null;
  if (where === null || !resource) return [];
  const targets = directory.targetsOf(resource.name);
  return targets.map((target): LocationConstraint => ({
    id: name && targets.length === 1
      ? name
      : names.make(`${name ?? "location"}-${target}${name ? "" : `-${node ?? "rule"}`}`),
    resource: target,
    where,
    role: resource.word ?? role ?? null,
    discovery: discovery ?? "always",
  }));
}

function readColocation(
  draft: ParsedColocationTable,
  directory: ConfigNameIndex,
  names: ConstraintNames,
): readonly (ColocationConstraint | ColocationSetConstraint)[] {
  const { name, resource, with: other, sets, influence = null } = draft;
  const score = draft.score ?? 0;
  if (sets) {
    const id = name ?? names.make(`colocation-${labelOf(sets)}`);
    return [{ id, sets: readSets(id, sets, directory), score, influence }];
  }
  if (!resource || !other) return [];
  const id = name ?? names.make(`colocation-${resource.name}-with-${other.name}`);
  const [resourceRole, withRole] = [
    resource.word ?? draft.role ?? null,
    other.word ?? draft.with_role ?? null,
  ];
  if (isTagOrTemplate(resource, directory) || isTagOrTemplate(other, directory)) {
    const of = readSets(id, [
      { resources: [resource.name], sequential: false, role: resourceRole },
      { resources: [other.name], sequential: false, role: withRole },
    ], directory);
    return of.some(({ resources }) => resources.length === 0)
      ? []
      : [{ id, sets: of, score, influence }];
  }
  return [{
    id,
    resource: resource.name,
    resourceRole,
    with: other.name,
    withRole,
    score,
    nodeAttribute: draft.node_attribute ?? "#uname",
    influence,
  }];
}

function readOrder(
  draft: ParsedOrderTable,
  directory: ConfigNameIndex,
  names: ConstraintNames,
): readonly (OrderConstraint | OrderSetConstraint)[] {
  const { name, first, then, sets, kind = "mandatory" } = draft;
  // Pacemaker Explained: a `serialize` order cannot be symmetrical.
  const symmetrical = draft.symmetrical ?? kind !== "serialize";
  if (sets) {
    const id = name ?? names.make(`order-${labelOf(sets)}`);
    return [{ id, sets: readSets(id, sets, directory), kind, symmetrical }];
  }
  if (!first || !then) return [];
  const id = name ?? names.make(`order-${first.name}-then-${then.name}`);
  const firstAction = first.word ?? draft.first_action ?? "start";
  const thenAction = then.word ?? draft.then_action ??
    defaultThenAction(
      firstAction,
      directory.targetsOf(then.name).every((of) => directory.isPromotable(of)),
    );
  const requireAll = draft.require_all ?? true;
  if (isTagOrTemplate(first, directory) || isTagOrTemplate(then, directory)) {
    const of = readSets(id, [
      { resources: [first.name], sequential: false, action: firstAction, require_all: requireAll },
      { resources: [then.name], sequential: false, action: thenAction },
    ], directory);
    return of.some(({ resources }) => resources.length === 0)
      ? []
      : [{ id, sets: of, kind, symmetrical }];
  }
  return [{
    id,
    first: first.name,
    firstAction,
    then: then.name,
    thenAction,
    kind,
    symmetrical,
    requireAll,
  }];
}

/**
 * Returns the default `then_action` of an order constraint. Normally it equals `first_action`. If
 * the `then` resource is not promotable, "start" replaces "promote" and "stop" replaces "demote".
 */
function defaultThenAction(
  first: OrderConstraintAction,
  isPromotable: boolean,
): OrderConstraintAction {
  if (isPromotable) return first;
  return first === "promote" ? "start" : first === "demote" ? "stop" : first;
}

/** Returns true if the target is a tag or a template, and so refers to several resources. */
const isTagOrTemplate = (
  { name }: ConstraintResourceRef<string>,
  directory: ConfigNameIndex,
): boolean => ["tag", "template"].includes(directory.kindOf(name) ?? "");

const readSets = (
  id: string,
  sets: readonly (Partial<ParsedConstraintResourceSet> | undefined)[],
  directory: ConfigNameIndex,
): readonly ConstraintResourceSet[] =>
  sets.flatMap((set, index) =>
    set === undefined ? [] : [{
      id: `${id}-set-${index + 1}`,
      resources: (set.resources ?? []).flatMap((name) => name ? directory.targetsOf(name) : []),
      sequential: set.sequential ?? true,
      requireAll: set.require_all ?? true,
      action: set.action ?? null,
      role: set.role ?? null,
      score: set.score ?? null,
    }]
  );

/**
 * Returns "FIRST-to-LAST", from the first and last resource in the sets, for use in a generated
 * constraint name.
 */
function labelOf(sets: readonly (ParsedConstraintResourceSet | undefined)[]): string {
  const resources = sets.flatMap((set) => set?.resources ?? []);
  return `${resources[0] ?? "nothing"}-to-${resources.at(-1) ?? "nothing"}`;
}
