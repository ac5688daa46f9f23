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
import { isVirtualMachine } from "./virtual_machine.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

/** Peers trust the last report, so this bounds how long a stopped sbd is reported as working. */
const INTERVAL: Millis = 1000;
/**
 * The delay before sbd is checked again after a failed check. It is longer than the normal
 * interval, because each retry reads all of /proc.
 */
const RETRY_INTERVAL: Millis = 5000;

const UNCHECKED = "hb cannot check sbd because of an internal error";

export class SbdMonitor {
  #devices: readonly FenceDeviceConfig[] = [];
  readonly #verified = new WeakMap<FenceDeviceConfig, SbdProcess>();
  readonly #task = new PeriodicTask(
    (isCancelled) => this.#poll(isCancelled),
    "the sbd check", // The peers trust the last report when they fence this node.
    () => this.onState(this.#devices.map((device) => this.#report(device, UNCHECKED))),
  );

  constructor(
    private readonly self: NodeName,
    private readonly onState: (reports: readonly SbdDaemonReport[]) => void,
    private readonly root = "",
    private readonly isVirtual = isVirtualMachine,
  ) {}

  configure(fencing: FencingConfig): void {
    const devices = sbdFenceDevicesTargeting(fencing, this.self);
    if (JSON.stringify(devices) === JSON.stringify(this.#devices)) return;
    this.#devices = devices;
    this.#task.runNow();
  }

  close(): void {
    this.#task.close();
  }

  async #poll(isCancelled: () => boolean): Promise<Millis> {
    const reports = await Promise.all(
      this.#devices.map(async (device) => this.#report(device, await this.#problem(device))),
    );
    const isVirtual = reports.length > 0 && await this.isVirtual();
    if (isCancelled()) return Infinity;
    this.onState(isVirtual ? reports.map((report) => ({ ...report, isVirtual })) : reports);
    if (reports.length === 0) return Infinity;
    return reports.some(({ problem }) => problem === null) ? INTERVAL : RETRY_INTERVAL;
  }

  #report(device: FenceDeviceConfig, problem: string | null): SbdDaemonReport {
    const bounded = (text: string): string =>
      truncateWithEllipsis(text, MAX_SENT_EXPLANATION_LENGTH);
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
