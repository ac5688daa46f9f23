/** Finds a running database server that its agent could not start again. */
import { OVERLOADED_SERVER, RESTART_LOADS_PASSWORD } from "../../../model/mod.ts";
import { isNodeUp, type NodeView, type ResourceView } from "../snapshot/snapshot.ts";

/** A replica that starts with a new password never links, and its start would hold up the restart. */
const mayBeCuredByRestart = (problem: string, on: ResourceView["on"]): boolean =>
  Object.values(OVERLOADED_SERVER).includes(problem) ||
  (problem.endsWith(RESTART_LOADS_PASSWORD) && on.every(({ busy }) => busy !== "start"));

/** Describes the first one. */
export function findStartObstacle(
  resources: readonly ResourceView[],
  nodes: readonly NodeView[],
): string | null {
  for (const { id, on } of resources) {
    for (const { node, agentProblem: problem } of on) {
      if (problem === undefined || mayBeCuredByRestart(problem, on)) continue;
      if (!nodes.some((one) => one.name === node && isNodeUp(one))) continue;
      return `the agent could not start ${id} on ${node} again: ${problem}`;
    }
  }
  return null;
}
