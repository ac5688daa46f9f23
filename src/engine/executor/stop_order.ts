/**
 * Computes the order in which a node demotes and stops its resources on its own, without a plan
 * from the DC.
 *
 * The order depends only on the configuration, and includes resources that do not run on this node.
 * If A must stop before B, and B before C, then A stops before C even if B is already stopped or
 * runs elsewhere.
 */
import {
  type ClusterConfig,
  type OrderConstraint,
  type OrderConstraintAction,
  type OrderSetConstraint,
  type ResourceId,
  unitsOf,
} from "../../model/mod.ts";

export interface LocalStopOrDemoteStep {
  /**
   * The resource's id without an instance number. For a cloned resource, the step covers every
   * local instance.
   */
  readonly resource: ResourceId;
  readonly action: "demote" | "stop";
  /**
   * The steps that must finish before this one. Their own prerequisites must have finished too,
   * transitively.
   */
  readonly after: readonly LocalStopOrDemoteStep[];
}

interface Step extends LocalStopOrDemoteStep {
  readonly after: Step[];
}

/** The demotions and the stops of a resource, group or clone, each in execution order. */
type Steps = Readonly<Record<LocalStopOrDemoteStep["action"], readonly Step[]>>;
type Order = Omit<OrderConstraint, "id" | "requireAll">;
type Configured = Pick<ClusterConfig, "groups" | "resources" | "clones" | "orders" | "orderSets">;

const INVERSE = { start: "stop", stop: "start", promote: "demote", demote: "promote" } as const;

/**
 * Returns a demote step and a stop step for each resource, sorted by their dependencies. The caller
 * skips the demote step if the resource is not promoted. The caller stops virtual IPs immediately,
 * regardless of this order.
 */
export function localStopOrder(config: Configured): readonly LocalStopOrDemoteStep[] {
  const named = stepsByName(config);
  const stepsOf = (name: string, action: OrderConstraintAction): readonly Step[] =>
    action === "stop" || action === "demote" ? named.get(name)?.[action] ?? [] : [];
  const orders = [...config.orders, ...config.orderSets.flatMap(ordersInSets)];
  // An optional order constraint applies if both of its resources stop, which is the case here. Add
  // the mandatory constraints first, because optional ones may form cycles.
  for (const kind of ["mandatory", "optional", "serialize"]) {
    for (const order of orders.filter((each) => each.kind === kind)) {
      const { first, firstAction, then, thenAction } = order;
      link(stepsOf(first, firstAction), stepsOf(then, thenAction));
      if (!order.symmetrical || kind === "serialize") continue;
      link(stepsOf(then, INVERSE[thenAction]), stepsOf(first, INVERSE[firstAction]));
    }
  }
  return sorted([...named.values()].flatMap(({ stop }) => stop));
}

/**
 * Returns steps that first demote all these resources and then stop them all. Both phases go
 * through the list in reverse order.
 */
export function reverseOrderStopSteps(resources: readonly ResourceId[]): readonly Step[] {
  const steps: Step[] = [];
  for (const action of ["demote", "stop"] as const) {
    for (const resource of resources.toReversed()) {
      steps.push({ resource, action, after: steps.slice(-1) });
    }
  }
  return steps;
}

function stepsByName(config: Configured): ReadonlyMap<string, Steps> {
  const named = new Map<string, Steps>();
  const add = (name: string, steps: readonly Step[]): void => {
    const { demote = [], stop = [] } = Object.groupBy(steps, ({ action }) => action);
    named.set(name, { demote, stop });
  };
  for (const { name, clone, members } of unitsOf(config)) {
    const steps = reverseOrderStopSteps(members.map(({ id }) => id));
    add(name, steps);
    if (clone !== null) add(clone.of, steps);
    for (const [id, own] of Map.groupBy(steps, ({ resource }) => resource)) add(id, own);
  }
  return named;
}

/**
 * Expands a constraint on resource sets into pairwise order constraints. `require_all = false` is
 * ignored, because it relaxes only the start order.
 */
function ordersInSets({ sets, kind, symmetrical }: OrderSetConstraint): readonly Order[] {
  return sets.flatMap((set, index) =>
    set.resources.flatMap((first, at) => {
      const before = (names: readonly string[], action: OrderConstraintAction | null): Order[] =>
        names.map((then) => ({
          first,
          firstAction: set.action ?? "start",
          then,
          thenAction: action ?? "start",
          kind,
          symmetrical,
        }));
      const next = sets[index + 1];
      return [
        ...set.sequential ? before(set.resources.slice(at + 1, at + 2), set.action) : [],
        ...next === undefined ? [] : before(next.resources, next.action),
      ];
    })
  );
}

/**
 * Orders the steps in `later` after the steps in `earlier`. It does nothing if that would create a
 * cycle, because the resources in a cycle would never stop.
 */
function link(earlier: readonly Step[], later: readonly Step[]): void {
  const [last, first] = [earlier.at(-1), later[0]];
  if (last === undefined || first === undefined) return;
  const predecessors = new Set([last]);
  for (const step of predecessors) for (const each of step.after) predecessors.add(each);
  if (!predecessors.has(first)) first.after.push(last);
}

/** A topological sort, without recursion because a chain can be as long as the configuration. */
function sorted(steps: readonly Step[]): readonly Step[] {
  const done = new Set<Step>();
  const stack = steps.toReversed();
  for (let step = stack.pop(); step !== undefined; step = stack.pop()) {
    const open = step.after.filter((each) => !done.has(each));
    if (open.length === 0) done.add(step);
    else stack.push(step, ...open);
  }
  return [...done];
}
