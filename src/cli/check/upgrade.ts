/**
 * Finds the failovers and protections that the running daemon gives a resource, and that this
 * executable would not. A release can change which resources must run once.
 *
 * Only a loss under both the active configuration and the checked one counts. The former shows that
 * the release causes it, and the latter lets an edit prevent it.
 */
import type { UnitFailoverPrediction } from "../../engine/failover/mod.ts";
import {
  type ClusterConfig,
  resourcesNeedingProof,
  resourcesWithoutFailover,
  unitsOf,
  unprotectedRemedy,
} from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";

export function describeUpgradeLosses(
  { failover }: StatusDocument,
  active: ClusterConfig,
  checked: ClusterConfig,
): readonly string[] {
  const [before, after] = [active, checked].map((config) =>
    lossesIn(config, failover?.units ?? [])
  );
  const lines = [...after!].flatMap(([unit, line]) => before!.has(unit) ? line : []);
  return lines.length === 0 ? [] : [
    ...lines,
    "Correct the configuration first. To accept the loss, install this executable, and run on " +
    "each node: systemctl reload hb",
  ];
}

function lossesIn(
  config: ClusterConfig,
  predictions: readonly UnitFailoverPrediction[],
): ReadonlyMap<string, string> {
  const needsProof = resourcesNeedingProof(config);
  const waiting = new Set(
    unitsOf(config).flatMap(({ name, members }) =>
      members.some(({ id }) => needsProof.has(id)) ? name : []
    ),
  );
  const [unprotected] = resourcesWithoutFailover(config);
  return new Map(predictions.flatMap(({ unit, state, needsConfirmation }): [string, string][] => {
    if (needsConfirmation && !waiting.has(unit)) {
      return [[
        unit,
        `Upgrade ends a protection: ${unit} would fail over without proof that its node is off, ` +
        "so it could run twice. Add a fence device (hb fence add --help).",
      ]];
    }
    const failsOver = state !== "impossible" && state !== "pinned";
    return !failsOver || !waiting.has(unit) || unprotected === undefined ? [] : [[
      unit,
      `Upgrade ends a failover: after a crash, ${unit} would wait for hb fence confirm. To keep ` +
      `the failover, ${unprotectedRemedy(unprotected, config)}`,
    ]];
  }));
}
