/** Creates and updates a resource's node scores. */
import { addScores, INFINITY, type Score } from "../../../model/mod.ts";
import { childrenOf, type Resource, type ResourceScoresByNode } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";

/**
 * A special value in a score array, which means that the resource is not allowed on that node. With
 * symmetric-cluster = false, a node has this value until a constraint names it.
 */
export const SCORE_NOT_ALLOWED = -0x8000_0000;

export const createUniformNodeScores = (nodes: number, score: Score): ResourceScoresByNode => ({
  scores: new Int32Array(nodes).fill(score),
  counts: null,
});

/** Adds a score on one node to a resource and to all its children. */
export function addNodeScore(
  resource: Resource,
  node: SchedulerNode,
  score: Score,
  name: string,
): void {
  for (const child of childrenOf(resource)) addNodeScore(child, node, score, name);
  const { allowed: { scores }, parts } = resource;
  const old = scores[node.index] as number;
  const usable = node.online && !node.shutdown;
  const first = usable ? node.input.score : -INFINITY;
  scores[node.index] = addScores(old === SCORE_NOT_ALLOWED ? first : old, score);
  parts?.push({ node: node.name, name, score });
}

/** Adds a score on every node to a resource and to all its children. */
export function addScoreOnAllNodes(
  resource: Resource,
  nodes: readonly SchedulerNode[],
  score: Score,
  name: string,
): void {
  for (const node of nodes) addNodeScore(resource, node, score, name);
}
