/**
 * Proposes a new revision of cluster.toml in one Paxos round. It also cleans up after proposers
 * that have failed.
 *
 * A proposal is "accepted" once all online nodes have prepared it. It is "committed" once a quorum
 * has saved it.
 *
 * A round that is aborted before the "accepted" step has no effect. If it is aborted after that
 * step, its outcome is unknown until some revision is committed.
 */
import { isAcknowledgementQuorum } from "../coordinator/mod.ts";
import {
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  type NodeName,
  safetyPolicyOf,
  type SettingLogicalTimestamp,
} from "../../model/mod.ts";
import {
  ACCEPTED_REVISION_REGISTER,
  acceptedUncommittedRevision,
  commitStampOf,
  COMMITTED_REVISION_REGISTER,
  committedConfigRevisionId,
  CONFIG_PAXOS_PROPOSAL_REGISTER,
  type ConfigChangePaxosVote,
  type EncryptedConfigRevision,
  formatPaxosBallot,
  paxosVoteRegisterOf,
} from "./records.ts";
import { isSameLogicalTimestamp } from "./register.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

/**
 * The timeout of a Paxos round. `deadtime` is added, so that an unresponsive node can be declared
 * dead first.
 */
const ROUND_LIMIT: Millis = 20_000;
/** The longest wait for a fence race. It is below `ROUND_LIMIT`, so it fails no round. */
const FENCE_RACE_LIMIT: Millis = 15_000;

export const NO_QUORUM_MESSAGE =
  "this partition has no quorum. Run the command on a node that has " +
  "quorum. If most nodes are lost permanently, see --without-quorum in: hb help apply";
export const CONCURRENT_CHANGE_MESSAGE = "another configuration change was made at the same time";

export type ConfigChangeVote = ConfigChangePaxosVote & { readonly node: NodeName };

export interface PaxosRoundResult {
  /**
   * The result of the Paxos round for a new cluster.toml. "validated" means that a dry run
   * succeeded. "unknown" means that the round was aborted after its accept phase, so a later round
   * may still commit the file.
   */
  readonly state: "committed" | "validated" | "refused" | "conflict" | "unknown";
  readonly why: string;
  readonly votes: readonly ConfigChangeVote[];
}

export interface PaxosRound {
  readonly ballot: SettingLogicalTimestamp;
  /**
   * The proposed revision of cluster.toml. Null if this Paxos round only commits a revision that an
   * earlier round left accepted but uncommitted.
   */
  readonly entry: EncryptedConfigRevision | null;
  /**
   * If true, the Paxos round is a dry run. It ends without a commit once all online nodes have
   * validated the new cluster.toml.
   */
  readonly checkOnly?: boolean;
  readonly withoutQuorum?: boolean;
  readonly onEnd?: (result: PaxosRoundResult) => void;
}

interface RunningRound extends PaxosRound {
  readonly until: Instant;
  accepted: EncryptedConfigRevision | null;
}

export class ConfigChangeProposer {
  #round: RunningRound | null = null;

  constructor(private readonly replica: ConfigTransactionReplica) {}

  /** Whether this node or an online peer is running a Paxos round. */
  get isBusy(): boolean {
    const proposal = CONFIG_PAXOS_PROPOSAL_REGISTER.read(this.replica.settings);
    return this.#round !== null ||
      (proposal !== null && this.replica.onlinePeers.includes(proposal.node));
  }

  begin(round: PaxosRound, now: Instant): void {
    const { settings, parts: { self, membership } } = this.replica;
    const until = instantAfter(now, ROUND_LIMIT + membership.deadtime);
    this.#round = { ...round, until, accepted: null };
    this.replica.update(
      CONFIG_PAXOS_PROPOSAL_REGISTER.write(
        settings,
        { node: self, entry: round.entry },
        round.ballot,
      ),
    );
  }

  settle(now: Instant): void {
    const round = this.#round;
    if (round === null) return this.#recover(now);
    const { settings, parts: { leadership } } = this.replica;
    if (!isSameLogicalTimestamp(CONFIG_PAXOS_PROPOSAL_REGISTER.stamp(settings), round.ballot)) {
      return this.#abort(round, "conflict", CONCURRENT_CHANGE_MESSAGE);
    }
    if (round.accepted === null) this.#prepare(round, now);
    else this.#commit(round, round.accepted, now);
    if (this.#round === null) return;
    if (!leadership.quorum.held && !round.withoutQuorum) {
      this.#abort(round, "refused", "this partition lost quorum or its DC during the change");
    } else if (now >= round.until) {
      const late = this.#unanswered(round).join(", ") || "a quorum";
      this.#abort(round, "refused", `${late} did not confirm the change in time`);
    }
  }

  #prepare(round: RunningRound, now: Instant): void {
    const { settings } = this.replica;
    const undecided = round.withoutQuorum ? null : acceptedUncommittedRevision(settings);
    const entry = round.entry ?? undecided;
    if (
      entry === null || entry.after !== committedConfigRevisionId(settings) ||
      (undecided ?? entry) !== entry
    ) {
      return this.#abort(round, "conflict", CONCURRENT_CHANGE_MESSAGE);
    }
    if (round.entry !== null) {
      if (this.#unanswered(round).length > 0) return;
      const rejections = this.#votes(round).filter(({ state }) => state === "rejected")
        .map(({ node, why }) => `${node} rejected the configuration: ${why}`);
      if (rejections.length > 0) return this.#end(round, "refused", rejections.join("; "));
    }
    if (!this.#hasQuorum(round, "prepared", now)) return;
    if (round.checkOnly) return this.#end(round, "validated", "");
    round.accepted = entry;
    this.replica.update(ACCEPTED_REVISION_REGISTER.write(settings, entry, round.ballot));
  }

  #commit(round: RunningRound, entry: EncryptedConfigRevision, now: Instant): void {
    if (!this.#hasQuorum(round, "accepted", now)) return;
    const settings = ACCEPTED_REVISION_REGISTER.clear(this.replica.settings, round.ballot);
    this.replica.update(COMMITTED_REVISION_REGISTER.write(settings, entry, commitStampOf(entry)));
    this.#end(round, "committed", "");
  }

  #abort(round: RunningRound, state: "refused" | "conflict", why: string): void {
    this.#end(round, round.accepted === null ? state : "unknown", why);
  }

  #end(round: PaxosRound, state: PaxosRoundResult["state"], why: string): void {
    this.#round = null;
    round.onEnd?.({ state, why, votes: this.#votes(round) });
    this.replica.update(CONFIG_PAXOS_PROPOSAL_REGISTER.clear(this.replica.settings, round.ballot));
  }

  /**
   * Cleans up after a Paxos round whose proposer has failed. If its new cluster.toml was accepted
   * but not committed, the DC starts another round to commit it. If it was never accepted, the
   * proposal is withdrawn.
   */
  #recover(now: Instant): void {
    const { replica } = this;
    const { settings, parts: { self, leadership } } = replica;
    if (this.isBusy) return;
    const leads = leadership.coordinating !== null && leadership.quorum.held;
    const [proposal, ballot] = [
      CONFIG_PAXOS_PROPOSAL_REGISTER.read(settings),
      CONFIG_PAXOS_PROPOSAL_REGISTER.stamp(settings),
    ];
    if (leads && acceptedUncommittedRevision(settings) !== null) {
      this.begin(
        { ballot: replica.nextStamp(CONFIG_PAXOS_PROPOSAL_REGISTER, now), entry: null },
        now,
      );
    } else if (proposal !== null && ballot !== null && (leads || proposal.node === self)) {
      replica.update(CONFIG_PAXOS_PROPOSAL_REGISTER.clear(settings, ballot));
    }
  }

  #votes({ ballot }: PaxosRound): readonly ConfigChangeVote[] {
    const { settings, parts: { self, membership } } = this.replica;
    return [self, ...membership.names].flatMap((node) => {
      const vote = paxosVoteRegisterOf(node).read(settings);
      return vote?.ballot === formatPaxosBallot(ballot) ? [{ ...vote, node }] : [];
    });
  }

  #unanswered(round: PaxosRound): readonly NodeName[] {
    const voters = this.#votes(round).map(({ node }) => node);
    const { onlinePeers, parts: { self } } = this.replica;
    return [self, ...onlinePeers].filter((node) => !voters.includes(node));
  }

  #hasQuorum(round: PaxosRound, wanted: ConfigChangePaxosVote["state"], now: Instant): boolean {
    const { onlinePeers, parts } = this.replica;
    const voters = this.#votes(round).flatMap(({ node, state }) => state === wanted ? node : []);
    if (!voters.includes(parts.self)) return false;
    return round.withoutQuorum
      ? onlinePeers.every((node) => voters.includes(node))
      : parts.leadership.quorum.held && isAcknowledgementQuorum(voters, parts, now) &&
        !this.#isInFenceRace(now);
  }

  /**
   * Both nodes of a partitioned pair have quorum until one is fenced, and the loser's change would be
   * lost. A failed or slow fencing ends the wait, because the change may repair the fence device.
   */
  #isInFenceRace(now: Instant): boolean {
    const { change, entries, leadership, membership } = this.replica.parts;
    const { allowsSurvivor, fences } = safetyPolicyOf(change.active.config);
    return allowsSurvivor && fences && membership.names.some((name) => {
      const peer = membership.peer(name);
      return peer.kind === "silent" && peer.cause === "silence" &&
        !entries.wasFenced(name, peer.generation) &&
        leadership.coordinating?.leavesUnfenced(name) !== true &&
        millisBetween(peer.lastHeartbeatAt, now) < membership.deadtime + FENCE_RACE_LIMIT;
    });
  }
}
