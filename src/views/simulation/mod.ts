/**
 * Predicts a cluster's next actions and the resulting state, without changing the cluster.
 *
 * The input is a `Scene`, from a CIB (`interop/cib`) or an hb cluster (`cluster_scene.ts`). The
 * scheduler makes every decision. This module restates its `Schedule` as a `Simulation`:
 *
 *     instances.ts   the copies of each resource or clone instance
 *     effects.ts     one verb for the steps of an instance
 *     actions.ts     the steps, with the probes and monitors around them
 *     outcome.ts     the nodes after the steps
 *
 * `text.ts`, `document.ts` and `explain.ts` print it.
 */
export { plannerInputAfterConfigChange } from "./after_change.ts";
export { sceneOf } from "./cluster_scene.ts";
export { buildSimulationResultJson, type SimulationResultJson } from "./document.ts";
export {
  explainPlacement,
  namesOf,
  type NodePlacementAssessment,
  type PlacementExplanation,
} from "./explain.ts";
export type * from "./scene.ts";
export {
  describeOrderingCycle,
  simulateHbCluster,
  simulatePacemakerCluster,
  type Simulation,
} from "./simulation.ts";
export { renderSimulationLines } from "./text.ts";
