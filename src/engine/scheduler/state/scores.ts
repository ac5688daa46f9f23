/** A resource's scores for the nodes, by node index, and how they are added up. */
import { addScores, INFINITY, type Score } from "../../../model/mod.ts";
import { childrenOf, type Resource, type Weights } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";

/** The score of a node that is not allowed: no constraint names it (symmetric-cluster = false). */
export const ABSENT = -0x8000_0000;

export const newWeights = (nodes: number, score: Score): Weights => ({
  scores: new Int32Array(nodes).fill(score),
  counts: null,
});

/** Adds to a resource's score for a node, and to the scores of all that is in the resource. */
export function addScore(
  resource: Resource,
  node: SchedulerNode,
  score: Score,
  name: string,
): void {
  for (const child of childrenOf(resource)) addScore(child, node, score, name);
  const { allowed: { scores }, parts } = resource;
  const old = scores[node.index] as number;
  const usable = node.online && !node.shutdown;
  const first = usable ? node.input.score : -INFINITY;
  scores[node.index] = addScores(old === ABSENT ? first : old, score);
  parts?.push({ node: node.name, name, score });
}

/** The same for every node. */
export function addScoreEverywhere(
  resource: Resource,
  nodes: readonly SchedulerNode[],
  score: Score,
  name: string,
): void {
  for (const node of nodes) addScore(resource, node, score, name);
}
