/**
 * Finds the failovers and protections that the running daemon gives a resource, and that this
 * executable would not. A release can change which resources must run once.
 *
 * Only a loss under both the active configuration and the checked one counts. The former shows that
 * the release causes it, and the latter lets an edit prevent it.
 */
import { type Guarantee, guaranteesOf } from "../../config/mod.ts";
import { isMissingProof, unitsNeedingProof } from "../../engine/failover/mod.ts";
import {
  type ClusterConfig,
  resourcesWithoutFailover,
  unitsOf,
  unprotectedRemedy,
} from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";

export function describeUpgradeLosses(
  status: StatusDocument,
  active: ClusterConfig,
  checked: ClusterConfig,
): readonly string[] {
  const before = lossesIn(active, status);
  const lines = [...lossesIn(checked, status)].flatMap(([name, line]) =>
    before.has(name) ? line : []
  );
  return lines.length === 0 ? [] : [
    ...lines,
    "Correct the configuration first. To accept the loss instead, install this executable, and " +
    "run on each node: systemctl reload hb",
  ];
}

const survivesCrash = (promises: readonly Guarantee[]): boolean =>
  promises.some(({ fault, atLeastOne }) => fault === "crash" && atLeastOne);

/** The daemon predicts nothing in maintenance, so its guarantees then stand for all resources. */
function lossesIn(
  config: ClusterConfig,
  { failover, promises }: StatusDocument,
): ReadonlyMap<string, string> {
  const waiting = unitsNeedingProof(config, unitsOf(config));
  const [unprotected] = resourcesWithoutFailover(config);
  const lossOf = (name: string, waited: boolean, waits: boolean): readonly [string, string][] => {
    if (waited && !waits) {
      return [[
        name,
        `Upgrade ends a protection: ${name} would fail over without proof that its node is off, ` +
        "so it could run twice. Add a fence device (hb fence add --help).",
      ]];
    }
    return waited || !waits || unprotected === undefined ? [] : [[
      name,
      `Upgrade ends a failover: after a crash, ${name} would wait for hb fence confirm. To keep ` +
      `the failover, ${unprotectedRemedy(unprotected, config)}`,
    ]];
  };
  const losses = (failover?.units ?? []).flatMap(({ unit, state, obstacles }) =>
    state === "pinned" ? [] : lossOf(unit, obstacles.some(isMissingProof), waiting.has(unit))
  );
  return new Map(
    losses.length > 0
      ? losses
      : lossOf("a service", !survivesCrash(promises), !survivesCrash(guaranteesOf(config))),
  );
}
