/**
 * Detects cycles of order constraints, in which each resource waits for the next and none can
 * start.
 */
import type { ConfigValidationContext, ConfigValidationRule } from "./checking.ts";
import { adjacentPairs, type OrderConstraintAction } from "../../model/mod.ts";
import type { TomlPath } from "../toml/tree.ts";

/** The maximum number of edges of a cycle that an error message lists. */
const SHOWN = 6;

export const checkOrderConstraintCycles: ConfigValidationRule = (checking) => {
  let steps = pruneAcyclic(orderEdgesOf(checking));
  while (steps.length > 0) {
    const loop = findLoop(steps);
    const written = loop.filter(({ path }) => path !== null);
    const last = written.toSorted((one, other) => lineOf(checking, one) - lineOf(checking, other))
      .at(-1);
    if (last === undefined) return;
    report(checking, loop, last);
    // Remove the edges of the constraint that was just reported, and look for another cycle among
    // the remaining constraints.
    const own = String(last.path);
    steps = pruneAcyclic(steps.filter(({ path }) => path === null || String(path) !== own));
  }
};

const lineOf = (checking: ConfigValidationContext, { path }: OrderEdge): number =>
  checking.line(path ?? []);

function report(
  checking: ConfigValidationContext,
  loop: readonly OrderEdge[],
  last: OrderEdge,
): void {
  const start = loop.indexOf(last);
  const others = [...loop.slice(start + 1), ...loop.slice(0, start)];
  const reasons = others.flatMap((step) => {
    const { label, path } = step;
    if (label === "") return [];
    return [path === null ? label : `${label} (line ${lineOf(checking, step)})`];
  });
  const different = [...new Set(reasons)];
  const more = different.length - SHOWN;
  const shown = `${different.slice(0, SHOWN).join(", ")}${more > 0 ? `, and ${more} more` : ""}`;
  checking.error(
    last.path ?? [],
    different.length === 0
      ? `Cannot order ${last.label}: the constraint forms a cycle`
      : `Cannot order ${last.label}: it forms a cycle with ${shown}; remove one of these ` +
        "constraints",
  );
}

/** Prunes edges that cannot be part of a cycle because they have no predecessor or no successor. */
function pruneAcyclic(steps: readonly OrderEdge[]): readonly OrderEdge[] {
  const later = pruneSources(steps, (step) => step.from, (step) => step.to);
  return pruneSources(later, (step) => step.to, (step) => step.from);
}

/**
 * Repeatedly removes the edges that have no predecessor, as in Kahn's algorithm, and returns the
 * remainder.
 */
function pruneSources(
  steps: readonly OrderEdge[],
  fromOf: (step: OrderEdge) => string,
  toOf: (step: OrderEdge) => string,
): readonly OrderEdge[] {
  const leaving = Map.groupBy(steps, fromOf);
  const waiting = new Map<string, number>();
  for (const step of steps) waiting.set(toOf(step), (waiting.get(toOf(step)) ?? 0) + 1);
  const free = [...leaving.keys()].filter((name) => !waiting.has(name));
  const gone = new Set<OrderEdge>();
  for (let name = free.pop(); name !== undefined; name = free.pop()) {
    for (const step of leaving.get(name) ?? []) {
      gone.add(step);
      const left = (waiting.get(toOf(step)) ?? 0) - 1;
      waiting.set(toOf(step), left);
      if (left === 0) free.push(toOf(step));
    }
  }
  return steps.filter((step) => !gone.has(step));
}

/**
 * Returns one cycle of the graph. `steps` must be the result of `pruneAcyclic`. Every edge then has
 * a successor, so following the edges always leads to a cycle.
 */
function findLoop(steps: readonly OrderEdge[]): readonly OrderEdge[] {
  const next = new Map<string, OrderEdge>();
  for (const step of steps) if (!next.has(step.from)) next.set(step.from, step);
  const way: OrderEdge[] = [];
  const places = new Map<string, number>();
  let here = steps[0]?.from ?? "";
  while (!places.has(here)) {
    places.set(here, way.length);
    const step = next.get(here);
    if (step === undefined) return way;
    way.push(step);
    here = step.to;
  }
  return way.slice(places.get(here));
}

/**
 * An edge of the ordering graph. It comes from an order constraint, or is implied by a resource,
 * group or clone.
 */
export interface OrderEdge {
  readonly from: string;
  readonly to: string;
  /**
   * The description of this edge in error messages, such as `db before web`. An empty label hides
   * the edge from messages, for example an edge from a group to its member.
   */
  readonly label: string;
  readonly path: TomlPath | null;
}

const INVERSE = { start: "stop", stop: "start", promote: "demote", demote: "promote" } as const;
const ACTIONS: readonly OrderConstraintAction[] = ["start", "stop", "promote", "demote"];

function orderEdgesOf(checking: ConfigValidationContext): readonly OrderEdge[] {
  const { constraints, directory } = checking;
  const steps: OrderEdge[] = [];
  const add = (
    path: TomlPath,
    [first, firstAction]: readonly [string, OrderConstraintAction],
    [then, thenAction]: readonly [string, OrderConstraintAction],
    symmetrical: boolean,
  ) => {
    // `checkOrderConstraints` already reports a resource that is ordered after itself.
    if (first === then && firstAction === thenAction) return;
    const label = `${describe(first, firstAction)} before ${describe(then, thenAction)}`;
    steps.push({ from: end(first, firstAction), to: begin(then, thenAction), label, path });
    if (!symmetrical) return;
    const [before, after] = [INVERSE[thenAction], INVERSE[firstAction]];
    steps.push({ from: end(then, before), to: begin(first, after), label, path });
  };
  for (const { it, path } of constraints.orders) {
    if (it.kind !== "mandatory" || !it.requireAll) continue;
    // `checkOrderConstraints` already reports an order between a group and its own member.
    if (directory.groupOf(it.first)?.name === it.then) continue;
    if (directory.groupOf(it.then)?.name === it.first) continue;
    add(path, [it.first, it.firstAction], [it.then, it.thenAction], it.symmetrical);
  }
  for (const { it: { kind, sets, symmetrical }, path } of constraints.orderSets) {
    if (kind !== "mandatory") continue;
    for (const { resources, sequential, action } of sets) {
      if (!sequential) continue;
      for (const [one, next] of adjacentPairs(resources)) {
        add(path, [one, action ?? "start"], [next, action ?? "start"], symmetrical);
      }
    }
    for (const [set, next] of adjacentPairs(sets)) {
      if (!set.requireAll) continue;
      for (const one of set.resources) {
        for (const other of next.resources) {
          add(path, [one, set.action ?? "start"], [other, next.action ?? "start"], symmetrical);
        }
      }
    }
  }
  // Only a cycle with a written constraint is reported.
  return steps.length === 0 ? [] : [...steps, ...implicitEdges(checking)];
}

/**
 * Returns the ordering edges that groups and clones imply:
 * - The members of a group start and stop in sequence.
 * - An action on a group or clone begins before the same action on its members, and ends after it.
 */
function implicitEdges({ directory }: ConfigValidationContext): readonly OrderEdge[] {
  const groups = directory.namesOf("group").flatMap((group) => {
    const members = directory.membersOf(group);
    return ACTIONS.flatMap((action) => {
      const inOrder = isUp(action) ? members : members.toReversed();
      return [
        ...stepsAround(group, action, inOrder),
        ...adjacentPairs(inOrder).map(([one, next]): OrderEdge => ({
          from: end(one, action),
          to: begin(next, action),
          label: `${one} before ${next} (group ${group})`,
          path: null,
        })),
      ];
    });
  });
  const clones = directory.namesOf("clone").flatMap((clone) => {
    const of = directory.cloneNamed(clone)?.of;
    if (of === undefined) return [];
    const around = ACTIONS.flatMap((action) => stepsAround(clone, action, [of]));
    return [
      ...around,
      { from: end(clone, "start"), to: begin(clone, "promote"), label: "", path: null },
      { from: end(clone, "demote"), to: begin(clone, "stop"), label: "", path: null },
    ];
  });
  const resources = directory.namesOf("resource").flatMap((resource) =>
    ACTIONS.map((action) => inner(begin(resource, action), end(resource, action)))
  );
  return [...groups, ...clones, ...resources];
}

const stepsAround = (
  whole: string,
  action: OrderConstraintAction,
  parts: readonly string[],
): readonly OrderEdge[] =>
  parts.flatMap((part) => [
    inner(begin(whole, action), begin(part, action)),
    inner(end(part, action), end(whole, action)),
  ]);

const inner = (from: string, to: string): OrderEdge => ({ from, to, label: "", path: null });

const begin = (name: string, action: OrderConstraintAction): string => `${name} ${action} begins`;
const end = (name: string, action: OrderConstraintAction): string => `${name} ${action} ends`;

const isUp = (action: OrderConstraintAction): boolean => action === "start" || action === "promote";

const describe = (name: string, action: OrderConstraintAction): string =>
  action === "start" ? name : `${name}:${action}`;
