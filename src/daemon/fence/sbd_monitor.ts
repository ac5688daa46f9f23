/**
 * Reports the state of this host's sbd daemon.
 *
 * Once sbd has passed hb's check, it is reported as working for as long as it has the watchdog
 * open. This holds even if its disks fail. In that case sbd resets the host, and the peers must
 * still be able to fence the host and take over.
 */
import {
  type FenceDeviceConfig,
  type FencingConfig,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  type NodeName,
  type SbdDaemonReport,
  sbdDiskPathsOf,
  sbdFenceDevicesTargeting,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import { checkSbd } from "./sbd_check.ts";
import type { SbdProcess } from "./sbd_process.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

const INTERVAL: Millis = 1000;
/**
 * The delay before sbd is checked again after a failed check. It is longer than the normal
 * interval, because each retry reads all of /proc.
 */
const RETRY_INTERVAL: Millis = 5000;

export class SbdMonitor {
  #devices: readonly FenceDeviceConfig[] = [];
  readonly #verified = new WeakMap<FenceDeviceConfig, SbdProcess>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly self: NodeName,
    private readonly onState: (reports: readonly SbdDaemonReport[]) => void,
    private readonly root = "",
  ) {}

  configure(fencing: FencingConfig): void {
    const devices = sbdFenceDevicesTargeting(fencing, this.self);
    if (JSON.stringify(devices) === JSON.stringify(this.#devices)) return;
    this.#devices = devices;
    void this.#poll();
  }

  /** Checks now, and schedules the next check. */
  async #poll(): Promise<void> {
    const devices = this.#devices;
    const reports = await Promise.all(devices.map((device) => this.#report(device)));
    if (devices !== this.#devices) return;
    clearTimeout(this.#timer);
    const interval = reports.some(({ problem }) => problem === null) ? INTERVAL : RETRY_INTERVAL;
    if (devices.length > 0) this.#timer = setTimeout(() => void this.#poll(), interval);
    this.onState(reports);
  }

  close(): void {
    this.#devices = [];
    clearTimeout(this.#timer);
  }

  async #report(device: FenceDeviceConfig): Promise<SbdDaemonReport> {
    const bounded = (text: string): string =>
      truncateWithEllipsis(text, MAX_SENT_EXPLANATION_LENGTH);
    const problem = await this.#problem(device);
    return {
      device: device.name,
      disks: sbdDiskPathsOf(device).map(bounded),
      slot: bounded(device.targets[this.self] ?? this.self),
      problem: problem === null ? null : bounded(problem),
    };
  }

  async #problem(device: FenceDeviceConfig): Promise<string | null> {
    if (await this.#verified.get(device)?.isArmed()) return null;
    const daemon = await checkSbd(device, this.self, this.root);
    if (!daemon.ok) return daemon.problem;
    this.#verified.set(device, daemon.value);
    return null;
  }
}
