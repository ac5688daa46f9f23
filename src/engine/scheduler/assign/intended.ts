/**
 * Keeps a resource on the target node that an earlier plan chose for it, even if another node now
 * scores higher. Pacemaker has no equivalent.
 */
import { isEligibleNode, type NodeAssignmentScratchState } from "./assignment.ts";
import {
  type ChildResource,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  soleNodeOfResource,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import type { PreviousPlanTargetNodes } from "../input.ts";

/**
 * Picks one of the nodes that an earlier plan chose for the resource. It takes the first eligible
 * node in `preferences`, or else the eligible node with the best score.
 *
 * @returns the node, null or undefined. Null means that the resource must stay stopped, because it
 * would use capacity that moving resources need. Undefined means that the caller should choose a
 * node by score as usual.
 */
export function chooseNodeFromEarlierPlan(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  preferences: readonly (SchedulerNode | null)[],
): SchedulerNode | null | undefined {
  const wanted = intendedOf(a.working, resource)?.nodes;
  if (wanted === undefined) return undefined;
  const { allowed } = resource;
  const fit = a.working.nodes.filter((node) =>
    wanted.has(node.name) && isEligibleNode(a, allowed, node)
  );
  const first = preferences.find((node) => node !== null && fit.includes(node));
  if (first !== undefined) return first;
  const scoreOf = ({ index }: SchedulerNode) => allowed.scores[index] as number;
  const best = fit.reduce<SchedulerNode | null>(
    (best, node) => best === null || scoreOf(node) > scoreOf(best) ? node : best,
    null,
  );
  const isToBeOff = wanted.size === 0 || resource.runningOn.length === 0;
  return best === null && !isToBeOff ? undefined : best;
}

/**
 * True if an earlier plan chose this instance's assigned node for the clone's promotion, and the
 * instance can still be promoted.
 */
export function isPromotedInEarlierPlan(working: WorkingSet, instance: ChildResource): boolean {
  const place = soleNodeOfResource(instance, "next");
  return place !== null && instance.sortIndex >= 0 &&
    intendedOf(working, instance)?.promoted.has(place.name) === true;
}

function intendedOf(
  { input }: WorkingSet,
  resource: ChildResource,
): PreviousPlanTargetNodes | undefined {
  const [first] = primitivesOf(resource);
  return input.intended?.get(first?.id ?? "") ??
    input.intended?.get(topLevelResourceOf(resource).id);
}
