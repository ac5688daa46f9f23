/**
 * Simulates the successful execution of a plan, to produce the input of the next plan.
 *
 * Only actions that run a resource agent change resource states. Other actions, such as a node
 * shutdown or a cleanup, have no agent result and change nothing.
 */
import { parsesAsBooleanTrue } from "../../model/mod.ts";
import { getOrInsertComputed } from "../../base/mod.ts";
import type {
  ResourceStateOnNode,
  SchedulerInput,
  SchedulerNodeInput,
  SimulatedHistoryEntry,
} from "./input.ts";
import {
  enclosingCloneOf,
  type GraphAction,
  OCF_EXIT_STATUS,
  OperationHistoryNameIndex,
  type Primitive,
  roleRank,
  type WorkingSet,
} from "./state/mod.ts";

/**
 * Predicts the scheduler's next input, assuming that all planned actions succeed.
 * @param order the planned actions, in execution order.
 */
export function schedulerInputAfterPlan(
  input: SchedulerInput,
  working: WorkingSet,
  order: readonly GraphAction[] = working.actions.filter(({ inPlan }) => inPlan),
): SchedulerInput {
  const names = new OperationHistoryNameIndex(working);
  const fenced = new Set<string>();
  const histories = input.histories?.after(stepsOf(order, names));
  const facts = new FactTable(input, names);
  for (const action of order) {
    const { resource, node, task } = action;
    if (node === null) continue;
    if (task === "stonith") {
      if (action.meta.get("stonith_action") === "on") continue;
      fenced.add(node.name);
      facts.forget(node.name);
    } else if (!action.pseudo && resource?.kind === "primitive") {
      facts.change(resource, node.name, (fact) => outcomeOf(action, resource, fact));
    }
  }
  return {
    ...input,
    nodes: input.nodes.map((node) => fenced.has(node.name) ? switchedOff(node) : node),
    facts: histories?.facts() ?? facts.all(),
    ...(histories === undefined ? {} : { histories }),
    failures: input.failures.filter(({ node }) => !fenced.has(node)),
  };
}

/**
 * Converts executed actions to updates of the nodes' operation histories. History deletions, fail
 * count resets and notifications are omitted.
 */
const stepsOf = (
  order: readonly GraphAction[],
  names: OperationHistoryNameIndex,
): readonly SimulatedHistoryEntry[] =>
  order.flatMap((action): readonly SimulatedHistoryEntry[] => {
    const { resource, node, task, interval, meta } = action;
    if (node === null) return [];
    if (task === "stonith") {
      return meta.get("stonith_action") === "on" ? [] : [{ kind: "fenced", node: node.name }];
    }
    if (action.pseudo || resource?.kind !== "primitive" || UNRECORDED.has(task)) return [];
    const [source, target] = [meta.get("migrate_source"), meta.get("migrate_target")];
    return [{
      kind: "done",
      node: node.name,
      names: [names.shownName(resource), names.newName(resource)],
      agent: resource.input.agent,
      task: task === "reload-agent" ? "start" : task,
      interval,
      expects: action.expects ?? 0,
      ...(source === undefined || target === undefined ? {} : { migration: { source, target } }),
    }];
  });

const UNRECORDED: ReadonlySet<string> = new Set([
  "delete",
  "lrm_delete",
  "clear_failcount",
  "notify",
]);

/** The node after fencing: offline, and without its transient attributes. */
function switchedOff(node: SchedulerNodeInput): SchedulerNodeInput {
  const attributes = node.permanent ?? node.attributes;
  return {
    ...node,
    online: false,
    unclean: null,
    pending: false,
    shutdown: false,
    seen: true,
    standby: parsesAsBooleanTrue(attributes.get("standby")),
    maintenance: parsesAsBooleanTrue(attributes.get("maintenance")),
    attributes,
  };
}

/**
 * Returns the resource's state on a node after the action has succeeded. Null if the action leaves
 * no record in the operation history.
 */
function outcomeOf(
  { task, interval, expects }: GraphAction,
  resource: Primitive,
  fact: ResourceStateOnNode,
): ResourceStateOnNode | null {
  switch (task) {
    case "monitor":
      return interval === 0
        ? probed(fact, expects)
        : monitored(fact, interval, expects ?? 0, activeRole(resource));
    case "start":
    case "migrate_from":
      return { ...recovered(fact), role: "started", recurring: [], definition: "same" };
    case "stop":
      return {
        ...recovered(fact),
        role: "stopped",
        recurring: fact.recurring.filter((one) => one.expects === OCF_EXIT_STATUS.notRunning),
        definition: "same",
      };
    case "promote":
      return { ...recovered(fact), role: "promoted" };
    case "demote":
      return { ...recovered(fact), role: "unpromoted" };
    case "reload-agent":
      // Treat the resource as started, because a real node records a reload as a start in its
      // operation history.
      return { ...recovered(fact), role: "started", definition: "same" };
    case "cancel": {
      // After a monitor is cancelled, treat the resource as active. This imitates crm_simulate,
      // which assumes that a resource with any successful operation is active. A real node does not
      // assume that.
      const role = roleRank(fact.role) < roleRank("started") ? activeRole(resource) : fact.role;
      const recurring = fact.recurring.filter((one) => one.interval !== interval);
      return { ...fact, role, recurring };
    }
    case "migrate_to":
      return fact;
    default:
      return null;
  }
}

const activeRole = (resource: Primitive): "started" | "unpromoted" =>
  enclosingCloneOf(resource)?.promotable ? "unpromoted" : "started";

/** Returns the resource's state on a node after a probe that returned its expected result. */
function probed(before: ResourceStateOnNode, expects: number | null): ResourceStateOnNode {
  const fact = { ...before, pending: null };
  if (expects === OCF_EXIT_STATUS.notRunning) return { ...fact, role: "stopped" };
  if (expects === OCF_EXIT_STATUS.promoted) return { ...fact, role: "promoted" };
  return { ...fact, role: roleRank(fact.role) < roleRank("started") ? "started" : fact.role };
}

function monitored(
  fact: ResourceStateOnNode,
  interval: number,
  expects: number,
  active: ResourceStateOnNode["role"],
): ResourceStateOnNode {
  const role = expects === OCF_EXIT_STATUS.promoted
    ? "promoted"
    : expects === 0 && roleRank(fact.role) < roleRank("started")
    ? active
    : fact.role;
  const others = fact.recurring.filter((one) => one.interval !== interval);
  const recurring = { name: "monitor", interval, same: true, expects };
  return { ...fact, role, pending: null, recurring: [...others, recurring] };
}

/**
 * The on-fail reactions that stay in effect after a later operation succeeds. Only an administrator
 * can clear them.
 */
const LASTING: readonly ResourceStateOnNode["reaction"][] = ["stop", "fence", "ban", "standby"];

function recovered(fact: ResourceStateOnNode): ResourceStateOnNode {
  const lasting = LASTING.includes(fact.reaction);
  return {
    ...fact,
    reaction: lasting ? fact.reaction : null,
    nextRole: lasting ? fact.nextRole : null,
    pending: null,
    migrating: undefined,
    nextRoleCleared: !lasting,
  };
}

/** A mutable table of resource states, indexed by node and resource. It keeps insertion order. */
class FactTable {
  readonly #byNode = new Map<string, Map<string, ResourceStateOnNode>>();

  constructor(
    { nodes, facts, reported = [] }: SchedulerInput,
    private readonly names: OperationHistoryNameIndex,
  ) {
    for (const name of reported) this.#of(name);
    for (const fact of facts) this.#of(fact.node).set(fact.resource, fact);
    for (const { name } of nodes) this.#of(name);
  }

  #of(node: string): Map<string, ResourceStateOnNode> {
    return getOrInsertComputed(this.#byNode, node, () => new Map());
  }

  forget(node: string): void {
    this.#of(node).clear();
  }

  change(
    resource: Primitive,
    node: string,
    outcome: (fact: ResourceStateOnNode) => ResourceStateOnNode | null,
  ): void {
    const facts = this.#of(node);
    const shown = this.names.shownName(resource);
    const name = facts.has(shown) ? shown : this.names.newName(resource);
    const after = outcome(facts.get(name) ?? unknownFact(resource, name, node));
    if (after !== null) facts.set(name, after);
  }

  all(): readonly ResourceStateOnNode[] {
    return [...this.#byNode.values()].flatMap((facts) => [...facts.values()]);
  }
}

const unknownFact = (resource: Primitive, name: string, node: string): ResourceStateOnNode => ({
  resource: name,
  node,
  agent: resource.input.agent,
  role: "unknown",
  failureIgnored: false,
  reaction: null,
  nextRole: null,
  bans: [],
  pending: null,
  recurring: [],
  definition: "same",
});
