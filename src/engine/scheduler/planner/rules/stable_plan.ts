/**
 * Detects plans that later plans would undo. Scores that depend on the placement of other resources
 * can make each of two nodes look better than the other in turn. A healthy resource would then move
 * forever, so it is pinned to its node instead.
 */
import type { Obstacle } from "../../input.ts";
import type { Action, Transition } from "../../transition_plan.ts";
import { carriedOut, isIdle, placesOf, servicesOn } from "../prediction/state_after_plan.ts";
import { instancesIn } from "../input/configured_input.ts";
import { isActive, statusOn } from "../input/resource_status.ts";
import type { ScheduleInput, Target } from "../input/schedule_input.ts";

/** A cluster that is not idle after this many consecutive plans is considered not to converge. */
const MAX_PLANS = 6;

type PlanInStages = (input: ScheduleInput) => Generator<void, Transition>;

/**
 * Returns targets that pin the plan's moving units to their current nodes, if the plans would not
 * converge. Empty if the plan may proceed.
 */
export function* targetsToStay(
  plan: Transition,
  input: ScheduleInput,
  planOf: PlanInStages,
): Generator<void, readonly Target[]> {
  if (!isTied(input) || plan.fences.length > 0 || Object.keys(input.kept).length > 0) return [];
  const moves = plan.actions.filter((action) => isMove(action, input));
  if (moves.length === 0) return [];
  const untargeted = { ...input, targets: [] };
  const now = carriedOut([], untargeted);
  const then = carriedOut(plan.actions, untargeted);
  if (yield* comesToRest(then, planOf)) return [];
  yield;
  // Allow a move that increases the number of running resources, if the result can be pinned. Such
  // moves cannot repeat forever.
  const isMore = servicesIn(then) > servicesIn(now);
  if (isMore && isIdle(yield* planOf({ ...then, targets: placesOf(plan.actions, then) }))) {
    return [];
  }
  return placesOf(moves, now);
}

/**
 * Finds starts and promotions that later plans would undo and repeat forever. For example,
 * Pacemaker starts a resource that is ordered after a promotion even if no instance can be
 * promoted, and then stops it.
 */
export function* shortLivedIn(
  { actions }: Transition,
  input: ScheduleInput,
  planOf: PlanInStages,
): Generator<void, readonly Obstacle[]> {
  const isAfterPromotion = input.config.orders.some(({ firstAction }) => firstAction === "promote");
  const gains = actions.filter(({ kind }) => kind === "start" || kind === "promote");
  if (!isAfterPromotion || gains.length === 0) return [];
  const then = carriedOut(actions, { ...input, targets: [] });
  yield;
  const next = yield* planOf(then);
  const undone = gains.filter(({ kind, resource, node }) =>
    next.actions.some((one) =>
      one.resource === resource && one.node === node &&
      one.kind === (kind === "start" ? "stop" : "demote")
    )
  );
  if (undone.length === 0 || (yield* comesToRest(then, planOf))) return [];
  return undone.map(({ kind, resource, node }) => ({
    resource,
    task: kind,
    node,
    reason: { kind: "undoneNext", resource, done: kind === "start" ? "stopped" : "demoted" },
    passing: false,
  }));
}

/** Whether executing successive plans completely leads to an idle plan within `MAX_PLANS`. */
function* comesToRest(first: ScheduleInput, planOf: PlanInStages): Generator<void, boolean> {
  let state = first;
  for (let round = 0; round < MAX_PLANS; round += 1) {
    yield;
    const next = yield* planOf(state);
    if (isIdle(next)) return true;
    state = carriedOut(next.actions, state);
  }
  return false;
}

function servicesIn({ config, nodes }: ScheduleInput): number {
  const instances = instancesIn(config);
  return nodes.reduce((sum, node) => sum + servicesOn(node, instances), 0);
}

/** Only clones, colocations and shared capacity can make units move each other forever. */
const isTied = ({ config }: ScheduleInput): boolean =>
  config.clones.length + config.colocations.length + config.colocationSets.length > 0 ||
  config.options.placementStrategy !== "default";

/** Whether the action stops, demotes or migrates a healthy resource. */
function isMove({ kind, resource, node: name }: Action, { nodes }: ScheduleInput): boolean {
  if (kind !== "stop" && kind !== "demote" && kind !== "migrate_to") return false;
  const node = nodes.find((one) => one.name === name);
  if (node?.standing !== "online") return false;
  const status = statusOn(node, { id: resource });
  return isActive(status) && status.state !== "failed" && status.state !== "stopFailed";
}
