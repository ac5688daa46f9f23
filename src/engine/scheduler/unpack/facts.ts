/**
 * Derives each resource's role, active nodes and flags from its state on each node
 * (`ResourceStateOnNode`).
 */
import {
  addNodeScore,
  addScoreOnAllNodes,
  blockActionsOnResource,
  type Primitive,
  type Resource,
  roleRank,
  type SchedulerNode,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import type { LiveMigrationState, ResourceStateOnNode, SchedulerOnFailPolicy } from "../input.ts";
import { findResourceByHistoryName } from "./find_instance.ts";
import { findOrCreateResourceAction, markUncleanAndScheduleFencing } from "../graph/mod.ts";
import { roleForcedByTargetRole, unpackPrimitive } from "./resources.ts";
import { INFINITY, stripInstanceSuffix } from "../../../model/mod.ts";
import { recordResourceActiveOnNode } from "./add_running.ts";

/**
 * Loads the recorded state of each resource on each node into the scheduler's working set. Online
 * nodes are processed first, so that their clone instances get the lowest instance numbers. If
 * fencing or `shutdown-lock` is enabled, all nodes are processed in input order instead.
 */
export function unpackResourceStates(working: WorkingSet): void {
  const { options: { fencingEnabled, shutdownLock }, facts } = working.input;
  const nodeOf = (fact: ResourceStateOnNode) => working.nodeByName.get(fact.node);
  const together = fencingEnabled || shutdownLock !== null;
  for (const fact of facts) {
    const node = nodeOf(fact);
    if (node !== undefined && (together || node.online)) unpackFact(working, fact, node);
  }
  if (together) return;
  for (const fact of facts) {
    const node = nodeOf(fact);
    if (node !== undefined && !node.online) unpackFact(working, fact, node);
  }
}

function unpackFact(working: WorkingSet, fact: ResourceStateOnNode, node: SchedulerNode): void {
  const resource = findResourceByHistoryName(working, fact.resource, node) ??
    addOrphan(working, fact);
  if (fact.resource !== resource.id && fact.resource !== resource.baseId) {
    resource.recordedAs = fact.resource;
  }
  noteFact(resource, fact, node);
  const before = resource.role;
  resource.role = fact.role;
  noteNextRole(resource, fact);
  if (fact.blocked) blockActionsOnResource(resource);
  if (fact.shutdownLock === "held") resource.lockedTo = node;
  else if (fact.shutdownLock === "expired") {
    findOrCreateResourceAction(working, { resource, node, task: "lrm_delete", optional: false });
  }
  if (fact.pending !== null) notePending(resource, fact.pending, node);
  for (const { node: banned, why, instance = false, whole = false } of fact.bans) {
    if (whole) banWhole(working, banTargetOf(resource), why);
    else ban(working, instance ? resource : banTargetOf(resource), banned, why);
  }
  if (fact.migrating !== undefined) noteMigration(working, resource, fact.migrating, node);
  noteRecurring(working, resource, fact, node);
  applyResourceState(working, resource, fact, node);
  const wanted = roleForcedByTargetRole(resource.meta, resource.parent);
  if (wanted !== null) {
    if (resource.nextRole === "unknown" || roleRank(wanted) < roleRank(resource.nextRole)) {
      resource.nextRole = wanted;
      resource.nextRoleBecause = "target-role";
    }
  }
  if (roleRank(before) > roleRank(resource.role)) resource.role = before;
}

/**
 * Creates an action for each recurring operation, such as a monitor, that is already set up on the
 * node. The action is optional, so it is not executed by default.
 */
function noteRecurring(
  working: WorkingSet,
  resource: Primitive,
  fact: ResourceStateOnNode,
  node: SchedulerNode,
): void {
  if (!node.online) return;
  for (const { name: task, interval, underWay } of fact.recurring) {
    if (!underWay) {
      findOrCreateResourceAction(working, { resource, node, task, interval, optional: true });
    }
  }
}

/**
 * Stores the resource's state on a node. If a state is already stored for that node, the two are
 * merged. This happens if a clone instance has operation histories under two instance numbers.
 */
function noteFact(resource: Primitive, fact: ResourceStateOnNode, node: SchedulerNode): void {
  const known = resource.facts.get(node.index);
  resource.facts.set(
    node.index,
    known === undefined ? fact : {
      ...fact,
      definition: strictest(known.definition, fact.definition),
      recurring: [...known.recurring, ...fact.recurring],
      clearFailures: known.clearFailures ?? fact.clearFailures,
    },
  );
}

function strictest(
  one: ResourceStateOnNode["definition"],
  other: ResourceStateOnNode["definition"],
): ResourceStateOnNode["definition"] {
  if (one === "restart" || other === "restart") return "restart";
  return one === "same" ? other : one;
}

/**
 * Adds an orphaned resource: a resource that has an operation history but is no longer configured.
 * Source: Pacemaker's process_orphan_resource.
 */
function addOrphan(
  working: WorkingSet,
  { resource: recorded, agent }: ResourceStateOnNode,
): Primitive {
  const input = {
    kind: "primitive",
    id: recorded,
    meta: {},
    defaults: working.input.defaultsOf?.(agent) ?? {},
    agent,
    operations: [],
    operationDefaults: () => ({}),
    utilization: new Map(),
    params: new Map(),
  } as const;
  const orphan = unpackPrimitive(working, input, null);
  orphan.orphan = true;
  working.resources.push(orphan);
  if (!working.input.options.stopOrphanResources) {
    orphan.managed = false;
  } else {
    addScoreOnAllNodes(orphan, working.nodes, -INFINITY, "no longer configured");
  }
  return orphan;
}

function notePending(resource: Primitive, task: string, node: SchedulerNode): void {
  if (task === "start") resource.startPending = true;
  if (resource.pendingTask !== null || task === "probe") return;
  resource.pendingTask = task;
  resource.pendingNode = node;
}

/**
 * Applies the role that a failure on this node forces on the resource, such as stopped. If a later
 * successful operation has cleared a failure, the next role is first reset to unknown.
 */
function noteNextRole(resource: Primitive, fact: ResourceStateOnNode): void {
  if (fact.nextRoleCleared) {
    resource.nextRole = "unknown";
    resource.nextRoleBecause = null;
  }
  if (fact.nextRole === null || roleRank(fact.nextRole) <= roleRank(resource.nextRole)) return;
  resource.nextRole = fact.nextRole;
  resource.nextRoleBecause = "failure";
}

/**
 * Records an incomplete live migration of the resource. The resource may then be active on another
 * node too, or need a stop there.
 */
function noteMigration(
  working: WorkingSet,
  resource: Primitive,
  { alsoOn, partial, dangling, failed, stopOn }: LiveMigrationState,
  node: SchedulerNode,
): void {
  const named = (name: string | undefined) =>
    name === undefined ? undefined : working.nodeByName.get(name);
  if (dangling) resource.danglingMigrations.unshift(node);
  const other = named(alsoOn);
  if (other !== undefined) recordResourceActiveOnNode(working, resource, other);
  const source = named(partial?.source);
  const target = named(partial?.target);
  if (source !== undefined && target !== undefined) resource.partialMigration = { source, target };
  if (failed) resource.failed = resource.stopping = true;
  const stopping = named(stopOn);
  if (stopping !== undefined) {
    findOrCreateResourceAction(working, {
      resource,
      node: stopping,
      task: "stop",
      optional: false,
    });
  }
}

/**
 * Bans a resource after an agent error that a retry cannot fix. The ban applies to the node `name`,
 * or to all nodes if `name` is null.
 */
function ban(working: WorkingSet, whole: Resource, name: string | null, why: string): void {
  if (name === null) return addScoreOnAllNodes(whole, working.nodes, -INFINITY, why);
  const node = working.nodeByName.get(name);
  if (node !== undefined) addNodeScore(whole, node, -INFINITY, why);
}

/**
 * Sets a resource's score to -INFINITY on all nodes. The scores of its group members or clone
 * instances are not changed here.
 */
function banWhole({ nodes }: WorkingSet, { allowed, parts }: Resource, why: string): void {
  allowed.scores.fill(-INFINITY);
  for (const { name: node } of nodes) parts?.push({ node, name: why, score: -INFINITY });
}

/**
 * Returns the resource to ban when this primitive must be banned. For an instance of an anonymous
 * clone, that is the whole clone. For any other primitive, it is the primitive itself.
 */
function banTargetOf(resource: Primitive) {
  const top = topLevelResourceOf(resource);
  return top.kind === "clone" && !top.unique ? top : resource;
}

/** Records the resource's state on the node, and applies the reaction to any failure. */
function applyResourceState(
  working: WorkingSet,
  resource: Primitive,
  fact: ResourceStateOnNode,
  node: SchedulerNode,
): void {
  if (resource.role !== "unknown") resource.known[node.index] = 1;
  noteUnreachable(working, resource, node);
  // Ignore the on-fail policy on an unclean node. Fencing will resolve all failures on that node,
  // and the resource may then start again.
  const reaction = node.unclean ? "ignore" : fact.reaction ?? "ignore";
  applyOnFail(working, resource, reaction, node);
  if (roleRank(resource.role) > roleRank("stopped")) {
    recordResourceActiveOnNode(working, resource, node);
    if (reaction === "demote" || reaction === "block") resource.failed = true;
    else if (reaction !== "ignore") resource.failed = resource.stopping = true;
  } else if (resource.recordedAs !== null && resource.recordedAs.includes(":")) {
    // This clone instance is stopped, so it no longer needs its instance name from the operation
    // history, such as `db:1`.
    resource.recordedAs = null;
  } else {
    for (const action of resource.actions) {
      if (action.task === "stop" && action.node === node) action.optional = true;
    }
  }
  if (fact.failureIgnored) resource.failureIgnored = true;
  const { partialMigration: moving } = resource;
  if (resource.role === "stopped" && moving?.source === node && resource.runningOn.length > 0) {
    resource.role = "started";
  }
}

/**
 * Schedules fencing of an offline node on which the resource was last seen active. Only fencing can
 * prove that the resource has stopped there.
 */
function noteUnreachable(working: WorkingSet, resource: Primitive, node: SchedulerNode): void {
  if (roleRank(resource.role) <= roleRank("stopped") || node.online || node.maintenance) return;
  if (!resource.managed || !working.input.options.fencingEnabled) return;
  markUncleanAndScheduleFencing(working, node, `${resource.id} is thought to be active there`);
}

/** Applies the on-fail policy. */
function applyOnFail(
  working: WorkingSet,
  resource: Primitive,
  reaction: SchedulerOnFailPolicy,
  node: SchedulerNode,
): void {
  const active = roleRank(resource.role) > roleRank("stopped");
  switch (reaction) {
    case "ignore":
      return;
    case "demote":
      resource.failed = true;
      findOrCreateResourceAction(working, { resource, node, task: "demote", optional: false });
      return;
    case "fence":
      return markUncleanAndScheduleFencing(working, node, `${resource.id} failed there`);
    case "standby":
      node.standby = node.standbyOnFail = true;
      return;
    case "block":
      return blockActionsOnResource(resource);
    case "ban":
      return addNodeScore(
        resource,
        node,
        -INFINITY,
        `${stripInstanceSuffix(resource.id)} failed there`,
      );
    case "stop":
      resource.nextRole = "stopped";
      resource.nextRoleBecause = "on-fail = stop";
      return;
    case "restart-container": {
      resource.failed = resource.stopping = true;
      const container = working.byId.get(resource.input.container ?? "") ?? resource;
      findOrCreateResourceAction(working, {
        resource: container,
        node,
        task: "stop",
        optional: false,
      });
      return;
    }
    case "restart":
    case "recover":
      if (!active) return;
      resource.failed = resource.stopping = true;
      findOrCreateResourceAction(working, { resource, node, task: "stop", optional: false });
  }
}
