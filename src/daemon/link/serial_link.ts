/**
 * A link over a serial line. A line is slow (9600 baud are 960 bytes a second), so it is never given more
 * than it has sent: else keepalives would come later and later.
 *
 *     keepalive ─► beat, each in the place of an older one ─► orders, questions ─┬► in turn
 *                                               reports, which are long, in pieces ─┘
 *
 * Where reports wait for long already, all that come in one turn are left out together: a message in parts is
 * of no use without one of them, and whoever misses a report asks for it again.
 */
import { type Millis, type NodeName, type SerialLinkConfig, timeOnLine } from "../../model/mod.ts";
import { isEventTransfer } from "../../engine/wire/mod.ts";
import { LinkCounters } from "./counters.ts";
import type { LinkEvents, Medium, MessageKind } from "./medium.ts";
import { frame, FrameReader } from "./serial_frames.ts";
import { SerialLine } from "./serial_line.ts";

/**
 * While those that wait take longer, none more is taken: orders would be old by then, and are repeated;
 * reports are asked for.
 */
const MAX_WAIT = { short: 300, reports: 1000 } as const;
const RETRY_MS = 2000;

/** A piece of a report takes so long, and a keepalive waits for no more; but a short one is mostly frame. */
const PIECE_MS = 30;
const MIN_PIECE = 48;

export class SerialLink implements Medium {
  readonly counters = new LinkCounters();
  #line: SerialLine | null = null;
  #reader = new FrameReader();
  #why: string | null = null;
  #keepalive: Uint8Array | null = null;
  /** It refers to a keepalive that goes before it. */
  #beat: Uint8Array | null = null;
  readonly #short: Uint8Array[] = [];
  /** In pieces. */
  readonly #reports: Uint8Array[] = [];
  /** The last frame but keepalives was a short one. */
  #wasShort = false;
  /** Whether reports of this turn are left out; null: none has come in it. */
  #isLeftOut: boolean | null = null;
  #timer: ReturnType<typeof setTimeout> | null = null;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(
    readonly config: SerialLinkConfig,
    private readonly self: NodeName,
    private readonly events: LinkEvents,
  ) {}

  review(): void {
    const why = this.#open();
    if (why === this.#why) return;
    this.#why = why;
    this.events.onState(this.config.name, why === "" ? "up" : "down", why);
  }

  /** Empty: the line is open. */
  #open(): string {
    clearTimeout(this.#retry);
    if (this.#line !== null) return "";
    const { name, devices, baud } = this.config;
    const device = devices[this.self] ?? "";
    this.#reader = new FrameReader();
    const opened = SerialLine.open(device, baud, (bytes) => {
      for (const datagram of this.#datagramsIn(bytes)) this.events.onDatagram(name, datagram);
    }, () => {
      this.#line = null;
      this.review();
    });
    if (!opened.ok) {
      // An adapter may be plugged in again, and no kernel tells that here.
      this.#retry = setTimeout(() => this.review(), RETRY_MS);
      return opened.problem;
    }
    this.#line = opened.value;
    return "";
  }

  /** There is one peer at the other end. An event transfer would delay its reports for seconds. */
  send(datagram: Uint8Array, _to: unknown, says: MessageKind): void {
    if (isEventTransfer(says)) return;
    if (this.#line === null) return this.counters.notSent("ENODEV");
    const isLong = says === "report" || says === undefined;
    const isLeftOut = says !== "keepalive" && says !== "beat" &&
      (isLong ? this.#isFull() : this.#waitOf(this.#short) > MAX_WAIT.short);
    if (isLeftOut) return this.counters.notSent("ENOBUFS");
    const frames = frame(datagram, isLong ? this.#piece : Infinity);
    const [first = null] = frames;
    if (says === "keepalive") [this.#keepalive, this.#beat] = [first, null];
    else if (says === "beat") this.#beat = first;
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

  /** Orders are repeated until a report shows them done, so they must leave room for it. */
  #other(): Uint8Array | undefined {
    this.#wasShort = this.#short.length > 0 && (!this.#wasShort || this.#reports.length === 0);
    return (this.#wasShort ? this.#short : this.#reports).shift();
  }

  get #piece(): number {
    return Math.max(MIN_PIECE, Math.floor(PIECE_MS / timeOnLine(1, this.config)));
  }

  #waitOf = (frames: readonly Uint8Array[]): number =>
    frames.reduce((sum, one) => sum + this.#timeFor(one), 0);

  #timeFor = ({ length }: Uint8Array): Millis => timeOnLine(length, this.config);

  #isFull(): boolean {
    if (this.#isLeftOut === null) {
      queueMicrotask(() => this.#isLeftOut = null);
      this.#isLeftOut = this.#waitOf(this.#reports) > MAX_WAIT.reports;
    }
    return this.#isLeftOut;
  }

  /** After a delay, a heartbeat that ignored these would look like a one-way link to the peer. */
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
