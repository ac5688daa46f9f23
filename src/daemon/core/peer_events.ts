/**
 * Fetches a peer's recent events over the cluster links, and serves this node's events to its
 * peers.
 *
 * The requester fetches one datagram at a time and pauses between them. A transfer therefore cannot
 * fill a socket's queue and delay heartbeats. A node runs at most one transfer per peer at a time.
 *
 * Events stay on their node until someone asks, because replicating them would add traffic during a
 * failover.
 */
import { Buffer } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis, NodeName, WallTime } from "../../model/mod.ts";
import type { EventHistoryTail, PeerEventHistory } from "../../views/status/mod.ts";
import {
  EVENT_CHUNK_LENGTH,
  type EventChunk,
  type EventHistoryMessage,
  type GetEventsRequest,
} from "../../engine/wire/mod.ts";
import { guard } from "../../host/system/guard.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";

/** The maximum bytes of history in one transfer: about 1,000 events, or 25 datagrams. */
export const MAX_EVENT_HISTORY_TRANSFER_BYTES = 256 * 1024;
const PAUSE: Millis = 5;
const RETRY_AFTER: Millis = 250;
/**
 * How often to request one chunk of a peer's event history before giving up. The attempts outlast
 * the peer's timeout for disk reads, so that even a peer with a hung disk can respond.
 */
const ATTEMPTS = 8;
/**
 * The time limit for fetching a peer's history. It is shorter than the 10 s that a CLI command
 * waits for the daemon's response.
 */
const TRANSFER_TIMEOUT: Millis = 7000;

export interface EventHistoryTransferDependencies {
  readonly send: (to: NodeName, message: EventHistoryMessage) => void;
  readonly tail: (bytes?: number) => Promise<EventHistoryTail>;
  readonly wall: () => WallTime;
}

interface Packed {
  readonly data: string;
  readonly truncated: boolean;
}

interface Reply {
  readonly chunk: EventChunk;
  readonly roundTrip: Millis;
  readonly clockOffset: Millis;
}

export class EventHistoryTransfers {
  /**
   * The compressed event history that is being sent to each peer. It is kept because the peer
   * requests it one chunk at a time.
   */
  readonly #served = new Map<NodeName, { readonly id: number; readonly packed: Promise<Packed> }>();
  readonly #awaited = new Map<NodeName, (chunk: EventChunk) => void>();
  /** For each peer, the promise of the last queued history fetch. A new fetch waits for it. */
  readonly #queues = new Map<NodeName, Promise<unknown>>();

  constructor(private readonly host: EventHistoryTransferDependencies) {}

  receive(from: NodeName, message: EventHistoryMessage): void {
    if (message.kind === "events") this.#awaited.get(from)?.(message);
    else void guard.runAsync("the event transfer", () => this.#serve(from, message));
  }

  fetch(node: NodeName, bytes: number): Promise<Result<PeerEventHistory, string>> {
    const deadline = performance.now() + TRANSFER_TIMEOUT;
    const result = Promise.resolve(this.#queues.get(node))
      .then(() => this.#transfer(node, bytes, deadline));
    this.#queues.set(node, result.then(() => {}, () => {}));
    return result;
  }

  async #serve(to: NodeName, { id, bytes, offset }: GetEventsRequest): Promise<void> {
    let served = this.#served.get(to);
    if (served?.id !== id) {
      // The data of this transfer is not cached, so serve only a request for its first chunk. A
      // later chunk of newly compressed data would not match the chunks that the peer already has.
      if (offset > 0) return;
      served = {
        id,
        packed: this.host.tail(Math.min(bytes, MAX_EVENT_HISTORY_TRANSFER_BYTES)).then(pack),
      };
      this.#served.set(to, served);
    }
    const { data, truncated } = await served.packed;
    this.host.send(to, {
      kind: "events",
      id,
      offset,
      data: data.slice(offset, offset + EVENT_CHUNK_LENGTH),
      truncated,
      wall: this.host.wall(),
    });
  }

  async #transfer(
    node: NodeName,
    bytes: number,
    deadline: Millis,
  ): Promise<Result<PeerEventHistory, string>> {
    const [id = 0] = crypto.getRandomValues(new Uint32Array(1));
    const replies: Reply[] = [];
    let data = "";
    do {
      if (performance.now() > deadline) return refuse("the transfer timed out");
      const reply = await this.#request(node, {
        kind: "getEvents",
        id,
        bytes,
        offset: data.length,
      });
      if (reply === null) return refuse("it did not respond");
      replies.push(reply);
      data += reply.chunk.data;
      await new Promise((resolve) => setTimeout(resolve, PAUSE));
    } while (replies.at(-1)?.chunk.data !== "");
    const fastest = replies.reduce((best, each) => each.roundTrip < best.roundTrip ? each : best);
    const lines = unpack(data);
    if (lines === null) return refuse("its response is damaged");
    const { chunk: { truncated }, clockOffset, roundTrip } = fastest;
    // Treat a clock offset as 0 if it is within the measurement error. That error is half the round
    // trip, plus 1 ms for the resolution of the clocks.
    const isMeasurable = Math.abs(clockOffset) > roundTrip / 2 + 1;
    return ok({ lines, truncated, clockOffset: isMeasurable ? Math.round(clockOffset) : 0 });
  }

  async #request(node: NodeName, request: GetEventsRequest): Promise<Reply | null> {
    const { promise, resolve } = Promise.withResolvers<Reply>();
    const start = performance.now();
    this.#awaited.set(node, (chunk) => {
      if (chunk.id !== request.id || chunk.offset !== request.offset) return;
      const roundTrip = performance.now() - start;
      resolve({ chunk, roundTrip, clockOffset: chunk.wall + roundTrip / 2 - this.host.wall() });
    });
    let reply: Reply | null = null;
    for (let attempt = 0; attempt < ATTEMPTS && reply === null; attempt += 1) {
      this.host.send(node, request);
      reply = await awaitWithTimeout(RETRY_AFTER, promise);
    }
    this.#awaited.delete(node);
    return reply;
  }
}

const pack = ({ lines, truncated }: EventHistoryTail): Packed => ({
  data: deflateRawSync(Buffer.from(lines.join("\n"))).toString("base64"),
  truncated,
});

function unpack(data: string): readonly string[] | null {
  try {
    // The decompressed history may be three times as large as `MAX_EVENT_HISTORY_TRANSFER_BYTES`.
    // The sender applies that limit to UTF-16 code units, each of which can take three bytes in
    // UTF-8.
    const options = { maxOutputLength: 3 * MAX_EVENT_HISTORY_TRANSFER_BYTES };
    return inflateRawSync(Buffer.from(data, "base64"), options).toString().split("\n");
  } catch {
    return null;
  }
}
