/**
 * Finds out why a node that has left its standby cannot serve.
 *
 * A fault is not *fatal* if its cause may be elsewhere: no other node does better, and one has the
 * same fault or is still in standby, as after a site shutdown. Nor is that of a member whose group
 * is stopped, or banned from the node.
 */
import { allowsReaction, describeFlaw, knownProgramsOf } from "../../model/mod.ts";
import type { NodeView, ResourceView, UnitView } from "../../engine/node/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { isLeftAlone } from "./standby.ts";

export interface ServingFault {
  readonly text: string;
  readonly isFatal: boolean;
  /** The instance runs, and only its check has not passed. */
  readonly mayRecover: boolean;
}

export const statelessUnitsOf = ({ snapshot }: StatusDocument): readonly UnitView[] =>
  snapshot.units.filter(({ resources }) => resources.some(({ stateless }) => stateless));

/** Prefers a fatal fault. */
export function findServingFault(
  node: NodeView,
  document: StatusDocument,
): ServingFault | undefined {
  const stateless = statelessUnitsOf(document);
  const faults = document.snapshot.units.flatMap((unit) => {
    const isMeant = ({ name, witness, readiness }: NodeView): boolean =>
      !witness && !readiness?.excluded.includes(unit.name) && !isLeftAlone(unit, name, document);
    if (unit.lacks !== null || !isMeant(node)) return [];
    const peers = document.snapshot.nodes.filter((one) =>
      one !== node && isMeant(one) && (one.standby || one.standing === "online")
    );
    const groups = document.snapshot.units.filter((one) =>
      one.statelessClones?.includes(unit.name)
    );
    const isNeeded = groups.length === 0 ||
      groups.some(({ name }) => !node.readiness?.excluded.includes(name));
    const faultOf = stateless.includes(unit) ? instanceFault : configurationFault;
    return unit.resources.flatMap((resource): readonly ServingFault[] => {
      const text = faultOf(resource, node);
      const difference = text === null && differenceOf(resource, node);
      if (difference) return [{ text: difference, isFatal: isNeeded, mayRecover: isNeeded }];
      const isBetter = (peer: NodeView): boolean =>
        !peer.standby && faultOf(resource, peer) === null;
      const isFatal = isNeeded && (peers.length === 0 || peers.some(isBetter));
      const mayRecover = stateless.includes(unit) &&
        resource.on.some((one) => one.node === node.name && one.state === "started");
      return text === null ? [] : [{ text, isFatal, mayRecover }];
    });
  });
  return faults.find(({ isFatal }) => isFatal) ?? faults[0];
}

function instanceFault({ id, on }: ResourceView, { name: node }: NodeView): string | null {
  const { state, busy, check } = on.find((one) => one.node === node) ?? {};
  if (busy === "start" || (state === "started" && check?.state === "pending")) {
    return describeFlaw({ kind: "starting", resource: id, node, detail: check?.detail }).reason;
  }
  if (state !== "started") return `${id} has not started on ${node}`;
  return check?.state === "failing" && allowsReaction(check, "move")
    ? `the health check of ${id} fails on ${node} (${check.detail})`
    : null;
}

/** The preflight of any other resource may only be waiting for a replica to catch up. */
function configurationFault({ id, agent }: ResourceView, node: NodeView): string | null {
  const failed = node.readiness?.failed.find(({ resource }) => resource === id);
  return failed === undefined || knownProgramsOf(agent.type).length === 0
    ? null
    : `${node.name} is not ready to run ${id}: ${failed.reason}`;
}

/** Another node is known to do better. */
function differenceOf({ id }: ResourceView, { name: node, readiness }: NodeView): string | null {
  const site = readiness?.failingSites?.find(({ resource }) => resource === id);
  const route = readiness?.missingRoutes?.find(({ resource }) => resource === id);
  return site
    ? describeFlaw({ kind: "siteFails", node, ...site, detail: site.text }).reason
    : route
    ? describeFlaw({ kind: "routeMissing", node, ...route }).reason
    : null;
}
