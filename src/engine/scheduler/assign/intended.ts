/**
 * Keeps a resource on the target that an earlier plan chose, even if another node now scores
 * higher. Only a running hb cluster has targets; Pacemaker has no equivalent.
 */
import { type Assignment, isFit } from "./assignment.ts";
import {
  type Instance,
  placeOf,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  topOf,
  type WorkingSet,
} from "../state/mod.ts";
import type { Intended } from "../input.ts";

/**
 * Returns the first node in `preferences` that is an eligible target, or else the best eligible
 * target. Returns null if the resource must stay stopped, because it would use capacity that moving
 * resources need. Returns undefined if normal assignment applies.
 */
export function intendedNode(
  a: Assignment,
  resource: Primitive,
  rather: readonly (SchedulerNode | null)[],
): SchedulerNode | null | undefined {
  const wanted = intendedOf(a.working, resource)?.nodes;
  if (wanted === undefined) return undefined;
  const { allowed } = resource;
  const fit = a.working.nodes.filter((node) => wanted.has(node.name) && isFit(a, allowed, node));
  const first = rather.find((node) => node !== null && fit.includes(node));
  if (first !== undefined) return first;
  const scoreOf = ({ index }: SchedulerNode) => allowed.scores[index] as number;
  const best = fit.reduce<SchedulerNode | null>(
    (best, node) => best === null || scoreOf(node) > scoreOf(best) ? node : best,
    null,
  );
  const isToBeOff = wanted.size === 0 || resource.runningOn.length === 0;
  return best === null && !isToBeOff ? undefined : best;
}

/** Whether the instance is eligible for promotion and its assigned node is a promotion target. */
export function isIntendedPromotion(working: WorkingSet, instance: Instance): boolean {
  const place = placeOf(instance, "next");
  return place !== null && instance.sortIndex >= 0 &&
    intendedOf(working, instance)?.promoted.has(place.name) === true;
}

function intendedOf({ input }: WorkingSet, resource: Instance): Intended | undefined {
  const [first] = primitivesOf(resource);
  return input.intended?.get(first?.id ?? "") ?? input.intended?.get(topOf(resource).id);
}
