/**
 * Failover readiness: plans the loss of each active node, and explains why a resource could not
 * fail over. It reads `Node.failoverInput` outside the engine's steps. No decision depends on it.
 */
export {
  describeWhyFailoverIsBlocked,
  FailoverTracker,
  isOnlyStarting,
  isUnitUnableToFailOver,
} from "./tracker.ts";
export type { FailoverReadinessView, UnitFailoverPrediction } from "./view.ts";
export { isMissingProof, unitsNeedingProof } from "./missing_proof.ts";
