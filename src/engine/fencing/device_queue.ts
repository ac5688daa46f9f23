/** The queue of calls that this node makes to one fence device. It runs one call at a time. */
import type { Random } from "../../base/mod.ts";
import {
  type DispatchedActionId,
  type Event,
  type FenceDeviceConfig,
  type FenceDeviceReport,
  type FenceOrder,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import { machineOf } from "./fence_level.ts";
import type { FenceAgentOperation, FenceCallVerdict, HypervisorRole } from "./fence_operation.ts";

/**
 * The daemon aborts a fence agent at its timeout. If no result has arrived this long after the
 * timeout, the call counts as failed.
 */
export const FENCE_RESULT_GRACE_PERIOD: Millis = 5000;
/** The first monitor of each device runs within this time. */
const FIRST_MONITOR: Millis = 10_000;
/** A failed device is monitored at least this often, so that its repair is noticed. */
const MONITOR_FAILED: Millis = 60_000;

export interface QueuedFenceOrder {
  readonly id: DispatchedActionId;
  readonly order: FenceOrder;
}

interface Call {
  readonly operation: FenceAgentOperation;
  /** The fencing request that this call executes. Null if the call only monitors the device. */
  readonly task: QueuedFenceOrder | null;
  readonly begunAt: Instant;
  readonly givenUpAt: Instant;
}

export interface FenceDeviceQueue {
  device: FenceDeviceConfig;
  /** The device was removed from the configuration. Its queue stays until the running call ends. */
  isRemoved: boolean;
  call: Call | null;
  waiting: readonly QueuedFenceOrder[];
  monitorDueAt: Instant;
  state: FenceDeviceReport["state"];
  why: string;
  /** The machine that the device reported as off for this running node, until a monitor passes. */
  wrongMachine: string | null;
}

export const newFenceDeviceQueue = (
  device: FenceDeviceConfig,
  random: Random,
  now: Instant,
): FenceDeviceQueue => ({
  device,
  isRemoved: false,
  call: null,
  waiting: [],
  monitorDueAt: firstMonitor(device, random, now),
  state: "unknown",
  why: "",
  wrongMachine: null,
});

/**
 * Picks a random time for a fence device's first monitor. The nodes may all start together, and
 * some devices accept only one login at a time.
 */
const firstMonitor = (
  { monitor, unfencing }: FenceDeviceConfig,
  random: Random,
  now: Instant,
): Instant =>
  // Schedule no monitor if monitoring is off or if the device uses unfencing. The `Unfencer` class
  // monitors devices that use unfencing.
  monitor === 0 || unfencing
    ? NEVER
    : instantAfter(now, random.between(0, Math.min(monitor, FIRST_MONITOR)));

/**
 * Applies a new configuration to a device's queue. The device's health is reset only if its
 * definition has changed, and no longer names a wrong machine.
 */
export function reconfigureFenceDeviceQueue(
  queue: FenceDeviceQueue,
  device: FenceDeviceConfig,
  self: NodeName,
  random: Random,
  now: Instant,
): void {
  queue.isRemoved = false;
  if (JSON.stringify(queue.device) === JSON.stringify(device)) return;
  queue.device = device;
  queue.monitorDueAt = firstMonitor(device, random, now);
  if (queue.wrongMachine === machineOf(device, self)) return;
  queue.state = "unknown";
  queue.why = "";
  queue.wrongMachine = null;
}

/** Creates the call for `task`, or a monitor of the device if `task` is null. */
export function newFenceDeviceCall(
  { device }: FenceDeviceQueue,
  task: QueuedFenceOrder | null,
  id: number,
  role: HypervisorRole,
  now: Instant,
): Call {
  const { timeout } = device;
  const { action, target } = task?.order ?? { action: "monitor" as const, target: null };
  const operation: FenceAgentOperation = {
    id,
    device,
    action,
    target,
    timeout,
    ...task?.order.endsReboot && { endsReboot: true },
    ...role,
  };
  return {
    operation,
    task,
    begunAt: now,
    givenUpAt: instantAfter(now, timeout + FENCE_RESULT_GRACE_PERIOD),
  };
}

/**
 * Updates a fence device's health from the result of a call. Any successful call marks the device
 * as working. A failed monitor marks it as failed. A failed fencing does not, because the problem
 * may affect only one target node.
 *
 * @returns an event if the health has changed.
 */
export function updateFenceDeviceHealth(
  queue: FenceDeviceQueue,
  self: NodeName,
  isMonitor: boolean,
  { good, why, isSelfOff }: FenceCallVerdict,
  now: Instant,
): Event | null {
  const before = queue.state;
  if (good || isMonitor) {
    queue.state = good ? "works" : "failed";
    queue.why = why;
  }
  const { name: device, monitor } = queue.device;
  if (isMonitor) {
    if (isSelfOff) queue.wrongMachine = machineOf(queue.device, self);
    else if (good) queue.wrongMachine = null;
    queue.monitorDueAt = monitor === 0
      ? NEVER
      : instantAfter(now, good ? monitor : Math.min(monitor, MONITOR_FAILED));
  }
  if (queue.state === before || before === "unknown" && good) return null;
  return { kind: "fenceDevice", device, works: good, why };
}

/**
 * Returns the time at which the running fence agent call times out. If no call is running, returns
 * the time of the device's next monitor.
 */
export function nextFenceTimeoutOrMonitorAt(
  { call, monitorDueAt, isRemoved }: FenceDeviceQueue,
): Instant {
  if (call !== null) return call.givenUpAt;
  return isRemoved ? NEVER : monitorDueAt;
}
