/**
 * Calls fence agents on this node, to fence other nodes and to monitor the fence devices. Its state
 * is kept when a new DC is elected.
 */
import type { Random } from "../../base/mod.ts";
import {
  compareEpochs,
  type DispatchedActionId,
  earliestInstant,
  EffectQueue,
  type FenceAttempt,
  type FenceDeviceName,
  type FenceOrder,
  type FencingConfig,
  type FencingReport,
  type Instant,
  MAX_NODES,
  type Millis,
  type NodeName,
  reasonToRefuseFencing,
  type WallTime,
} from "../../model/mod.ts";
import { FenceAttemptHistory, isSameDispatchedActionId } from "./attempts.ts";
import {
  type FenceDeviceQueue,
  newFenceDeviceCall,
  newFenceDeviceQueue,
  nextFenceTimeoutOrMonitorAt,
  type QueuedFenceOrder,
  reconfigureFenceDeviceQueue,
  updateFenceDeviceHealth,
} from "./device_queue.ts";
import { hypervisorRoleOf, isFenceDeviceCalledViaAgent } from "./fence_level.ts";
import {
  type FenceAgentResult,
  type FenceCallVerdict,
  type FenceExecutorEffect,
  verdictOfFenceAgentResult,
} from "./fence_operation.ts";
import { type ReasonNotToUnfence, Unfencer } from "./unfencer.ts";

/** The maximum number of queued calls for one device. */
const MAX_WAITING = MAX_NODES;

export class FenceExecutor {
  readonly #queues = new Map<FenceDeviceName, FenceDeviceQueue>();
  readonly #attempts: FenceAttemptHistory;
  readonly #effects = new EffectQueue<FenceExecutorEffect>();
  readonly unfencer: Unfencer;
  /**
   * The pending results of fence calls that revoke a node's access to shared storage. A result is
   * reported only after this node has checked that it can still access the storage itself.
   */
  readonly #unchecked: { id: DispatchedActionId; judgement: FenceCallVerdict; took: Millis }[] = [];
  #operations = 0;
  /** The wall-clock time minus the engine's monotonic time. */
  #wallOffset = 0;
  #report: FencingReport | null = null;

  /** @param saved the fence attempts that this node's daemon recorded before it restarted. */
  constructor(
    private readonly self: NodeName,
    private fencing: FencingConfig,
    saved: readonly FenceAttempt[],
    private readonly random: Random,
    now: Instant,
    unfenced: readonly string[] = [],
  ) {
    this.unfencer = new Unfencer(self, unfenced, this.#effects, () => ++this.#operations);
    this.#attempts = new FenceAttemptHistory(saved);
    this.configure(fencing, now);
  }

  /** Applies a new configuration. Running calls continue with the old device definition. */
  configure(fencing: FencingConfig, now: Instant): void {
    this.fencing = fencing;
    this.unfencer.configure(fencing, now);
    const usable = fencing.devices.filter((device) =>
      isFenceDeviceCalledViaAgent(device) && device.from.includes(this.self)
    );
    const names = new Set(usable.map(({ name }) => name));
    for (const queue of this.#queues.values()) {
      if (!names.has(queue.device.name)) this.#remove(queue);
    }
    for (const device of usable) {
      const line = this.#queues.get(device.name);
      if (line === undefined) {
        this.#queues.set(device.name, newFenceDeviceQueue(device, this.random, now));
      } else reconfigureFenceDeviceQueue(line, device, this.self, this.random, now);
    }
    this.#report = null;
  }

  #remove(queue: FenceDeviceQueue): void {
    queue.isRemoved = true;
    queue.waiting = [];
    if (queue.call === null) this.#queues.delete(queue.device.name);
  }

  /**
   * This node's fence attempts and the state of its fence devices, as sent to the peers. The object
   * is cached until they change.
   */
  get report(): FencingReport {
    return this.#report ??= this.#newReport();
  }

  #newReport(): FencingReport {
    return {
      attempts: this.#attempts.all,
      devices: [...this.#queues.values()].filter(({ isRemoved }) => !isRemoved)
        .map(({ device, state, why, wrongMachine }) =>
          this.unfencer.healthOf(device.name) ??
            {
              device: device.name,
              state,
              why,
              ...wrongMachine !== null && { wrongMachine },
            }
        ),
      ...this.unfencer.isConfigured ? { unfencing: this.unfencer.report } : {},
    };
  }

  /**
   * Advances unfencing, which restores this node's access to shared storage. It also completes the
   * fence calls that were waiting for a check of that access.
   *
   * A storage fence agent reports success whenever the target's reservation key is missing. But the
   * key is also missing if the disk has no reservation at all, and this node may be fenced too.
   * Storage fencing therefore counts as successful only if this node can still access the storage
   * afterwards.
   */
  unfence(obstacle: ReasonNotToUnfence | null, now: Instant): void {
    const { unfencer } = this;
    unfencer.advance(obstacle, now);
    for (const { id, judgement, took } of unfencer.isChecking ? [] : this.#unchecked.splice(0)) {
      const hasAccess = unfencer.isConfigured && unfencer.isConfirmed;
      this.#end(id, judgement.good && !hasAccess ? WITHOUT_ACCESS : judgement, took);
    }
    if (!unfencer.isConfigured) return;
    for (const queue of this.#queues.values()) this.#startNext(queue, now);
    if (JSON.stringify(this.#report) !== JSON.stringify(this.#newReport())) this.#report = null;
  }

  /**
   * Queues a fence request from the DC. It runs as soon as its fence device is free. Duplicates are
   * ignored.
   */
  order(order: FenceOrder, id: DispatchedActionId, wall: WallTime, now: Instant): void {
    this.#wallOffset = wall - now;
    if (this.#isKnown(id)) return;
    this.#dropEarlierEpochs(id);
    const queue = this.#queues.get(order.device);
    const task = { id, order };
    if (queue === undefined || queue.isRemoved) {
      return this.#refuse(task, `${this.self} has no usable fence device ${order.device}`, now);
    }
    if (!Object.hasOwn(queue.device.targets, order.target)) {
      return this.#refuse(
        task,
        `the device is not configured on ${this.self} to fence ${order.target}`,
        now,
      );
    }
    // Refuse if the device could power off the wrong node. The DC checks this too, but it may run
    // an older hb or have a different configuration.
    const refusal = reasonToRefuseFencing(this.fencing, order.device, order.target);
    if (refusal !== null) return this.#refuse(task, refusal, now);
    if (queue.waiting.length >= MAX_WAITING) {
      return this.#refuse(
        task,
        `${MAX_WAITING} calls are already queued for ${order.device}`,
        now,
      );
    }
    queue.waiting = [...queue.waiting, task];
    // A monitor of the fence device may be running, and may hang. Discard it so that it cannot
    // delay fencing. The daemon aborts that monitor when the fence call begins.
    if (queue.call?.task === null) queue.call = null;
    this.#startNext(queue, now);
  }

  #isKnown(id: DispatchedActionId): boolean {
    return this.#attempts.knows(id) ||
      [...this.#queues.values()].some(({ waiting }) =>
        waiting.some((task) => isSameDispatchedActionId(task.id, id))
      );
  }

  /**
   * Drops the queued fence requests from a previous DC. The current DC decides for itself which
   * nodes to fence.
   */
  #dropEarlierEpochs({ epoch }: DispatchedActionId): void {
    for (const queue of this.#queues.values()) {
      queue.waiting = queue.waiting.filter(({ id }) => compareEpochs(id.epoch, epoch) >= 0);
    }
  }

  /**
   * Handles the result of a fence agent call. The result is ignored if the call has already timed
   * out.
   */
  finished(
    operation: number,
    outcome: FenceAgentResult,
    wall: WallTime,
    took: Millis,
    now: Instant,
  ): void {
    this.#wallOffset = wall - now;
    this.unfencer.finished(operation, outcome, now);
    const queue = [...this.#queues.values()].find(({ call }) => call?.operation.id === operation);
    if (!queue?.call) return;
    this.#ended(queue, verdictOfFenceAgentResult(queue.call.operation.action, outcome), took, now);
  }

  #ended(queue: FenceDeviceQueue, judgement: FenceCallVerdict, took: Millis, now: Instant): void {
    const task = queue.call?.task ?? null;
    queue.call = null;
    if (task !== null && queue.device.unfencing) {
      this.#unchecked.push({ id: task.id, judgement, took });
      this.unfencer.check(now);
    } else if (task !== null) this.#end(task.id, judgement, took);
    if (queue.isRemoved) return this.#remove(queue);
    const event = updateFenceDeviceHealth(queue, this.self, task === null, judgement, now);
    if (event !== null) this.#effects.emit(event);
    this.#report = null;
    this.#startNext(queue, now);
  }

  /** Starts the calls that are due, and fails those that have timed out. */
  tick(now: Instant): void {
    for (const queue of this.#queues.values()) {
      const { call } = queue;
      if (call === null) this.#startNext(queue, now);
      else if (now >= call.givenUpAt) this.#ended(queue, UNANSWERED, now - call.begunAt, now);
    }
  }

  deadline(): Instant {
    return earliestInstant(
      this.unfencer.deadline(),
      ...[...this.#queues.values()].map(nextFenceTimeoutOrMonitorAt),
    );
  }

  /** Returns and clears the effects for the daemon to execute. */
  drain(): readonly FenceExecutorEffect[] {
    return this.#effects.drain();
  }

  #startNext(queue: FenceDeviceQueue, now: Instant): void {
    if (queue.call !== null) return;
    const [task = null, ...waiting] = queue.waiting;
    if (task === null && now < queue.monitorDueAt) return;
    const { isConfigured, isGranted, isRunning } = this.unfencer;
    if (queue.device.unfencing && !(isConfigured && isGranted)) {
      if (isRunning) return;
      for (const each of queue.waiting) this.#refuse(each, WITHOUT_ACCESS.why, now);
      queue.waiting = [];
      return;
    }
    queue.waiting = waiting;
    const role = hypervisorRoleOf(this.fencing, queue.device, task?.order.target ?? this.self);
    queue.call = newFenceDeviceCall(queue, task, ++this.#operations, role, now);
    if (task !== null) this.#begin(task, now);
    this.#effects.push({ kind: "runFence", operation: queue.call.operation });
  }

  #refuse(task: QueuedFenceOrder, why: string, now: Instant): void {
    this.#begin(task, now);
    this.#end(task.id, { good: false, why }, 0);
  }

  #begin({ id, order }: QueuedFenceOrder, now: Instant): void {
    const { target, targetGeneration: generation, action, device, because } = order;
    const wall = Math.round(this.#wallOffset + now);
    this.#attempts.begin({
      ...{ id, target, generation, action, device, by: this.self, because, wall },
      ...{ state: "underWay", why: "", took: 0 },
    });
    this.#report = null;
    this.#effects.emit({ kind: "fenceBegun", node: target, action, device, because });
  }

  #end(id: DispatchedActionId, { good, why, wasOff }: FenceCallVerdict, took: Millis): void {
    const attempt = this.#attempts.end(id, good ? "done" : "failed", why, took, wasOff);
    if (attempt === null) return;
    this.#report = null;
    const { target: node, action, device } = attempt;
    this.#effects.emit({ kind: "fenceEnded", node, action, device, good, why, took });
  }
}

const WITHOUT_ACCESS: FenceCallVerdict = {
  good: false,
  why: "the calling node has no storage access",
};
const UNANSWERED: FenceCallVerdict = { good: false, why: "timed out" };
