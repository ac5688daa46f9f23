/** Finds a running database server that its agent could not start again. */
import { OVERLOADED_SERVER, RESTART_LOADS_PASSWORD } from "../../../model/mod.ts";
import { isNodeUp, type NodeView, type ResourceView } from "../snapshot/snapshot.ts";

const mayBeCuredByRestart = (problem: string): boolean =>
  Object.values(OVERLOADED_SERVER).includes(problem) || problem.endsWith(RESTART_LOADS_PASSWORD);

/** Describes the first one. */
export function findStartObstacle(
  resources: readonly ResourceView[],
  nodes: readonly NodeView[],
): string | null {
  for (const { id, on } of resources) {
    for (const { node, agentProblem: problem } of on) {
      if (problem === undefined || mayBeCuredByRestart(problem)) continue;
      if (!nodes.some((one) => one.name === node && isNodeUp(one))) continue;
      return `the agent could not start ${id} on ${node} again: ${problem}`;
    }
  }
  return null;
}
