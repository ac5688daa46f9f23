/**
 * Detects impossible placements: a resource with no allowed node, or a pair that must run both
 * together and apart.
 */
import {
  type ColocationGraph,
  formatScore,
  INFINITY,
  type LocationConstraint,
} from "../../model/mod.ts";
import type { ConfigValidationContext, ConfigValidationRule } from "./checking.ts";
import {
  type ColocationPair,
  colocationPairsOf,
  type ColocationResourceReference,
  graphOf,
} from "./colocated_units.ts";
import type { ConstraintWithTomlPath } from "../build/constraints.ts";
import type { TomlPath } from "../toml/tree.ts";
import { evaluateRuleStatically } from "../rule/static_evaluation.ts";

export const checkPlacementIsPossible: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  // If any name is invalid, the allowed nodes cannot be determined.
  if (!directory.knowsAllNames || !directory.knowsAllNodes || directory.nodes.length === 0) return;
  if (directory.nodes.every((node) => directory.isWitness(node))) return;
  const places = allowedNodesByUnit(checking);
  for (const [unit, of] of places) {
    if (of.nodes.size === 0) refuseNowhere(checking, unit, of);
  }
  checkAlwaysAndNever(checking);
  const pairs = colocationPairsOf(checking);
  const isClone = (unit: string) => directory.kindOf(unit) === "clone";
  const colocated = graphOf(
    pairs.filter(({ together, one, other }) =>
      together && !isClone(one.unit) && !isClone(other.unit)
    ),
  );
  for (const pair of pairs) {
    if (!pair.together) checkApart(checking, pair, colocated, pairs);
  }
  checkTogether(checking, pairs.filter(({ together }) => together), colocated, places);
};

function refuseNowhere(
  checking: ConfigValidationContext,
  unit: string,
  { bans }: AllowedNodesAndBans,
): void {
  const { nodes } = checking.directory;
  const last = bans.at(-1);
  if (last === undefined) {
    checking.error(
      checking.directory.pathOf(unit),
      `Cannot run ${unit}: with symmetric_cluster = false, a resource runs only on ` +
        `explicitly allowed nodes; add prefer = ["${nodes[0]}"] or a [[location]]`,
    );
    return;
  }
  const lines = [...new Set(bans.map(({ path }) => checking.line(path)))];
  checking.error(
    last.path,
    `Cannot run ${unit}: ` +
      `${lines.length === 1 ? "this constraint bans" : `lines ${lines.join(", ")} ban`} it ` +
      `from every node (${nodes.join(", ")}); to keep it stopped, set target_role = "stopped"`,
  );
}

/**
 * Rejects location constraints that give one resource, group or clone both INFINITY and -INFINITY
 * on the same node. -INFINITY would win, so one of the constraints is a mistake.
 */
function checkAlwaysAndNever(checking: ConfigValidationContext): void {
  const seen = new Map<string, ConstraintWithTomlPath<LocationConstraint>>();
  for (const written of checking.constraints.locations) {
    const { resource, role, where } = written.it;
    if (where.kind !== "node" || Math.abs(where.score) < INFINITY) continue;
    const key = `${checking.directory.unitOf(resource)} ${role} ${where.node}`;
    const other = seen.get(key)?.it.where;
    if (other !== undefined && other.score === -where.score) {
      const line = checking.line(seen.get(key)?.path ?? []);
      checking.error(
        written.path,
        `Cannot place ${resource} on ${where.node}: the score ${formatScore(-where.score)} ` +
          `on line ${line} conflicts with ${formatScore(where.score)} here; remove one ` +
          "constraint",
      );
    }
    seen.set(key, written);
  }
}

function checkApart(
  checking: ConfigValidationContext,
  { one, other, path }: ColocationPair,
  colocated: ColocationGraph<ColocationPair>,
  pairs: readonly ColocationPair[],
): void {
  const { directory } = checking;
  if (one.unit === other.unit && directory.kindOf(one.unit) === "group") {
    checking.error(
      path,
      `Cannot keep ${one.name} and ${other.name} apart: group ${one.unit} keeps them together`,
    );
    return;
  }
  const direct = pairs.find((pair) =>
    pair.together && covers([one, other], [pair.one, pair.other])
  );
  const way = direct ? [direct] : colocated.between(one.unit, other.unit);
  if (way === null || one.unit === other.unit) return;
  const reasons = way.map((pair) =>
    `${pair.one.name} with ${pair.other.name}${lineOf(checking, pair.path)}`
  );
  checking.error(
    path,
    `Cannot keep ${one.name} and ${other.name} apart: other constraints colocate ` +
      `${reasons.join(", ")}; remove one constraint`,
  );
}

const lineOf = (checking: ConfigValidationContext, path: TomlPath): string =>
  ` (line ${checking.line(path)})`;

/**
 * Returns true if the two colocation constraints contradict each other. `apart` keeps two resources
 * apart, and `together` keeps two together. They conflict if they name the same pair in matching
 * roles.
 */
function covers(
  apart: readonly [ColocationResourceReference, ColocationResourceReference],
  together: readonly [ColocationResourceReference, ColocationResourceReference],
): boolean {
  const is = (avoided: ColocationResourceReference, meant: ColocationResourceReference) =>
    avoided.unit === meant.unit && (avoided.role === null || avoided.role === meant.role);
  const [one, other] = apart;
  const [first, second] = together;
  return (is(one, first) && is(other, second)) || (is(one, second) && is(other, first));
}

/**
 * Checks that colocated resources, groups and clones have an allowed node in common. For each
 * colocated set that has none, it reports one error, at the set's last constraint.
 */
function checkTogether(
  checking: ConfigValidationContext,
  pairs: readonly ColocationPair[],
  colocated: ColocationGraph<ColocationPair>,
  places: ReadonlyMap<string, AllowedNodesAndBans>,
): void {
  const components = colocated.components();
  const componentOf = (unit: string): readonly string[] => components.get(unit) ?? [unit];
  const pairsByComponent = Map.groupBy(pairs, ({ one }) => componentOf(one.unit)[0]);
  for (const [, its] of pairsByComponent) {
    const last = its.at(-1);
    if (last === undefined) continue;
    // Collect the resources and groups that must run together, and the clones with which they are
    // colocated. All of these must have an allowed node in common.
    const units = [...componentOf(last.one.unit), ...its.map(({ other }) => other.unit)];
    const allowed = [...new Set(units)].map((unit) =>
      [unit, [...places.get(unit)?.nodes ?? []]] as const
    );
    const [[, first] = ["", []], ...others] = allowed;
    const isPossible = first.some((node) => others.every(([, nodes]) => nodes.includes(node)));
    // Skip the error if one of these resources, groups or clones has no allowed node at all. An
    // earlier check has reported that.
    if (isPossible || allowed.some(([, nodes]) => nodes.length === 0)) continue;
    checking.error(
      last.path,
      `Cannot run ${allowed.map(([unit]) => unit).join(" and ")} together: they have no ` +
        "allowed node in common " +
        `(${allowed.map(([unit, nodes]) => `${unit} on ${nodes.join(", ")}`).join("; ")})`,
    );
  }
}

/** The nodes on which a unit may run. */
export interface AllowedNodesAndBans {
  readonly nodes: ReadonlySet<string>;
  /** The location constraints that ban the resource, group or clone from the remaining nodes. */
  readonly bans: readonly ConstraintWithTomlPath<LocationConstraint>[];
}

function allowedNodesByUnit(
  checking: ConfigValidationContext,
): ReadonlyMap<string, AllowedNodesAndBans> {
  const { directory, constraints, draft } = checking;
  const ofUnit = new Map<string, ConstraintWithTomlPath<LocationConstraint>[]>();
  for (const written of constraints.locations) {
    const { resource, role } = written.it;
    // Skip constraints on the promoted or unpromoted role. They do not prevent the resource from
    // running on a node.
    if (role !== null && role !== "started") continue;
    const unit = directory.unitOf(resource);
    ofUnit.set(unit, [...ofUnit.get(unit) ?? [], written]);
  }
  const isOptIn = draft.cluster?.symmetric_cluster === false;
  const names = directory.namesOf("resource", "group", "clone");
  const units = [...new Set(names.map((name) => directory.unitOf(name)))];
  const preferred = isOptIn ? preferences(checking) : new Map<string, ReadonlySet<string>>();
  return new Map(units.map((unit) => {
    const locations = ofUnit.get(unit) ?? [];
    const nodes = directory.nodes.filter((node) =>
      !directory.isWitness(node) && !locations.some(({ it }) => bans(it, node)) &&
      !isExcluded(locations, node) &&
      (!isOptIn || preferred.get(unit)?.has(node) || locations.some(({ it }) => allows(it, node)))
    );
    const keeping = locations.filter(({ it }) =>
      it.discovery === "exclusive" || directory.nodes.some((node) => bans(it, node))
    );
    return [unit, { nodes: new Set(nodes), bans: keeping }];
  }));
}

/**
 * Maps each group, clone or standalone resource to the nodes in its `prefer` lists. With
 * `symmetric_cluster = false`, listing a node in `prefer` also permits running on that node.
 */
function preferences(
  { draft, directory }: ConfigValidationContext,
): Map<string, ReadonlySet<string>> {
  const preferred = new Map<string, Set<string>>();
  for (const kind of ["resource", "group", "clone"] as const) {
    for (const each of draft[kind] ?? []) {
      if (each?.name === undefined) continue;
      const unit = directory.unitOf(each.name);
      const nodes = preferred.get(unit) ?? new Set();
      each.prefer?.forEach((node) => node && nodes.add(node));
      preferred.set(unit, nodes);
    }
  }
  return preferred;
}

function bans({ where }: LocationConstraint, node: string): boolean {
  if (typeof where.score !== "number" || where.score > -INFINITY) return false;
  return where.kind === "node"
    ? where.node === node
    : evaluateRuleStatically(where.rule, node) === true;
}

/**
 * Returns true if the location constraint may allow the node. A rule that can be evaluated only at
 * run time is assumed to match.
 */
function allows({ where }: LocationConstraint, node: string): boolean {
  if (typeof where.score === "number" && where.score < 0) return false;
  return where.kind === "node"
    ? where.node === node
    : evaluateRuleStatically(where.rule, node) !== false;
}

/**
 * Returns true if `exclusive` resource discovery rules out the node. This is so if some of the
 * location constraints are `exclusive`, and none of those can match the node. Source: Pacemaker
 * Explained, "resource-discovery".
 */
function isExcluded(
  locations: readonly ConstraintWithTomlPath<LocationConstraint>[],
  node: string,
): boolean {
  const exclusive = locations.filter(({ it }) => it.discovery === "exclusive");
  return exclusive.length > 0 &&
    !exclusive.some(({ it }) =>
      it.where.kind === "node"
        ? it.where.node === node
        : evaluateRuleStatically(it.where.rule, node) !== false
    );
}
