/**
 * Validates a quorum override (`hb fence confirm --override-quorum`), and builds its entry in the
 * cluster status.
 */
import { type Membership, totalVotesOf } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  type NodeName,
  safetyPolicyOf,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../snapshot/snapshot.ts";
import type { ConfigActivationStateMachine } from "../../reconfiguration/mod.ts";
import type { Leadership } from "../../coordinator/mod.ts";
import type { Safeguards } from "../safeguards/safeguards.ts";

export interface OverrideParts {
  readonly self: NodeName;
  readonly change: ConfigActivationStateMachine;
  readonly leadership: Leadership;
  readonly membership: Membership;
  readonly safeguards: Safeguards;
  readonly config: ClusterConfig;
}

/**
 * Grants quorum to this partition after an operator has confirmed that `nodes` are powered off.
 * Returns null on success, or the reason for refusing.
 */
export function grantQuorumByOperatorOverride(
  nodes: readonly NodeName[],
  parts: OverrideParts,
  now: Instant,
): string | null {
  const { config, leadership, membership } = parts;
  if (leadership.quorum.held) return null;
  const problem = whyRunning(nodes, parts, now) ?? whyInsufficient(nodes, parts);
  if (problem !== null) return problem;
  // An override normally adds the votes of the confirmed nodes to this node's own. A two-node
  // cluster needs no added votes, because one node has quorum as soon as it stops waiting for its
  // peer.
  membership.overrideQuorum(safetyPolicyOf(config).allowsSurvivor ? [] : nodes);
  return null;
}

/**
 * Returns evidence that one of `nodes` may still be running, or null if there is none. Even a
 * heartbeat that could be a replay counts as evidence. A node proves its heartbeats fresh by
 * acknowledging recent messages, which it cannot do if it receives none.
 */
function whyRunning(nodes: readonly NodeName[], parts: OverrideParts, now: Instant): string | null {
  const { self, membership, safeguards } = parts;
  const delay = remainingListenTime(parts, now);
  if (delay > 0) {
    return `${self} has not listened for heartbeats for a whole deadtime yet; repeat the command ` +
      `in ${Math.ceil(delay / 1000)} s`;
  }
  const sender = membership.identity.unverifiedEchoes().find(({ node }) => nodes.includes(node))
    ?.node;
  if (sender !== undefined) {
    return `${sender} is not powered off: it sends heartbeats but does not receive them. Check ` +
      `the network and the firewall on ${sender}`;
  }
  const arbiter = safeguards.arbiterView(now);
  const holder = nodes.find((node) => arbiter?.problem === null && arbiter.holder === node);
  return holder === undefined
    ? null
    : `${holder} has the arbiter's vote, so it may be running. If it is off, the vote becomes ` +
      `available to ${self} without an override`;
}

/**
 * Returns the reason to refuse `--override-quorum`, or null to allow it. The reasons are:
 * - This node's configuration is outdated.
 * - The command omits an unreachable node. A witness runs no resources, so it may be omitted if
 *   quorum does not need its vote.
 */
function whyInsufficient(nodes: readonly NodeName[], parts: OverrideParts): string | null {
  const { self, change, config, leadership } = parts;
  if (change.view.outdated) {
    return `other nodes use a newer configuration. Copy their cluster.toml to ${self}, then run: ` +
      "systemctl reload hb";
  }
  const missing = config.nodes.filter(({ name }) => !leadership.isReachable(name));
  const unconfirmed = missing.filter(({ name }) => !nodes.includes(name));
  const votes = config.nodes.filter((node) => !unconfirmed.includes(node))
    .reduce((sum, { votes }) => sum + votes, 0);
  const needed = unconfirmed.filter(({ witness }) => !witness || votes * 2 <= totalVotesOf(config));
  return needed.length === 0
    ? null
    : `the command must also name ${needed.map(({ name }) => name).join(", ")}. Make sure that ` +
      "all unreachable nodes are powered off";
}

const remainingListenTime = ({ membership }: OverrideParts, now: Instant): number =>
  membership.deadtime - membership.listening(now);

export function buildQuorumOverrideView(
  parts: OverrideParts,
  now: Instant,
): Pick<ClusterStatusSnapshot["quorum"], "override" | "overrideDelay"> {
  const override = parts.membership.override(now);
  if (override !== null) return { override };
  const overrideDelay = Math.ceil(remainingListenTime(parts, now));
  return overrideDelay > 0 && !parts.leadership.quorum.held ? { overrideDelay } : {};
}
