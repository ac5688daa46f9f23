/**
 * Converts one node's messages to signed datagrams and back. It fragments long messages and rejects
 * replays.
 *
 * If only the counters have changed since the last full heartbeat, it sends an abbreviated form,
 * called a short heartbeat.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type {
  ClusterKeys,
  HbReleaseInfo,
  LastReceivedMessageId,
  LinkName,
  NodeName,
} from "../../model/mod.ts";
import { FragmentAssembler } from "./assembler.ts";
import {
  datagramBodyCapacity,
  type DatagramEnvelope,
  type DatagramRejectionReason,
  encodeAndSignDatagram,
  verifyAndParseDatagram,
} from "./envelope.ts";
import {
  type AddressedMessage,
  decodeMessage,
  encodeMessage,
  type MessageDecodeError,
} from "./addressed_message.ts";
import {
  expandShortHeartbeat,
  type ShortHeartbeatBaseline,
  toShortHeartbeat,
} from "./short_heartbeat.ts";
import { isEventHistoryMessageKind } from "./event_transfer.ts";
import { ProtocolLevelNegotiation } from "./levels.ts";
import type { DecodedPeerMessage } from "./message.ts";
import { unwrapRelayedDatagram } from "./relayed.ts";
import { RetransmitBuffer } from "./retransmit_buffer.ts";
import { ReplayWindow } from "./replay_window.ts";

/** A datagram from another node that has a valid signature. */
export interface ReceivedDatagram {
  readonly from: NodeName;
  readonly generation: number;
  readonly seq: number;
  /**
   * True if the sender has proved that its current messages are not replays (see
   * `MessageCodec.admit`). If false, the datagram does not count as a sign of life, and only its
   * acknowledgements are used.
   */
  readonly verified: boolean;
  /** The number of relays that forwarded the datagram. 0 if it came directly. */
  readonly hops: number;
  /** The sender's timestamp. Null for a duplicate or a fragment of an incomplete message. */
  readonly at: number | null;
  /**
   * The decoded message. It is null in three cases:
   * - The datagram is a duplicate from another link.
   * - It is a fragment, and the message is still incomplete.
   * - The message is addressed to another generation.
   */
  readonly message: DecodedPeerMessage | null;
  /** False for a duplicate of a datagram that already arrived over another path. */
  readonly first: boolean;
  /**
   * Why the message could not be decoded, or null. Such a message still shows that its sender is
   * alive.
   */
  readonly refused: MessageDecodeError | null;
  /**
   * True if a different datagram from this sender had the same generation and sequence number. That
   * reveals two hosts with the same identity, such as a cloned virtual machine.
   */
  readonly isFromClonedHost: boolean;
  /**
   * The sequence numbers of lost datagrams that this node should request again. An abbreviated
   * heartbeat can only be decoded with the preceding full one. This list is empty unless that full
   * heartbeat was lost.
   */
  readonly lacks: readonly number[];
}

/**
 * The receive state for one generation of a peer. It is created once the peer has proved that its
 * messages are not replays.
 */
interface VerifiedSender {
  readonly generation: number;
  /**
   * The sequence number of the datagram with which the peer proved that it is live and not being
   * replayed. Only later datagrams are accepted.
   */
  readonly from: number;
  readonly window: ReplayWindow;
  /**
   * The sequence numbers already received on each link, for detecting replays. Relayed datagrams
   * are tracked separately under the key "", because they do not prove that a direct link to the
   * sender works.
   */
  readonly perPath: Map<LinkName | "", ReplayWindow>;
  readonly assembler: FragmentAssembler;
  /** The datagrams whose retransmission this node has requested. */
  readonly requested: ReplayWindow;
  /**
   * The peer's latest unabbreviated heartbeat, which is needed to expand its abbreviated ones. Null
   * if none has arrived yet.
   */
  whole: ShortHeartbeatBaseline | null;
}

/**
 * The maximum number of fragments in a message. It is twice what a node's report needs in the
 * largest supported cluster.
 */
const PARTS_LIMIT = 16_384;
/**
 * The maximum number of fragments in a message from a sender that has not yet passed the replay
 * check. Only that sender's heartbeats are needed. The limit is twice the size of a heartbeat in
 * the largest cluster.
 */
const UNVERIFIED_PARTS_LIMIT = 48;

export class MessageCodec {
  #seq = 0;
  readonly #senders = new Map<NodeName, VerifiedSender>();
  /**
   * Reassembles fragmented messages that may still be replays, because their sender has not been
   * confirmed as live. There is one assembler per node.
   */
  readonly #unverifiedAssemblers = new Map<NodeName, FragmentAssembler>();
  /**
   * The last full heartbeat from a sender whose messages may still be replays. If the sender proves
   * to be live, this heartbeat is needed to decode its later, abbreviated heartbeats.
   */
  #candidate:
    | {
      readonly from: NodeName;
      readonly generation: number;
      readonly whole: ShortHeartbeatBaseline;
    }
    | null = null;
  readonly #common: ProtocolLevelNegotiation;
  #retransmitBuffer = new RetransmitBuffer();
  /** The last unabbreviated heartbeat that this node sent in its current generation, or null. */
  #lastFullHeartbeat: ShortHeartbeatBaseline | null = null;
  #wasShortHeartbeat = false;

  constructor(
    private readonly cluster: string,
    private readonly self: NodeName,
    private generation: number,
    private keys: ClusterKeys,
    private peers: ReadonlySet<NodeName>,
    /** This node's hb version, and the range of wire protocol versions that it supports. */
    readonly release: HbReleaseInfo,
    /** Whether outgoing messages are encrypted. Incoming messages may have either form. */
    private isSecret = false,
  ) {
    this.#common = new ProtocolLevelNegotiation(release, peers);
  }

  configure(keys: ClusterKeys, peers: ReadonlySet<NodeName>, isSecret: boolean): void {
    this.isSecret = isSecret;
    this.keys = keys;
    this.peers = peers;
    this.#common.configure(peers);
  }

  /**
   * The wire protocol version of outgoing messages. It is chosen so that all peers can read them.
   */
  get level(): number {
    return this.#common.level;
  }

  /**
   * Switches this node to a new generation. Every peer must then prove again that its messages are
   * not replays. Messages addressed to the old generation are ignored.
   */
  begin(generation: number): void {
    this.#senders.clear();
    this.#unverifiedAssemblers.clear();
    this.continueAs(generation);
  }

  /**
   * Switches this node to a new generation. Unlike `begin`, it does not make the peers prove again
   * that their messages are not replays.
   */
  continueAs(generation: number): void {
    this.generation = generation;
    this.#retransmitBuffer = new RetransmitBuffer();
    this.forgetLastHeartbeat();
  }

  /** Makes the next heartbeat a full one. */
  forgetLastHeartbeat(): void {
    this.#lastFullHeartbeat = null;
  }

  /**
   * Whether the last encoded message was an abbreviated heartbeat, which omits the fields that have
   * not changed.
   */
  get wasShortHeartbeat(): boolean {
    return this.#wasShortHeartbeat;
  }

  /** The sequence number of the last datagram written, or 0 before the first. */
  get lastSeq(): number {
    return this.#seq;
  }

  /**
   * Accounts for the heartbeat that the daemon sent at startup, before this codec existed. Advances
   * the sequence counter past it, and returns that heartbeat's sequence number.
   */
  noteEarlyHeartbeat(): number {
    return this.#seq += 1;
  }

  /**
   * Encodes a message into signed datagrams with consecutive sequence numbers. Returns null if the
   * message exceeds the size limit.
   *
   * @param mayRefer true to allow an abbreviated heartbeat, which refers to the last full one
   * instead of repeating it. Pass true only if all recipients have received that full heartbeat.
   */
  write(addressed: AddressedMessage, mayRefer = false): readonly Uint8Array[] | null {
    const { level } = this;
    const { at, message } = addressed;
    const beat = level < 3 || !mayRefer
      ? null
      : toShortHeartbeat(message, at, this.#lastFullHeartbeat);
    this.#wasShortHeartbeat = beat !== null;
    const whole = encodeMessage(beat === null ? addressed : { ...addressed, message: beat }, level);
    const capacity = datagramBodyCapacity(this.cluster, this.self, this.keys[0]);
    const parts = Math.max(1, Math.ceil(whole.length / capacity));
    if (parts > PARTS_LIMIT) return null;
    const written = Array.from({ length: parts }, (_, part) => {
      this.#seq += 1;
      const body = whole.subarray(part * capacity, (part + 1) * capacity);
      const { cluster, self: from, generation } = this;
      return encodeAndSignDatagram(
        { cluster, from, generation, seq: this.#seq, part, parts, body },
        this.keys[0],
        this.isSecret || isEventHistoryMessageKind(message.kind),
      );
    });
    const seq = this.#seq - parts + 1;
    const isFullHeartbeat = message.kind === "keepalive" && beat === null;
    if (isFullHeartbeat) this.#lastFullHeartbeat = { seq, at, keepalive: message };
    if (isFullHeartbeat || parts > 1) this.#retransmitBuffer.keep(seq, written, at);
    return written;
  }

  /** Returns sent datagrams for retransmission. Null if any of them is no longer buffered. */
  datagramsToResend(seqs: readonly number[]): readonly Uint8Array[] | null {
    return this.#retransmitBuffer.find(seqs);
  }

  /**
   * Returns the sequence numbers of the lost datagrams from a peer, so that this node can request
   * them again. Call this if the peer's report is missing or incomplete. See
   * `FragmentAssembler.lost`.
   */
  lostFrom(node: NodeName): readonly number[] | null {
    const sender = this.#senders.get(node);
    if (sender === undefined) return [];
    const lost = sender.assembler.lost(sender.window.highest);
    lost?.forEach((seq) => sender.requested.accept(seq));
    return lost;
  }

  /**
   * Returns the highest sequence number received from each of these nodes. A node is omitted until
   * it has proved that its messages are not replays.
   */
  receivedFrom(nodes: readonly NodeName[]): Readonly<Record<NodeName, number>> {
    return Object.fromEntries(nodes.flatMap((node) => {
      const sender = this.#senders.get(node);
      return sender === undefined ? [] : [[node, Math.max(sender.from, sender.window.highest)]];
    }));
  }

  /**
   * After a daemon restart without a reboot, resumes accepting messages from the peers that the
   * previous daemon trusted. Those peers need not prove again that their messages are not replays.
   */
  admitInherited(lastReceived: Readonly<Record<NodeName, LastReceivedMessageId>>): void {
    for (const [name, { generation, seq }] of Object.entries(lastReceived)) {
      this.admit(name as NodeName, generation, seq);
    }
  }

  /**
   * Starts to accept datagrams from this generation of a peer, if their sequence number is above
   * `seq`. Call it once the peer has proved that its messages are not replays.
   */
  admit(from: NodeName, generation: number, seq: number): void {
    const window = new ReplayWindow(seq);
    const candidate = this.#candidate;
    const isCandidate = candidate?.from === from && candidate.generation === generation;
    this.#senders.set(from, {
      generation,
      from: seq,
      window,
      perPath: new Map(),
      assembler: new FragmentAssembler(PARTS_LIMIT),
      requested: new ReplayWindow(seq),
      whole: isCandidate ? candidate.whole : null,
    });
  }

  /**
   * Decodes a datagram that arrived on `link`. The result is null for this node's own datagrams.
   */
  read(
    bytes: Uint8Array,
    link: LinkName,
  ): Result<ReceivedDatagram | null, DatagramRejectionReason> {
    const { hops, datagram } = unwrapRelayedDatagram(bytes);
    const opened = verifyAndParseDatagram(datagram, this.cluster, this.keys);
    if (!opened.ok) return opened;
    const envelope = opened.value;
    const { from, generation, seq } = envelope;
    if (from === this.self && generation === this.generation) return ok(null);
    if (from !== this.self && !this.peers.has(from)) return refuse("unknownNode");
    if (envelope.parts === 0 || envelope.parts > PARTS_LIMIT || envelope.part >= envelope.parts) {
      return refuse("malformed");
    }
    const sender = this.#senders.get(from);
    if (sender?.generation !== generation) return this.#readUnverified(envelope, hops);
    // The sender is trusted only from the datagram that passed its replay check. Reject that
    // datagram and all earlier ones, because they are delayed or replayed.
    if (seq <= sender.from) return refuse("unproven");
    if (sender.window.conflictsWithSeen(seq, envelope.mark)) {
      return ok({
        ...NOTHING,
        from,
        generation,
        seq,
        hops,
        verified: true,
        isFromClonedHost: true,
      });
    }
    const pathWindow = pathWindowOf(sender, hops === 0 ? link : "");
    const sign = { from, generation, seq, verified: true, hops, at: null } satisfies Partial<
      ReceivedDatagram
    >;
    const nothing = { ...NOTHING, ...sign };
    const isNew = pathWindow.accept(seq);
    // Do not treat a duplicate as a replay if this node requested its retransmission. The original
    // may only have been delayed, so both copies can arrive.
    const isRequested = sender.requested.has(seq);
    if (!isNew && !isRequested) return refuse("replayed");
    const isRead = !sender.window.accept(seq, envelope.mark);
    if (isRead && !(isRequested && sender.assembler.lacks(envelope))) return ok(nothing);
    const body = sender.assembler.add(envelope);
    if (body === null) return ok({ ...nothing, first: true });
    const addressed = decodeMessage(body, this.release);
    if (!addressed.ok) {
      const refused = addressed.problem;
      return ok({ ...nothing, at: refused.at, first: true, refused });
    }
    const { at, message: decoded } = addressed.value;
    const { whole } = sender;
    if (decoded.kind === "beat") {
      const message = whole?.seq === decoded.as ? expandShortHeartbeat(decoded, whole) : null;
      const lacks = decoded.as > (whole?.seq ?? 0) ? sender.assembler.missing(decoded.as) : [];
      for (const each of lacks) sender.requested.accept(each);
      return ok({ ...nothing, at, message, first: true, lacks });
    }
    if (decoded.kind === "keepalive") {
      this.#common.note(from, decoded.release, true);
      const first = seq - envelope.part;
      if (first > (whole?.seq ?? 0)) sender.whole = { seq: first, at, keepalive: decoded };
    }
    const message = this.#isForThis(addressed.value) ? decoded : null;
    return ok({ ...nothing, at, message, first: true });
  }

  /**
   * Reads a datagram that may be a replay, because its sender has not yet proved to be live. Small
   * messages are reassembled anyway, because that proof arrives in a heartbeat, which may be
   * fragmented.
   */
  #readUnverified(
    envelope: DatagramEnvelope,
    hops: number,
  ): Result<ReceivedDatagram, DatagramRejectionReason> {
    const { from, generation, seq, parts } = envelope;
    if (parts > UNVERIFIED_PARTS_LIMIT) return refuse("unproven");
    const assembler = this.#unverifiedAssemblers.get(from) ??
      new FragmentAssembler(UNVERIFIED_PARTS_LIMIT);
    this.#unverifiedAssemblers.set(from, assembler);
    const body = assembler.add(envelope);
    if (body === null) return refuse("unproven");
    const addressed = decodeMessage(body, this.release);
    const decoded = {
      ...NOTHING,
      from,
      generation,
      seq,
      hops,
      verified: false,
      first: true,
    } satisfies Partial<ReceivedDatagram>;
    if (!addressed.ok) {
      return ok({ ...decoded, at: addressed.problem.at, refused: addressed.problem });
    }
    const { at, message } = addressed.value;
    if (message.kind === "beat") return ok({ ...decoded, at, lacks: [message.as] });
    if (message.kind === "keepalive") {
      this.#common.note(from, message.release, false);
      const whole = { seq: seq - envelope.part, at, keepalive: message };
      this.#candidate = { from, generation, whole };
    }
    return ok({ ...decoded, at, message });
  }

  #isForThis({ to }: Pick<AddressedMessage, "to">): boolean {
    return to === null || (to.node === this.self && to.generation === this.generation);
  }
}

const NOTHING = {
  at: null,
  message: null,
  first: false,
  refused: null,
  isFromClonedHost: false,
  lacks: [],
} as const;

function pathWindowOf({ perPath, from }: VerifiedSender, link: LinkName | ""): ReplayWindow {
  const known = perPath.get(link);
  if (known !== undefined) return known;
  const window = new ReplayWindow(from);
  perPath.set(link, window);
  return window;
}
