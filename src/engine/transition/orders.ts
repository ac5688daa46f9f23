/**
 * Tracks the outstanding orders of one epoch, each until its node acknowledges it and reports the
 * result.
 */
import {
  compareEpochs,
  type Epoch,
  type Instant,
  type NodeName,
  type NodeReport,
  type OrderAction,
  type ResourceId,
} from "../../model/mod.ts";
import type { Action, Transition } from "../scheduler/mod.ts";
import type { Order } from "../wire/mod.ts";

interface InFlightAction {
  readonly node: NodeName;
  readonly order: Order;
  /** Whether the node has received the order, so that it need not be resent. */
  acknowledged: boolean;
  /** When the order was last sent. Null if it has not been sent yet. */
  saidAt: Instant | null;
}

/** The maximum number of outstanding orders, in the cluster and on each node. */
export interface Limits {
  readonly cluster: number;
  readonly node: number;
}

const NO_LIMITS: Limits = { cluster: Infinity, node: Infinity };

export class InFlightActions {
  #serial = 0;
  #finished = 0;
  readonly #given = new Map<string, InFlightAction>();
  /** The serial of the last order for each resource on each node. */
  readonly #latest = new Map<string, number>();

  constructor(readonly epoch: Epoch) {}

  /** Changes whenever an order begins or ends. */
  get version(): number {
    return this.#serial + this.#finished;
  }

  /**
   * Dispatches and returns the actions that have no pending prerequisites. Under a limit, the
   * resource with the oldest last order goes first, so that none starves.
   */
  release(transition: Transition, limits: Limits = NO_LIMITS): readonly Action[] {
    const ready = transition.actions.filter(({ after, waits }) => after.length === 0 && !waits);
    const turn = ({ node, resource }: Action) => this.#latest.get(keyOf(node, resource)) ?? 0;
    const limited = limits.cluster < Infinity || limits.node < Infinity;
    const inTurn = limited ? ready.toSorted((one, other) => turn(one) - turn(other)) : ready;
    const loads = new Map<NodeName, number>();
    return inTurn.filter(({ node, resource, kind, meta }) => {
      const running = this.#given.get(keyOf(node, resource));
      if (running !== undefined) {
        if (!interrupts(kind, running)) return false;
        this.#end(keyOf(node, resource));
        loads.delete(node);
      }
      const load = loads.get(node) ?? this.#load(node);
      const hasRoom = this.#given.size < limits.cluster && load < limits.node;
      loads.set(node, hasRoom ? load + 1 : load);
      if (!hasRoom) return false;
      this.#serial += 1;
      const order = { serial: this.#serial, resource, action: kind, meta };
      this.#given.set(keyOf(node, resource), { node, order, acknowledged: false, saidAt: null });
      this.#latest.set(keyOf(node, resource), this.#serial);
      return true;
    });
  }

  #load(node: NodeName): number {
    return [...this.#given.values()].filter((given) => given.node === node).length;
  }

  /** Reads a node's report, and ends the orders that are complete or superseded. */
  confirm(node: NodeName, resources: NodeReport["resources"]): void {
    for (const [key, given] of this.#given) {
      if (given.node !== node) continue;
      const seen = resources[given.order.resource]?.instruction ?? null;
      if (seen === null) {
        // A node forgets a removed resource as soon as it has stopped, so no report shows the result.
        const isGone = resources[given.order.resource] === undefined;
        const isStop = given.order.action === "stop";
        if (isStop ? isGone || given.acknowledged : isGone && given.acknowledged) this.#end(key);
        continue;
      }
      const epochs = compareEpochs(seen.epoch, this.epoch);
      if (epochs > 0 || (epochs === 0 && seen.serial > given.order.serial)) this.#end(key);
      if (epochs !== 0 || seen.serial !== given.order.serial) continue;
      if (seen.finished) this.#end(key);
      else given.acknowledged = true;
    }
  }

  /** Ends all orders of a node that is gone and will execute none of them. */
  drop(node: NodeName): void {
    for (const [key, given] of this.#given) if (given.node === node) this.#end(key);
  }

  /** Records that the node's unacknowledged orders were just sent. */
  noteSaid(node: NodeName, now: Instant): void {
    for (const given of this.#given.values()) {
      if (given.node === node && !given.acknowledged) given.saidAt = now;
    }
  }

  /**
   * Ends the orders of a node that no longer follows this DC, if they were last sent by `before`.
   * The node would reject an order of that age.
   */
  giveUp(node: NodeName, before: Instant): void {
    for (const [key, given] of this.#given) {
      if (given.node === node && (given.saidAt ?? before) <= before) this.#end(key);
    }
  }

  #end(key: string): void {
    if (this.#given.delete(key)) this.#finished += 1;
  }

  /** The node's outstanding orders, by resource. */
  underWay(node: NodeName): ReadonlyMap<ResourceId, OrderAction> {
    const given = [...this.#given.values()].filter((each) => each.node === node);
    return new Map(given.map(({ order }) => [order.resource, order.action]));
  }

  /** The orders that the node has not acknowledged, which must be sent or resent. */
  unacknowledged(node: NodeName): readonly Order[] {
    return [...this.#given.values()]
      .filter((each) => each.node === node && !each.acknowledged)
      .map(({ order }) => order);
  }
}

/**
 * Whether a stop or demotion may replace a running order. The planner offers one only while that
 * operation waits for a health check.
 */
const interrupts = (
  wanted: OrderAction,
  { acknowledged, order: { action } }: InFlightAction,
): boolean =>
  acknowledged && (wanted === "stop" || wanted === "demote") &&
  (action === "start" || action === "promote" || action === "migrate_from");

const keyOf = (node: NodeName, resource: ResourceId): string => `${node}\n${resource}`;
