/** The state of a cluster at the moment at which it loads a new configuration. */
import type { ClusterNodeState, ResourceReport } from "../../model/mod.ts";
import { forecast, type ScheduleInput } from "../../engine/scheduler/mod.ts";

type Redefinition = "reload" | "restart" | null;

/** Placeholders for the digests of definitions, which the planner only compares. */
const [OLD, NEW] = ["old", "new"];

/**
 * Returns the planner's input just after the change. Resources run where the plan for the old
 * configuration leaves them.
 * @param redefinitionOf returns the action that the new definition of a resource or instance (`:N`)
 * requires.
 */
export function inputAfterConfigChange(
  before: ScheduleInput,
  after: ScheduleInput,
  redefinitionOf: (resource: string) => Redefinition,
): ScheduleInput {
  const { outcome } = forecast(before);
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
