/**
 * What an open status page is told: server-sent events, the same for all that listen.
 *
 *     document, at most once a second ─► changed? ─► `status`: all of it
 *                                           └ no ─► `alive`, every five seconds
 *
 * A listener takes what is newest when it has read the last event. So a slow one has no queue, and
 * delays nobody. Nothing is made while nobody listens. Source: HTML Standard, 9.2.
 */
import type { Instant, Millis } from "../../model/mod.ts";
import type { LiveUpdate } from "../../views/status/mod.ts";
import { bootNow } from "../../host/system/clock.ts";

const LOOKS_EVERY: Millis = 1000;

/** Open pages may take this part of the engine's thread: it serves the cluster first. */
const PART_OF_TIME = 0.02;

const SIGN_EVERY: Millis = 5000;

/** The browser connects again after so long. A stream ends, as all connections do. */
const AGAIN_AFTER: Millis = 2000;
const LASTS: Millis = 600_000;

/** Lengths of time in warnings grow all the time. That alone can wait for the next sign of life. */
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

  /** A stream for one listener. Nothing is kept for it but the number of the last event it has. */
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
    // What is true by then is not known.
    this.#status = null;
    this.#sign = null;
    this.#emit();
  }

  #look(): void {
    const start = bootNow();
    try {
      this.#compare(start);
    } catch {
      // Whoever asks for the page is told of the bug. Open pages hear nothing, and say so.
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
