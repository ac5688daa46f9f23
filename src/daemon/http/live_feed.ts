/**
 * Sends server-sent events to open status pages. All clients share the same events.
 *
 *     document, at most once a second ─► changed? ─► `status`: the whole update
 *                                           └ no ─► `alive`, every five seconds
 *
 * A client pulls the newest event after it has read the previous one, so a slow client has no queue
 * and delays no other. Nothing is rendered while no client is connected. Source: HTML Standard,
 * 9.2.
 */
import type { Instant, Millis } from "../../model/mod.ts";
import type { LiveUpdate } from "../../views/status/mod.ts";
import { bootNow } from "../../host/system/clock.ts";

const LOOKS_EVERY: Millis = 1000;

/** The fraction of the engine's thread that rendering may use. */
const PART_OF_TIME = 0.02;

const SIGN_EVERY: Millis = 5000;

/** The browser's reconnect delay. The server ends each stream after `MAX_STREAM_DURATION`. */
const AGAIN_AFTER: Millis = 2000;
const LASTS: Millis = 600_000;

/**
 * Matches durations, which grow constantly in warnings. A change in only these waits until the next
 * `alive` event is due.
 */
const AGES = /\b\d+(\.\d+)?(ms|s|m|h|d)\b/g;

interface Told {
  readonly serial: number;
  readonly at: Instant;
  readonly bytes: Uint8Array;
}

export class LiveFeed {
  #status: (Told & { readonly text: string }) | null = null;
  #sign: Told | null = null;
  #serial = 0;
  #listeners = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #news = Promise.withResolvers<void>();

  constructor(
    private readonly update: () => LiveUpdate,
    private readonly looksEvery: Millis = LOOKS_EVERY,
    private readonly signEvery: Millis = SIGN_EVERY,
  ) {}

  /**
   * Opens a stream for one client. Its only state is the serial number of the last event that it
   * received.
   */
  open(): ReadableStream<Uint8Array> {
    let seen = 0;
    let isOpen = false;
    const ends = bootNow() + LASTS;
    const end = () => {
      if (isOpen) this.#leave();
      isOpen = false;
    };
    return new ReadableStream({
      pull: async (controller) => {
        if (!isOpen) this.#join();
        isOpen = true;
        let next = this.#after(seen);
        while (next === null && isOpen) {
          await this.#news.promise;
          next = this.#after(seen);
        }
        if (next === null || !isOpen) return;
        seen = next.serial;
        controller.enqueue(next.bytes);
        if (bootNow() < ends) return;
        end();
        controller.close();
      },
      cancel: end,
    }, { highWaterMark: 0 });
  }

  #after(seen: number): Told | null {
    if (this.#status !== null && this.#status.serial > seen) return this.#status;
    return this.#sign !== null && this.#sign.serial > seen ? this.#sign : null;
  }

  #join(): void {
    this.#listeners += 1;
    if (this.#listeners === 1) this.#timer = setTimeout(() => this.#look());
  }

  #leave(): void {
    this.#listeners -= 1;
    if (this.#listeners > 0) return;
    clearTimeout(this.#timer);
    // The cached events would be stale when the next client connects.
    this.#status = null;
    this.#sign = null;
    this.#emit();
  }

  #look(): void {
    const start = bootNow();
    try {
      this.#compare(start);
    } catch {
      // A request for the page reports the bug. Open pages receive no events, and show that.
    }
    const took = bootNow() - start;
    this.#timer = setTimeout(
      () => this.#look(),
      Math.max(this.looksEvery, took / PART_OF_TIME),
    );
  }

  #compare(now: Instant): void {
    const { time, ...rest } = this.update();
    const text = JSON.stringify(rest);
    const last = Math.max(this.#status?.at ?? -Infinity, this.#sign?.at ?? -Infinity);
    const isDue = now - last >= this.signEvery;
    const before = this.#status?.text;
    if (text !== before && (isDue || text.replace(AGES, "") !== before?.replace(AGES, ""))) {
      this.#status = { ...this.#made("status", { time, ...rest }, now), text };
    } else if (isDue) {
      this.#sign = this.#made("alive", { time }, now);
    } else return;
    this.#emit();
  }

  #made(event: string, data: unknown, at: Instant): Told {
    const text = `event: ${event}\nretry: ${AGAIN_AFTER}\ndata: ${JSON.stringify(data)}\n\n`;
    return { serial: ++this.#serial, at, bytes: new TextEncoder().encode(text) };
  }

  #emit(): void {
    const { resolve } = this.#news;
    this.#news = Promise.withResolvers();
    resolve();
  }
}
