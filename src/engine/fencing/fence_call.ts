/**
 * The calls that the coordinator has ordered in one epoch. An order is repeated until its node
 * acknowledges it, and ends with that node's report.
 */
import { assert } from "../../base/mod.ts";
import {
  compareEpochs,
  earliest,
  type Epoch,
  type FenceDeviceName,
  type FenceOrder,
  type FencingReport,
  type Instant,
  later,
  type Millis,
  type NodeName,
} from "../../model/mod.ts";

/** The node may have one other call of the device before this one. Both end at their timeouts. */
const CALLS_BEFORE_ANSWER = 2;
/** Further time for the messages to the node and back. */
const ANSWER_MARGIN: Millis = 30_000;

export interface FenceCall {
  readonly by: NodeName;
  readonly order: FenceOrder;
  /** The node has begun the call. The order is not repeated any more. */
  acknowledged: boolean;
  readonly givenUpAt: Instant;
}

export interface CallResult {
  readonly call: FenceCall;
  /** Null: the call has succeeded. */
  readonly problem: string | null;
}

export class FenceCalls {
  readonly #underWay = new Map<number, FenceCall>();
  /** Devices that each node still calls for another coordinator. */
  readonly #foreign = new Map<NodeName, ReadonlySet<FenceDeviceName>>();
  readonly #failing = new Map<NodeName, ReadonlySet<FenceDeviceName>>();
  #serial = 0;

  constructor(private readonly epoch: Epoch) {}

  give(by: NodeName, order: Omit<FenceOrder, "serial">, timeout: Millis, now: Instant): void {
    assert(this.of(order.target) === null, "a node is fenced by one call at a time");
    assert(!this.isBusy(order.device), "a device is called for one node at a time");
    const serial = ++this.#serial;
    const givenUpAt = later(now, CALLS_BEFORE_ANSWER * timeout + ANSWER_MARGIN);
    this.#underWay.set(serial, { by, order: { ...order, serial }, acknowledged: false, givenUpAt });
  }

  /** The call for this target; null: none. */
  of(target: NodeName): FenceCall | null {
    return this.#all().find(({ order }) => order.target === target) ?? null;
  }

  isBusy(device: FenceDeviceName): boolean {
    return this.#all().some(({ order }) => order.device === device) ||
      [...this.#foreign.values()].some((devices) => devices.has(device));
  }

  /** Whether the device has failed in that node's last monitor. */
  isFailing(device: FenceDeviceName, node: NodeName): boolean {
    return this.#failing.get(node)?.has(device) ?? false;
  }

  unacknowledged(node: NodeName): readonly FenceOrder[] {
    return this.#all().filter(({ by, acknowledged }) => by === node && !acknowledged).map((
      { order },
    ) => order);
  }

  /** Takes a node's report. @returns the calls that have ended. */
  confirm(node: NodeName, { attempts, devices }: FencingReport): readonly CallResult[] {
    const failing = devices.filter(({ state }) => state === "failed");
    this.#failing.set(node, new Set(failing.map(({ device }) => device)));
    const foreign = new Set<FenceDeviceName>();
    const over: CallResult[] = [];
    for (const { id, state, device, why } of attempts) {
      if (compareEpochs(id.epoch, this.epoch) !== 0) {
        if (state === "underWay") foreign.add(device);
        continue;
      }
      const call = this.#underWay.get(id.serial);
      if (call === undefined) continue;
      call.acknowledged = true;
      if (state !== "underWay") over.push(this.#end(call, state === "done" ? null : why));
    }
    this.#foreign.set(node, foreign);
    return over;
  }

  /** The node is no member any more, so the results of its calls are unknown. */
  drop(node: NodeName): readonly CallResult[] {
    this.#foreign.delete(node);
    this.#failing.delete(node);
    return this.#all().filter(({ by }) => by === node)
      .map((call) =>
        this.#end(call, "the node that ran the fence agent was lost; the result is unknown")
      );
  }

  giveUp(now: Instant): readonly CallResult[] {
    return this.#all().filter(({ givenUpAt }) => givenUpAt <= now)
      .map((call) =>
        this.#end(call, "the node that ran the fence agent did not report a result in time")
      );
  }

  #end(call: FenceCall, problem: string | null): CallResult {
    this.#underWay.delete(call.order.serial);
    return { call, problem };
  }

  deadline(): Instant {
    return earliest(...this.#all().map(({ givenUpAt }) => givenUpAt));
  }

  #all(): readonly FenceCall[] {
    return [...this.#underWay.values()];
  }
}
