/** A simulation: the plan for a cluster, and its state after the plan. */
import {
  formatBulletLine,
  formatNodeLines,
  formatResourceLines,
  MAINTENANCE_BANNER,
} from "../crm_mon/mod.ts";
import { withoutColour } from "../../base/mod.ts";
import {
  forecastPlan,
  type GraphAction,
  runScheduler,
  type ScheduleInput,
  type SchedulerInput,
  schedulerInputAfterPlan,
  unpackWorkingSet,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";
import {
  actionsInExecutionOrder,
  findActionCycle,
  formatSimulatedActionLines,
} from "./execution.ts";
import { countResourceInstances, crmMonNodeRowsOf, topLevelResourceRows } from "./rows.ts";
import { renderTransitionSummaryLines } from "./summary.ts";

export interface SimulatedTransition {
  /** The cluster's state before the plan runs. */
  readonly before: WorkingSet;
  /**
   * The scheduler's model of the cluster, including the node assignments and actions that it has
   * decided on.
   */
  readonly plan: WorkingSet;
  /** The plan's actions in the order of their execution. */
  readonly order: readonly GraphAction[];
  /** The state after the plan, if every action succeeds. */
  readonly after: WorkingSet;
  readonly outcome: SchedulerInput;
}

/**
 * Simulates a Pacemaker cluster. If `explain` is true, the result records which constraints
 * contributed to each score.
 */
export const simulatePacemakerCluster = (
  input: SchedulerInput,
  explain = false,
): SimulatedTransition => simulationOf(input, runScheduler(input, explain));

/** Simulates an hb cluster with the daemon's planner. */
export function simulateHbCluster(input: ScheduleInput): SimulatedTransition {
  const { current, graph } = forecastPlan(input);
  return simulationOf(current, graph);
}

function simulationOf(input: SchedulerInput, plan: WorkingSet): SimulatedTransition {
  const before = unpackWorkingSet(input);
  const order = actionsInExecutionOrder(plan);
  if (order.length === 0) return { before, plan, order, after: before, outcome: input };
  const outcome = schedulerInputAfterPlan(input, plan, order);
  return { before, plan, order, after: unpackWorkingSet(outcome), outcome };
}

/** Describes the ordering cycle that prevents the plan's execution. Null if there is none. */
export function describeOrderingCycle({ plan, order }: SimulatedTransition): string | null {
  const cycle = findActionCycle(plan, order);
  if (cycle.length === 0) return null;
  const real = cycle.filter(({ pseudo }) => !pseudo);
  const steps = (real.length > 1 ? real : cycle).map(({ task, node, resource, key }) =>
    resource === null ? key : `${task} ${resource.id}${node === null ? "" : ` on ${node.name}`}`
  );
  const shown = steps.length > MAX_STEPS ? [...steps.slice(0, MAX_STEPS), "…"] : steps;
  return "Cannot execute this transition: its actions form an ordering cycle " +
    `(${[...shown, steps[0]].join(" after ")}); check for an order constraint that contradicts ` +
    "a group or another order constraint";
}

const MAX_STEPS = 8;

/**
 * Renders crm_simulate's output.
 *
 * The optional `date` line is printed before the current status and before the resulting status.
 * The optional `scores` lines are printed under "Allocation Scores".
 */
export function renderSimulationLines(
  { before, plan, after }: SimulatedTransition,
  { date, scores }: { readonly date?: string | null; readonly scores?: readonly string[] } = {},
): readonly string[] {
  const dated = date === undefined || date === null ? [] : [date];
  return [
    ...dated,
    ...warningLines(before),
    "Current cluster status:",
    ...statusLines(before, true),
    "",
    ...(scores === undefined
      ? []
      : ["Allocation Scores:", ...scores.map((line) => `  * ${line}`), ""]),
    "Transition Summary:",
    ...renderTransitionSummaryLines(plan),
    "",
    "Executing Cluster Transition:",
    ...formatSimulatedActionLines(plan),
    ...dated,
    "",
    "Revised Cluster Status:",
    ...statusLines(after, false),
  ];
}

/** The cluster-wide notices that precede the node list. */
function warningLines(working: WorkingSet): readonly string[] {
  const { instances, disabled, blocked } = countResourceInstances(working);
  return [
    ...working.input.options.maintenanceMode ? ["", ...MAINTENANCE_BANNER, ""] : [],
    ...disabled + blocked === 0 ? [] : [
      `${disabled} of ${instances} resource instances DISABLED and ${blocked} ` +
      "BLOCKED from further action due to failure",
      "",
    ],
  ];
}

/** Renders the nodes and resources. If `pending` is true, pending operations are shown. */
function statusLines(working: WorkingSet, pending: boolean): readonly string[] {
  const layout = { depth: 2, paint: withoutColour, inactive: true, columns: null };
  const nodes = formatNodeLines(crmMonNodeRowsOf(working), layout);
  const resources = formatResourceLines(topLevelResourceRows(working, pending), layout);
  return [
    ...nodes.length === 0 ? [] : [formatBulletLine(1, "Node List:"), ...nodes, ""],
    formatBulletLine(1, "Full List of Resources:"),
    ...resources.length === 0 ? [formatBulletLine(2, "No resources")] : resources,
  ];
}
