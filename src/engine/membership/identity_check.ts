/**
 * Which life of a node is believed.
 *
 * A recorded message has a good signature, too. So a life must prove that it is current: it echoes
 * a message that this node has sent a moment ago. No recording can do that.
 *
 * A node that hears nobody can echo nothing. It is believed if a peer that hears this node vouches
 * for it: that peer counts the life as alive, and the message is not older than the peer's echo.
 *
 * A life that succeeds the believed one in the same boot needs no echo: it names that one, and so
 * is later.
 *
 *     message of another life ─► does it echo this life, succeed the believed one, or is it
 *                                vouched for?
 *         no ──► it is answered, and not believed
 *         yes ─► is the believed life of that name alive?   no ──► accepted
 *                                                           yes ─► two hosts have one name: sameName
 */
import { assert } from "../../base/mod.ts";
import { type Event, type Instant, type Millis, type NodeName, since } from "../../model/mod.ts";
import type { Heartbeat, PeerEcho, Received } from "../wire/mod.ts";
import { isVouchedFor } from "./echoes.ts";
import type { Peer } from "./peer.ts";
import { SentLog } from "./sent_log.ts";
import { UnverifiedGenerations } from "./unverified_generations.ts";

/** The result for a message of a life that is not believed yet. */
export interface IdentityResult {
  /** The life is believed from now on. */
  readonly accepted: boolean;
  readonly events: readonly Event[];
}

const NOT_YET: IdentityResult = { accepted: false, events: [] };

export class IdentityCheck {
  readonly #sent = new SentLog();
  readonly #unverified = new UnverifiedGenerations();
  /** When the life of each node was accepted. Its successor must have been answered after that. */
  readonly #acceptedAt = new Map<NodeName, Instant>();
  #isRolledBack = false;
  /** When another host with this node's name was last heard; null: never. */
  #duplicateAt: Instant | null = null;

  constructor(private readonly self: NodeName, private generation: number) {}

  /** This node begins a new life. */
  begin(generation: number): void {
    assert(generation > this.generation, "a new life has a greater number");
    this.generation = generation;
    this.#isRolledBack = false;
    this.#unverified.clear();
    this.#acceptedAt.clear();
  }

  noteSent(seq: number, now: Instant): void {
    this.#sent.note(seq, now);
  }

  /**
   * @param peers what is known of each name. Where another life of the sender's name is alive, that
   * one counts.
   * @param longest how old a message may be that an echo refers to.
   */
  check(
    received: Received,
    peers: ReadonlyMap<NodeName, Peer>,
    longest: Millis,
    now: Instant,
  ): IdentityResult {
    const { from, generation, seq, hops, message } = received;
    const known = peers.get(from) ?? { kind: "unseen" };
    this.#unverified.note(from, { generation, seq, direct: hops === 0 }, now);
    if (message?.kind !== "keepalive") return NOT_YET;
    this.noticeRollback(message);
    const isSuccessor = known.kind !== "unseen" && message.succeeds === known.generation;
    const isCurrent = isSuccessor || this.#isCurrent(from, message, longest, now) ||
      (from !== this.self && known.kind !== "alive" && isVouchedFor(received, peers, longest, now));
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

  #isCurrent(from: NodeName, message: Heartbeat, longest: Millis, now: Instant): boolean {
    const answered = this.answeredBy(message);
    const earliest = this.#acceptedAt.get(from) ?? -Infinity;
    return answered !== null && answered >= earliest && this.isFresh(message, longest, now);
  }

  /** True if the keepalive echoes a message that this node has sent within `longest`. */
  isFresh(message: Heartbeat, longest: Millis, now: Instant): boolean {
    const answered = this.answeredBy(message);
    return answered !== null && since(answered, now) <= longest;
  }

  /** When this node sent the message that the keepalive echoes; null: none of this life. */
  answeredBy({ hears }: Heartbeat): Instant | null {
    const echo = hears.find((each) => this.#isOwn(each));
    return echo === undefined ? null : this.#sent.sentAt(echo.seq);
  }

  #isOwn({ node, generation }: PeerEcho): boolean {
    return node === this.self && generation === this.generation;
  }

  /** @param answered when this node sent the message that the believed life has echoed now. */
  reportDuplicate(node: NodeName, answered: Instant): readonly Event[] {
    const generation = this.#unverified.duplicateOf(node, answered);
    return generation === null ? [] : [{ kind: "sameName", node, generation }];
  }

  /** Whether another host uses this node's name, or did a moment ago. */
  hasDuplicate(patience: Millis, now: Instant): boolean {
    return this.#duplicateAt !== null && since(this.#duplicateAt, now) < patience;
  }

  /**
   * An echo of a message not sent yet comes from a later state of this host, or from a copy. A recording of
   * any life shows that, too: while this life goes on it cannot have heard what is still to be said.
   */
  noticeRollback({ hears }: Heartbeat): void {
    this.#isRolledBack ||= hears.some((each) =>
      this.#isOwn(each) && (each.twins || each.seq > this.#sent.last)
    );
  }

  /** This host was rolled back to a snapshot, or copied together with its memory. */
  get isRolledBack(): boolean {
    return this.#isRolledBack;
  }

  tick(patience: Millis, now: Instant): void {
    this.#unverified.tick(patience, now);
  }

  /** The echoes for lives that are not believed yet. */
  answers(): readonly PeerEcho[] {
    return this.#unverified.answers();
  }

  /** The lives whose first message is answered at once. */
  latest(): ReturnType<UnverifiedGenerations["latest"]> {
    return this.#unverified.latest();
  }
}
