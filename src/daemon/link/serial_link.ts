/**
 * A link over a serial line. The line is slow (9600 baud is 960 bytes per second), so hb writes
 * frames only as fast as the line sends them. Faster writes would queue in the kernel and delay the
 * heartbeats more and more. Frames are sent in this order of priority:
 *
 * 1. The latest full heartbeat, then the latest abbreviated heartbeat. A new heartbeat replaces an
 *    unsent one of the same kind.
 * 2. Short messages, such as the DC's requests to run an action. They alternate with fragments of
 *    reports.
 *
 * If the report queue is too long, all reports from one event loop iteration are dropped together,
 * because an incomplete message is useless. A node that misses a report requests it again.
 */
import {
  type Millis,
  type NodeName,
  type SerialLinkConfig,
  serialTransmitDurationMs,
} from "../../model/mod.ts";
import { isEventHistoryMessageKind } from "../../engine/wire/mod.ts";
import { LinkCounters } from "./counters.ts";
import type { LinkEventHandlers, LinkTransport, OutgoingMessageKind } from "./transport.ts";
import { encodeSerialFrames, SerialFrameReader } from "./serial_frames.ts";
import { SerialLine } from "./serial_line.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/**
 * The maximum backlog of each send queue, in milliseconds of transmission time. Further messages
 * are dropped. Dropping is safe, because the DC resends its requests to run actions, and a node
 * requests a missing report again.
 */
const MAX_WAIT = { short: 300, reports: 1000 } as const;
const RETRY_MS = 2000;

/**
 * The time that it takes to send one fragment of a report, in milliseconds. Reports are split into
 * fragments so that they delay a heartbeat by no more than this. A fragment has a minimum size
 * (`MIN_PIECE` bytes), which limits the framing overhead.
 */
const PIECE_MS = 30;
const MIN_PIECE = 48;

export class SerialLink implements LinkTransport {
  readonly counters = new LinkCounters();
  #line: SerialLine | null = null;
  #reader = new SerialFrameReader();
  #why: string | null = null;
  #keepalive: Uint8Array | null = null;
  /**
   * The abbreviated heartbeat that is waiting to be sent. It refers to the latest full heartbeat,
   * so the full heartbeat must be sent first.
   */
  #beat: Uint8Array | null = null;
  readonly #short: Uint8Array[] = [];
  /** The queued fragments of reports. */
  readonly #reports: Uint8Array[] = [];
  /**
   * True if the last frame that was sent, not counting heartbeats, was a short message and not a
   * report fragment.
   */
  #wasShort = false;
  /**
   * True if outgoing reports are dropped in this event loop iteration because the queue is full. It
   * is null until the iteration's first report, which decides for all of them.
   */
  #isLeftOut: boolean | null = null;
  #timer: ReturnType<typeof setTimeout> | null = null;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(
    readonly config: SerialLinkConfig,
    private readonly self: NodeName,
    private readonly events: LinkEventHandlers,
  ) {}

  review(): void {
    const why = this.#open();
    if (why === this.#why) return;
    this.#why = why;
    this.events.onState(this.config.name, why === "" ? "up" : "down", why);
  }

  /** Opens the line if necessary. Returns the error, or an empty string on success. */
  #open(): string {
    clearTimeout(this.#retry);
    if (this.#line !== null) return "";
    const { name, devices, baud } = this.config;
    const device = devices[this.self] ?? "";
    this.#reader = new SerialFrameReader();
    const opened = SerialLine.open(device, baud, (bytes) => {
      for (const datagram of this.#datagramsIn(bytes)) this.events.onDatagram(name, datagram);
    }, () => {
      this.#line = null;
      this.review();
    });
    if (!opened.ok) {
      // Poll for the device, because hb gets no notification when an adapter is plugged in again.
      this.#retry = setTimeout(() => this.review(), RETRY_MS);
      return opened.problem;
    }
    this.#line = opened.value;
    return "";
  }

  /**
   * Queues a datagram for the peer at the other end of the line. Event history transfers are
   * dropped, because they would delay reports for seconds.
   */
  send(datagram: Uint8Array, _to: unknown, messageKind: OutgoingMessageKind): void {
    if (isEventHistoryMessageKind(messageKind)) return;
    if (this.#line === null) return this.counters.notSent("ENODEV");
    const isLong = messageKind === "report" || messageKind === undefined;
    const isLeftOut = messageKind !== "keepalive" && messageKind !== "beat" &&
      (isLong ? this.#isFull() : this.#waitOf(this.#short) > MAX_WAIT.short);
    if (isLeftOut) return this.counters.notSent("ENOBUFS");
    const frames = encodeSerialFrames(datagram, isLong ? this.#piece : Infinity);
    const [first = null] = frames;
    if (messageKind === "keepalive") [this.#keepalive, this.#beat] = [first, null];
    else if (messageKind === "beat") this.#beat = first;
    else (isLong ? this.#reports : this.#short).push(...frames);
    if (this.#timer === null) this.#write();
  }

  #write(): void {
    this.#timer = null;
    const next = this.#keepalive ?? this.#beat ?? this.#other();
    if (this.#keepalive === null) this.#beat = null;
    else this.#keepalive = null;
    if (next === undefined || this.#line === null) return;
    if (this.#line.write(next)) this.counters.sent(next.length);
    else this.counters.notSent("EAGAIN");
    this.#timer = setTimeout(() => this.#write(), this.#timeFor(next));
  }

  /**
   * Returns the next frame to send, other than a heartbeat. Short messages and report fragments
   * take turns. If short messages had priority, the DC's requests to run an action could block all
   * reports, because the DC resends each request until a report confirms it.
   */
  #other(): Uint8Array | undefined {
    this.#wasShort = this.#short.length > 0 && (!this.#wasShort || this.#reports.length === 0);
    return (this.#wasShort ? this.#short : this.#reports).shift();
  }

  get #piece(): number {
    return Math.max(MIN_PIECE, Math.floor(PIECE_MS / serialTransmitDurationMs(1, this.config)));
  }

  #waitOf = (frames: readonly Uint8Array[]): number =>
    frames.reduce((sum, one) => sum + this.#timeFor(one), 0);

  #timeFor = ({ length }: Uint8Array): Millis => serialTransmitDurationMs(length, this.config);

  #isFull(): boolean {
    if (this.#isLeftOut === null) {
      queueMicrotask(() => this.#isLeftOut = null);
      this.#isLeftOut = this.#waitOf(this.#reports) > MAX_WAIT.reports;
    }
    return this.#isLeftOut;
  }

  /**
   * Reads the received datagrams that are still queued in the kernel. After a stall, the daemon
   * must do this before it sends a heartbeat, so that the heartbeat acknowledges them. Without that
   * acknowledgement, the peer would conclude that the link works in only one direction.
   */
  waiting(): readonly Uint8Array[] {
    return this.#line === null ? [] : this.#datagramsIn(this.#line.queued());
  }

  #datagramsIn(bytes: Uint8Array): readonly Uint8Array[] {
    const datagrams = this.#reader.take(bytes);
    for (const { length } of datagrams) this.counters.received(length);
    return datagrams;
  }

  countDrops(): void {}

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    clearTimeout(this.#retry);
    this.#line?.close();
    this.#line = null;
  }
}
