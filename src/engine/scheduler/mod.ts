/**
 * Decides what runs where, and the steps that lead there. src/engine/scheduler/README.md explains the
 * design.
 *
 * The files of this folder solve a `Problem`. `planner/` states the problem of a running cluster,
 * and turns its solution into a `TransitionPlan` for the DC.
 */
export { numberedId } from "./notifications.ts";
export * from "./planner/mod.ts";
export type * from "./problem.ts";
export * from "./rule.ts";
export * from "./score_text.ts";
export { promotionPartsOf } from "./scores.ts";
export { finished, solve, solveInStages } from "./solve.ts";
export type { Copy, Deferral, Schedule, ScorePart, Service, Step, Verdict } from "./terms.ts";
export * from "./transition_plan.ts";
export { parseScoreText } from "./score_text.ts";
export { diskConflictOf, disksOn, remainingDisksOf } from "./planner/rules/disks.ts";
export { otherDataOf } from "./planner/rules/preferences.ts";
