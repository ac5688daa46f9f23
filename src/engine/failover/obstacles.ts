/**
 * Builds the messages that explain why a resource, group or clone could not fail over. The planner,
 * not this file, decides whether failover is possible.
 */
import { totalVotesOf } from "../membership/mod.ts";
import {
  banAppliesToNode,
  cleanupRemedy,
  type ClusterDecisionReason,
  type ClusterNodeState,
  type ClusterState,
  describeBan,
  describeFlaw,
  describeOutdatedReplica,
  findOutdatedReplica,
  FLAWS,
  formatClearBanCommand,
  formatReasonClause,
  isMember,
  isRejoinBan,
  type NodeName,
  type ResourceBan,
  safetyPolicyOf,
  standbyRemedy,
  type Unit,
  worstFlaw,
} from "../../model/mod.ts";
import { takeoverFlawsOf } from "../scheduler/mod.ts";
import { votesAfterNodeLoss } from "./hypothetical_states.ts";
import type { FailoverObstacle } from "./view.ts";
import type { FailoverInput } from "../node/mod.ts";

/**
 * Explains why a resource, group or clone must not run on the node. The reason is either a fault or
 * an administrator's command, such as a ban or standby. Returns null if there is no such reason.
 *
 * @param objection the planner's reason for not using the node.
 */
export function explainWhyUnitMustNotRunOnNode(
  unit: Unit,
  { name: node }: ClusterNodeState,
  objection: ClusterDecisionReason | null,
  bans: readonly ResourceBan[],
): FailoverObstacle | null {
  if (objection?.kind === "otherConfig") return configMismatch(node, formatReasonClause(objection));
  const remedy = objection && remedyFor(objection);
  if (remedy !== null) {
    return { node, reason: formatReasonClause(objection as ClusterDecisionReason), remedy };
  }
  const names: readonly (string | undefined)[] = [unit.name, unit.clone?.of];
  const ban = bans.find((one) =>
    banAppliesToNode(one, node) &&
    (names.includes(one.resource) || unit.members.some(({ id }) => id === one.resource))
  );
  return ban === undefined ? null : {
    node,
    reason: describeBan(ban.resource, ban),
    remedy: isRejoinBan(ban)
      ? `wait for its rejoin, or run on ${node}: hb rejoin ${ban.resource}`
      : `run: ${formatClearBanCommand(ban)}`,
  };
}

const configMismatch = (node: NodeName | null, reason: string): FailoverObstacle => ({
  node,
  reason,
  remedy: "make the cluster.toml files identical",
  isConfigMismatch: true,
});

function remedyFor(objection: ClusterDecisionReason): string | null {
  switch (objection.kind) {
    case "failures":
    case "cannotRun":
      return cleanupRemedy(objection.resource, objection.node);
    case "otherData":
      // The reason names the repair.
      return "hb compares the nodes again within a minute";
    case "standing": {
      const { node, standing } = objection;
      if (standing === "standby") return `run: hb online ${node}`;
      if (standing === "maintenance") return `run: hb maintenance off ${node}`;
      return `check ${node}, and run there: systemctl status hb`;
    }
    default:
      return null;
  }
}

export function explainOutdatedReplica(
  { name, members, clone }: Unit,
  { name: node, resources, standing }: ClusterNodeState,
  cluster: ClusterState,
): FailoverObstacle | null {
  const replica = findOutdatedReplica(cluster, name, node);
  const isRunning = clone === null
    ? standing === "online" && replica?.objection?.rival !== node
    : members.every(({ id }) => resources?.[id]?.state === "started");
  if (!replica || !isRunning) return null;
  const remedy = standbyRemedy(replica) ?? (clone ? CHECK_REPLICATION : "check its replication");
  return { node, reason: describeOutdatedReplica(replica), remedy };
}

const CHECK_REPLICATION = "check its replication and its promotion score with: hb status -A";

/**
 * The flaw that would make the unit fail on the node, which remains a last resort.
 * @param outcome the predicted state. An instance that is missing there too is not merely starting.
 */
export function explainFlaw(
  unit: Unit,
  node: ClusterNodeState,
  cluster: ClusterState,
  outcome: ClusterState,
): FailoverObstacle | null {
  const later = outcome.nodes.find(({ name }) => name === node.name)?.resources;
  const flaw = worstFlaw(
    takeoverFlawsOf(unit, node, cluster).filter(({ kind, resource }) =>
      FLAWS[kind].warns && (kind !== "starting" || later?.[resource]?.state === "started")
    ),
  );
  if (flaw === null) return null;
  const { reason, remedy } = describeFlaw(flaw);
  // hb cannot check a stopped service, so only a move can prove the repair.
  const test = flaw.kind === "checkFailedEarlier" && unit.clone === null
    ? `, or test the repair with: hb move ${unit.name} ${node.name}`
    : "";
  const isFirstStart = flaw.kind === "starting" && !node.resources?.[flaw.resource]?.retry;
  return {
    node: node.name,
    reason,
    remedy: remedy + test,
    ...isFirstStart && { inProgress: true },
  };
}

/**
 * Explains why the planner would not fail over a resource, group or clone to this node. Call it
 * only if neither a fault nor an administrator's command excludes the node. Returns null if no
 * reason is known.
 */
export function explainWhyNodeIsNotChosen(
  unit: Unit,
  { name: node, resources }: ClusterNodeState,
  objection: ClusterDecisionReason | null,
  lost: NodeName,
): FailoverObstacle | null {
  if (objection !== null) {
    return { node, reason: formatReasonClause(objection), remedy: simulate(lost) };
  }
  if (unit.clone?.meta.promotable !== true) return null;
  const isStopped = unit.members.some(({ id }) => resources?.[id]?.state === "stopped");
  return isStopped
    ? { node, reason: `${unit.name} is stopped on ${node}`, remedy: `run: hb explain ${unit.name}` }
    : {
      node,
      reason: `${unit.name} cannot be promoted on ${node}`,
      remedy: CHECK_REPLICATION,
    };
}

/**
 * Explains why a resource, group or clone could not fail over. This general message is used if
 * there is no reason specific to one node.
 *
 * @param blocked the planner's reason for not placing the resource, if there is one.
 */
export function explainImpossibleFailover(
  lost: NodeName,
  blocked: ClusterDecisionReason | undefined,
): FailoverObstacle {
  if (blocked?.kind === "notConfigured") {
    const { node, resource } = blocked;
    return configMismatch(
      null,
      `${node} has a different configuration and cannot probe ${resource}`,
    );
  }
  const reason = blocked === undefined
    ? "the constraints allow no other node"
    : formatReasonClause(blocked);
  return { node: null, reason, remedy: simulate(lost) };
}

const simulate = (lost: NodeName): string =>
  `for details, run: hb simulate running --node-down ${lost}`;

export function explainNoQuorumAfterNodeLoss(
  lost: NodeName,
  input: FailoverInput,
): FailoverObstacle {
  const { config, nodes } = input.cluster;
  if (safetyPolicyOf(config).allowsSurvivor) {
    const reason = "the remaining node reaches no ping node, so it would have no quorum";
    return { node: null, reason, remedy: "check its network" };
  }
  const missing = [
    ...nodes.filter((node) => !isMember(node)).map(({ name }) => name),
    ...config.arbiter === null || input.hasArbiter ? [] : ["the arbiter"],
  ];
  return {
    node: null,
    reason: `the remaining nodes would have no quorum (${votesAfterNodeLoss(lost, input)} of ` +
      `${totalVotesOf(config)} votes)`,
    remedy: missing.length === 0
      ? "add a witness or change the votes in cluster.toml"
      : `bring ${missing.join(", ")} back online`,
  };
}
