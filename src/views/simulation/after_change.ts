/**
 * Builds the planner's input for simulating a configuration change: the cluster as it is just after
 * it loads the new configuration.
 */
import type { ClusterNodeState, ResourceReport } from "../../model/mod.ts";
import { forecastPlan, type ScheduleInput } from "../../engine/scheduler/mod.ts";

type Redefinition = "reload" | "restart" | null;

/**
 * Dummy hashes of a resource's configuration before and after the change. Any two different strings
 * work, because the planner only compares hashes for equality.
 */
const [OLD, NEW] = ["old", "new"];

/**
 * Builds the planner's input for the moment just after a configuration change. Each resource is
 * assumed to run where the old configuration would have placed it.
 *
 * @param redefinitionOf returns what the change requires of a resource or clone instance: a reload,
 * a restart or nothing.
 */
export function plannerInputAfterConfigChange(
  before: ScheduleInput,
  after: ScheduleInput,
  redefinitionOf: (resource: string) => Redefinition,
): ScheduleInput {
  const { outcome } = forecastPlan(before);
  const nodes = after.nodes.map((node): ClusterNodeState => {
    const reports = outcome.nodes.find(({ name }) => name === node.name)?.resources ?? {};
    const resources = Object.entries(reports)
      .map(([id, report]) => [id, redefined(report, redefinitionOf(id))]);
    return { ...node, resources: Object.fromEntries(resources) };
  });
  const definitions = Object.fromEntries(after.config.resources.map(({ id }) => [id, NEW]));
  return { ...after, nodes, definitions };
}

const redefined = (report: ResourceReport, change: Redefinition): ResourceReport => ({
  ...report,
  definition: change === null ? NEW : OLD,
  reloadsTo: change === "reload" ? NEW : null,
});
