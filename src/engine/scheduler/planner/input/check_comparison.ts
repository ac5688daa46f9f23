/**
 * Compares the health checks of a clone's instances. `check_record.ts` explains "outdoes", and
 * `check_reaction.ts` how far each node lets the DC go.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  allowsReaction,
  type ClusterNodeState,
  type ClusterState,
  colocationClosureOf,
  isIpAddressAgent,
  mayDrain,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  unitsOf,
} from "../../../../model/mod.ts";
import { resourceStatusOn } from "./resource_status.ts";

type Nodes = readonly ClusterNodeState[];
type Cluster = Pick<ClusterState, "config" | "nodes">;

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
function mayShareFailure(id: ResourceId, node: ClusterNodeState, nodes: Nodes): boolean {
  const rivals = rivalsOf(id, node, nodes);
  return rivals.length > 0 && !rivals.some((other) =>
    // An untested instance does not compare. The failing node has waited instead.
    checkOn(other, id) === "passing" &&
    (other.resources?.[id]?.outdoes?.includes(node.name) ?? true)
  );
}

/** The resources outside clones that are tied to this one, such as its virtual IPs. */
function followersOf(id: ResourceId, { config }: Cluster): readonly ResourceConfig[] {
  const tied = colocationClosureOf(config, [resourceIdWithoutInstanceNumber(id)]);
  return unitsOf(config).filter(({ clone }) => clone === null).flatMap(({ members }) => members)
    .filter((one) => tied.has(one.id));
}

/** True if the failing check is a reason to leave the node. */
export function needsMoveForCheck(id: ResourceId, node: ClusterNodeState, all: Cluster): boolean {
  const check = node.resources?.[id]?.check;
  const isAllowed = allowsReaction(check, "move") ||
    (allowsReaction(check, "drain") && followersOf(id, all).every(mayDrain));
  return isAllowed && !mayShareFailure(id, node, all.nodes);
}

/**
 * True if a restart may cure the failing health check. A service that has just started has had its
 * restart. The last working primary only hands over, because some databases cannot be promoted again
 * after a demotion.
 */
function mayBeCured(id: ResourceId, report: ResourceReport | undefined, nodes: Nodes): boolean {
  if (report?.state !== "started") return false;
  const { check, checkFault, promoted } = report;
  const isDue = checkFault === "noResponse"
    ? allowsReaction(check, "restart")
    : checkFault === "persistent" && allowsReaction(check, "move");
  return isDue && (!promoted || hasHealthyPrimary(id, nodes));
}

/**
 * True if the resource should restart now. Instances that all fail take turns, in node order. One
 * with a virtual IP takes no turn while a standby can show whether a restart helps.
 */
export function needsRestartForCheck(
  id: ResourceId,
  node: ClusterNodeState,
  all: Cluster,
): boolean {
  const { nodes } = all;
  if (!mayBeCured(id, node.resources?.[id], nodes) || isAddress(id, all)) return false;
  if (resourceStatusOn(node, { id }).changing) return true;
  if (isLastCopy(id, node, nodes)) return false;
  if (!mayShareFailure(id, node, nodes)) return true;
  const rivals = rivalsOf(id, node, nodes);
  const areAllFailing = rivals.every((other) =>
    checkOn(other, id) === "failing" && !resourceStatusOn(other, { id }).changing
  );
  const followers = followersOf(id, all);
  const hasClients = (one: ClusterNodeState): boolean =>
    followers.some((follower) => resourceStatusOn(one, follower).state === "on");
  const symptomOn = ({ resources }: ClusterNodeState) => resources?.[id]?.check?.symptom;
  const ready = nodes.filter((one) =>
    (one === node || rivals.includes(one)) &&
    one.readiness?.failed[resourceIdWithoutInstanceNumber(id)] === undefined
  );
  const takesTurn = (one: ClusterNodeState): boolean => {
    const symptom = symptomOn(one) ?? "down";
    const sharesIt = (other: ClusterNodeState): boolean =>
      symptomOn(other) !== "wrong" && (symptomOn(other) === "down") === (symptom === "down");
    return !hasClients(one) || ((symptom === "down" || symptom === "frozen") &&
      !ready.some((other) => !hasClients(other) && sharesIt(other)));
  };
  const first = ready.find((one) => mayBeCured(id, one.resources?.[id], nodes) && takesTurn(one));
  return areAllFailing && first === node;
}

/**
 * True if a restart has hung on every other node, and this instance still has its port. The cause
 * may be shared, as stalled storage is, and would then take the last copy too.
 */
function isLastCopy(id: ResourceId, node: ClusterNodeState, nodes: Nodes): boolean {
  const own = node.resources?.[id];
  if (own?.outdoes === undefined || own.check?.symptom === "down") return false;
  const others = nodes.filter((other) => other !== node && other.standing === "online")
    .flatMap(({ resources }) => resources?.[id] ?? []);
  return others.every(({ state }) => state !== "started") &&
    others.some(({ state, lastFailure: failure }) =>
      state === "stopFailed" || (failure?.action === "start" && failure.meaning === "timed out")
    );
}

/** The check of an address tests the services behind it, which its restart cannot cure. */
const isAddress = (id: ResourceId, { config }: Cluster): boolean =>
  config.resources.some((one) => one.id === id && isIpAddressAgent(one.agent));

const hasHealthyPrimary = (id: ResourceId, nodes: Nodes): boolean =>
  nodes.some((node) => resourceStatusOn(node, { id }).promoted && checkOn(node, id) === "passing");
