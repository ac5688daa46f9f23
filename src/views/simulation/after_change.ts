/**
 * Builds the planner's input for simulating a configuration change: the cluster as it is just after
 * it loads the new configuration.
 */
import {
  type ClusterNodeState,
  type ResourceReport,
  stripInstanceSuffix,
} from "../../model/mod.ts";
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
 * @param renamed the new name of each resource whose service is assumed to keep running.
 */
export function plannerInputAfterConfigChange(
  before: ScheduleInput,
  after: ScheduleInput,
  redefinitionOf: (resource: string) => Redefinition,
  renamed: ReadonlyMap<string, string>,
): ScheduleInput {
  const { outcome } = forecastPlan(before);
  const nameOf = (id: string): string => {
    const base = stripInstanceSuffix(id);
    return (renamed.get(base) ?? base) + id.slice(base.length);
  };
  const nodes = after.nodes.map((node): ClusterNodeState => {
    const reports = outcome.nodes.find(({ name }) => name === node.name)?.resources ?? {};
    const resources = Object.entries(reports)
      .map(([id, report]) => [nameOf(id), redefined(report, redefinitionOf(id))]);
    const attributes = Object.entries(node.attributes)
      .map(([name, value]) => [name.replace(/(?<=^master-).+/, nameOf), value]);
    return {
      ...node,
      resources: Object.fromEntries(resources),
      attributes: Object.fromEntries(attributes),
    };
  });
  const definitions = Object.fromEntries(after.config.resources.map(({ id }) => [id, NEW]));
  return { ...after, nodes, definitions };
}

const redefined = (report: ResourceReport, change: Redefinition): ResourceReport => ({
  ...report,
  definition: change === null ? NEW : OLD,
  reloadsTo: change === "reload" ? NEW : null,
});
