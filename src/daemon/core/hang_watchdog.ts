/**
 * Has a hung daemon killed, so that systemd replaces it. `hang_timer.ts` explains why systemd's own
 * watchdog cannot do that. If the unit has WatchdogSec=, hb uses that timeout and turns systemd's
 * watchdog off. systemd forgets that at each start of the unit, but not at an exec.
 *
 * Each feeding is recorded in /run, so that the next daemon knows of the hang.
 */
import { type Event, maxWatchdogResetDelay, type Millis } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { monotonicNow } from "../../host/system/clock.ts";
import { isUnderSystemd, notifySystemd, unitWatchdogTimeout } from "../log/systemd.ts";
import { HangTimer } from "./hang_timer.ts";
import { lastUnitExit } from "./own_unit.ts";

/** A host that is merely busy can delay a process for seconds, however short `deadtime` is. */
const MIN_TIMEOUT: Millis = 10_000;
/** The lower limit for WatchdogSec=, because an idle main loop turns only once a second. */
const MIN_UNIT_TIMEOUT: Millis = 2000;
/** Stands for "off". systemd 239 keeps its timer running if it receives 0 or infinity. */
const TEN_YEARS: Millis = 10 * 365 * 86_400_000;
const FEEDINGS_PER_TIMEOUT = 4;

/**
 * Returns how long the daemon may make no progress. A stall shorter than `deadtime` may be harmless,
 * so it must not end the daemon. A watchdog device must reset the host first, because the peers
 * count on that reset, and a successor would feed the device again.
 * @param device the timeout of the watchdog device, or 0 if there is none.
 */
export const hangTimeout = (deadtime: Millis, device: Millis): Millis =>
  Math.max(MIN_TIMEOUT, 2 * deadtime, 2 * maxWatchdogResetDelay(device));

type Timer = Pick<HangTimer, keyof HangTimer>;

export class HangWatchdog {
  readonly #isEnabled = isUnderSystemd();
  /** An administrator's WatchdogSec=, which replaces hb's timeout. */
  readonly #unitTimeout = unitWatchdogTimeout();
  readonly #path: string;
  /** The previous daemon's last feeding, if its timeout had expired when this daemon started. */
  readonly #missed: Feeding | null;
  #last: Feeding | null = null;
  #timer: Timer | null = null;

  constructor(
    runtime: string,
    private readonly startTimer = (timeout: Millis): Timer => new HangTimer(timeout),
  ) {
    this.#path = `${runtime}/last-progress`;
    this.#missed = this.#isEnabled ? readExpiredFeeding(this.#path) : null;
    // If this start fails, a later one must not mistake the record's age for a hang.
    if (this.#isEnabled) record(this.#path, "");
  }

  /**
   * Returns the previous daemon's timeout if that expired, and so late that the peers have declared
   * this node dead. A short WatchdogSec= can expire before that.
   */
  expiredTimeout(deadtime: Millis): Millis | undefined {
    const timeout = this.#missed?.timeout ?? 0;
    return timeout - timeout / FEEDINGS_PER_TIMEOUT > deadtime ? timeout : undefined;
  }

  /** Returns a `daemonHung` event if the previous daemon still existed when its timeout expired. */
  async previousHang(): Promise<Event | null> {
    if (this.#missed === null) return null;
    const { at, timeout } = this.#missed;
    // A feeding is also missed if the daemon crashed and was started much later.
    const exit = await lastUnitExit();
    return exit !== null && exit >= at + timeout
      ? { kind: "daemonHung", length: Math.round(exit - at) }
      : null;
  }

  /** Notes that the engine has made progress. The first call enables the watchdog. */
  feed(wanted: Millis): void {
    if (!this.#isEnabled) return;
    const timeout = this.#unitTimeout === null
      ? wanted
      : Math.max(this.#unitTimeout, MIN_UNIT_TIMEOUT);
    const at = monotonicNow();
    const last = this.#last;
    if (last?.timeout === timeout && at - last.at < timeout / FEEDINGS_PER_TIMEOUT) return;
    this.#last = { at, timeout };
    if (last === null && this.#unitTimeout !== null) setTimeoutOfSystemd(TEN_YEARS);
    if (this.#timer?.timeout === timeout && !this.#timer.hasEnded) this.#timer.reset();
    else {
      this.#timer?.cancel();
      this.#timer = this.startTimer(timeout);
    }
    record(this.#path, `${at} ${timeout}`);
  }

  /** Resolves when the last `feed` has taken effect. */
  async enabled(): Promise<void> {
    await this.#timer?.started;
  }

  /** Disables the watchdog until the next `feed`. */
  suspend(): void {
    if (!this.#isEnabled) return;
    this.#last = null;
    this.#timer?.cancel();
    this.#timer = null;
    record(this.#path, "");
  }

  /** Restores the unit's WatchdogSec= before an exec, so that it covers the next program's start. */
  handOver(): void {
    this.suspend();
    if (this.#unitTimeout !== null) setTimeoutOfSystemd(this.#unitTimeout);
  }
}

/** `at` is on systemd's clock, which stops while the host is suspended. */
interface Feeding {
  readonly at: Millis;
  readonly timeout: Millis;
}

const setTimeoutOfSystemd = (timeout: Millis): void =>
  notifySystemd("WATCHDOG_USEC", String(Math.round(timeout * 1000)));

function record(path: string, text: string): void {
  try {
    Deno.writeTextFileSync(path, text, { mode: 0o600 });
  } catch {
    // A hung daemon is still killed, and the timer logs that.
  }
}

function readExpiredFeeding(path: string): Feeding | null {
  const text = readTextSync(path);
  const [at = 0, timeout = 0] = text.ok ? text.value.split(" ").map(Number) : [];
  return timeout > 0 && monotonicNow() >= at + timeout ? { at, timeout } : null;
}
