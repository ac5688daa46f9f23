/** One node's way of speaking and hearing: messages to signed datagrams and back. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Keys, LastHeard, LinkName, NodeName, Release } from "../../model/mod.ts";
import { Assembler } from "./assembler.ts";
import {
  bodyCapacity,
  type Envelope,
  openEnvelope,
  type RejectReason,
  sealEnvelope,
} from "./envelope.ts";
import {
  type AddressedMessage,
  decodeMessage,
  encodeMessage,
  type Refused,
} from "./addressed_message.ts";
import { beatOf, keepaliveOf, type Whole } from "./beat.ts";
import { isEventTransfer } from "./event_transfer.ts";
import { CommonLevel } from "./levels.ts";
import type { Message } from "./message.ts";
import { readRelayed } from "./relayed.ts";
import { LongMessages } from "./long_messages.ts";
import { ReplayWindow } from "./replay_window.ts";

/** A datagram of another node, with a good signature. */
export interface Received {
  readonly from: NodeName;
  readonly generation: number;
  readonly seq: number;
  /**
   * Whether the sender's life is believed (`MessageCodec.admit`). If not, this may be a recording: it is
   * no sign of life, and shows only whom that life had heard.
   */
  readonly proven: boolean;
  /** How often it has been handed on; 0: it comes from its sender itself. */
  readonly hops: number;
  /** The sender's clock when it was written; null: only the whole message says so. */
  readonly at: number | null;
  /**
   * Null: only a sign of life. It is a copy that came another way, a part of a message that is not whole
   * yet, or for another life than this one.
   */
  readonly message: Message | null;
  /** False for a copy of what has come another way already. */
  readonly first: boolean;
  /**
   * Why the message is not understood; a sign of life all the same. Null: it is understood, or there is
   * none.
   */
  readonly refused: Refused | null;
  /** Something else has come under the same number: two hosts speak as this life. */
  readonly isTwin: boolean;
  /** Sequence numbers of datagrams that have not come, and that this one refers to. */
  readonly lacks: readonly number[];
}

/** The life of another node that is believed. */
interface Sender {
  readonly generation: number;
  /** The lowest sequence number that is taken from it. */
  readonly from: number;
  readonly window: ReplayWindow;
  /** By link; datagrams that were handed on are apart (""), for they say nothing of a link. */
  readonly perWay: Map<LinkName | "", ReplayWindow>;
  readonly assembler: Assembler;
  /** Datagrams that were asked for once more. */
  readonly asked: ReplayWindow;
  /** The latest keepalive that had all; null: none has come yet. */
  whole: Whole | null;
}

/** A report in the largest cluster takes half of them. */
const PARTS_LIMIT = 16_384;
/** A keepalive in the largest cluster takes half of them. No longer message proves a life. */
const PROOF_PARTS_LIMIT = 48;

export class MessageCodec {
  #seq = 0;
  readonly #senders = new Map<NodeName, Sender>();
  /** By name, for messages of lives that are not believed yet. */
  readonly #strangers = new Map<NodeName, Assembler>();
  /** The last keepalive of an unverified generation. If it verifies the sender, beats refer to it. */
  #candidate:
    | { readonly from: NodeName; readonly generation: number; readonly whole: Whole }
    | null = null;
  readonly #common: CommonLevel;
  #long = new LongMessages();
  /** The last keepalive that was sent with all that it says; null: none yet in this life. */
  #whole: Whole | null = null;
  #isBeat = false;

  constructor(
    private readonly cluster: string,
    private readonly self: NodeName,
    private generation: number,
    private keys: Keys,
    private peers: ReadonlySet<NodeName>,
    /** This node's own hb. */
    readonly release: Release,
    /** Whether what it writes is encrypted. It reads both. */
    private isSecret = false,
  ) {
    this.#common = new CommonLevel(release, peers);
  }

  configure(keys: Keys, peers: ReadonlySet<NodeName>, isSecret: boolean): void {
    this.isSecret = isSecret;
    this.keys = keys;
    this.peers = peers;
    this.#common.configure(peers);
  }

  /** The level that is written in now: one that all nodes read. */
  get level(): number {
    return this.#common.level;
  }

  /** This node begins a new life. Messages to the last one are not for it. */
  begin(generation: number): void {
    this.#senders.clear();
    this.#strangers.clear();
    this.continueAs(generation);
  }

  /** Like `begin`, but the peers remain verified. */
  continueAs(generation: number): void {
    this.generation = generation;
    this.#long = new LongMessages();
    this.#whole = null;
  }

  /** Whether the message written last was a keepalive that refers to an earlier one. */
  get isBeat(): boolean {
    return this.#isBeat;
  }

  /** The sequence number of the last datagram written; 0 before the first. */
  get lastSeq(): number {
    return this.#seq;
  }

  /** Another codec has written a datagram for this life: its first word. @returns its number. */
  noteSpoken(): number {
    return this.#seq += 1;
  }

  /**
   * The message's datagrams in order, each with a sequence number of its own. Null: it is longer than any
   * message can be.
   *
   * @param mayRefer whether a keepalive may refer to an earlier one. All who need it must have heard that.
   */
  write(addressed: AddressedMessage, mayRefer = false): readonly Uint8Array[] | null {
    const { level } = this;
    const { at, message } = addressed;
    const beat = level < 3 || !mayRefer ? null : beatOf(message, at, this.#whole);
    this.#isBeat = beat !== null;
    const whole = encodeMessage(beat === null ? addressed : { ...addressed, message: beat }, level);
    const capacity = bodyCapacity(this.cluster, this.self, this.keys[0]);
    const parts = Math.max(1, Math.ceil(whole.length / capacity));
    if (parts > PARTS_LIMIT) return null;
    const written = Array.from({ length: parts }, (_, part) => {
      this.#seq += 1;
      const body = whole.subarray(part * capacity, (part + 1) * capacity);
      const { cluster, self: from, generation } = this;
      return sealEnvelope(
        { cluster, from, generation, seq: this.#seq, part, parts, body },
        this.keys[0],
        this.isSecret || isEventTransfer(message.kind),
      );
    });
    const seq = this.#seq - parts + 1;
    const isWhole = message.kind === "keepalive" && beat === null;
    if (isWhole) this.#whole = { seq, at, keepalive: message };
    if (isWhole || parts > 1) this.#long.keep(seq, written, at);
    return written;
  }

  /** The same datagrams once more, by their sequence numbers. Null: not all of them are kept. */
  again(seqs: readonly number[]): readonly Uint8Array[] | null {
    return this.#long.find(seqs);
  }

  /** What to ask a node for, whose report has not come or in part only; see `Assembler.lost`. */
  lostFrom(node: NodeName): readonly number[] | null {
    const sender = this.#senders.get(node);
    if (sender === undefined) return [];
    const lost = sender.assembler.lost(sender.window.highest);
    lost?.forEach((seq) => sender.asked.accept(seq));
    return lost;
  }

  /** The highest sequence number received from each of these nodes, if it is verified. */
  receivedFrom(nodes: readonly NodeName[]): Readonly<Record<NodeName, number>> {
    return Object.fromEntries(nodes.flatMap((node) => {
      const sender = this.#senders.get(node);
      return sender === undefined ? [] : [[node, Math.max(sender.from, sender.window.highest)]];
    }));
  }

  /** Believes the lives that this node's last life, in the same boot, has believed. */
  recall(heard: Readonly<Record<NodeName, LastHeard>>): void {
    for (const [name, { generation, seq }] of Object.entries(heard)) {
      this.admit(name as NodeName, generation, seq);
    }
  }

  /** From datagram `seq` on this life of the sender is believed, and no other one. */
  admit(from: NodeName, generation: number, seq: number): void {
    const window = new ReplayWindow(seq);
    const candidate = this.#candidate;
    const isProof = candidate?.from === from && candidate.generation === generation;
    this.#senders.set(from, {
      generation,
      from: seq,
      window,
      perWay: new Map(),
      assembler: new Assembler(PARTS_LIMIT),
      asked: new ReplayWindow(seq),
      whole: isProof ? candidate.whole : null,
    });
  }

  /** Reads a datagram that came over `link`. A node's own words, come back, are null. */
  read(bytes: Uint8Array, link: LinkName): Result<Received | null, RejectReason> {
    const { hops, datagram } = readRelayed(bytes);
    const opened = openEnvelope(datagram, this.cluster, this.keys);
    if (!opened.ok) return opened;
    const envelope = opened.value;
    const { from, generation, seq } = envelope;
    if (from === this.self && generation === this.generation) return ok(null);
    if (from !== this.self && !this.peers.has(from)) return refuse("unknownNode");
    if (envelope.parts === 0 || envelope.parts > PARTS_LIMIT || envelope.part >= envelope.parts) {
      return refuse("malformed");
    }
    const sender = this.#senders.get(from);
    if (sender?.generation !== generation) return this.#readStranger(envelope, hops);
    // Written before its life was believed: late, or a recording.
    if (seq <= sender.from) return refuse("unproven");
    if (sender.window.isTwin(seq, envelope.mark)) {
      return ok({ ...NOTHING, from, generation, seq, hops, proven: true, isTwin: true });
    }
    const way = wayOf(sender, hops === 0 ? link : "");
    const sign = { from, generation, seq, proven: true, hops, at: null } as const;
    const nothing = { ...NOTHING, ...sign };
    const isNew = way.accept(seq);
    // What was only late when it was asked for comes twice.
    const isAsked = sender.asked.has(seq);
    if (!isNew && !isAsked) return refuse("replayed");
    const isRead = !sender.window.accept(seq, envelope.mark);
    if (isRead && !(isAsked && sender.assembler.lacks(envelope))) return ok(nothing);
    const body = sender.assembler.add(envelope);
    if (body === null) return ok({ ...nothing, first: true });
    const addressed = decodeMessage(body, this.release);
    if (!addressed.ok) {
      const refused = addressed.problem;
      return ok({ ...nothing, at: refused.at, first: true, refused });
    }
    const { at, message: said } = addressed.value;
    const { whole } = sender;
    if (said.kind === "beat") {
      const message = whole?.seq === said.as ? keepaliveOf(said, whole) : null;
      const lacks = said.as > (whole?.seq ?? 0) ? sender.assembler.missing(said.as) : [];
      for (const each of lacks) sender.asked.accept(each);
      return ok({ ...nothing, at, message, first: true, lacks });
    }
    if (said.kind === "keepalive") {
      this.#common.note(from, said.release, true);
      const first = seq - envelope.part;
      if (first > (whole?.seq ?? 0)) sender.whole = { seq: first, at, keepalive: said };
    }
    const message = this.#isForThis(addressed.value) ? said : null;
    return ok({ ...nothing, at, message, first: true });
  }

  /** Of a life that is not believed yet only short messages are read: one may be the proof. */
  #readStranger(envelope: Envelope, hops: number): Result<Received, RejectReason> {
    const { from, generation, seq, parts } = envelope;
    if (parts > PROOF_PARTS_LIMIT) return refuse("unproven");
    const assembler = this.#strangers.get(from) ?? new Assembler(PROOF_PARTS_LIMIT);
    this.#strangers.set(from, assembler);
    const body = assembler.add(envelope);
    if (body === null) return refuse("unproven");
    const addressed = decodeMessage(body, this.release);
    const said = { ...NOTHING, from, generation, seq, hops, proven: false, first: true } as const;
    if (!addressed.ok) return ok({ ...said, at: addressed.problem.at, refused: addressed.problem });
    const { at, message } = addressed.value;
    if (message.kind === "beat") return ok({ ...said, at, lacks: [message.as] });
    if (message.kind === "keepalive") {
      this.#common.note(from, message.release, false);
      const whole = { seq: seq - envelope.part, at, keepalive: message };
      this.#candidate = { from, generation, whole };
    }
    return ok({ ...said, at, message });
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
  isTwin: false,
  lacks: [],
} as const;

function wayOf({ perWay, from }: Sender, link: LinkName | ""): ReplayWindow {
  const known = perWay.get(link);
  if (known !== undefined) return known;
  const window = new ReplayWindow(from);
  perWay.set(link, window);
  return window;
}
