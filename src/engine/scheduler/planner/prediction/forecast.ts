/**
 * Predicts the daemon's complete plan, for `hb simulate`, `hb explain` and `hb check --against`.
 *
 * The real daemon plans only up to the next probe or fencing action, and continues when the result
 * arrives. The prediction assumes the results instead: fencing succeeds, and a probe finds its
 * resource stopped. The daemon's own planner still computes all resource actions and their order.
 */
import { type ClusterNodeState, isMember, STOPPED_RESOURCE_REPORT } from "../../../../model/mod.ts";
import type { SchedulerInput } from "../../input.ts";
import { runGeneratorToCompletion, runScheduler } from "../../run.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import type { PlannedFencing } from "../../transition_plan.ts";
import { unpackWorkingSet } from "../../unpack/mod.ts";
import { predictClusterStateAfterActions } from "./state_after_plan.ts";
import { configuredInstancesOf } from "../input/configured_input.ts";
import {
  type LiveClusterSchedulerInput,
  schedulerInputForLiveCluster,
  withProbesAndMonitors,
} from "../input/scheduler_input.ts";
import { assumePendingHealthChecksPass } from "../rules/pending_checks.ts";
import { prependFencingActionsToGraph, updateGraphToMatchPlan } from "../output/plan_graph.ts";
import { computeSafetyCheckedPlan } from "../schedule.ts";
import { doesNodeConfigLackResource, withReportsAdaptedToDcConfig } from "../rules/other_config.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export interface PlanForecast {
  /** The state before the plan. */
  readonly current: SchedulerInput;
  /** The plan as a graph, with the probes, fencing and monitors that crm_simulate would show. */
  readonly graph: WorkingSet;
  /** The cluster after all actions have succeeded. */
  readonly outcome: ScheduleInput;
}

export function forecastPlan(input: ScheduleInput): PlanForecast {
  let state = afterProbes(input);
  let plan = runGeneratorToCompletion(computeSafetyCheckedPlan(state));
  const fenced = new Map<string, PlannedFencing>();
  while (plan.fences.some(({ node }) => !fenced.has(node))) {
    for (const fence of plan.fences.toSorted((a, b) => Number(a.waits) - Number(b.waits))) {
      fenced.set(fence.node, fence);
    }
    const nodes = state.nodes.map((node) => fenced.has(node.name) ? poweredOff(node) : node);
    state = { ...state, nodes };
    plan = runGeneratorToCompletion(computeSafetyCheckedPlan(state));
  }
  const checked = assumePendingHealthChecksPass(plan.actions, state);
  if (checked !== null) {
    state = checked;
    plan = runGeneratorToCompletion(computeSafetyCheckedPlan(state));
  }
  const graph = runScheduler(
    withProbesAndMonitors(withProbes(plan.schedulerInput, input), input),
    true,
  );
  updateGraphToMatchPlan(graph, plan, state);
  const described = schedulerInputOfCurrentState(input);
  // Sort the resource states of fenced nodes last. The scheduler numbers clone instances in this
  // order, and the instances on the surviving nodes must keep the numbers that they have in the
  // plan.
  const facts = described.facts.toSorted((a, b) =>
    Number(fenced.has(a.node)) - Number(fenced.has(b.node))
  );
  const current = { ...described, facts };
  if (fenced.size > 0) {
    prependFencingActionsToGraph(graph, [...fenced.values()], unpackWorkingSet(current));
  }
  return { current, graph, outcome: predictClusterStateAfterActions(plan.actions, state) };
}

/**
 * Returns the cluster's current state as scheduler input. If a split brain has left a resource
 * running on several nodes, all copies are included.
 */
export const schedulerInputOfCurrentState = (input: ScheduleInput): SchedulerInput =>
  withProbesAndMonitors(
    {
      ...schedulerInputForLiveCluster(withReportsAdaptedToDcConfig({ ...input, kept: {} })),
      obstacles: [],
    },
    input,
  );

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

/**
 * Sets `assumed` on each resource state that its node has not reported. The prediction treats such
 * a resource as stopped, although no probe has confirmed it.
 */
function withProbes(
  live: LiveClusterSchedulerInput,
  { nodes }: ScheduleInput,
): LiveClusterSchedulerInput {
  const reports = new Map(nodes.map(({ name, resources }) => [name as string, resources ?? {}]));
  const facts = live.facts.map((fact) => ({
    ...fact,
    assumed: !Object.hasOwn(reports.get(fact.node) ?? {}, fact.resource),
  }));
  return { ...live, facts };
}

const poweredOff = (node: ClusterNodeState): ClusterNodeState => ({
  ...node,
  standing: "offline",
  unclean: null,
  resources: {},
  ordered: {},
});
