/**
 * Builds hypothetical cluster states, which the planner uses to predict a failover. They describe
 * the cluster after the loss of one node, with or without its other current faults.
 */
import { memoize } from "../../base/mod.ts";
import { isCheckAgent, nodeAttributeForCheckResult } from "../executor/mod.ts";
import { hasQuorum, totalVotesOf } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  type ClusterState,
  isMember,
  isWitness,
  type NodeName,
  type ResourceReport,
  safetyPolicyOf,
  STOPPED_RESOURCE_REPORT,
} from "../../model/mod.ts";
import { configuredInstancesOf } from "../scheduler/mod.ts";
import { type FailoverInput, nodeAttributesIfHealthy } from "../node/mod.ts";

/** One copy serves all predictions, because the model keeps its indexes for each object. */
const withoutRetries = memoize((config: ClusterConfig): ClusterConfig => (
  { ...config, retryFailed: false }
));

/**
 * Predicts the cluster state after the node `lost` has failed and any fencing has succeeded.
 *
 * The state omits data that only the DC has, because the DC may be the node that fails. All nodes
 * therefore compute the same result.
 *
 * Retries of failed resources (`retryFailed`) are turned off. A node on which the resource has
 * failed must not count as a failover target just because hb would retry there as a last resort.
 */
export function clusterStateAfterNodeLoss(
  lost: NodeName,
  input: FailoverInput,
): ClusterState {
  const { cluster } = input;
  return {
    ...cluster,
    config: withoutRetries(cluster.config),
    coordinator: cluster.coordinator === lost ? null : cluster.coordinator,
    nodes: cluster.nodes.map((node) =>
      node.name === lost ? { ...node, standing: "offline", resources: {}, ordered: {} } : node
    ),
    quorum: keepsQuorum(lost, input),
    moves: {},
    kept: {},
    lastHolders: {},
    announce: [],
  };
}

/**
 * A role check (`warn = "false"`) is expected to fail on standbys, until another program, such as
 * Patroni, chooses a successor. Gives the nodes that run such a check the result of `lost`. Returns
 * null if there is no role check.
 */
export function withRolesHandedOver(lost: NodeName, cluster: ClusterState): ClusterState | null {
  const names = cluster.config.resources
    .filter(({ agent, params }) => isCheckAgent(agent) && params["warn"] === "false")
    .map(nodeAttributeForCheckResult);
  const roles = Object.entries(cluster.nodes.find(({ name }) => name === lost)?.attributes ?? {})
    .filter(([name]) => names.includes(name));
  if (roles.length === 0) return null;
  const nodes = cluster.nodes.map((node): ClusterNodeState => {
    const checked = roles.filter(([name]) => Object.hasOwn(node.attributes, name));
    return { ...node, attributes: { ...node.attributes, ...Object.fromEntries(checked) } };
  });
  return { ...cluster, nodes };
}

function keepsQuorum(lost: NodeName, input: FailoverInput): boolean {
  const { config, nodes } = input.cluster;
  // The surviving node counts as isolated if it reaches no ping node, unless the failed node
  // reached none either.
  const isIsolated = safetyPolicyOf(config).detectsIsolation &&
    nodes.every(({ name, reach }) => name === lost ? reach !== 0 : reach === 0);
  const here = votesAfterNodeLoss(lost, input);
  return hasQuorum({
    here,
    of: totalVotesOf(config),
    survivor: safetyPolicyOf(config).allowsSurvivor && !isIsolated,
  });
}

export function votesAfterNodeLoss(
  lost: NodeName,
  { cluster, hasArbiter }: FailoverInput,
): number {
  const members = new Set(cluster.nodes.filter(isMember).map(({ name }) => name));
  return cluster.config.nodes.filter(({ name }) => name !== lost && members.has(name))
    .reduce((sum, { votes }) => sum + votes, hasArbiter ? 1 : 0);
}

/**
 * Predicts the cluster state after the node `lost` has failed, in the best case. All other nodes
 * are assumed to be online, and as healthy as `lost` was. If a resource cannot fail over even then,
 * the configuration prevents it.
 */
export function healthyClusterAfterNodeLoss(
  lost: NodeName,
  input: FailoverInput,
): ClusterState {
  const cluster = clusterStateAfterNodeLoss(lost, input);
  const { config } = cluster;
  const nodes = cluster.nodes.map((node): ClusterNodeState =>
    node.name === lost || isWitness(config, node.name) ? node : {
      name: node.name,
      standing: "online",
      sameConfig: true,
      resources: Object.fromEntries(
        configuredInstancesOf(input.cluster.config).map((
          { resource: { id } },
        ) => [id, withoutFailures(node.resources?.[id])]),
      ),
      unclean: null,
      fenceProblem: null,
      reach: null,
      attributes: nodeAttributesIfHealthy(node.name, lost, input),
      ordered: {},
    }
  );
  return { ...cluster, nodes, quorum: true, bans: [], outdatedReplicas: [] };
}

const withoutFailures = (report: ResourceReport | undefined): ResourceReport =>
  report?.state === "started"
    ? {
      ...STOPPED_RESOURCE_REPORT,
      state: "started",
      promoted: report.promoted,
      definition: report.definition,
    }
    : STOPPED_RESOURCE_REPORT;
