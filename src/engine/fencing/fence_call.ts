/**
 * Tracks the fence device calls that the current DC has asked nodes to make. The DC resends each
 * request until the node acknowledges it. The call ends when that node reports the result.
 */
import { assert } from "../../base/mod.ts";
import {
  compareEpochs,
  earliestInstant,
  type Epoch,
  type FenceDeviceName,
  type FenceOrder,
  type FencingReport,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
} from "../../model/mod.ts";

/**
 * How long the DC waits for the result of a fence device call, as a multiple of the device's
 * timeout. It is more than 1 because the node that makes the call may have to finish another call
 * first.
 */
const CALLS_BEFORE_ANSWER = 2;
/**
 * Extra time that the DC waits for a fence device call, to allow for the network delay of the
 * request and the result.
 */
const ANSWER_MARGIN: Millis = 30_000;

export interface DispatchedFenceCall {
  readonly by: NodeName;
  readonly order: FenceOrder;
  /** Whether the executing node has begun the call, so that the DC need not resend the order. */
  acknowledged: boolean;
  readonly givenUpAt: Instant;
}

export interface DispatchedFenceCallResult {
  readonly call: DispatchedFenceCall;
  /** Null if the call succeeded. */
  readonly problem: string | null;
  readonly wasOff?: boolean;
}

export class DispatchedFenceCallTracker {
  readonly #underWay = new Map<number, DispatchedFenceCall>();
  /**
   * For each node, the fence devices on which it is still running a call that a different DC
   * requested.
   */
  readonly #foreign = new Map<NodeName, ReadonlySet<FenceDeviceName>>();
  readonly #failing = new Map<NodeName, ReadonlySet<FenceDeviceName>>();
  #serial = 0;

  constructor(private readonly epoch: Epoch) {}

  give(by: NodeName, order: Omit<FenceOrder, "serial">, timeout: Millis, now: Instant): void {
    assert(this.of(order.target) === null, "a node is fenced by one call at a time");
    assert(!this.isBusy(order.device), "a device is called for one node at a time");
    const serial = ++this.#serial;
    const givenUpAt = instantAfter(now, CALLS_BEFORE_ANSWER * timeout + ANSWER_MARGIN);
    this.#underWay.set(serial, { by, order: { ...order, serial }, acknowledged: false, givenUpAt });
  }

  /** Returns the unfinished fence device call against the node `target`, or null. */
  of(target: NodeName): DispatchedFenceCall | null {
    return this.#all().find(({ order }) => order.target === target) ?? null;
  }

  isBusy(device: FenceDeviceName): boolean {
    return this.#all().some(({ order }) => order.device === device) ||
      [...this.#foreign.values()].some((devices) => devices.has(device));
  }

  /** Whether the last monitor of the fence device on `node` has failed. */
  isFailing(device: FenceDeviceName, node: NodeName): boolean {
    return this.#failing.get(node)?.has(device) ?? false;
  }

  unacknowledged(node: NodeName): readonly FenceOrder[] {
    return this.#all().filter(({ by, acknowledged }) => by === node && !acknowledged).map((
      { order },
    ) => order);
  }

  /**
   * Processes a node's report of its fence attempts and devices. Returns the results of the fence
   * calls that have ended.
   */
  confirm(
    node: NodeName,
    { attempts, devices }: FencingReport,
  ): readonly DispatchedFenceCallResult[] {
    const failing = devices.filter(({ state }) => state === "failed");
    this.#failing.set(node, new Set(failing.map(({ device }) => device)));
    const foreign = new Set<FenceDeviceName>();
    const over: DispatchedFenceCallResult[] = [];
    for (const { id, state, device, why, wasOff } of attempts) {
      if (compareEpochs(id.epoch, this.epoch) !== 0) {
        if (state === "underWay") foreign.add(device);
        continue;
      }
      const call = this.#underWay.get(id.serial);
      if (call === undefined) continue;
      call.acknowledged = true;
      if (state !== "underWay") {
        over.push({ ...this.#end(call, state === "done" ? null : why), wasOff });
      }
    }
    this.#foreign.set(node, foreign);
    return over;
  }

  /**
   * Handles a node that has left the cluster. The fence device calls that the node was running
   * count as failed, because their results are unknown.
   */
  drop(node: NodeName): readonly DispatchedFenceCallResult[] {
    this.#foreign.delete(node);
    this.#failing.delete(node);
    return this.#all().filter(({ by }) => by === node)
      .map((call) =>
        this.#end(call, "the node that ran the fence agent was lost; the result is unknown")
      );
  }

  giveUp(now: Instant): readonly DispatchedFenceCallResult[] {
    return this.#all().filter(({ givenUpAt }) => givenUpAt <= now)
      .map((call) =>
        this.#end(call, "the node that ran the fence agent did not report a result in time")
      );
  }

  #end(call: DispatchedFenceCall, problem: string | null): DispatchedFenceCallResult {
    this.#underWay.delete(call.order.serial);
    return { call, problem };
  }

  deadline(): Instant {
    return earliestInstant(...this.#all().map(({ givenUpAt }) => givenUpAt));
  }

  #all(): readonly DispatchedFenceCall[] {
    return [...this.#underWay.values()];
  }
}
