/**
 * Makes systemd replace a hung daemon, through its service watchdog (sd_notify(3)).
 *
 * The daemon enables that watchdog itself. WatchdogSec= in the unit could not follow `deadtime`,
 * would not apply after an upgrade by reload, and would outlast a downgrade. systemd forgets a
 * timeout that the daemon has set at each start of the unit, but not at an exec.
 *
 * Each feeding is recorded in /run, so that the next daemon knows of the hang.
 */
import { type Event, maxWatchdogResetDelay, type Millis } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { monotonicNow } from "../../host/system/clock.ts";
import { isUnderSystemd, notifySystemd, unitWatchdogTimeout } from "../log/systemd.ts";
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

export class HangWatchdog {
  readonly #isEnabled = isUnderSystemd();
  /** An administrator's WatchdogSec=, which replaces hb's timeout. */
  readonly #unitTimeout = unitWatchdogTimeout();
  readonly #path: string;
  /** The previous daemon's last feeding, if its timeout had expired when this daemon started. */
  readonly #missed: Feeding | null;
  #last: Feeding | null = null;

  constructor(runtime: string) {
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
    setTimeoutOfSystemd(timeout);
    notifySystemd("WATCHDOG");
    record(this.#path, `${at} ${timeout}`);
  }

  /** Disables the watchdog until the next `feed`. */
  suspend(): void {
    this.#leave(TEN_YEARS);
  }

  /** Restores the unit's own setting before an exec, because an older release feeds only that. */
  handOver(): void {
    this.#leave(this.#unitTimeout ?? TEN_YEARS);
  }

  #leave(timeout: Millis): void {
    if (!this.#isEnabled) return;
    this.#last = null;
    setTimeoutOfSystemd(timeout);
    record(this.#path, "");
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
    // systemd still replaces a hung daemon, and logs that.
  }
}

function readExpiredFeeding(path: string): Feeding | null {
  const text = readTextSync(path);
  const [at = 0, timeout = 0] = text.ok ? text.value.split(" ").map(Number) : [];
  return timeout > 0 && monotonicNow() >= at + timeout ? { at, timeout } : null;
}
