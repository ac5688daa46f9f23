/**
 * Sends server-sent events to open status pages. All clients share the same events.
 *
 * The feed renders the status at most once a second. If the status has changed, it sends the whole
 * update as a `status` event. Otherwise it sends an `alive` event every five seconds.
 *
 * A client pulls the newest event after it has read the previous one, so a slow client has no queue
 * and delays no other. Nothing is rendered while no client is connected. Source: HTML Standard,
 * 9.2.
 */
import type { Instant, Millis } from "../../model/mod.ts";
import type { StatusPageUpdate } from "../../views/status/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

const POLL_INTERVAL: Millis = 1000;

/**
 * The maximum fraction of the main thread's time that may be spent on rendering status page
 * updates.
 */
const MAX_TIME_SHARE = 0.02;

const ALIVE_INTERVAL: Millis = 5000;

/** The browser's reconnect delay. The server ends each stream after `MAX_STREAM_DURATION`. */
const RECONNECT_DELAY: Millis = 2000;
const MAX_STREAM_DURATION: Millis = 600_000;

/**
 * Matches durations such as "12s" in warnings, which change constantly as time passes. If only such
 * durations have changed, the status is sent at most once per `ALIVE_INTERVAL`.
 */
const AGES = /\b\d+(\.\d+)?(ms|s|m|h|d)\b/g;

const PART = "the status page";

interface FeedEvent {
  readonly serial: number;
  readonly at: Instant;
  readonly bytes: Uint8Array;
}

export class LiveStatusFeed {
  #status: (FeedEvent & { readonly text: string }) | null = null;
  #alive: FeedEvent | null = null;
  #serial = 0;
  #listeners = 0;
  readonly #task = new PeriodicTask(() => this.#poll(), PART);
  #nextEvent = Promise.withResolvers<void>();

  constructor(
    private readonly update: () => StatusPageUpdate,
    private readonly pollInterval: Millis = POLL_INTERVAL,
    private readonly aliveInterval: Millis = ALIVE_INTERVAL,
  ) {}

  /**
   * Opens a stream of server-sent events for one client. The stream has no queue: it only remembers
   * which event it sent last.
   */
  open(): ReadableStream<Uint8Array> {
    let seen = 0;
    let isOpen = false;
    const ends = bootNow() + MAX_STREAM_DURATION;
    const end = () => {
      if (isOpen) this.#leave();
      isOpen = false;
    };
    return new ReadableStream(
      {
        pull: async (controller) => {
          if (!isOpen) this.#join();
          isOpen = true;
          let next = this.#after(seen);
          while (next === null && isOpen) {
            await this.#nextEvent.promise;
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
      },
      { highWaterMark: 0 },
    );
  }

  #after(seen: number): FeedEvent | null {
    if (this.#status !== null && this.#status.serial > seen) return this.#status;
    return this.#alive !== null && this.#alive.serial > seen ? this.#alive : null;
  }

  #join(): void {
    this.#listeners += 1;
    if (this.#listeners === 1) this.#task.runAfter(0);
  }

  #leave(): void {
    this.#listeners -= 1;
    if (this.#listeners > 0) return;
    this.#task.runAfter(Infinity);
    // No client is left. Drop the cached events, which would be stale when the next client
    // connects.
    this.#status = null;
    this.#alive = null;
    this.#emit();
  }

  #poll(): Millis {
    if (this.#listeners === 0) return Infinity;
    const start = bootNow();
    // After a bug, open pages show that they are out of date until the next poll succeeds.
    guard.run(PART, () => this.#compare(start));
    return Math.max(this.pollInterval, (bootNow() - start) / MAX_TIME_SHARE);
  }

  #compare(now: Instant): void {
    const { time, ...rest } = this.update();
    const text = JSON.stringify(rest);
    const last = Math.max(this.#status?.at ?? -Infinity, this.#alive?.at ?? -Infinity);
    const isDue = now - last >= this.aliveInterval;
    const before = this.#status?.text;
    if (text !== before && (isDue || text.replace(AGES, "") !== before?.replace(AGES, ""))) {
      this.#status = { ...this.#made("status", { time, ...rest }, now), text };
    } else if (isDue) {
      this.#alive = this.#made("alive", { time }, now);
    } else return;
    this.#emit();
  }

  #made(event: string, data: unknown, at: Instant): FeedEvent {
    const text = `event: ${event}\nretry: ${RECONNECT_DELAY}\ndata: ${JSON.stringify(data)}\n\n`;
    return { serial: ++this.#serial, at, bytes: new TextEncoder().encode(text) };
  }

  #emit(): void {
    const { resolve } = this.#nextEvent;
    this.#nextEvent = Promise.withResolvers();
    resolve();
  }
}
