/** Recognizes a failback in a plan. No later event could tell it from a move for a rule's score. */
import { stripInstanceSuffix } from "../../model/mod.ts";
import { failbackGroupsOf, failbacksOf, type PlannedAction } from "../scheduler/mod.ts";
import type { PlanWithInputClusterState } from "./planner.ts";

/** True if the action stops or demotes a resource only because it prefers another node. */
export function isFailbackAction(
  { kind, resource, because }: PlannedAction,
  plan: PlanWithInputClusterState | null,
): boolean {
  const isOutscored = (kind === "stop" && because.kind === "placed") ||
    (kind === "demote" && because.kind === "otherPromoted");
  if (plan === null || !isOutscored) return false;
  const { input, transition } = plan;
  const id = stripInstanceSuffix(resource);
  const unit = input.units.find(({ members }) => members.some((one) => one.id === id));
  const group = unit && failbackGroupsOf(input.config).get(unit.name);
  if (group === undefined || group.units.some(({ name }) => name in input.moves)) return false;
  const node = transition.placements.find((one) => one.unit === unit?.name)?.node;
  return failbacksOf(group, input).some(({ to, awaited }) => to === node && awaited === undefined);
}
