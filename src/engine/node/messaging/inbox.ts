/**
 * Decodes incoming datagrams. A message is accepted only once its sender's generation is verified.
 *
 * A node also relays datagrams to peers that receive from it but not from the sender. A relayed
 * datagram keeps its signature, sequence number and timestamp, so a failed link needs no special
 * rules.
 */
import { hearsItself, lastHeartbeat, type Membership } from "../../membership/mod.ts";
import type { Event, Instant, LinkName, Millis, NodeName, Release } from "../../../model/mod.ts";
import {
  handOn,
  type Heartbeat,
  type MessageCodec,
  type Received,
  type RejectReason,
} from "../../wire/mod.ts";
import type { Effect } from "../effect.ts";
import { IncompatibleNodes, JunkLog } from "./limited_events.ts";

/** The result of one datagram. */
export interface InboxResult {
  /** The accepted message, or null if there is none. */
  readonly word: Received | null;
  /** A message from a generation that is not verified yet. */
  readonly unproven?: Received;
  readonly effects: readonly Effect[];
}

/** The number of nodes that relay each datagram, so that one of them may fail. */
const RELAYS = 2;
/** The maximum number of times that a datagram is relayed. */
const MAX_HOPS = 2;

export class Inbox {
  readonly #junk = new JunkLog();
  readonly #incompatible: IncompatibleNodes;
  #received = 0;

  constructor(
    private readonly self: NodeName,
    private readonly codec: MessageCodec,
    private readonly membership: Membership,
  ) {
    this.#incompatible = new IncompatibleNodes(codec.release);
  }

  /** The number of datagrams received, including rejected ones. */
  get received(): number {
    return this.#received;
  }

  get accepted(): number {
    return this.#received - this.#junk.total;
  }

  counters(): Readonly<Record<string, number>> {
    return this.#junk.counters();
  }

  /** Warnings about recently rejected datagrams; see `RejectedDatagramLog`. */
  suspicions(patience: Millis, now: Instant): readonly string[] {
    return this.#junk.suspicions(patience, now);
  }

  /** Decodes, verifies and relays one datagram. @param order all nodes, in configuration order. */
  receive(
    bytes: Uint8Array,
    link: LinkName,
    order: readonly NodeName[],
    now: Instant,
  ): InboxResult {
    this.#received += 1;
    const read = this.codec.read(bytes, link);
    if (!read.ok) return { word: null, effects: this.#count(read.problem, link, now) };
    const word = read.value;
    if (word === null) return { word, effects: [] };
    if (word.isTwin) {
      return { word: null, effects: this.membership.noteTwins(word.from).map(reported) };
    }
    const refused = this.#noteRefused(word, link, now);
    if (word.proven) {
      return { word, effects: [...refused, ...this.#relay(word, bytes, order, now)] };
    }
    if (word.refused !== null) return { word: null, effects: refused };
    const { accepted, events } = this.membership.identify(word, now);
    if (accepted) this.codec.admit(word.from, word.generation, word.seq);
    const junk = accepted ? [] : this.#count("unproven", link, now);
    const effects = [...junk, ...events.map(reported)];
    return accepted ? { word, effects } : { word: null, unproven: word, effects };
  }

  /** This node's hb release, and the protocol level that it currently sends. */
  get own(): { readonly release: Release; readonly level: number } {
    const { release, level } = this.codec;
    return { release, level };
  }

  /**
   * The release of a node that sent an incompatible message within `maxAge`, or null if it sent
   * none.
   */
  incompatibleRelease(node: NodeName, patience: Millis, now: Instant): Release | null {
    return this.#incompatible.releaseOf(node, patience, now);
  }

  #noteRefused({ from, refused }: Received, link: LinkName, now: Instant): readonly Effect[] {
    if (refused === null) return [];
    const events = this.#incompatible.note(from, refused, now);
    return [...this.#count(refused.why, link, now), ...events.map(reported)];
  }

  #count(junk: RejectReason, link: LinkName, now: Instant): readonly Effect[] {
    const events = this.#junk.count(junk, link, now);
    // Every new generation is unverified at first, so such datagrams are counted but not logged.
    return junk === "unproven" ? [] : events.map(reported);
  }

  #relay(
    { from, first, hops }: Received,
    bytes: Uint8Array,
    order: readonly NodeName[],
    now: Instant,
  ): readonly Effect[] {
    if (!first || hops >= MAX_HOPS || this.membership.isFresh(from, now)) return [];
    return this.membership.names.filter((to) =>
      to !== from && hearsItself(this.#lastKeepaliveOf(to), this.self) &&
      !hearsItself(this.#lastKeepaliveOf(to), from) && !this.membership.isFresh(to, now) &&
      this.#isRelay(from, to, hops, order, now)
    ).map((to): Effect => ({ kind: "send", datagram: handOn(bytes), to }));
  }

  /**
   * True if this node should relay from `from` to `to`. The relays are the first nodes in
   * configuration order that have a direct path from the sender and to the recipient. If there is
   * none, every node forwards the datagrams that were relayed to it.
   */
  #isRelay(
    from: NodeName,
    to: NodeName,
    hops: number,
    order: readonly NodeName[],
    now: Instant,
  ): boolean {
    const able = order.filter((name) =>
      name !== from && name !== to && hearsItself(this.#lastKeepaliveOf(to), name) &&
      (name === this.self
        ? this.membership.hearsDirectly(from, now)
        : hearsItself(this.#lastKeepaliveOf(name), from))
    );
    const place = able.indexOf(this.self);
    return place >= 0 ? place < RELAYS : hops > 0 && able.length === 0;
  }

  #lastKeepaliveOf(name: NodeName): Heartbeat | null {
    return lastHeartbeat(this.membership.peer(name));
  }
}

const reported = (event: Event): Effect => ({ kind: "report", event });
