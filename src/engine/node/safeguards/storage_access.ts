/**
 * Detects that this node was fenced from shared storage, and decides when it may restore its own
 * access (unfence itself).
 *
 * Storage fencing leaves the node running. The node stops its resources and continues under a new
 * generation number, as if its daemon had restarted. The confirmation of the fencing refers only to
 * the old generation, so it remains true after the node rejoins. See src/engine/safety.md,
 * "Unfencing".
 */
import type { ReasonNotToUnfence } from "../../fencing/mod.ts";
import {
  type ClusterConfig,
  digestListsOverlap,
  type FenceAttempt,
  type Instant,
  isWitness,
  type NodeName,
  type NodeReport,
  safetyPolicyOf,
} from "../../../model/mod.ts";
import type { NodeEntries } from "../node_entries.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Leadership, PeerReportStore } from "../../coordinator/mod.ts";
import type { Lifecycle } from "../lifecycle.ts";
import type { Membership } from "../../membership/mod.ts";
import type { Safeguards } from "./safeguards.ts";

interface Parts {
  readonly self: NodeName;
  readonly entries: NodeEntries;
  readonly executor: Executor;
  readonly leadership: Leadership;
  readonly lifecycle: Lifecycle;
  readonly membership: Membership;
  readonly reports: PeerReportStore;
  readonly safeguards: Safeguards;
}

interface ActiveConfig {
  readonly config: ClusterConfig;
  readonly configDigest: string;
}

export class StorageAccess {
  /**
   * The ids of the finished attempts to fence this node that the peers reported at the last check.
   */
  #attempts: ReadonlySet<string> = new Set();

  constructor(private readonly parts: Parts) {}

  /**
   * True if this node has been fenced from shared storage during its current generation. The node
   * must then switch to a new generation number.
   */
  detectFencing(generation: number, { config, configDigest }: ActiveConfig, now: Instant): boolean {
    const { self, safeguards: { unfencer } } = this.parts;
    if (!unfencer.isConfigured) return false;
    const isFenced = this.#peerReports().some(({ fenced }) => (fenced[self] ?? -1) >= generation);
    if (isFenced || this.#isLockedOut(configDigest)) unfencer.revoke(now);
    unfencer.setExposed(this.#isExposed(config, now), now);
    // Check this node's storage access after every attempt to fence it. Even a failed or abandoned
    // attempt may have removed the node's SCSI reservation key, and no fencing confirmation would
    // show that.
    const ended = this.#attemptsOnSelf().filter(({ state }) => state !== "underWay");
    const attempts = new Set(ended.map(({ id }) => JSON.stringify(id)));
    if (!attempts.isSubsetOf(this.#attempts)) unfencer.check(now);
    this.#attempts = attempts;
    return unfencer.takeLoss();
  }

  /**
   * True if this node cannot register with a device, and a peer has reserved its disks. An agent
   * that fails on every node locks no node out, and so stops nothing.
   */
  #isLockedOut(digest: string): boolean {
    return this.parts.safeguards.unfencer.cannotRegister &&
      this.#peerReports().some(({ configDigest, fencing }) =>
        fencing.unfencing?.state === "done" && digestListsOverlap(configDigest, digest)
      );
  }

  /** True if an unreachable peer may still be running, and so may fence this node. */
  #isExposed(config: ClusterConfig, now: Instant): boolean {
    const { entries, membership } = this.parts;
    return safetyPolicyOf(config).fences &&
      membership.names.some((name) =>
        membership.peer(name).kind !== "alive" && !isWitness(config, name) &&
        entries.endingOf(name, config, now) === null
      );
  }

  /**
   * Returns why this node may not restore its access to shared storage (unfence itself) yet.
   * Returns null if unfencing is allowed or unnecessary.
   */
  obstacle(config: ClusterConfig, now: Instant): ReasonNotToUnfence | null {
    const { self, executor, leadership, lifecycle, membership, safeguards } = this.parts;
    if (!safeguards.unfencer.isMissing) return null;
    const active = executor.active();
    if (active.length > 0) return lasting(`${active.join(", ")} must stop on the node first`);
    if (executor.isProbing) return passing("the node is probing its resources");
    if (!leadership.quorum.held || !membership.hasQuorumLease(now)) {
      return passing("the node is not in a partition with quorum");
    }
    const { members, pendingFences } = leadership;
    const peers = members.filter((name) => name !== self);
    const hasJoined = lifecycle.phase === "ready" && members.includes(self) &&
      peers.every((name) => this.parts.reports.of(name) !== null);
    if (!hasJoined) return passing("the node is joining or leaving the cluster");
    const isBeingFenced = pendingFences.some(({ node }) => node === self) ||
      this.#attemptsOnSelf().some(({ state }) => state === "underWay");
    if (isBeingFenced) return lasting("the node is being fenced");
    const rival = safetyPolicyOf(config).allowsSurvivor
      ? membership.names.find((name) => this.#mayBeSurvivor(name, config, now))
      : undefined;
    return rival === undefined ? null : lasting(
      `${rival} is unreachable and may be using the storage. If you are sure that ${rival} is ` +
        `powered off, run: hb fence confirm ${rival}`,
    );
  }

  /**
   * True if the peer in a two-node cluster may have fenced this node and may now be using the
   * storage. Having quorum does not rule that out, because in a two-node cluster each node can have
   * quorum alone.
   */
  #mayBeSurvivor(peer: NodeName, config: ClusterConfig, now: Instant): boolean {
    const { entries, leadership, membership } = this.parts;
    const isMember = leadership.members.includes(peer) && membership.hasLeaseFrom(peer, now);
    return !isMember && !entries.isFenced(peer, config, now);
  }

  #peerReports(): readonly NodeReport[] {
    const { membership, reports } = this.parts;
    return membership.names.flatMap((name) => reports.of(name) ?? []);
  }

  #attemptsOnSelf(): readonly FenceAttempt[] {
    return this.#peerReports().flatMap(({ fencing }) => fencing.attempts)
      .filter(({ target }) => target === this.parts.self);
  }
}

const passing = (why: string): ReasonNotToUnfence => ({ why, passing: true });
const lasting = (why: string): ReasonNotToUnfence => ({ why, passing: false });
