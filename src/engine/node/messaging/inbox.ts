/**
 * Datagrams that come in over the links. Each is read, and counts once its sender's life is accepted.
 *
 * A node relays what it hears to the nodes that hear it, and do not hear the sender. A relayed datagram
 * keeps its signature, number and date, so a broken link changes nothing.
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
  /** The message, where it counts; null: it does not. */
  readonly word: Received | null;
  /** The message of a life that is not accepted yet. */
  readonly unproven?: Received;
  readonly effects: readonly Effect[];
}

/** So many nodes relay the same datagram, so that one of them may fail. */
const RELAYS = 2;
/** So often one datagram is relayed at most. */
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

  /** How many datagrams have come, good or bad. */
  get received(): number {
    return this.#received;
  }

  get accepted(): number {
    return this.#received - this.#junk.total;
  }

  counters(): Readonly<Record<string, number>> {
    return this.#junk.counters();
  }

  /** Sentences on datagrams that are refused; see `JunkLog`. */
  suspicions(patience: Millis, now: Instant): readonly string[] {
    return this.#junk.suspicions(patience, now);
  }

  /** Reads one datagram. @param order all nodes, in the order of the configuration. */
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

  /** This node's own hb, and the level of the language that it writes now. */
  get own(): { readonly release: Release; readonly level: number } {
    const { release, level } = this.codec;
    return { release, level };
  }

  /** The hb of a node whose messages of the last `patience` were not understood; null: there were none. */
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
    // Every new life begins unproven, so that is counted and not told.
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
   * The first nodes that hear the sender and are heard by the receiver relay. Where there is no such node,
   * every node relays what was relayed to it.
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
