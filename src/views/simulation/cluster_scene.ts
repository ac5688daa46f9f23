/** Builds the scene of an hb cluster. */
import {
  configuredInstancesOf,
  problemOf,
  type ScheduleInput,
} from "../../engine/scheduler/mod.ts";
import {
  type ClusterNodeState,
  formatAgentRef,
  type ResourceConfig,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import type { Monitor, NodeDetails, Scene } from "./scene.ts";

const monitorsOf = ({ monitors }: ResourceConfig): readonly Monitor[] =>
  monitors.filter(({ enabled }) => enabled !== false)
    .map(({ interval, role }) => ({ interval, role: role === "promoted" ? role : "started" }));

export function sceneOf(input: ScheduleInput): Scene {
  const { config } = input;
  const problem = problemOf(input);
  const resources = new Map(config.resources.map((resource) => [
    resource.id as string,
    { agent: formatAgentRef(resource.agent), monitors: monitorsOf(resource) },
  ]));
  const ids = configuredInstancesOf(config).map(({ resource }) => resource.id);

  function detailsOf({ name, standing, resources: reports }: ClusterNodeState): NodeDetails {
    const seen = [...problem.hosts.find((host) => host.name === name)?.sightings ?? []];
    const isPaused = problem.policy.maintenance || standing === "maintenance";
    const hasFailed = (id: string) => reports?.[id as keyof typeof reports]?.state === "failed";
    return {
      isStandby: standing === "standby",
      isInMaintenance: standing === "maintenance",
      unprobed: new Set(ids.filter((id) => reports !== null && reports[id] === undefined)),
      monitors: new Map((isPaused ? [] : seen).map(([id, { state }]) => [
        id,
        (resources.get(stripInstanceSuffix(id))?.monitors ?? [])
          .filter(({ role }) => role === state).map(({ interval }) => interval),
      ])),
      ignoredFailures: new Set(
        seen.filter(([id, { failure }]) => hasFailed(id) && !failure).map(([id]) => id),
      ),
      chores: [],
    };
  }

  const nodes = new Map(
    input.nodes.filter(({ standing }) => standing !== "witness").map((
      node,
    ) => [node.name, detailsOf(node)]),
  );
  return { problem, resources, nodes, fenceAction: config.fencing.action };
}
