/** Withdraws a predicted takeover that would wait for an administrator's proof of the stop. */
import {
  type ClusterConfig,
  type NodeName,
  protectedResources,
  resourcesNeedingProof,
  safetyPolicyOf,
  type Unit,
  type UnitName,
  unprotectedRemedy,
  VM_WATCHDOG_PROBLEM,
  VM_WATCHDOG_REMEDY,
} from "../../model/mod.ts";
import type { FailoverInput } from "../node/mod.ts";
import type { FailoverObstacle, UnitFailoverPrediction } from "./view.ts";

/** The next release reads this phrase in the running daemon's status, before an upgrade. */
const MUST_RUN_ONCE = " must run once, and ";

export const isMissingProof = ({ node, reason }: FailoverObstacle): boolean =>
  node === null && reason.includes(MUST_RUN_ONCE);

export function unitsNeedingProof(
  config: ClusterConfig,
  units: readonly Unit[],
): ReadonlySet<UnitName> {
  const unproven = resourcesNeedingProof(config);
  return new Set(
    units.filter(({ members }) => members.some(({ id }) => unproven.has(id)))
      .map(({ name }) => name),
  );
}

export function withMissingProof(
  lost: NodeName,
  predictions: readonly UnitFailoverPrediction[],
  { view: { config, units }, selfResetting, pausable }: FailoverInput,
): readonly UnitFailoverPrediction[] {
  const { fences, needsLease } = safetyPolicyOf(config);
  const mayPause = pausable.includes(lost);
  const hasProof = !mayPause && (fences || selfResetting.includes(lost));
  const [first, ...others] = hasProof ? [] : protectedResources(config);
  if (first === undefined) return predictions;
  const waiting = unitsNeedingProof(config, units);
  const more = others.length > 1 ? ` and ${others.length} more` : others.map((id) => ` and ${id}`);
  const obstacle: FailoverObstacle = {
    node: null,
    reason: `${first}${more}${MUST_RUN_ONCE}` +
      (mayPause ? VM_WATCHDOG_PROBLEM : `nothing would prove that ${lost} is off`),
    remedy: mayPause
      ? VM_WATCHDOG_REMEDY
      : needsLease && config.watchdog !== null
      ? `repair the watchdog of ${lost}, or add a fence device (hb fence add --help)`
      : unprotectedRemedy(first, config),
  };
  return predictions.map((one) =>
    one.state === "pinned" || !waiting.has(one.unit) ? one : {
      ...one,
      to: null,
      state: "impossible",
      obstacles: [obstacle, ...one.obstacles],
      ...(one.state === "ready" || one.state === "unverified") && { needsConfirmation: true },
    }
  );
}
