/**
 * Computes the part of each resource's node scores that does not depend on other resources, such as
 * location constraints and stickiness. Source: Pacemaker's apply_node_criteria.
 */
import {
  addNodeScore,
  childrenOf,
  effectiveFailcount,
  enclosingCloneOf,
  type Primitive,
  type Resource,
  resourceDiscoveryOf,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addNodeHealthLocations,
  applyLocationScores,
  unpackLocationConstraints,
} from "./locations.ts";
import { colocateGroupMembers, unpackColocations } from "./colocations.ts";
import { unpackTicketConstraints } from "./tickets.ts";
import { addScores, formatScore, INFINITY } from "../../../model/mod.ts";
import { findOrCreateResourceAction } from "../graph/mod.ts";

/** Attaches node health, location, colocation and ticket constraints to the resources. */
export function unpackPlacementConstraints(working: WorkingSet): void {
  addNodeHealthLocations(working);
  unpackLocationConstraints(working);
  unpackColocations(working);
  unpackTicketConstraints(working);
  colocateGroupMembers(working);
}

/**
 * Adjusts each resource's node scores for everything except colocations: shutdown locks, location
 * constraints, stickiness, fail counts and `resource-discovery`.
 */
export function applyNonColocationNodeScores(working: WorkingSet): void {
  applyShutdownLocks(working);
  applyLocationScores(working);
  for (const resource of working.byId.values()) {
    if (resource.kind === "primitive") applyStickiness(resource);
  }
  if (working.input.failures.length > 0) banAfterFailures(working);
  for (const resource of working.byId.values()) {
    if (resourceDiscoveryOf(resource)?.exclusive && resource.parent === null) {
      banUndiscovered(working, resource);
    }
  }
}

/**
 * Adds a resource's stickiness to its score on its current node. This applies only if the resource
 * is managed, runs on exactly one node, and is allowed there.
 */
function applyStickiness(resource: Primitive): void {
  const { managed, stickiness, runningOn, allowed } = resource;
  const [node] = runningOn;
  if (!managed || stickiness < 1 || node === undefined || runningOn.length > 1) return;
  if (allowed.scores[node.index] === SCORE_NOT_ALLOWED) return;
  addNodeScore(resource, node, stickiness, "stickiness");
}

/**
 * Bans nodes on which the fail count has reached migration-threshold. Failures of resources inside
 * a container also count for the container. Source: pcmk__threshold_reached.
 */
function banAfterFailures(working: WorkingSet): void {
  const primitives = [...working.byId.values()].filter((one) => one.kind === "primitive");
  const inside = Map.groupBy(primitives, ({ input }) => input.container);
  for (const resource of primitives) {
    if (resource.failureIgnored) continue;
    const threshold = resource.meta.migrationThreshold;
    if (threshold === 0) continue;
    for (const node of working.nodes) {
      if (willClearFailcount(resource, node)) continue;
      const failures = [resource, ...inside.get(resource.id) ?? []]
        .reduce((sum, one) => addScores(sum, effectiveFailcount(working, one, node)), 0);
      if (failures <= 0 || failures < threshold) continue;
      const banned = resource.unique ? resource : topLevelResourceOf(resource);
      const name = `fail count ${formatScore(failures)}, migration threshold ${
        formatScore(threshold)
      }`;
      addNodeScore(banned, node, -INFINITY, name);
    }
  }
}

const willClearFailcount = ({ actions }: Primitive, node: SchedulerNode): boolean =>
  actions.some((action) => action.task === "clear_failcount" && action.node === node);

/**
 * Implements `resource-discovery=exclusive`: bans the resource from every node that no location
 * constraint with that option names.
 */
function banUndiscovered(working: WorkingSet, resource: Resource): void {
  for (const child of childrenOf(resource)) banUndiscovered(working, child);
  const modes = resourceDiscoveryOf(resource)?.modes;
  const { scores } = resource.allowed;
  for (const { index, name } of working.nodes) {
    if (scores[index] === SCORE_NOT_ALLOWED || modes?.get(index) === "exclusive") continue;
    scores[index] = -INFINITY;
    resource.parts?.push({ node: name, name: "resource-discovery", score: -INFINITY });
  }
}

/**
 * Locks a resource to its node during a clean shutdown, so that it does not start elsewhere. Clones
 * and fence devices are exempt. Source: Pacemaker Explained, `shutdown-lock`.
 */
function applyShutdownLocks(working: WorkingSet): void {
  if (working.input.options.shutdownLock === null) return;
  for (const resource of working.byId.values()) {
    if (resource.kind !== "primitive" || enclosingCloneOf(resource) !== null) continue;
    if (resource.input.agent.class === "stonith") continue;
    updateShutdownLock(working, resource);
    if (resource.lockedTo === null) continue;
    for (const node of working.nodes) {
      if (node !== resource.lockedTo) addNodeScore(resource, node, -INFINITY, "shutdown-lock");
    }
  }
}

/**
 * Updates the shutdown lock of an active resource. An existing lock is cleared, because the
 * resource is running again. If there is no lock and the resource's only node is shutting down
 * cleanly, the resource is locked to that node.
 */
function updateShutdownLock(working: WorkingSet, resource: Primitive): void {
  const { lockedTo, runningOn } = resource;
  const [node] = runningOn;
  if (node === undefined) return;
  if (lockedTo !== null) {
    findOrCreateResourceAction(working, {
      resource,
      node: lockedTo,
      task: "lrm_delete",
      optional: false,
    });
    resource.lockedTo = null;
  } else if (runningOn.length === 1 && node.shutdown && !node.unclean) {
    resource.lockedTo = node;
  }
}
