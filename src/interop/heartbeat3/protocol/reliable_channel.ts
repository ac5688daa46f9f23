/**
 * Heartbeat's reliable delivery: drops duplicates, requests lost messages and sends
 * acknowledgements.
 */
import {
  asNodeName,
  earliestInstant,
  type Instant,
  type NodeName,
  type WallTime,
} from "../../../model/mod.ts";
import type { ParsedAuthkeysFile } from "./authentication.ts";
import {
  type DatagramRejectReason,
  decodeHeartbeat3Datagram,
  type Heartbeat3DatagramFormat,
} from "./datagram.ts";
import { ReceiveWindow } from "./receive_window.ts";
import {
  buildHeartbeatMessage,
  type HeartbeatMessage,
  heartbeatMessageFieldValue,
  parseDecimalField,
  parseHexField,
} from "./message.ts";
import { RetransmissionBuffer } from "./send_buffer.ts";

/**
 * A Heartbeat message that is addressed to this node, with a valid signature and not a duplicate.
 */
export interface ReceivedHeartbeatMessage {
  readonly from: NodeName;
  readonly type: string;
  readonly generation: number;
  /**
   * The sender's sequence number. It gives the order of sending, which may differ from the order of
   * arrival.
   */
  readonly seq: number;
  readonly message: HeartbeatMessage;
}

export interface HeartbeatDatagramReceiveResult {
  readonly received: ReceivedHeartbeatMessage | null;
  /** Acknowledgements and retransmissions to send to all nodes. */
  readonly answers: readonly Uint8Array[];
  /**
   * The reason why the datagram was rejected, or null if it was not. Rejected datagrams are counted
   * by this reason.
   */
  readonly rejectReason: DatagramRejectReason | "unknownNode" | "replay" | null;
}

const NOTHING: HeartbeatDatagramReceiveResult = { received: null, answers: [], rejectReason: null };

/** The maximum number of messages retransmitted for one request. */
const MAX_RETRANSMISSIONS = 50;

export class HeartbeatReliableChannel {
  readonly #outgoing: RetransmissionBuffer;
  readonly #incoming: ReadonlyMap<NodeName, ReceiveWindow>;

  constructor(
    private readonly self: NodeName,
    others: readonly NodeName[],
    generation: number,
    private readonly keys: ParsedAuthkeysFile,
    form: Heartbeat3DatagramFormat = "classic",
  ) {
    this.#outgoing = new RetransmissionBuffer(self, generation, keys, form);
    this.#incoming = new Map(others.map((name) => [name, new ReceiveWindow()]));
  }

  write(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    return this.#outgoing.write(message, wall);
  }

  read(bytes: Uint8Array, now: Instant, wall: WallTime): HeartbeatDatagramReceiveResult {
    const read = decodeHeartbeat3Datagram(bytes, this.keys);
    if (!read.ok) return { ...NOTHING, rejectReason: read.problem };
    const { message } = read.value;
    const from = asNodeName(heartbeatMessageFieldValue(message, "src") ?? "");
    // On a broadcast link, a node receives its own datagrams.
    if (from === this.self) return NOTHING;
    const incoming = this.#incoming.get(from);
    if (incoming === undefined) return { ...NOTHING, rejectReason: "unknownNode" };
    const type = heartbeatMessageFieldValue(message, "t") ?? "";
    const to = heartbeatMessageFieldValue(message, "dest");
    const isForUs = to === null || to === this.self;
    if (type.startsWith("NS_")) {
      const answers = isForUs ? this.#serve(type, message, incoming, now, wall) : [];
      return { ...NOTHING, answers };
    }
    const seq = parseHexField(message, "seq");
    if (seq === null || seq === 0) return { ...NOTHING, rejectReason: "malformed" };
    const novelty = incoming.note(parseHexField(message, "hg"), seq, now);
    if (novelty === "replay") return { ...NOTHING, rejectReason: "replay" };
    const answers = this.#acknowledge(from, incoming, wall);
    const { generation } = incoming;
    const received = novelty === "new" && isForUs ? { from, type, generation, seq, message } : null;
    return { received, answers, rejectReason: null };
  }

  /** Returns the retransmission requests that are due. */
  wake(now: Instant, wall: WallTime): readonly Uint8Array[] {
    return [...this.#incoming].flatMap(([from, incoming]) =>
      incoming.requests(now).map((seq) => {
        const number = String(seq);
        const request = { t: "NS_rexmit", dest: from, firstseq: number, lastseq: number };
        return this.#outgoing.writeUnsequenced(buildHeartbeatMessage(request), wall);
      })
    );
  }

  deadline(): Instant {
    return earliestInstant(...[...this.#incoming.values()].flatMap((one) => one.deadline() ?? []));
  }

  #acknowledge(from: NodeName, incoming: ReceiveWindow, wall: WallTime): readonly Uint8Array[] {
    const seq = incoming.acknowledgement();
    if (seq === null) return [];
    const message = buildHeartbeatMessage({ t: "NS_ackmsg", dest: from, ackseq: seq.toString(16) });
    return [this.#outgoing.writeUnsequenced(message, wall)];
  }

  #serve(
    type: string,
    message: HeartbeatMessage,
    incoming: ReceiveWindow,
    now: Instant,
    wall: WallTime,
  ): readonly Uint8Array[] {
    if (type === "NS_nak_rexmit") {
      incoming.giveUp(parseHexField(message, "firstseq") ?? 0);
      return [];
    }
    const [first, last] = [
      parseDecimalField(message, "firstseq"),
      parseDecimalField(message, "lastseq"),
    ];
    if (type !== "NS_rexmit" || first === null || last === null) return [];
    const wanted = Array.from(
      { length: Math.max(0, Math.min(last - first + 1, MAX_RETRANSMISSIONS)) },
      (_, index) => first + index,
    );
    return wanted.flatMap((seq) =>
      this.#outgoing.retransmit(seq, now) ??
        [this.#outgoing.writeUnsequenced(
          refusal(seq, heartbeatMessageFieldValue(message, "src")),
          wall,
        )]
    );
  }
}

const refusal = (seq: number, to: string | null): HeartbeatMessage =>
  buildHeartbeatMessage({
    t: "NS_nak_rexmit",
    firstseq: seq.toString(16),
    dest: to,
    info: "seqno not found",
  });
