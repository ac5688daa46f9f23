/**
 * Chooses which instances of a promotable clone to promote, after all instances are assigned.
 * Source: pcmk__set_instance_roles.
 */
import { type NodeAssignmentScratchState, replaceNodeScores } from "./assignment.ts";
import {
  addScoreOnAllNodes,
  childrenOf,
  type ChildResource,
  type Clone,
  highestRoleOf,
  type LocationConstraintScores,
  type Resource,
  roleRank,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  soleNodeOfResource,
} from "../state/mod.ts";
import { recordPromotionScoreLine } from "./score_lines.ts";
import { instancePromotionScoreOn } from "./promotion_score.ts";
import { addScores, INFINITY, type ResourceRole } from "../../../model/mod.ts";
import { applyColocationScores } from "./apply_colocation.ts";
import { isTicketGranted } from "./tickets.ts";
import { sortCloneInstances } from "./instance_order.ts";
import { isPromotedInEarlierPlan } from "./intended.ts";
import { promotionRanks } from "./ranking.ts";
import { mergeColocationScores } from "./colocated_scores.ts";
import { dependentInfluencesPrimary } from "./new_colocation.ts";

export function chooseInstanceRoles(a: NodeAssignmentScratchState, clone: Clone): void {
  const promoted = new Int32Array(a.working.nodes.length);
  clone.allowed.counts = null;
  for (const instance of clone.children) setPromotionPriority(a, clone, instance);
  sortByPromotionPriority(a, clone);
  let count = 0;
  for (const instance of clone.children) {
    recordPromotionScoreLine(a, instance, soleNodeOfResource(instance, "next"), instance.sortIndex);
    const node = promotionNode(a, clone, instance, promoted, count);
    if (node === null) {
      leaveUnpromoted(instance, whyUnpromoted(a, instance));
      continue;
    }
    promoted[node.index] = (promoted[node.index] as number) + 1;
    count += 1;
    promote(instance);
  }
}

/**
 * Computes an instance's promotion priority from its promotion score and the constraints on the
 * promoted role, and stores it in `priority`.
 */
function setPromotionPriority(
  a: NodeAssignmentScratchState,
  clone: Clone,
  instance: ChildResource,
): void {
  if (highestRoleOf(instance, "now") === "started") startUnpromoted(instance);
  const place = soleNodeOfResource(instance, "next");
  if (place === null) return;
  const wanted = highestRoleOf(instance, "next");
  switch (wanted) {
    case "started":
    case "unknown": {
      // Without a score, an instance is promoted only if a constraint raises its priority. Unlike
      // in Pacemaker, no constraint outweighs a negative score, which marks outdated data.
      const score = instancePromotionScoreOn(a.working, instance, place);
      const isExcluded = score !== null && score < 0 && a.working.input.flaws !== undefined;
      instance.priority = isExcluded ? -INFINITY : score ?? -1;
      break;
    }
    case "unpromoted":
    case "stopped":
      instance.priority = -INFINITY;
      break;
    case "promoted":
  }
  addPromotedLocations(instance, instance.locations, place);
  addPromotedLocations(instance, clone.locations.filter((one) => !one.aim), place);
  for (const colocation of [...instance.thisWith]) {
    applyColocationScores(a, instance, colocation.primary, colocation);
  }
  if (instance.priority >= 0) {
    addPromotedLocations(instance, clone.locations.filter((one) => one.aim), place);
  }
  instance.sortIndex = wanted === "promoted" ? INFINITY : instance.priority;
}

/**
 * Changes the role `started` to `unpromoted`, which is its equivalent for an instance of a
 * promotable clone.
 */
function startUnpromoted(resource: Resource): void {
  if (resource.role === "started") resource.role = "unpromoted";
  for (const child of childrenOf(resource)) startUnpromoted(child);
}

function addPromotedLocations(
  instance: ChildResource,
  locations: readonly LocationConstraintScores[],
  place: SchedulerNode,
): void {
  for (let index = locations.length - 1; index >= 0; index -= 1) {
    const { role, scores } = locations[index] as LocationConstraintScores;
    const score = role === "promoted" ? scores.get(place.index) : undefined;
    if (score !== undefined) instance.priority = addScores(instance.priority, score);
  }
}

/**
 * Sorts the instances by promotion priority, highest first, after applying the colocations of the
 * promoted role. Source: sort_promotable_instances.
 */
function sortByPromotionPriority(a: NodeAssignmentScratchState, clone: Clone): void {
  if (a.ranked.has(clone)) return;
  a.ranked.add(clone);
  a.merging[clone.index] = 1;
  addPrioritiesToNodeScores(clone);
  applyPromotedColocations(a, clone);
  for (const { constraint, state } of clone.tickets) {
    if (constraint.role === "promoted" && !isTicketGranted(state)) {
      addScoreOnAllNodes(clone, a.working.nodes, -INFINITY, `ticket ${constraint.ticket}`);
    }
  }
  for (const instance of clone.children) setSortIndexFromNodeScore(clone, instance);
  const ranks = promotionRanks(a.working, clone);
  sortCloneInstances(
    a,
    clone.children,
    (one, other) =>
      Number(isPromotedInEarlierPlan(a.working, other)) -
        Number(isPromotedInEarlierPlan(a.working, one)) ||
      (ranks.get(one) ?? 0) - (ranks.get(other) ?? 0) ||
      other.sortIndex - one.sortIndex ||
      roleRank(highestRoleOf(other, "now")) - roleRank(highestRoleOf(one, "now")),
  );
  a.merging[clone.index] = 0;
}

function addPrioritiesToNodeScores({ children, allowed: { scores } }: Clone): void {
  for (const instance of children) {
    const place = soleNodeOfResource(instance, "next");
    if (instance.sortIndex < 0 || place === null) continue;
    const old = scores[place.index] as number;
    if (old !== SCORE_NOT_ALLOWED) scores[place.index] = addScores(instance.sortIndex, old);
  }
}

function applyPromotedColocations(a: NodeAssignmentScratchState, clone: Clone): void {
  for (const colocation of [...clone.thisWith]) {
    if (colocation.dependentRole !== "promoted") continue;
    const revertible = colocation.score < INFINITY;
    const { scores } = clone.allowed;
    replaceNodeScores(
      clone,
      mergeColocationScores(a, "primary", colocation, scores, { revertible }),
    );
  }
  for (const colocation of [...clone.withThis]) {
    if (colocation.primaryRole !== "promoted" || !dependentInfluencesPrimary(colocation)) continue;
    const { scores } = clone.allowed;
    replaceNodeScores(
      clone,
      mergeColocationScores(a, "dependent", colocation, scores, { revertible: true }),
    );
  }
}

function setSortIndexFromNodeScore(clone: Clone, instance: ChildResource): void {
  const place = soleNodeOfResource(instance, "next");
  if (!instance.managed && instance.nextRole === "promoted") {
    instance.sortIndex = INFINITY;
  } else if (place !== null && instance.sortIndex >= 0) {
    const score = clone.allowed.scores[place.index] as number;
    if (score !== SCORE_NOT_ALLOWED) instance.sortIndex = score;
  }
}

/**
 * Returns the node on which to promote the instance, or null if it stays unpromoted. Source:
 * node_to_be_promoted_on.
 */
function promotionNode(
  { working, usable }: NodeAssignmentScratchState,
  clone: Clone,
  instance: ChildResource,
  promoted: Int32Array,
  count: number,
): SchedulerNode | null {
  if (instance.sortIndex < 0) return null;
  if (count >= clone.meta.promotedMax && clone.managed) return null;
  const place = eligiblePromotionNode(usable, clone, instance, promoted);
  const frozen = !working.quorum && working.input.options.noQuorumPolicy === "freeze";
  return frozen && roleRank(instance.role) < roleRank("promoted") ? null : place;
}

/**
 * Returns the node that is assigned to a clone instance, if the instance may be promoted on that
 * node. Otherwise returns null. A group may be promoted only if all its members may.
 */
function eligiblePromotionNode(
  usable: Uint8Array,
  clone: Clone,
  resource: ChildResource,
  promoted: Int32Array,
): SchedulerNode | null {
  for (const child of childrenOf(resource)) {
    if (eligiblePromotionNode(usable, clone, child, promoted) === null) return null;
  }
  const place = soleNodeOfResource(resource, "next");
  if (place === null) return null;
  if (!resource.managed) {
    if (highestRoleOf(resource, "now") !== "promoted") return null;
  } else if (resource.priority < 0 || usable[place.index] === 0) {
    return null;
  }
  if (clone.allowed.scores[place.index] === SCORE_NOT_ALLOWED) return null;
  const full = (promoted[place.index] as number) >= clone.meta.promotedNodeMax;
  return full && resource.managed ? null : place;
}

function whyUnpromoted({ working }: NodeAssignmentScratchState, instance: ChildResource): string {
  const place = soleNodeOfResource(instance, "next");
  return place !== null && instancePromotionScoreOn(working, instance, place) === null
    ? `no promotion score has been set on ${place.name}; check the agent's messages in the log`
    : "is not chosen for promotion";
}

function leaveUnpromoted(resource: Resource, reason: string): void {
  const active = hasAssignedNode(resource);
  resource.nextRole = active ? "unpromoted" : "stopped";
  resource.nextRoleBecause ??= active ? reason : "no node can run it";
  for (const child of childrenOf(resource)) leaveUnpromoted(child, reason);
}

const hasAssignedNode = (resource: Resource): boolean =>
  resource.kind === "primitive"
    ? resource.assignedTo !== null
    : resource.children.some(hasAssignedNode);

function promote(resource: Resource): void {
  if (resource.nextRole === "unknown") {
    resource.nextRole = "promoted" satisfies ResourceRole;
    resource.nextRoleBecause = "is chosen for promotion";
  }
  for (const child of childrenOf(resource)) promote(child);
}
