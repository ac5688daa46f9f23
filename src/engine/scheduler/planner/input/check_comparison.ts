/** Compares the health checks of a clone's instances. `check_record.ts` explains "outdoes". */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type { ClusterNodeState, ResourceId, ResourceReport } from "../../../../model/mod.ts";
import { resourceStatusOn } from "./resource_status.ts";

type Nodes = readonly ClusterNodeState[];

/** The other nodes with an instance, if the check on `node` fails and can be compared. */
function rivalsOf(id: ResourceId, node: ClusterNodeState, nodes: Nodes): Nodes {
  const own = node.resources?.[id];
  if (own?.check?.state !== "failing" || own.outdoes === undefined) return [];
  return nodes.filter((other) =>
    other.name !== node.name && other.standing === "online" &&
    ((checkOn(other, id) ?? "unknown") !== "unknown" || resourceStatusOn(other, { id }).changing)
  );
}

const checkOn = ({ resources }: ClusterNodeState, id: ResourceId) => resources?.[id]?.check?.state;

/** True if the instance fails its check, but none of the other instances has proved better. */
export function mayShareFailure(id: ResourceId, node: ClusterNodeState, nodes: Nodes): boolean {
  const rivals = rivalsOf(id, node, nodes);
  return rivals.length > 0 && !rivals.some((other) =>
    // An untested instance and hb 0.3.0 do not compare. The failing node has waited instead.
    checkOn(other, id) === "passing" &&
    (other.resources?.[id]?.outdoes?.includes(node.name) ?? true)
  );
}

/**
 * True if a restart may cure the failing health check. A service that responds is not frozen, and
 * one that has just started has had its restart. The last working primary only hands over, because
 * some databases cannot be promoted again after a demotion.
 */
function mayBeCured(id: ResourceId, report: ResourceReport | undefined, nodes: Nodes): boolean {
  return report?.state === "started" &&
    (report.checkFault === "noResponse" || report.checkFault === "persistent") &&
    (!report.promoted || hasHealthyPrimary(id, nodes));
}

/** True if the resource should restart now. Instances that all fail take turns, in node order. */
export function needsRestartForCheck(
  id: ResourceId,
  node: ClusterNodeState,
  nodes: Nodes,
): boolean {
  if (!mayBeCured(id, node.resources?.[id], nodes)) return false;
  if (resourceStatusOn(node, { id }).changing || !mayShareFailure(id, node, nodes)) return true;
  const areAllFailing = rivalsOf(id, node, nodes).every((other) =>
    checkOn(other, id) === "failing" && !resourceStatusOn(other, { id }).changing
  );
  const first = nodes.find(({ standing, resources, readiness }) =>
    standing === "online" && mayBeCured(id, resources?.[id], nodes) &&
    readiness?.failed[resourceIdWithoutInstanceNumber(id)] === undefined
  );
  return areAllFailing && first?.name === node.name;
}

const hasHealthyPrimary = (id: ResourceId, nodes: Nodes): boolean =>
  nodes.some((node) => resourceStatusOn(node, { id }).promoted && checkOn(node, id) === "passing");
