/**
 * Determines what blocks the activation of a new configuration, and which nodes have a different
 * configuration.
 */
import type { AbsentNodes, Leadership } from "../coordinator/mod.ts";
import {
  hasQuorum,
  lastHeartbeatOfAlivePeer,
  liveEchoFor,
  type Membership,
  totalVotesOf,
} from "../membership/mod.ts";
import {
  type AdvertisedQuorumConfig,
  type ClusterConfig,
  type Event,
  type Instant,
  isSameArbiter,
  isWitness,
  type Millis,
  type NodeConfig,
  type NodeName,
  safetyPolicyOf,
} from "../../model/mod.ts";
import type { KeyFingerprintsByNode } from "./key_rotation.ts";

/** A condition that blocks the activation of the next configuration. */
export interface ConfigChangeBlocker {
  /** The node that blocks the configuration change. Null if the cause is not a single node. */
  readonly node: NodeName | null;
  readonly why: string;
}

export interface ConsensusComponents {
  readonly membership: Membership;
  readonly leadership: Leadership;
  readonly absentNodes: AbsentNodes;
}

interface Agreement extends ConsensusComponents {
  readonly self: NodeName;
  readonly active: ClusterConfig;
  readonly next: ClusterConfig;
  /**
   * Returns true if a peer is ready for the next stage of a configuration change. `advertised` is
   * the quorum configuration in the peer's heartbeats. At first, the peer only needs to have loaded
   * the new configuration. After this node has entered joint consensus, the peer must have entered
   * it too.
   */
  readonly agrees: (advertised: AdvertisedQuorumConfig) => boolean;
}

/**
 * Returns the reasons why the pending configuration cannot become active yet. Only the DC can
 * determine them. On any other node the list is empty, unless the partition has no DC.
 */
export function configChangeBlockersOf(
  agreement: Agreement,
  now: Instant,
): readonly ConfigChangeBlocker[] {
  const { membership, leadership } = agreement;
  if (leadership.coordinating === null) {
    const isAlone = leadership.coordinator === null;
    return isAlone ? [{ node: null, why: "this partition has no DC" }] : [];
  }
  const { self } = agreement;
  const awaited = [self, ...membership.names].flatMap((node): readonly ConfigChangeBlocker[] => {
    const why = (node === self ? null : obstacleOf(node, agreement)) ??
      obstacleToWitness(node, agreement);
    return why === null ? [] : [{ node, why }];
  });
  if (awaited.length > 0) return awaited;
  if (!hasMajority(agreement, now)) {
    return [{ node: null, why: "the online nodes are not a majority under the new configuration" }];
  }
  return isSplitBrainPossible(agreement)
    ? [{
      node: null,
      why: "the offline nodes and the arbiter could form a quorum under the old configuration. " +
        "Start those nodes",
    }]
    : [];
}

/**
 * Returns the reason why a node blocks the configuration change, or null if it does not.
 *
 * A node that is confirmed offline normally does not block the change, because it cannot form a
 * majority alone. The exception is a node that the change removes. It blocks the change until it is
 * known to run no resources, because hb could not monitor them afterwards.
 */
function obstacleOf(
  name: NodeName,
  { active, next, membership, leadership, absentNodes, agrees }: Agreement,
): string | null {
  const stays = next.nodes.some((node) => node.name === name);
  const peer = membership.peer(name);
  if (peer.kind === "alive") {
    if (!stays) return "the node is being removed but still runs hb. Run there: systemctl stop hb";
    const advertised = peer.keepalive?.terms ?? null;
    return advertised !== null && agrees(advertised)
      ? null
      : "the node has not loaded the new configuration. Run there: systemctl reload hb";
  }
  if (peer.kind === "unseen" && !active.nodes.some((node) => node.name === name)) return null;
  if (!absentNodes.includes(name)) return "the node is not confirmed offline yet";
  if (stays) return null;
  const nodeState = leadership.coordinating?.last?.input.nodes.find((node) => node.name === name)
    ?.standing;
  return nodeState === "offline"
    ? null
    : "the node is being removed, but the state of its resources is unknown";
}

/**
 * Returns the reason why a node cannot become a witness yet, or null if nothing prevents it or its
 * role does not change. The node must first stop all resources. hb never probes a witness, so it
 * would miss a resource there and could start a second copy elsewhere.
 */
function obstacleToWitness(
  name: NodeName,
  { active, next, leadership: { coordinating } }: Agreement,
): string | null {
  const before = active.nodes.find((node) => node.name === name);
  if (before === undefined || before.witness || !isWitness(next, name)) return null;
  const resources = coordinating?.last?.input.nodes.find((node) => node.name === name)?.resources;
  const isIdle = resources && Object.values(resources).every(({ state }) => state === "stopped");
  return isIdle && !coordinating?.isBusy(name)
    ? null
    : `the node is becoming a witness but may still run resources. Run: hb standby ${name}`;
}

/**
 * Returns how long to wait before activating a configuration that all nodes have loaded. The wait
 * is 0 unless the new configuration shortens deadtime or keepalive. In that case, all nodes must be
 * sending heartbeats at the new rate before the shorter timeouts apply.
 */
export const delayBeforeFasterHeartbeatConfig = (
  active: ClusterConfig,
  next: ClusterConfig,
): Millis =>
  next.deadtime < active.deadtime || next.keepalive < active.keepalive ? next.deadtime : 0;

/** Whether the reachable nodes form a majority under the next configuration. */
function hasMajority({ self, active, next, membership }: Agreement, now: Instant): boolean {
  const online = next.nodes.filter(({ name }) =>
    name === self ||
    (active.nodes.some((node) => node.name === name)
      ? membership.peer(name).kind === "alive"
      : grantsLeases(name, membership))
  );
  const arbiterVotes = isSameArbiter(next.arbiter, active.arbiter) && membership.hasArbiter(now)
    ? 1
    : 0;
  const here = online.reduce((sum, { votes }) => sum + votes, arbiterVotes);
  return hasQuorum({ here, of: totalVotesOf(next), survivor: safetyPolicyOf(next).allowsSurvivor });
}

/**
 * Returns true if a newly added node exchanges heartbeats with all connected nodes. Its vote must
 * not count until it does. If it counted earlier, another node could depend on it for quorum
 * without receiving its acknowledgements. That node's lease would expire, and it would stop its
 * resources.
 */
function grantsLeases(added: NodeName, membership: Membership): boolean {
  const receives = (receiver: NodeName, sender: NodeName): boolean => {
    const heartbeat = lastHeartbeatOfAlivePeer(membership.peer(receiver));
    return heartbeat !== null && liveEchoFor(heartbeat, sender) !== undefined;
  };
  const others = membership.names.filter((name) => name !== added && membership.isMutual(name));
  return membership.isMutual(added) &&
    others.every((name) => receives(added, name) && receives(name, added));
}

/**
 * Returns true if the configuration change could cause split brain, because both of these
 * partitions would have quorum:
 * - the unreachable nodes and the current arbiter, under the active configuration;
 * - the reachable nodes without the current arbiter, under the new configuration.
 */
function isSplitBrainPossible({ self, active, next, membership }: Agreement): boolean {
  const isGone = ({ name }: NodeConfig) => name !== self && membership.peer(name).kind !== "alive";
  const votesIn = (nodes: readonly NodeConfig[]) =>
    nodes.reduce((sum, { votes }) => sum + votes, 0);
  const gone = votesIn(active.nodes.filter(isGone));
  const arbiterVotes = active.arbiter === null ? 0 : 1;
  if (gone === 0 || arbiterVotes === 0 || (gone + arbiterVotes) * 2 <= totalVotesOf(active)) {
    return false;
  }
  const isOther = next.arbiter !== null && !isSameArbiter(next.arbiter, active.arbiter);
  const others = votesIn(next.nodes.filter((node) => !isGone(node))) + (isOther ? 1 : 0);
  return hasQuorum({
    here: others,
    of: totalVotesOf(next),
    survivor: safetyPolicyOf(next).allowsSurvivor,
  });
}

/** Returns the quorum configuration from the latest heartbeat of each reachable peer. */
export const advertisedQuorumConfigs = (
  membership: Membership,
): readonly AdvertisedQuorumConfig[] =>
  membership.names.flatMap((name) => lastHeartbeatOfAlivePeer(membership.peer(name))?.terms ?? []);

/** Returns the key fingerprints that the reachable peers advertise. */
export const peerKeyFingerprintsOf = (membership: Membership): KeyFingerprintsByNode =>
  membership.names.flatMap((name) => {
    const advertised = lastHeartbeatOfAlivePeer(membership.peer(name));
    return advertised === null ? [] : [[name, advertised.keys] as const];
  });

/**
 * How a peer's configuration compares with this node's:
 * - same: there is no difference.
 * - other: only keys that do not affect quorum differ.
 * - terms: the quorum configurations differ, so the nodes count votes differently.
 */
export type PeerConfigComparison = "same" | "other" | "terms";

/** Emits an event whenever a peer's configuration begins or ceases to differ from this node's. */
export class PeerConfigMismatchTracker {
  readonly #nodes = new Map<NodeName, PeerConfigComparison>();

  note(node: NodeName, now: PeerConfigComparison): readonly Event[] {
    const before = this.#nodes.get(node) ?? "same";
    if (before === now) return [];
    this.#nodes.set(node, now);
    if (now === "terms") return [{ kind: "termsDiffer", node }];
    if (now === "other") return [{ kind: "configDiffers", node }];
    return [{ kind: before === "terms" ? "termsAgree" : "configAgrees", node }];
  }
}
