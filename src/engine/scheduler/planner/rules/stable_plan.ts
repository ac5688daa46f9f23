/**
 * Detects plans that later plans would undo.
 *
 * A resource's node scores can depend on where other resources run, so each move can make another
 * node the best. A healthy resource could then move forever. The planner prevents this by keeping
 * the resource on its current node.
 */
import type { BlockedResourceAction } from "../../input.ts";
import type { PlannedAction, TransitionPlan } from "../../transition_plan.ts";
import {
  currentNodesOfAffectedUnits,
  planChangesNothing,
  predictClusterStateAfterActions,
  runningResourceCountOn,
} from "../prediction/state_after_plan.ts";
import { configuredInstancesOf } from "../input/configured_input.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput, UnitTargetNodes } from "../input/schedule_input.ts";

/** A cluster that is not idle after this many consecutive plans is considered not to converge. */
const MAX_PLANS = 6;

type PlanInStages = (input: ScheduleInput) => Generator<void, TransitionPlan>;

/**
 * Detects a plan whose moves would begin an endless series of moves. Returns the placements that
 * prevent this, by keeping the affected resources on their current nodes. Returns an empty list if
 * the plan is safe.
 */
export function* findPlacementsToStopMoveLoop(
  plan: TransitionPlan,
  input: ScheduleInput,
  planOf: PlanInStages,
): Generator<void, readonly UnitTargetNodes[]> {
  if (
    !hasInterdependentUnits(input) || plan.fences.length > 0 || Object.keys(input.kept).length > 0
  ) return [];
  const moves = plan.actions.filter((action) => isMove(action, input));
  if (moves.length === 0) return [];
  const untargeted = { ...input, targets: [] };
  const now = predictClusterStateAfterActions([], untargeted);
  const then = predictClusterStateAfterActions(plan.actions, untargeted);
  if (yield* converges(then, planOf)) return [];
  yield;
  // The simulated plans never reach a stable state. Allow the moves anyway if both of these hold:
  // - More resources run after the moves.
  // - No further action is needed if the moved resources stay on their new nodes.
  //
  // Such moves cannot repeat forever, because the number of running resources is limited.
  const isMore = servicesIn(then) > servicesIn(now);
  if (
    isMore &&
    planChangesNothing(
      yield* planOf({ ...then, targets: currentNodesOfAffectedUnits(plan.actions, then) }),
    )
  ) {
    return [];
  }
  return currentNodesOfAffectedUnits(moves, now);
}

/**
 * Finds starts and promotions that would cause an endless cycle, in which the next plan undoes
 * them. For example, suppose that a resource must start after a promotion, but no instance can be
 * promoted. Pacemaker starts the resource anyway, and then stops it.
 */
export function* findStartsUndoneByLaterPlans(
  { actions }: TransitionPlan,
  input: ScheduleInput,
  planOf: PlanInStages,
): Generator<void, readonly BlockedResourceAction[]> {
  const isAfterPromotion = input.config.orders.some(({ firstAction }) => firstAction === "promote");
  const gains = actions.filter(({ kind }) => kind === "start" || kind === "promote");
  if (!isAfterPromotion || gains.length === 0) return [];
  const then = predictClusterStateAfterActions(actions, { ...input, targets: [] });
  yield;
  const next = yield* planOf(then);
  const undone = gains.filter(({ kind, resource, node }) =>
    next.actions.some((one) =>
      one.resource === resource && one.node === node &&
      one.kind === (kind === "start" ? "stop" : "demote")
    )
  );
  if (undone.length === 0 || (yield* converges(then, planOf))) return [];
  return undone.map(({ kind, resource, node }) => ({
    resource,
    task: kind,
    node,
    reason: { kind: "undoneNext", resource, done: kind === "start" ? "stopped" : "demoted" },
    passing: false,
  }));
}

/**
 * Simulates executing one plan after another. Returns true if a plan with nothing to do is reached
 * within `MAX_PLANS` plans.
 */
function* converges(first: ScheduleInput, planOf: PlanInStages): Generator<void, boolean> {
  let state = first;
  for (let round = 0; round < MAX_PLANS; round += 1) {
    yield;
    const next = yield* planOf(state);
    if (planChangesNothing(next)) return true;
    state = predictClusterStateAfterActions(next.actions, state);
  }
  return false;
}

function servicesIn({ config, nodes }: ScheduleInput): number {
  const instances = configuredInstancesOf(config);
  return nodes.reduce((sum, node) => sum + runningResourceCountOn(node, instances), 0);
}

/**
 * Returns true if the placement of one resource can affect that of another, through clones,
 * colocations or shared node capacity. Only then can resources keep moving each other forever.
 */
const hasInterdependentUnits = ({ config }: ScheduleInput): boolean =>
  config.clones.length + config.colocations.length + config.colocationSets.length > 0 ||
  config.options.placementStrategy !== "default";

/** Whether the action stops, demotes or migrates a healthy resource. */
function isMove({ kind, resource, node: name }: PlannedAction, { nodes }: ScheduleInput): boolean {
  if (kind !== "stop" && kind !== "demote" && kind !== "migrate_to") return false;
  const node = nodes.find((one) => one.name === name);
  if (node?.standing !== "online") return false;
  const status = resourceStatusOn(node, { id: resource });
  return isActiveFailedOrChanging(status) && status.state !== "failed" &&
    status.state !== "stopFailed";
}
