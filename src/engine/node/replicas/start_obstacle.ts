/** Finds a running database server that its agent could not start again. */
import { OVERLOADED_SERVER } from "../../../model/mod.ts";
import { isNodeUp, type NodeView, type ResourceView } from "../snapshot/snapshot.ts";

/** Describes the first one. A full or hung server does not count, because a restart may cure it. */
export function findStartObstacle(
  resources: readonly ResourceView[],
  nodes: readonly NodeView[],
): string | null {
  for (const { id, on } of resources) {
    for (const { node, agentProblem: problem } of on) {
      if (problem === undefined || Object.values(OVERLOADED_SERVER).includes(problem)) continue;
      if (!nodes.some((one) => one.name === node && isNodeUp(one))) continue;
      return `the agent could not start ${id} on ${node} again: ${problem}`;
    }
  }
  return null;
}
