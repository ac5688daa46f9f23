/** The orders of one epoch, each until its node acknowledges it and then reports it done. */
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
  /** The node has taken the order. It is not repeated any more. */
  acknowledged: boolean;
  /** When it was last sent; null: not yet. */
  saidAt: Instant | null;
}

/** How many orders may be under way at a time, in the cluster and on one node. */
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
   * Begins all actions that wait for no other one. With limits, the resource whose last order is
   * the oldest comes first, so that none of them waits for ever.
   * @returns the actions that have begun.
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

  /** Takes a node's report: ends the orders that are done, or were replaced by later ones. */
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

  /** The node is gone, and carries out nothing any more. */
  drop(node: NodeName): void {
    for (const [key, given] of this.#given) if (given.node === node) this.#end(key);
  }

  /** All orders that the node has not acknowledged were sent to it now. */
  noteSaid(node: NodeName, now: Instant): void {
    for (const given of this.#given.values()) {
      if (given.node === node && !given.acknowledged) given.saidAt = now;
    }
  }

  /**
   * The node reports that it does not follow this coordinator any more. An unacknowledged order
   * that was last sent before `before` ends: the node refuses one that is so old.
   */
  giveUp(node: NodeName, before: Instant): void {
    for (const [key, given] of this.#given) {
      if (given.node === node && (given.saidAt ?? before) <= before) this.#end(key);
    }
  }

  #end(key: string): void {
    if (this.#given.delete(key)) this.#finished += 1;
  }

  /** The orders for this node that are under way, by resource. */
  underWay(node: NodeName): ReadonlyMap<ResourceId, OrderAction> {
    const given = [...this.#given.values()].filter((each) => each.node === node);
    return new Map(given.map(({ order }) => [order.resource, order.action]));
  }

  /** The orders that are to be sent to this node, again if need be. */
  unacknowledged(node: NodeName): readonly Order[] {
    return [...this.#given.values()]
      .filter((each) => each.node === node && !each.acknowledged)
      .map(({ order }) => order);
  }
}

/** The planner offers such a stop or demotion only while the operation waits for a health check. */
const interrupts = (
  wanted: OrderAction,
  { acknowledged, order: { action } }: InFlightAction,
): boolean =>
  acknowledged && (wanted === "stop" || wanted === "demote") &&
  (action === "start" || action === "promote" || action === "migrate_from");

const keyOf = (node: NodeName, resource: ResourceId): string => `${node}\n${resource}`;
