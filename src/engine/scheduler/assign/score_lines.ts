/**
 * Records scores in the output format of `crm_simulate -s`, so that they can be compared with
 * Pacemaker's.
 */
import {
  childrenOf,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import type { NodeAssignmentScratchState } from "./assignment.ts";
import { byNodeName } from "./glib_order.ts";
import { formatScore, type Score } from "../../../model/mod.ts";

/**
 * Returns the node scores in the output format of `crm_simulate -s`. Empty unless `collectScores`
 * is set.
 */
export const allocationScoreLinesOf = (working: WorkingSet): readonly string[] =>
  working.scoreLines;

/** Records the current node scores of a resource and of its children. */
export function recordAllocationScoreLines(
  a: NodeAssignmentScratchState,
  resource: Resource,
  when: string,
): void {
  if (!a.working.collectScores || resource.orphan) return;
  const { scores } = resource.allowed;
  for (const node of [...a.working.nodes].sort(byNodeName)) {
    const score = scores[node.index] as number;
    if (score === SCORE_NOT_ALLOWED) continue;
    a.working.scoreLines.push(
      `${when}: ${resource.id} allocation score on ${node.name}: ${formatScore(score)}`,
    );
  }
  for (const child of childrenOf(resource)) recordAllocationScoreLines(a, child, when);
}

/** Records the promotion score of an instance. */
export function recordPromotionScoreLine(
  { working }: NodeAssignmentScratchState,
  resource: Resource,
  node: SchedulerNode | null,
  score: Score,
): void {
  if (!working.collectScores) return;
  working.scoreLines.push(
    `${resource.id} promotion score on ${node?.name ?? "none"}: ${formatScore(score)}`,
  );
}
