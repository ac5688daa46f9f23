/**
 * Verifies that a peer's messages come from a daemon that is running now, and are not replays. See
 * "Verified sender" in src/engine/safety.md.
 *
 * A signature is not enough, because a replayed message also has a valid signature. A peer's new
 * daemon (generation) is *verified* once it has proved that it is running, in one of three ways:
 * - It acknowledges (echoes) a message that this node sent recently. A replay cannot do that.
 * - Another, already verified peer vouches for it. This covers a daemon that receives no messages
 *   and therefore cannot acknowledge any.
 * - It names that node's verified daemon as its predecessor in the same boot.
 *
 * This node acknowledges the heartbeats of an unverified daemon, but does not trust them. If the
 * daemon proves that it is running while another daemon of that node is alive, it stays unverified
 * and counts as a duplicate name (`sameName`). The exception is a daemon that names the other as
 * its predecessor.
 */
import { assert } from "../../base/mod.ts";
import {
  type Event,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import type { FullHeartbeatMessage, PeerEcho, ReceivedDatagram } from "../wire/mod.ts";
import { doesThirdNodeRuleOutReplay } from "./echoes.ts";
import type { Peer } from "./peer.ts";
import { SentDatagramLog } from "./sent_log.ts";
import { PossiblyReplayedPeerGenerations } from "./unverified_generations.ts";

/**
 * The result of the replay check. The check decides whether a message from a restarted or new peer
 * was sent recently, or may be a replay of an old message.
 */
export interface PeerReplayCheckResult {
  /**
   * True if the sender has proved that its messages are current and not replayed. This node then
   * trusts them.
   */
  readonly accepted: boolean;
  readonly events: readonly Event[];
}

const NOT_YET: PeerReplayCheckResult = { accepted: false, events: [] };

export class PeerGenerationVerifier {
  readonly #sent = new SentDatagramLog();
  readonly #unverified = new PossiblyReplayedPeerGenerations();
  /**
   * For each peer, the time at which this node began to trust the peer's current daemon. If the
   * peer restarts, its new daemon must acknowledge a message that this node sent after that time. A
   * replayed message cannot do that.
   */
  readonly #acceptedAt = new Map<NodeName, Instant>();
  #isRolledBack = false;
  /**
   * When this node last received a heartbeat from another host that uses the same node name.
   * Replayed heartbeats do not count. Null if none has arrived.
   */
  #duplicateAt: Instant | null = null;

  constructor(private readonly self: NodeName, private generation: number) {}

  /** Resets the check when this node begins a new generation. */
  begin(generation: number): void {
    assert(generation > this.generation, "a new generation has a greater number");
    this.generation = generation;
    this.#isRolledBack = false;
    this.#unverified.clear();
    this.#acceptedAt.clear();
  }

  noteSent(seq: number, now: Instant): void {
    this.#sent.note(seq, now);
  }

  /**
   * Decides whether to trust a message from a peer's newly started daemon. The message must prove
   * that it is not a replay. If an earlier daemon of that peer still counts as alive, the message
   * must also name that daemon as its predecessor.
   * @param maxAge the peer can give this proof by acknowledging a message that this node sent at
   * most `maxAge` ms ago.
   */
  check(
    received: ReceivedDatagram,
    peers: ReadonlyMap<NodeName, Peer>,
    maxAge: Millis,
    now: Instant,
  ): PeerReplayCheckResult {
    const { from, generation, seq, hops, message } = received;
    const known = peers.get(from) ?? { kind: "unseen" };
    this.#unverified.note(from, { generation, seq, direct: hops === 0 }, now);
    if (message?.kind !== "keepalive") return NOT_YET;
    this.detectRollback(message);
    const isSuccessor = known.kind !== "unseen" && message.succeeds === known.generation;
    const isCurrent = isSuccessor || this.#isCurrent(from, message, maxAge, now) ||
      (from !== this.self && known.kind !== "alive" &&
        doesThirdNodeRuleOutReplay(received, peers, maxAge, now));
    if (!isCurrent) return NOT_YET;
    if (from === this.self) {
      this.#duplicateAt = now;
      this.#unverified.noteDuplicate(from, generation, now);
      return { accepted: false, events: this.reportDuplicate(from, now) };
    }
    if (known.kind === "alive" && !isSuccessor) {
      this.#unverified.noteDuplicate(from, generation, now);
      return NOT_YET;
    }
    this.#unverified.forget(from, generation);
    this.#acceptedAt.set(from, now);
    return { accepted: true, events: [] };
  }

  #isCurrent(from: NodeName, message: FullHeartbeatMessage, maxAge: Millis, now: Instant): boolean {
    const echoedSentAt = this.echoedSentAtOf(message);
    const earliest = this.#acceptedAt.get(from) ?? -Infinity;
    return echoedSentAt !== null && echoedSentAt >= earliest && this.isFresh(message, maxAge, now);
  }

  /**
   * Returns true if the heartbeat acknowledges a message that this node sent at most `maxAge` ms
   * ago.
   */
  isFresh(message: FullHeartbeatMessage, maxAge: Millis, now: Instant): boolean {
    const echoedSentAt = this.echoedSentAtOf(message);
    return echoedSentAt !== null && millisBetween(echoedSentAt, now) <= maxAge;
  }

  /**
   * A peer's heartbeat acknowledges a message from this node. Returns the time at which this node
   * sent that message, or null if the heartbeat acknowledges nothing from this run of the daemon.
   */
  echoedSentAtOf({ hears }: FullHeartbeatMessage): Instant | null {
    const echo = hears.find((each) => this.#isOwn(each));
    return echo === undefined ? null : this.#sent.sentAt(echo.seq);
  }

  #isOwn({ node, generation }: PeerEcho): boolean {
    return node === this.self && generation === this.generation;
  }

  /**
   * Detects that two hosts use the name `node`, which shows as two daemons with that name being
   * alive at once. Returns a `sameName` event in that case.
   * @param echoedSentAt the time at which this node sent the message that the known daemon of
   * `node` has just acknowledged. That daemon was therefore still alive at that time.
   */
  reportDuplicate(node: NodeName, echoedSentAt: Instant): readonly Event[] {
    const generation = this.#unverified.duplicateOf(node, echoedSentAt);
    return generation === null ? [] : [{ kind: "sameName", node, generation }];
  }

  /** Whether a running daemon of the peer was refused only because its predecessor counted as alive. */
  hasWaitingSuccessor(node: NodeName): boolean {
    return this.#unverified.hasDuplicate(node);
  }

  /** Whether another host has used this node's name within `timeout`. */
  hasDuplicate(timeout: Millis, now: Instant): boolean {
    return this.#duplicateAt !== null && millisBetween(this.#duplicateAt, now) < timeout;
  }

  /**
   * Detects that this host was rolled back to a snapshot or was cloned. A peer's heartbeat can
   * reveal this in two ways:
   * - It acknowledges a message that this daemon has not sent yet.
   * - It flags this daemon as cloned.
   *
   * The heartbeat does not need to pass the replay check. A replay of an old heartbeat cannot
   * acknowledge a message that has not been sent yet.
   */
  detectRollback({ hears }: FullHeartbeatMessage): void {
    this.#isRolledBack ||= hears.some((each) =>
      this.#isOwn(each) && (each.twins || each.seq > this.#sent.last)
    );
  }

  /** Whether this host was rolled back to a snapshot, or cloned together with its memory. */
  get isRolledBack(): boolean {
    return this.#isRolledBack;
  }

  tick(timeout: Millis, now: Instant): void {
    this.#unverified.tick(timeout, now);
  }

  /**
   * Returns the acknowledgements to send to peer daemons that this node does not trust yet. A
   * daemon is trusted only once it has proved that its messages are not replayed.
   */
  unverifiedEchoes(): readonly PeerEcho[] {
    return this.#unverified.echoes();
  }

  /**
   * Returns, for each peer, the latest generation whose messages this node has received but does
   * not trust yet, because they may be replays. This node sends a heartbeat immediately whenever
   * the result changes.
   */
  latest(): ReturnType<PossiblyReplayedPeerGenerations["latest"]> {
    return this.#unverified.latest();
  }
}
