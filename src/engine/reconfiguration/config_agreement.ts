/** Whether the nodes agree on a configuration: what a new one waits for, and whose file is another. */
import type { Leadership } from "../coordinator/mod.ts";
import {
  aliveIn,
  hasQuorum,
  isPair,
  lastHeartbeat,
  type Membership,
  votesOf,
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
} from "../../model/mod.ts";
import type { SaidKeys } from "./key_rotation.ts";

/** An obstacle to the next configuration. */
export interface Awaited {
  /** Null: it is not about a single node. */
  readonly node: NodeName | null;
  readonly why: string;
}

export interface ChangeView {
  readonly membership: Membership;
  readonly leadership: Leadership;
}

interface Agreement extends ChangeView {
  readonly self: NodeName;
  readonly inForce: ClusterConfig;
  readonly next: ClusterConfig;
  /** Whether a node that says this has come as far as this stage needs. */
  readonly agrees: (said: AdvertisedQuorumConfig) => boolean;
}

/** All obstacles, by the coordinator's knowledge. Other nodes know only whether there is a coordinator. */
export function awaitedBy(agreement: Agreement, now: Instant): readonly Awaited[] {
  const { membership, leadership } = agreement;
  if (leadership.coordinating === null) {
    const isAlone = leadership.coordinator === null;
    return isAlone ? [{ node: null, why: "this partition has no DC" }] : [];
  }
  const { self } = agreement;
  const awaited = [self, ...membership.names].flatMap((node): readonly Awaited[] => {
    const why = (node === self ? null : obstacleOf(node, agreement)) ??
      obstacleToWitness(node, agreement);
    return why === null ? [] : [{ node, why }];
  });
  if (awaited.length > 0) return awaited;
  if (!hasMajority(agreement, now)) {
    return [{ node: null, why: "the online nodes are not a majority under the new configuration" }];
  }
  return mayDivide(agreement)
    ? [{
      node: null,
      why: "the offline nodes and the arbiter could form a quorum under the old configuration. " +
        "Start those nodes",
    }]
    : [];
}

/**
 * Why a node holds up the change; null: it does not. A node that is gone is not waited for, for it has no
 * majority without the others. A node that is taken out must run nothing, for nobody watches it afterwards.
 */
function obstacleOf(
  name: NodeName,
  { inForce, next, membership, leadership, agrees }: Agreement,
): string | null {
  const stays = next.nodes.some((node) => node.name === name);
  const peer = membership.peer(name);
  if (peer.kind === "alive") {
    if (!stays) return "the node is being removed but still runs hb. Run there: systemctl stop hb";
    const said = peer.keepalive?.terms ?? null;
    return said !== null && agrees(said)
      ? null
      : "the node has not loaded the new configuration. Run there: systemctl reload hb";
  }
  if (peer.kind === "unseen" && !inForce.nodes.some((node) => node.name === name)) return null;
  if (!leadership.isGone(name)) return "the node is not confirmed offline yet";
  if (stays) return null;
  const standing = leadership.coordinating?.last?.input.nodes.find((node) => node.name === name)
    ?.standing;
  return standing === "offline"
    ? null
    : "the node is being removed, but the state of its resources is unknown";
}

/**
 * Why a node cannot become a witness yet; null: it can, or is not to. Nobody looks for resources on a
 * witness, so a resource that still runs there would be started on another node too.
 */
function obstacleToWitness(
  name: NodeName,
  { inForce, next, leadership: { coordinating } }: Agreement,
): string | null {
  const before = inForce.nodes.find((node) => node.name === name);
  if (before === undefined || before.witness || !isWitness(next, name)) return null;
  const resources = coordinating?.last?.input.nodes.find((node) => node.name === name)?.resources;
  const isIdle = resources && Object.values(resources).every(({ state }) => state === "stopped");
  return isIdle && !coordinating?.isBusy(name)
    ? null
    : `the node is becoming a witness but may still run resources. Run: hb standby ${name}`;
}

/**
 * How long to wait after all nodes have read the next configuration. With shorter times each node must
 * first have sent keepalives as often as the new ones need.
 */
export const timeToQuicken = (inForce: ClusterConfig, next: ClusterConfig): Millis =>
  next.deadtime < inForce.deadtime || next.keepalive < inForce.keepalive ? next.deadtime : 0;

/** The nodes that are heard have a majority by the next configuration. */
function hasMajority({ self, inForce, next, membership }: Agreement, now: Instant): boolean {
  const there = next.nodes.filter(({ name }) =>
    name === self ||
    (inForce.nodes.some((node) => node.name === name)
      ? membership.peer(name).kind === "alive"
      : grantsLeases(name, membership))
  );
  const lent = isSameArbiter(next.arbiter, inForce.arbiter) && membership.hasArbiter(now) ? 1 : 0;
  const here = there.reduce((sum, { votes }) => sum + votes, lent);
  return hasQuorum({ here, of: votesOf(next), survivor: isPair(next) });
}

/**
 * Whether an added node exchanges heartbeats with all connected nodes. A node that needed its vote
 * any earlier would have no lease, and would stop its resources.
 */
function grantsLeases(added: NodeName, membership: Membership): boolean {
  const receives = (receiver: NodeName, sender: NodeName): boolean => {
    const heartbeat = lastHeartbeat(membership.peer(receiver));
    return heartbeat !== null && aliveIn(heartbeat, sender) !== undefined;
  };
  const others = membership.names.filter((name) => name !== added && membership.mutual(name));
  return membership.mutual(added) &&
    others.every((name) => receives(added, name) && receives(name, added));
}

/**
 * Whether two majorities are possible: the silent nodes with the arbiter by the configuration in force, and
 * the others without it by the next one.
 */
function mayDivide({ self, inForce, next, membership }: Agreement): boolean {
  const isGone = ({ name }: NodeConfig) => name !== self && membership.peer(name).kind !== "alive";
  const votesIn = (nodes: readonly NodeConfig[]) =>
    nodes.reduce((sum, { votes }) => sum + votes, 0);
  const gone = votesIn(inForce.nodes.filter(isGone));
  const lent = inForce.arbiter === null ? 0 : 1;
  if (gone === 0 || lent === 0 || (gone + lent) * 2 <= votesOf(inForce)) return false;
  const isOther = next.arbiter !== null && !isSameArbiter(next.arbiter, inForce.arbiter);
  const others = votesIn(next.nodes.filter((node) => !isGone(node))) + (isOther ? 1 : 0);
  return hasQuorum({ here: others, of: votesOf(next), survivor: isPair(next) });
}

/** The terms of all nodes that are heard. */
export const saidBy = (membership: Membership): readonly AdvertisedQuorumConfig[] =>
  membership.names.flatMap((name) => lastHeartbeat(membership.peer(name))?.terms ?? []);

/** The keys of all nodes that are heard. */
export const keysSaidBy = (membership: Membership): SaidKeys =>
  membership.names.flatMap((name) => {
    const said = lastHeartbeat(membership.peer(name));
    return said === null ? [] : [[name, said.keys] as const];
  });

/** same: no difference. other: keys differ that each node may set for itself. terms: votes count otherwise. */
export type Likeness = "same" | "other" | "terms";

/** Tells which nodes have another configuration than this node, whenever that changes. */
export class ConfigMismatches {
  readonly #nodes = new Map<NodeName, Likeness>();

  note(node: NodeName, now: Likeness): readonly Event[] {
    const before = this.#nodes.get(node) ?? "same";
    if (before === now) return [];
    this.#nodes.set(node, now);
    if (now === "terms") return [{ kind: "termsDiffer", node }];
    if (now === "other") return [{ kind: "configDiffers", node }];
    return [{ kind: before === "terms" ? "termsAgree" : "configAgrees", node }];
  }
}
