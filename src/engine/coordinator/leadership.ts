/**
 * Tracks which DC this node follows and whether its partition has quorum. On the DC, it also owns
 * the `Coordinator` object, which does the DC's work for one epoch.
 *
 * Invariants:
 * - A DC regards itself as the DC, in an epoch that its current daemon process began.
 * - Epochs only increase.
 */
import {
  hasQuorum,
  lastHeartbeatOfAlivePeer,
  liveEchoFor,
  type Membership,
} from "../membership/mod.ts";
import { assert, type Random } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterDecisionReason,
  compareEpochs,
  type Epoch,
  type Event,
  type Instant,
  millisBetween,
  mustStopWithoutQuorum,
  type NodeName,
  type PendingFencing,
  type RecognizedDcAndEpoch,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import { fenceConfirmationsIn } from "../settings/mod.ts";
import type {
  DcPartitionStatus,
  FullHeartbeatMessage,
  NodeGeneration,
  SenderLifecyclePhase,
} from "../wire/mod.ts";
import { Coordinator } from "./coordinator.ts";
import { type DcElectionDecision, electCoordinator } from "./election.ts";
import { OverduePeerReportDetector } from "./missing_reports.ts";
import type { PeerReportStore } from "./reports.ts";

export interface QuorumState {
  readonly held: boolean;
  readonly votes: number;
  readonly of: number;
}

const DUPLICATE_NAME: DcElectionDecision = { kind: "apart", because: { kind: "twin" } };

type MutualPeer = { readonly name: NodeName; readonly keepalive: FullHeartbeatMessage };

export class Leadership {
  /**
   * The latest DC epoch that this node has accepted in its current generation, or null if there is
   * none.
   */
  accepted: Epoch | null = null;
  coordinator: NodeName | null = null;
  quorum: QuorumState = { held: false, votes: 0, of: 0 };
  /** True if this node has had quorum at any time since the daemon started. */
  hadQuorum = false;
  coordinating: Coordinator | null = null;
  /**
   * When this node last had quorum, and which node was the DC then. It becomes null once the loss
   * of quorum has been logged.
   */
  #lastQuorum: { readonly dc: NodeName; readonly at: Instant } | null = null;
  /**
   * Whether this node already had quorum when it detected that another host uses the same node
   * name.
   */
  #isEstablished = false;
  /**
   * The result of the last DC election. Initially it says that this node has no DC, because it has
   * just started.
   */
  #electionResult: DcElectionDecision = { kind: "apart", because: { kind: "started" } };
  /** Whether this partition lacks quorum but would have it with the arbiter's vote. */
  lacksVote = false;
  #members: readonly NodeName[] = [];
  /** On the DC: its members have the votes for quorum, so it does not rely on its own lease. */
  hasMajority = false;
  /** True if this node cannot plan with its cluster.toml. */
  lacksRevision = false;
  readonly missing: OverduePeerReportDetector;

  constructor(
    private readonly self: NodeName,
    private generation: number,
    /** The highest epoch counter ever seen. */
    public highest: number,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly random: Random,
  ) {
    this.missing = new OverduePeerReportDetector(self, membership, reports);
  }

  /** The members of this node's partition, as its DC lists them. Empty if there is no DC. */
  get members(): readonly NodeName[] {
    return this.coordinator === null ? [] : this.#members;
  }

  get leads(): DcPartitionStatus | null {
    return this.coordinating === null ? null : { members: this.#members, quorum: this.quorum.held };
  }

  /** The peers that exchange heartbeats with this node in both directions. */
  mutualPeers(): readonly MutualPeer[] {
    return this.membership.names.flatMap((name) => {
      const peer = this.membership.peer(name);
      return peer.kind === "alive" && peer.keepalive !== null && peer.receivesOurHeartbeats
        ? [{ name, keepalive: peer.keepalive }]
        : [];
    });
  }

  /**
   * The reason why this node has no DC. It is null in two cases: the node has a DC, or the node
   * would be the DC itself but lacks the votes.
   */
  get noCoordinatorReason(): ClusterDecisionReason | null {
    return this.#electionResult.kind === "apart" ? this.#electionResult.because : null;
  }

  /** The reason why this node's partition cannot dispatch actions. Null if it can. */
  blockedReason(config: ClusterConfig): ClusterDecisionReason | null {
    const result = this.#electionResult;
    if (result.kind === "apart") return result;
    const dc = this.coordinator;
    const isOutdated = dc === this.self
      ? this.lacksRevision
      : dc !== null && lastHeartbeatOfAlivePeer(this.membership.peer(dc))?.lacksRevision;
    if (dc !== null && isOutdated) return { kind: "outdatedDc", node: dc };
    const lacksVotes = result.kind === "unable" ||
      (this.coordinating !== null && !this.quorum.held);
    return lacksVotes && mustStopWithoutQuorum(config)
      ? { kind: "noQuorum", policy: config.noQuorum }
      : null;
  }

  /** Runs the election on the current membership, and updates the quorum. */
  settle(phase: SenderLifecyclePhase, config: ClusterConfig, now: Instant): readonly Event[] {
    const { self, generation, accepted, highest } = this;
    const order = config.nodes.map(({ name }) => name);
    const peers = this.mutualPeers();
    const leading = this.coordinating !== null;
    const counting = this.#voters(now);
    const votes = this.membership.votes(counting, now);
    const enough = hasQuorum(votes) || this.membership.hasQuorumLease(now);
    const able = enough || !mustStopWithoutQuorum(config);
    const hasVote = this.membership.hasArbiter(now) &&
      !hasQuorum(this.membership.votes(counting, now, false));
    const reachablePeerCount = this.membership.onlinePeers.length;
    const overdue = this.missing.update(now);
    const { lacksRevision } = this;
    const own = { self, generation, phase, accepted, highest, leading, lacksRevision };
    const result = this.#losesToDuplicate(now) ? DUPLICATE_NAME : electCoordinator({
      ...own,
      able,
      hasVote,
      reachablePeerCount,
      order,
      peers,
      hasAllReports: this.missing.hasAll,
    });
    this.#electionResult = result;
    const mayLead = result.kind === "apart"
      ? result.because.kind === "awaitsClaim"
      : result.kind !== "follow";
    this.lacksVote = mayLead && !enough && config.arbiter !== null &&
      hasQuorum(this.membership.votes(counting, now, true));
    const events = [
      ...overdue,
      ...this.#apply(result, now),
      ...this.#countVotes(hasQuorum(votes), now),
    ];
    this.#check(phase);
    return events;
  }

  #voters(now: Instant): readonly NodeName[] {
    return this.mutualPeers().map(({ name }) => name)
      .filter((name) => this.membership.hasLeaseFrom(name, now));
  }

  /** Asserts the invariants in this file's header. */
  #check(phase: SenderLifecyclePhase): void {
    if (this.coordinating === null) return;
    const { node, generation } = this.coordinating.epoch;
    const isOwn = node === this.self && generation === this.generation;
    assert(isOwn, "a DC's epoch belongs to its current generation");
    assert(this.accepted === this.coordinating.epoch, "a node that coordinates accepts its epoch");
    assert(this.coordinator === this.self, "a node that coordinates follows itself");
    assert(phase !== "releasing", "a node that releases all resources coordinates nothing");
  }

  /**
   * Returns true if this node must stay out of the cluster because another host uses the same node
   * name. A host that already had quorum when it detected the duplicate remains a member.
   */
  #losesToDuplicate(now: Instant): boolean {
    const hasDuplicate = this.membership.identity.hasDuplicate(this.membership.deadtime, now);
    if (this.quorum.held !== hasDuplicate) this.#isEstablished = this.quorum.held;
    return hasDuplicate && !this.#isEstablished;
  }

  stepDown(now: Instant): readonly Event[] {
    return this.#apply({ kind: "apart", because: { kind: "standingDown" } }, now);
  }

  /** Resets the accepted epoch when this node begins a new generation. */
  begin(generation: number): void {
    this.generation = generation;
    this.accepted = null;
  }

  /** The DC and epoch that this node names in its reports. Null if it follows no DC. */
  get follows(): RecognizedDcAndEpoch | null {
    const { coordinator: node, accepted: epoch } = this;
    return node === null || epoch === null ? null : { node, epoch };
  }

  #apply(result: DcElectionDecision, now: Instant): readonly Event[] {
    switch (result.kind) {
      case "lead":
        return [];
      case "claim":
        this.coordinating = new Coordinator(result.epoch, this.random.fork(), now);
        return this.#accept(result.epoch, this.self);
      case "follow":
        this.coordinating = null;
        return this.#accept(result.epoch, result.node);
      case "apart":
      case "unable":
        this.coordinating = null;
        return this.#follow(null);
    }
  }

  #accept(epoch: Epoch, node: NodeName): readonly Event[] {
    this.accepted = epoch;
    this.highest = Math.max(this.highest, epoch.counter);
    return this.#follow(node);
  }

  #follow(node: NodeName | null): readonly Event[] {
    if (node === this.coordinator) return [];
    this.coordinator = node;
    return [{ kind: "coordinator", node, epoch: this.accepted?.counter ?? 0 }];
  }

  #countVotes(hasEnoughVotes: boolean, now: Instant): readonly Event[] {
    this.quorum = this.#votes(now);
    this.hadQuorum ||= this.quorum.held;
    const { held } = this.quorum;
    if (!held && hasEnoughVotes && this.#isPlannedElection(now)) return [];
    if (!held && this.#isElectionAfterJoin(now)) return [];
    const wasHeld = this.#lastQuorum !== null;
    this.#lastQuorum = held && this.coordinator !== null ? { dc: this.coordinator, at: now } : null;
    return wasHeld === held ? [] : [{ kind: "quorum", ...this.quorum }];
  }

  /**
   * Returns true if the DC is shutting down cleanly or has done so, and this node had quorum less
   * than `deadtime` ago. The resulting election is not logged as a loss of quorum.
   */
  #isPlannedElection(now: Instant): boolean {
    const last = this.#lastQuorum;
    if (last === null || last.dc === this.self) return false;
    const dc = this.membership.peer(last.dc);
    return (dc.kind === "silent"
      ? dc.cause === "left"
      : lastHeartbeatOfAlivePeer(dc)?.phase === "leaving") &&
      millisBetween(last.at, now) < this.membership.deadtime;
  }

  /**
   * Returns true if a peer has just joined, as after a restart of its daemon, and this node's lease
   * bridges the election. No resource stops, so it is logged as a loss of quorum only if it lasts
   * for `deadtime`.
   */
  #isElectionAfterJoin(now: Instant): boolean {
    const { membership } = this;
    const isRecent = (at: Instant): boolean => millisBetween(at, now) < membership.deadtime;
    if (this.#lastQuorum === null || !isRecent(this.#lastQuorum.at)) return false;
    return membership.hasQuorumLease(now) && membership.names.some((name) => {
      const peer = membership.peer(name);
      return peer.kind === "alive" && isRecent(peer.aliveSince);
    });
  }

  #votes(now: Instant): QuorumState {
    const { of } = this.membership.votes([], now);
    if (this.coordinator === null || this.accepted === null) {
      return { held: false, votes: this.membership.presentVotes(this.#voters(now), now), of };
    }
    if (this.coordinating === null) {
      const leads = this.mutualPeers().find(({ name }) => name === this.coordinator)?.keepalive
        .leads;
      this.#members = leads?.members ?? [];
      // Do not pass this node to `presentVotes`, which always adds this node's own vote. It does so
      // even if the DC does not list this node as a member yet.
      const others = this.#members.filter((name) => name !== this.self);
      return { held: leads?.quorum ?? false, votes: this.membership.presentVotes(others, now), of };
    }
    const following = this.followers().filter((name) =>
      this.membership.isMutual(name) && this.membership.hasLeaseFrom(name, now)
    );
    this.#members = [this.self, ...following];
    // A DC that loses its majority keeps quorum until its own lease expires. That is safe, because
    // no other node can take over earlier. The delay keeps resources running while a restarted
    // member rejoins.
    this.hasMajority = hasQuorum(this.membership.votes(following, now));
    this.coordinating.hasQuorum = this.hasMajority ||
      (this.coordinating.hasQuorum && this.membership.hasQuorumLease(now));
    const votes = this.membership.presentVotes(following, now);
    return { held: this.coordinating.hasQuorum, votes, of };
  }

  /** The node's latest generation that this node or a peer knows of, or 0 if none does. */
  generationOf(name: NodeName): number {
    const peer = this.membership.peer(name);
    const own = peer.kind === "unseen" ? 0 : peer.generation;
    const reported = this.mutualPeers().flatMap(({ keepalive }) =>
      liveEchoFor(keepalive, name)?.generation ?? []
    );
    return Math.max(own, ...reported);
  }

  /** The nodes that await fencing, according to the DC. */
  get pendingFences(): readonly PendingFencing[] {
    if (this.coordinating !== null) return this.coordinating.fencing.progress;
    return this.coordinator === null ? [] : this.reports.pendingBy(this.coordinator);
  }

  /**
   * Whether this node or a connected peer has received a heartbeat from the node within deadtime.
   */
  isReachable(name: NodeName): boolean {
    if (name === this.self || this.membership.peer(name).kind === "alive") return true;
    return this.mutualPeers().some(({ keepalive }) => liveEchoFor(keepalive, name) !== undefined);
  }

  /**
   * The nodes that an administrator has declared powered off with `hb fence confirm`. A
   * confirmation expires when the daemon that accepted the command exits.
   */
  confirmedOff(settings: RuntimeSettingsByKey): readonly NodeName[] {
    return fenceConfirmationsIn(settings, (requester) => this.isGenerationAlive(requester)).map((
      { node },
    ) => node);
  }

  /** Whether that generation of the node is still running, as far as this node knows. */
  isGenerationAlive({ node, generation }: NodeGeneration): boolean {
    if (node === this.self) return generation === this.generation;
    const peer = this.membership.peer(node);
    return peer.kind === "alive" && peer.generation === generation;
  }

  /** The peers that follow this node as DC in its current epoch. */
  followers(): readonly NodeName[] {
    return this.membership.names.filter((name) => this.isFollowedBy(name));
  }

  /** Whether the node's last heartbeat names this node as DC in the current epoch. */
  isFollowedBy(name: NodeName): boolean {
    if (name === this.self) return true;
    const keepalive = lastHeartbeatOfAlivePeer(this.membership.peer(name));
    return keepalive !== null && this.accepted !== null &&
      doesSenderFollowDcInEpoch(keepalive, this.self, this.accepted);
  }
}

/** Whether the heartbeat's sender follows `coordinator` in `epoch`. */
export const doesSenderFollowDcInEpoch = (
  keepalive: FullHeartbeatMessage,
  coordinator: NodeName,
  epoch: Epoch,
): boolean => keepalive.coordinator === coordinator && compareEpochs(keepalive.epoch, epoch) === 0;
