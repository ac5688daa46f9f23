/**
 * Whether the plans after this one would undo it. Scores that depend on where other resources run can
 * make each node look better from the other one. Then a resource that runs well would move for ever; it
 * stays where it is instead.
 */
import type { Obstacle } from "../../input.ts";
import type { Action, Transition } from "../../transition_plan.ts";
import { carriedOut, isIdle, placesOf, servicesOn } from "../prediction/state_after_plan.ts";
import { instancesIn } from "../input/configured_input.ts";
import { isActive, statusOn } from "../input/resource_status.ts";
import type { ScheduleInput, Target } from "../input/schedule_input.ts";

/** After so many plans in a row a cluster counts as one that does not come to rest. */
const MAX_PLANS = 6;

type PlanInStages = (input: ScheduleInput) => Generator<void, Transition>;

/** Units that the plan moves, and that are to stay since it would not last; empty: the plan is fine. */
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
  // A move after which more runs is worth it where it can be held: that cannot go on for ever.
  const isMore = servicesIn(then) > servicesIn(now);
  if (isMore && isIdle(yield* planOf({ ...then, targets: placesOf(plan.actions, then) }))) {
    return [];
  }
  return placesOf(moves, now);
}

/**
 * Starts and promotions that the next plan would undo, and the one after it do again. Pacemaker starts a
 * resource that comes after a promotion though no instance can be promoted, and then stops it.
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

/** Whether plans, each carried out whole, come to one with nothing to do. */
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

/** Only units that are tied to each other, or share room, can make each other move for ever. */
const isTied = ({ config }: ScheduleInput): boolean =>
  config.clones.length + config.colocations.length + config.colocationSets.length > 0 ||
  config.options.placementStrategy !== "default";

/** Whether the action stops or demotes a resource that runs well. */
function isMove({ kind, resource, node: name }: Action, { nodes }: ScheduleInput): boolean {
  if (kind !== "stop" && kind !== "demote" && kind !== "migrate_to") return false;
  const node = nodes.find((one) => one.name === name);
  if (node?.standing !== "online") return false;
  const status = statusOn(node, { id: resource });
  return isActive(status) && status.state !== "failed" && status.state !== "stopFailed";
}
