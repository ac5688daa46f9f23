/**
 * Predicts the daemon's complete plan, for `hb simulate`, `hb explain` and `hb check --against`.
 *
 * The real daemon plans only up to the next probe, fencing or running operation, and continues when
 * the result arrives. The prediction assumes the results instead: a probe finds its resource
 * stopped, and the rest succeeds. The daemon's own planner still computes the actions and their
 * order.
 */
import { type ClusterNodeState, isMember, STOPPED_RESOURCE_REPORT } from "../../../../model/mod.ts";
import { solve } from "../../solve.ts";
import type { Schedule } from "../../terms.ts";
import { configuredInstancesOf } from "../input/configured_input.ts";
import { problemOf } from "../input/problem_of.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { doesNodeConfigLackResource } from "../rules/other_config.ts";
import { actionsOf } from "../schedule.ts";
import { assumePendingHealthChecksPass } from "./pending_checks.ts";
import { predictClusterStateAfterActions } from "./state_after_plan.ts";

export interface PlanForecast {
  readonly schedule: Schedule;
  /** The cluster after all actions have succeeded. */
  readonly outcome: ScheduleInput;
}

export function forecastPlan(input: ScheduleInput): PlanForecast {
  // The daemon plans again after fencing, and the fenced instances are then gone.
  const solved = (state: ScheduleInput): Schedule =>
    solve({ ...problemOf(state), isSimulation: true, notifiesFencing: false });
  const probed = afterProbes(input);
  const first = solved(probed);
  const checked = assumePendingHealthChecksPass(actionsOf(first), probed);
  const [state, schedule] = checked === null ? [probed, first] : [checked, solved(checked)];
  const nodes = state.nodes.map((node) =>
    schedule.fences.some(({ host }) => host.name === node.name) ? poweredOff(node) : node
  );
  const outcome = predictClusterStateAfterActions(actionsOf(schedule), { ...state, nodes });
  return { schedule, outcome };
}

/**
 * Adds the state "stopped" for each resource that has no reported state on a node, as if a probe
 * had run. Such gaps occur only for simulated nodes and resources. A state that a node reported as
 * "unknown" is not changed.
 */
function afterProbes(input: ScheduleInput): ScheduleInput {
  const ids = configuredInstancesOf(input.config).map(({ resource }) => resource.id);
  const isUnprobed = (node: ClusterNodeState): boolean =>
    isMember(node) && node.standing !== "witness" && node.resources !== null &&
    ids.some((id) => node.resources?.[id] === undefined && !doesNodeConfigLackResource(node, id));
  if (!input.nodes.some(isUnprobed)) return input;
  const stopped = Object.fromEntries(ids.map((id) => [id, STOPPED_RESOURCE_REPORT]));
  const nodes = input.nodes.map((node) =>
    isUnprobed(node) ? { ...node, resources: { ...stopped, ...node.resources } } : node
  );
  return { ...input, nodes };
}

const poweredOff = (node: ClusterNodeState): ClusterNodeState => ({
  ...node,
  standing: "offline",
  unclean: null,
  resources: {},
  ordered: {},
});
