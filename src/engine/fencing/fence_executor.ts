/** Executes fence orders and device monitors on this node. It outlives a change of DC. */
import type { Random } from "../../base/mod.ts";
import {
  compareEpochs,
  earliest,
  Effects,
  type FenceAttempt,
  type FenceDeviceName,
  type FenceOrder,
  fenceRefusal,
  type FencingConfig,
  type FencingReport,
  type Instant,
  type InstructionId,
  MAX_NODES,
  type Millis,
  type NodeName,
  type WallTime,
} from "../../model/mod.ts";
import { Attempts, isSameOrder } from "./attempts.ts";
import {
  callFor,
  type DeviceQueue,
  type FenceTask,
  newQueue,
  noteAnswer,
  queueDueAt,
  reconfigureQueue,
} from "./device_queue.ts";
import { isCallable } from "./fence_level.ts";
import {
  type FenceExecutorEffect,
  type FenceOutcome,
  judge,
  type Judgement,
} from "./fence_operation.ts";
import { Unfencer, type UnfencingObstacle } from "./unfencer.ts";

/** The maximum number of queued calls for one device. */
const MAX_WAITING = MAX_NODES;

export class FenceExecutor {
  readonly #queues = new Map<FenceDeviceName, DeviceQueue>();
  readonly #attempts: Attempts;
  readonly #effects = new Effects<FenceExecutorEffect>();
  readonly unfencer: Unfencer;
  /** Results of storage fencing that wait for a check of this node's own access. */
  readonly #unchecked: { id: InstructionId; judgement: Judgement; took: Millis }[] = [];
  #operations = 0;
  /** The wall-clock time minus the engine's monotonic time. */
  #wallAhead = 0;
  #report: FencingReport | null = null;

  /** @param saved the fence attempts of this node's previous generation. */
  constructor(
    private readonly self: NodeName,
    private fencing: FencingConfig,
    saved: readonly FenceAttempt[],
    private readonly random: Random,
    now: Instant,
    unfenced: readonly string[] = [],
  ) {
    this.unfencer = new Unfencer(self, unfenced, this.#effects, () => ++this.#operations);
    this.#attempts = new Attempts(saved);
    this.configure(fencing, now);
  }

  /** Applies a new configuration. Running calls continue with the old device definition. */
  configure(fencing: FencingConfig, now: Instant): void {
    this.fencing = fencing;
    this.unfencer.configure(fencing, now);
    const usable = fencing.devices.filter((device) =>
      isCallable(device) && device.from.includes(this.self)
    );
    const names = new Set(usable.map(({ name }) => name));
    for (const line of this.#queues.values()) {
      if (!names.has(line.device.name)) this.#remove(line);
    }
    for (const device of usable) {
      const line = this.#queues.get(device.name);
      if (line === undefined) this.#queues.set(device.name, newQueue(device, this.random, now));
      else reconfigureQueue(line, device, this.random, now);
    }
    this.#report = null;
  }

  #remove(line: DeviceQueue): void {
    line.isRemoved = true;
    line.waiting = [];
    if (line.call === null) this.#queues.delete(line.device.name);
  }

  /** The fencing report for the peers. It is the same object until something changes. */
  get report(): FencingReport {
    return this.#report ??= this.#newReport();
  }

  #newReport(): FencingReport {
    return {
      attempts: this.#attempts.all,
      devices: [...this.#queues.values()].filter(({ isRemoved }) => !isRemoved)
        .map(({ device, state, why }) =>
          this.unfencer.healthOf(device.name) ?? { device: device.name, state, why }
        ),
      ...this.unfencer.isConfigured ? { unfencing: this.unfencer.report } : {},
    };
  }

  /**
   * Advances this node's unfencing, and the calls that depend on it. The agents report success for a
   * missing key even if the caller is fenced too, or the disk has no reservation. Storage fencing
   * therefore counts only if the caller still has access afterwards.
   */
  unfence(obstacle: UnfencingObstacle | null, now: Instant): void {
    const { unfencer } = this;
    unfencer.advance(obstacle, now);
    for (const { id, judgement, took } of unfencer.isChecking ? [] : this.#unchecked.splice(0)) {
      const hasAccess = unfencer.isConfigured && unfencer.isConfirmed;
      this.#end(id, judgement.good && !hasAccess ? WITHOUT_ACCESS : judgement, took);
    }
    if (!unfencer.isConfigured) return;
    for (const line of this.#queues.values()) this.#startNext(line, now);
    if (JSON.stringify(this.#report) !== JSON.stringify(this.#newReport())) this.#report = null;
  }

  /** Queues an order, which runs as soon as its device is free. Duplicates are ignored. */
  order(order: FenceOrder, id: InstructionId, wall: WallTime, now: Instant): void {
    this.#wallAhead = wall - now;
    if (this.#isKnown(id)) return;
    this.#dropOverruled(id);
    const line = this.#queues.get(order.device);
    const task = { id, order };
    if (line === undefined || line.isRemoved) {
      return this.#refuse(task, `${this.self} has no usable fence device ${order.device}`, now);
    }
    if (!Object.hasOwn(line.device.targets, order.target)) {
      return this.#refuse(
        task,
        `the device is not configured on ${this.self} to fence ${order.target}`,
        now,
      );
    }
    // The DC may run an older hb, or have another configuration.
    const refusal = fenceRefusal(this.fencing, order.device, order.target);
    if (refusal !== null) return this.#refuse(task, refusal, now);
    if (line.waiting.length >= MAX_WAITING) {
      return this.#refuse(
        task,
        `${MAX_WAITING} calls are already queued for ${order.device}`,
        now,
      );
    }
    line.waiting = [...line.waiting, task];
    // A hung monitor must not delay fencing. The daemon aborts it when this call begins.
    if (line.call?.task === null) line.call = null;
    this.#startNext(line, now);
  }

  #isKnown(id: InstructionId): boolean {
    return this.#attempts.knows(id) ||
      [...this.#queues.values()].some(({ waiting }) =>
        waiting.some((task) => isSameOrder(task.id, id))
      );
  }

  /** Drops the queued calls of earlier epochs, because the current DC makes its own decisions. */
  #dropOverruled({ epoch }: InstructionId): void {
    for (const line of this.#queues.values()) {
      line.waiting = line.waiting.filter(({ id }) => compareEpochs(id.epoch, epoch) >= 0);
    }
  }

  /** Handles the result of a call, unless the call has already timed out. */
  finished(
    operation: number,
    outcome: FenceOutcome,
    wall: WallTime,
    took: Millis,
    now: Instant,
  ): void {
    this.#wallAhead = wall - now;
    this.unfencer.finished(operation, outcome, now);
    const line = [...this.#queues.values()].find(({ call }) => call?.operation.id === operation);
    if (!line?.call) return;
    this.#ended(line, judge(line.call.operation.action, outcome), took, now);
  }

  #ended(line: DeviceQueue, judgement: Judgement, took: Millis, now: Instant): void {
    const task = line.call?.task ?? null;
    line.call = null;
    if (task !== null && line.device.unfencing) {
      this.#unchecked.push({ id: task.id, judgement, took });
      this.unfencer.check(now);
    } else if (task !== null) this.#end(task.id, judgement, took);
    if (line.isRemoved) return this.#remove(line);
    const event = noteAnswer(line, task === null, judgement, now);
    if (event !== null) this.#effects.tell(event);
    this.#report = null;
    this.#startNext(line, now);
  }

  /** Starts the calls that are due, and fails those that have timed out. */
  tick(now: Instant): void {
    for (const line of this.#queues.values()) {
      const { call } = line;
      if (call === null) this.#startNext(line, now);
      else if (now >= call.givenUpAt) this.#ended(line, UNANSWERED, now - call.begunAt, now);
    }
  }

  deadline(): Instant {
    return earliest(this.unfencer.deadline(), ...[...this.#queues.values()].map(queueDueAt));
  }

  /** Returns and clears the effects for the daemon to execute. */
  drain(): readonly FenceExecutorEffect[] {
    return this.#effects.drain();
  }

  #startNext(line: DeviceQueue, now: Instant): void {
    if (line.call !== null) return;
    const [task = null, ...waiting] = line.waiting;
    if (task === null && now < line.monitorDueAt) return;
    const { isConfigured, isGranted, isRunning } = this.unfencer;
    if (line.device.unfencing && !(isConfigured && isGranted)) {
      if (isRunning) return;
      for (const each of line.waiting) this.#refuse(each, WITHOUT_ACCESS.why, now);
      line.waiting = [];
      return;
    }
    line.waiting = waiting;
    line.call = callFor(line, task, ++this.#operations, now);
    if (task !== null) this.#begin(task, now);
    this.#effects.push({ kind: "runFence", operation: line.call.operation });
  }

  #refuse(task: FenceTask, why: string, now: Instant): void {
    this.#begin(task, now);
    this.#end(task.id, { good: false, why }, 0);
  }

  #begin({ id, order }: FenceTask, now: Instant): void {
    const { target, targetGeneration: generation, action, device, because } = order;
    const wall = Math.round(this.#wallAhead + now);
    this.#attempts.begin({
      ...{ id, target, generation, action, device, by: this.self, because, wall },
      ...{ state: "underWay", why: "", took: 0 },
    });
    this.#report = null;
    this.#effects.tell({ kind: "fenceBegun", node: target, action, device, because });
  }

  #end(id: InstructionId, { good, why }: Judgement, took: Millis): void {
    const attempt = this.#attempts.end(id, good ? "done" : "failed", why, took);
    if (attempt === null) return;
    this.#report = null;
    const { target: node, action, device } = attempt;
    this.#effects.tell({ kind: "fenceEnded", node, action, device, good, why, took });
  }
}

const WITHOUT_ACCESS: Judgement = { good: false, why: "the calling node has no storage access" };
const UNANSWERED: Judgement = { good: false, why: "timed out" };
