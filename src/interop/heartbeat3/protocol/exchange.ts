/**
 * Heartbeat's reliable delivery: drops duplicates, requests lost messages and sends
 * acknowledgements.
 */
import {
  earliest,
  type Instant,
  type NodeName,
  nodeName,
  type WallTime,
} from "../../../model/mod.ts";
import type { AuthKeys } from "./authentication.ts";
import { type MessageForm, readDatagram, type RejectReason } from "./datagram.ts";
import { Incoming } from "./incoming.ts";
import { decimalOf, type HeartbeatMessage, hexOf, messageOf, valueOf } from "./message.ts";
import { Outgoing } from "./outgoing.ts";

/** A message for this node, delivered once. */
export interface ReceivedMessage {
  readonly from: NodeName;
  readonly type: string;
  readonly generation: number;
  /** Messages with higher numbers were written later, whatever the order in which they arrive. */
  readonly seq: number;
  readonly message: HeartbeatMessage;
}

export interface Reception {
  readonly heard: ReceivedMessage | null;
  /** Acknowledgements and retransmissions to send to all nodes. */
  readonly answers: readonly Uint8Array[];
  /** The reason for rejecting the datagram, which names a counter. Null if it was not rejected. */
  readonly junk: RejectReason | "unknownNode" | "replay" | null;
}

const NOTHING: Reception = { heard: null, answers: [], junk: null };

/** The maximum number of messages retransmitted for one request. */
const MAX_AGAIN = 50;

export class Exchange {
  readonly #outgoing: Outgoing;
  readonly #incoming: ReadonlyMap<NodeName, Incoming>;

  constructor(
    private readonly self: NodeName,
    others: readonly NodeName[],
    generation: number,
    private readonly keys: AuthKeys,
    form: MessageForm = "classic",
  ) {
    this.#outgoing = new Outgoing(self, generation, keys, form);
    this.#incoming = new Map(others.map((name) => [name, new Incoming()]));
  }

  write(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    return this.#outgoing.write(message, wall);
  }

  read(bytes: Uint8Array, now: Instant, wall: WallTime): Reception {
    const read = readDatagram(bytes, this.keys);
    if (!read.ok) return { ...NOTHING, junk: read.problem };
    const { message } = read.value;
    const from = nodeName(valueOf(message, "src") ?? "");
    // On a broadcast link, a node receives its own datagrams.
    if (from === this.self) return NOTHING;
    const incoming = this.#incoming.get(from);
    if (incoming === undefined) return { ...NOTHING, junk: "unknownNode" };
    const type = valueOf(message, "t") ?? "";
    const to = valueOf(message, "dest");
    const isForUs = to === null || to === this.self;
    if (type.startsWith("NS_")) {
      const answers = isForUs ? this.#serve(type, message, incoming, now, wall) : [];
      return { ...NOTHING, answers };
    }
    const seq = hexOf(message, "seq");
    if (seq === null || seq === 0) return { ...NOTHING, junk: "malformed" };
    const novelty = incoming.note(hexOf(message, "hg"), seq, now);
    if (novelty === "replay") return { ...NOTHING, junk: "replay" };
    const answers = this.#acknowledge(from, incoming, wall);
    const { generation } = incoming;
    const heard = novelty === "new" && isForUs ? { from, type, generation, seq, message } : null;
    return { heard, answers, junk: null };
  }

  /** Returns the retransmission requests that are due. */
  wake(now: Instant, wall: WallTime): readonly Uint8Array[] {
    return [...this.#incoming].flatMap(([from, incoming]) =>
      incoming.requests(now).map((seq) => {
        const number = String(seq);
        const request = { t: "NS_rexmit", dest: from, firstseq: number, lastseq: number };
        return this.#outgoing.writeLoose(messageOf(request), wall);
      })
    );
  }

  deadline(): Instant {
    return earliest(...[...this.#incoming.values()].flatMap((one) => one.deadline() ?? []));
  }

  #acknowledge(from: NodeName, incoming: Incoming, wall: WallTime): readonly Uint8Array[] {
    const seq = incoming.acknowledgement();
    if (seq === null) return [];
    const message = messageOf({ t: "NS_ackmsg", dest: from, ackseq: seq.toString(16) });
    return [this.#outgoing.writeLoose(message, wall)];
  }

  #serve(
    type: string,
    message: HeartbeatMessage,
    incoming: Incoming,
    now: Instant,
    wall: WallTime,
  ): readonly Uint8Array[] {
    if (type === "NS_nak_rexmit") {
      incoming.giveUp(hexOf(message, "firstseq") ?? 0);
      return [];
    }
    const [first, last] = [decimalOf(message, "firstseq"), decimalOf(message, "lastseq")];
    if (type !== "NS_rexmit" || first === null || last === null) return [];
    const wanted = Array.from(
      { length: Math.max(0, Math.min(last - first + 1, MAX_AGAIN)) },
      (_, index) => first + index,
    );
    return wanted.flatMap((seq) =>
      this.#outgoing.again(seq, now) ??
        [this.#outgoing.writeLoose(refusal(seq, valueOf(message, "src")), wall)]
    );
  }
}

const refusal = (seq: number, to: string | null): HeartbeatMessage =>
  messageOf({ t: "NS_nak_rexmit", firstseq: seq.toString(16), dest: to, info: "seqno not found" });
