/**
 * Manages the watchdog device, which resets this host if the engine stops feeding it.
 *
 * The first call of `feed` opens the device. There is no background timer that feeds it, so a hung
 * engine, a stopped process or a crash leads to a reset. Only `disarm` stops the device.
 */
import {
  type Instant,
  instantAfter,
  type Millis,
  type WatchdogConfig,
  type WatchdogDeviceStatus,
} from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { openWatchdogDevice, type WatchdogDevice } from "./watchdog_device.ts";

export interface WatchdogStatusCallbacks {
  /** Called whenever the watchdog's state changes. */
  onState(state: WatchdogDeviceStatus): void;
  /**
   * Called with a warning if arming or disarming the watchdog reveals a limitation of the device.
   */
  onWarning(warning: string): void;
}

/**
 * The delay before hb tries again to arm a watchdog device after a failure. Each attempt briefly
 * starts the device's timer.
 */
const RETRY_AFTER: Millis = 10_000;

const stopsWithDaemon = (device: WatchdogDevice | null): boolean =>
  device !== null && !device.survivesClose && !device.nowayout;

const NO_MAGIC_CLOSE = "the driver lacks magic close, so the watchdog stops if hb crashes; load " +
  "the driver with nowayout=1, or use another watchdog";

export class Watchdog {
  #config: WatchdogConfig | null = null;
  #device: WatchdogDevice | null = null;
  /** The timeout that the driver actually set. */
  #timeout: Millis = 0;
  #retryAt: Instant | null = null;
  /** The last reported state, as JSON. */
  #lastReported = "";

  constructor(
    private readonly events: WatchdogStatusCallbacks,
    private readonly open = openWatchdogDevice,
    private readonly now = bootNow,
  ) {}

  /**
   * Applies a new watchdog configuration, or disables the watchdog if `config` is null. If the
   * device path or timeout has changed, the device is disarmed until the next `feed`.
   */
  configure(config: WatchdogConfig | null): void {
    const isSame = config?.device === this.#config?.device &&
      config?.timeout === this.#config?.timeout;
    this.#config = config;
    if (isSame) return;
    this.disarm();
    this.#retryAt = null;
    this.#lastReported = "";
  }

  /** Restarts the device's timer. The first call arms the device. */
  feed(): void {
    if (this.#config === null) return;
    if (this.#device === null && !this.#arm(this.#config)) return;
    const refusal = this.#device?.feed() ?? null;
    if (refusal === null) return this.#emit(stopsWithDaemon(this.#device) ? NO_MAGIC_CLOSE : null);
    this.#emit(
      `Cannot feed watchdog ${this.#config.device}: ${refusal.text}; it may reset this host`,
    );
  }

  /** The longer of the configured timeout and the driver's, or 0 if no device is configured. */
  get timeout(): Millis {
    return Math.max(this.#config?.timeout ?? 0, this.#device === null ? 0 : this.#timeout);
  }

  get isArmed(): boolean {
    return this.#device !== null;
  }

  /**
   * Stops the watchdog device. Call this only after a clean shutdown; after any other exit, the
   * device must reset the host.
   */
  disarm(): void {
    const device = this.#device;
    this.#device = null;
    if (device !== null) this.#stop(device, this.#timeout / 1000);
  }

  #arm(config: WatchdogConfig): boolean {
    const now = this.now();
    if (this.#retryAt !== null && now < this.#retryAt) return false;
    const opened = this.open(config.device);
    const problem = opened.ok ? this.#set(opened.value, config) : opened.problem;
    this.#retryAt = problem === null ? null : instantAfter(now, RETRY_AFTER);
    if (problem !== null) {
      this.#emit(`Cannot arm watchdog ${config.device}: ${problem}`);
      return false;
    }
    if (opened.ok) this.#warn(opened.value, config);
    return true;
  }

  /**
   * Sets the requested timeout, or the nearest one that the driver supports. Returns null on
   * success, or the error.
   */
  #set(device: WatchdogDevice, { timeout }: WatchdogConfig): string | null {
    const wanted = timeout / 1000;
    const set = device.setTimeout(wanted);
    const own = device.timeout();
    if (set.ok || own.ok && own.value === wanted) {
      this.#timeout = (set.ok ? set.value : wanted) * 1000;
      this.#device = device;
      return null;
    }
    this.#stop(device, own.ok ? own.value : wanted);
    const advice = own.ok ? `; its current timeout is ${own.value} s` : "";
    return `${device.identity} rejected a timeout of ${wanted} s: ${set.problem.text}${advice}`;
  }

  #stop(device: WatchdogDevice, seconds: number): void {
    device.disarm();
    if (!device.nowayout) return;
    this.events.onWarning(
      `Cannot disarm watchdog ${device.identity}: its driver was loaded with nowayout; it ` +
        `will reset this host within ${seconds} s unless it is fed again`,
    );
  }

  #warn(device: WatchdogDevice, { timeout }: WatchdogConfig): void {
    const warnings = [
      !stopsWithDaemon(device)
        ? null
        : "it is disarmed when hb exits, so it resets this host if hb hangs but not if hb crashes",
      device.nowayout
        ? "its driver was loaded with nowayout, so it resets this host even after a clean stop " +
          "of hb"
        : null,
      this.#timeout === timeout
        ? null
        : `the driver set a timeout of ${this.#timeout / 1000} s instead of ${timeout / 1000} s`,
    ];
    for (const warning of warnings) {
      if (warning !== null) this.events.onWarning(`Watchdog ${device.identity}: ${warning}`);
    }
  }

  #emit(problem: string | null): void {
    const requested = this.#config?.timeout ?? 0;
    const timeout = this.#device === null ? requested : this.#timeout;
    const state: WatchdogDeviceStatus = {
      armed: problem === null,
      timeout,
      problem,
      ...timeout > requested && { requested },
    };
    const serialized = JSON.stringify(state);
    if (serialized === this.#lastReported) return;
    this.#lastReported = serialized;
    this.events.onState(state);
  }
}
