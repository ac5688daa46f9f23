/**
 * Simulation: what a cluster would do now, and how it would stand afterwards, without touching it.
 *
 *     SchedulerInput ─► unpack ─────────────────────────────► status before
 *                  └──► runScheduler ─► summary · actions in order
 *                                   └─► afterPlan ─► unpack ─► status after
 *
 * For an hb cluster, `simulateLive` replaces `runScheduler` with the daemon's planner (`forecast`).
 *
 * Invariants: only the scheduler decides. Actions keep the order of the plan. The text is that of
 * `crm_simulate -S` in Pacemaker 2.1.5, so the two can be compared; nodes and resources are rows of
 * the module `crm_mon` (`rows.ts`).
 *
 * Why crm_simulate's words: its users know them, and Pacemaker's regression cases test hb, too.
 */
export { afterChange } from "./after_change.ts";
export { type SimulationDocument, simulationDocument } from "./document.ts";
export { explain, type Explanation, type Place } from "./explain.ts";
export {
  simulate,
  simulateLive,
  type Simulation,
  simulationLines,
  whyStuck,
} from "./simulation.ts";
