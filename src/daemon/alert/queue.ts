/** Delivers one recipient's entries of the outbox in order, and retries during an outage. */
import type { AlertConfig, Millis, WallTime } from "../../model/mod.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { isExpired, isLate, MAX_AGE_HOURS, surplusOf } from "./backlog.ts";
import type { Outbox, OutboxEntry } from "./outbox.ts";
import type { Refusal } from "./refusal.ts";

/** Kinds are counted separately, so that a mass failover cannot displace a fencing alert. */
const MAX_PER_KIND = 100;
const MAX_LOGGED = 100;
/** Fewer failed attempts in a row may be due to one alert, or to a failover. */
const FAILING_AFTER = 3;

/** `recipient` is empty if the [[alert]] table has none. */
export interface Target {
  readonly alert: AlertConfig;
  readonly recipient: string;
}

export interface QueueHost {
  readonly outbox: Outbox;
  readonly wall: () => WallTime;
  readonly pauseAfter: (failures: number) => Millis;
  readonly deliver: (entry: OutboxEntry, target: Target) => Promise<Refusal | null>;
  readonly logError: (text: string) => void;
}

export class AlertQueue {
  #running: Promise<void> | null = null;
  /** The failed attempts since an entry last left the queue, or the target changed. */
  #failures = 0;
  /** The errors that were logged since the last successful delivery. */
  readonly #logged = new Set<string>();
  /** The failed attempts since the last successful delivery. */
  #refusals = 0;
  readonly #closed = new AbortController();

  constructor(
    private readonly id: string,
    private target: Target,
    private readonly host: QueueHost,
  ) {}

  get #entries(): readonly OutboxEntry[] {
    return this.host.outbox.entries.filter(({ queue }) => queue === this.id);
  }

  get hasMail(): boolean {
    return this.target.alert.mail !== null && this.#entries.length > 0;
  }

  /** The name of the alert, if its recipient refuses every delivery. */
  get failing(): string | null {
    return this.#refusals >= FAILING_AFTER ? this.target.alert.name : null;
  }

  forgetErrors(): void {
    this.#refusals = 0;
    this.#logged.clear();
  }

  /** The waiting alerts go to the new address, because the old one may have been the fault. */
  retarget(target: Target): void {
    if (JSON.stringify(target) === JSON.stringify(this.target)) return;
    this.forgetErrors();
    this.#failures = 0;
    this.target = target;
  }

  /** Resolves when the queue is empty or closed. */
  add(entry: OutboxEntry): Promise<void> {
    if (this.#entries.filter(({ kind }) => kind === entry.kind).length >= MAX_PER_KIND) {
      this.#log(`its queue is full (${MAX_PER_KIND} ${entry.kind} events)`);
    } else this.host.outbox.add(entry);
    return this.run();
  }

  run(): Promise<void> {
    return this.#running ??= Promise.resolve().then(() => this.#deliverAll());
  }

  /** Waits for the deliveries, unless the recipient is known to fail. */
  async idle(): Promise<void> {
    if (this.#failures === 0) await this.#running;
  }

  /** The remaining entries stay in the outbox. */
  close(): void {
    this.#closed.abort();
  }

  async #deliverAll(): Promise<void> {
    const { signal } = this.#closed;
    try {
      this.#trim();
      while (!signal.aborted) {
        const [first, second] = this.#entries;
        if (first === undefined) return;
        const outcome = await this.#attempt(first);
        if (outcome === "delivered" || outcome === "final") continue;
        if (outcome === "unclear" && second !== undefined && isLate(first, this.host.wall())) {
          await this.#dropIfSingledOut(first, second);
        }
        void this.host.outbox.flush();
        const pause = this.host.pauseAfter(++this.#failures);
        await awaitWithTimeout(pause, new Promise<never>(() => {}), signal);
        this.#trim();
      }
    } finally {
      this.#running = null;
    }
  }

  async #attempt(entry: OutboxEntry): Promise<Refusal["kind"] | "delivered"> {
    const refusal = await this.host.deliver(entry, this.target);
    if (refusal !== null) this.#refusals += 1;
    if (refusal === null) this.forgetErrors();
    else if (refusal.kind === "final") this.#log(refusal.why);
    else {
      // A failover often disconnects this host for the first two attempts.
      if (this.#failures >= 2 && !this.#closed.signal.aborted) {
        this.#log(`${refusal.why}. hb retries for up to ${MAX_AGE_HOURS} hours`);
      }
      return refusal.kind;
    }
    this.#failures = 0;
    this.host.outbox.remove(entry);
    return refusal?.kind ?? "delivered";
  }

  /** An alert that its recipient cannot process must not block the later ones until it expires. */
  async #dropIfSingledOut(entry: OutboxEntry, next: OutboxEntry): Promise<void> {
    if (await this.#attempt(next) !== "delivered") return;
    if (await this.#attempt(entry) !== "unclear") return;
    this.host.outbox.remove(entry);
    this.#log(`the recipient accepts later alerts, so hb dropped this one: ${entry.text}`);
  }

  #trim(): void {
    const now = this.host.wall();
    const expired = this.#entries.filter(({ at }) => isExpired(at, now));
    this.#omit(expired, `hb dropped the alerts that are older than ${MAX_AGE_HOURS} hours`);
    this.#omit(surplusOf(this.#entries, now), "hb keeps only the latest alerts of the backlog");
  }

  #omit(entries: readonly OutboxEntry[], why: string): void {
    if (entries.length === 0) return;
    for (const entry of entries) this.host.outbox.remove(entry);
    const [next] = this.#entries;
    if (next) next.omitted += entries.reduce((sum, { omitted }) => sum + 1 + omitted, 0);
    this.#log(`${why}. For the events, run: hb history`);
  }

  #log(why: string): void {
    if (this.#logged.has(why)) return;
    // A webhook's reason can differ each time, for example by a request ID.
    if (this.#logged.size >= MAX_LOGGED) this.#logged.clear();
    this.#logged.add(why);
    this.host.logError(`Cannot deliver alert ${this.target.alert.name}: ${why}`);
  }
}
