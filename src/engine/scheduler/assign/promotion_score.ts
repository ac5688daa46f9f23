/**
 * Promotion scores: node attributes (`master-RESOURCE`) that agents set to rank the instances for
 * promotion.
 */
import type { NodeAssignmentScratchState } from "./assignment.ts";
import {
  type ChildResource,
  type Clone,
  enclosingCloneOf,
  type Primitive,
  primitivesOf,
  resourceAliasInOperationHistory,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { addScores } from "../../../model/mod.ts";
import { nodeHealthColorScoresFor, parseScoreText } from "../score_text.ts";

/**
 * Adds the promotion scores that agents have set to each clone instance's node scores. Also raises
 * each instance's priority to its highest promotion score. Source: Pacemaker's
 * pcmk__add_promotion_scores.
 */
export function addPromotionScores(a: NodeAssignmentScratchState, clone: Clone): void {
  if (a.scored.has(clone)) return;
  a.scored.add(clone);
  for (const instance of clone.children) {
    const { scores } = instance.allowed;
    for (const node of a.working.nodes) {
      const old = scores[node.index] as number;
      if (old === SCORE_NOT_ALLOWED || a.usable[node.index] === 0) continue;
      const score = instancePromotionScoreOn(a.working, instance, node) ?? 0;
      if (score > 0) {
        scores[node.index] = addScores(old, score);
        instance.parts?.push({ node: node.name, name: "promotion score", score });
      }
      if (score > instance.priority) instance.priority = score;
    }
  }
}

/**
 * Returns a clone instance's promotion score on the node. For a cloned group, it is the sum of the
 * members' scores. Returns null if no agent has set a score.
 */
export function instancePromotionScoreOn(
  working: WorkingSet,
  instance: ChildResource,
  node: SchedulerNode,
): number | null {
  if (instance.kind === "primitive") return scoreOfPrimitive(working, instance, node);
  let sum: number | null = null;
  for (const member of instance.children) {
    const score = scoreOfPrimitive(working, member, node);
    if (score !== null) sum = (sum ?? 0) + score;
  }
  return sum;
}

function scoreOfPrimitive(
  working: WorkingSet,
  instance: Primitive,
  node: SchedulerNode,
): number | null {
  if (!promotionScoreApplies(instance, node)) return null;
  const { attributes } = node;
  let text = attributes.get(`master-${resourceAliasInOperationHistory(instance) ?? instance.id}`);
  if (text === undefined && !instance.unique) text = attributes.get(`master-${instance.baseId}`);
  return text === undefined
    ? null
    : parseScoreText(text, nodeHealthColorScoresFor(working.input.options.nodeHealth));
}

/**
 * Whether the promotion score stored on the node applies to this clone instance. If an instance is
 * active on the node, the score applies to that instance. If none is active, the score applies to
 * every instance that could run there. Source: Pacemaker's promotion_score_applies.
 */
function promotionScoreApplies(instance: Primitive, node: SchedulerNode): boolean {
  const isAllowed = (instance.allowed.scores[node.index] as number) >= 0;
  if (!instance.unique) {
    const clone = enclosingCloneOf(instance);
    const alike = clone === null
      ? []
      : primitivesOf(clone).filter(({ baseId }) => baseId === instance.baseId);
    const active = alike.find(({ runningOn }) => runningOn.includes(node));
    if (active === instance) return isAllowed;
    if (active === undefined && alike.some(({ known }) => known[node.index] === 1)) {
      return isAllowed;
    }
  }
  if (instance.runningOn.length === 0 && !instance.known.includes(1)) return isAllowed;
  const isKnown = instance.known[node.index] === 1 || instance.runningOn.includes(node);
  return isKnown && isAllowed;
}
