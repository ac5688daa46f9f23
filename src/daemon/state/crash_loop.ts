/**
 * Delays the daemon's start if it keeps crashing, so that it does not restart several times a
 * second forever.
 *
 * systemd cannot provide this delay: it must restart a killed daemon immediately, before `deadtime`
 * passes. So the daemon counts its own consecutive early exits in a file in /run. After several of
 * them, it waits exponentially longer before each start, and logs the reason.
 */
import * as v from "valibot";
import {
  castSchemaType,
  type Infer,
  type Instant,
  type Millis,
  millisBetween,
} from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { isUnderSystemd, notifySystemd } from "../log/systemd.ts";

/**
 * The daemon counts an exit as part of a crash loop if it happens within this time after the start.
 * An exit without a recorded reason has the shorter limit `UNEXPLAINED_EARLY_EXIT`, because an
 * administrator may have killed the daemon.
 */
const EARLY_EXIT: Millis = 10_000;
const UNEXPLAINED_EARLY_EXIT: Millis = 2000;

/**
 * The number of consecutive early crashes after which the daemon still restarts immediately. Each
 * further crash delays the restart.
 */
const MAX_IMMEDIATE_RESTARTS = 5;

/**
 * The longest delay before the daemon starts in a crash loop. It must be shorter than systemd's
 * TimeoutStartSec.
 */
const MAX_WAIT: Millis = 30_000;

/** The record that each run of the daemon leaves for the next one. */
const LAST_RUN_SCHEMA = v.object({
  /**
   * When this run of the daemon began. If a crash loop delayed the start, this is the end of that
   * delay.
   */
  begun: castSchemaType<Instant>(v.pipe(v.number(), v.finite())),
  /** The number of consecutive runs before this one that ended soon after they began. */
  count: v.pipe(v.number(), v.integer()),
  /** Why the run ended, or null if it recorded no reason. */
  why: v.nullable(v.string()),
});
export interface PreviousDaemonRunRecord extends Infer<typeof LAST_RUN_SCHEMA> {}

export interface DaemonStartDelay {
  readonly count: number;
  readonly wait: Millis;
}

/**
 * Computes how long a daemon that starts at `now` must wait because of a crash loop. `last` is the
 * record that the previous daemon left. The result's `count` is the number of consecutive early
 * exits so far.
 */
export function computeCrashLoopStartDelay(
  last: PreviousDaemonRunRecord | null,
  now: Instant,
): DaemonStartDelay {
  if (last === null) return { count: 0, wait: 0 };
  const lasted = millisBetween(last.begun, now);
  // `lasted` is negative if the previous daemon exited during its start delay, because it records
  // the end of that delay as its start time. No delay exceeds `MAX_WAIT`, so a start time further
  // in the future must be from another boot.
  if (lasted < -MAX_WAIT) return { count: 0, wait: 0 };
  if (lasted >= (last.why === null ? UNEXPLAINED_EARLY_EXIT : EARLY_EXIT)) {
    return { count: 0, wait: 0 };
  }
  const count = last.count + 1;
  const wait = count <= MAX_IMMEDIATE_RESTARTS
    ? 0
    : Math.min(MAX_WAIT, 1000 * 2 ** (count - MAX_IMMEDIATE_RESTARTS - 1));
  return { count, wait };
}

export interface CrashLoopDelay {
  readonly wait: Millis;
  /** The explanation for the log. */
  readonly text: string;
}

export class CrashLoopBackoff {
  readonly #path: string;
  /** Exits are counted only under systemd, because nothing else restarts the daemon. */
  readonly #isCounting = isUnderSystemd();
  #own: PreviousDaemonRunRecord | null = null;

  constructor(directory: string) {
    this.#path = `${directory}/last-life`;
  }

  /**
   * Records this start of the daemon. Returns how long the daemon must wait because of a crash
   * loop, or null if it need not wait.
   */
  begin(): CrashLoopDelay | null {
    if (!this.#isCounting) return null;
    const last = this.#read();
    const now = bootNow();
    const { count, wait } = computeCrashLoopStartDelay(last, now);
    this.#write({ begun: now + wait as Instant, count, why: null });
    if (wait === 0) return null;
    const why = last?.why ?? "the daemon was killed or exited without reporting a reason";
    const seconds = wait / 1000;
    const text =
      `Crash loop: delaying startup by ${seconds}s after ${count} early exits. Last exit: ` +
      `${why}`;
    notifySystemd("STATUS", text);
    return { wait, text };
  }

  /** Records the reason for the exit, for the next daemon and for `systemctl status`. */
  note(why: string): void {
    if (this.#own === null) return;
    this.#write({ ...this.#own, why });
    notifySystemd("STATUS", why);
  }

  /**
   * Resets the count, so that the next start is not delayed. Call it on a clean exit, or if systemd
   * will not restart the daemon.
   */
  forget(): void {
    if (this.#own === null) return;
    try {
      Deno.removeSync(this.#path);
    } catch {
      // Ignore the error: the crash loop file was probably never written.
    }
  }

  #read(): PreviousDaemonRunRecord | null {
    try {
      const read = v.safeParse(LAST_RUN_SCHEMA, JSON.parse(Deno.readTextFileSync(this.#path)));
      return read.success ? read.output : null;
    } catch {
      return null;
    }
  }

  /**
   * Saves the record of this run. If the write fails, this run is not counted towards a crash loop.
   */
  #write(run: PreviousDaemonRunRecord): void {
    this.#own = run;
    try {
      Deno.writeTextFileSync(this.#path, JSON.stringify(run), { mode: 0o600 });
    } catch {
      return;
    }
  }
}
