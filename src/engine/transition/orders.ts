/**
 * Tracks each action that the DC has sent to a node, until that node reports the result. The code
 * calls such an action an "order". Only the actions of the DC's current epoch are tracked.
 */
import {
  compareEpochs,
  type DispatchedActionName,
  type Epoch,
  type Instant,
  type NodeName,
  type NodeReport,
  type ResourceId,
} from "../../model/mod.ts";
import type { PlannedAction, TransitionPlan } from "../scheduler/mod.ts";
import type { DispatchedAction } from "../wire/mod.ts";

interface InFlightAction {
  readonly node: NodeName;
  readonly order: DispatchedAction;
  /** Whether the node has received the action, so that it need not be resent. */
  acknowledged: boolean;
  /** When the action was last sent. Null if it has not been sent yet. */
  sentAt: Instant | null;
}

/** The maximum number of dispatched but unfinished actions, in the cluster and on each node. */
export interface ConcurrentActionLimits {
  readonly cluster: number;
  readonly node: number;
}

const NO_LIMITS: ConcurrentActionLimits = { cluster: Infinity, node: Infinity };

export class InFlightActions {
  #serial = 0;
  #finished = 0;
  readonly #inFlight = new Map<string, InFlightAction>();
  /** The serial number of the last action dispatched for each resource on each node. */
  readonly #latest = new Map<string, number>();

  constructor(readonly epoch: Epoch) {}

  /** A counter that increases whenever an action is dispatched or ends. */
  get version(): number {
    return this.#serial + this.#finished;
  }

  /**
   * Dispatches the plan's actions whose prerequisites are complete, and returns them. If `limits`
   * restricts the number of concurrent actions, the resources take turns so that none starves. The
   * resource that has gone longest without an action goes first.
   */
  dispatch(
    transition: TransitionPlan,
    limits: ConcurrentActionLimits = NO_LIMITS,
  ): readonly PlannedAction[] {
    const ready = transition.actions.filter(({ after, waits }) => after.length === 0 && !waits);
    const turn = ({ node, resource }: PlannedAction) =>
      this.#latest.get(keyOf(node, resource)) ?? 0;
    const limited = limits.cluster < Infinity || limits.node < Infinity;
    const inTurn = limited ? ready.toSorted((one, other) => turn(one) - turn(other)) : ready;
    const loads = new Map<NodeName, number>();
    return inTurn.filter(({ node, resource, kind, meta, purpose }) => {
      const running = this.#inFlight.get(keyOf(node, resource));
      if (running !== undefined) {
        if (!interrupts(kind, running)) return false;
        this.#end(keyOf(node, resource));
        loads.delete(node);
      }
      const load = loads.get(node) ?? this.#load(node);
      const isWithinLimits = this.#inFlight.size < limits.cluster && load < limits.node;
      loads.set(node, isWithinLimits ? load + 1 : load);
      if (!isWithinLimits) return false;
      this.#serial += 1;
      const order = {
        serial: this.#serial,
        resource,
        action: kind,
        meta,
        ...purpose && { purpose },
      };
      this.#inFlight.set(keyOf(node, resource), { node, order, acknowledged: false, sentAt: null });
      this.#latest.set(keyOf(node, resource), this.#serial);
      return true;
    });
  }

  #load(node: NodeName): number {
    return [...this.#inFlight.values()].filter((entry) => entry.node === node).length;
  }

  /** Reads a node's report, and stops tracking the actions that are complete or superseded. */
  confirm(node: NodeName, resources: NodeReport["resources"]): void {
    for (const [key, entry] of this.#inFlight) {
      if (entry.node !== node) continue;
      const seen = resources[entry.order.resource]?.instruction ?? null;
      if (seen === null) {
        // A node omits a deleted resource from its report once that resource has stopped. The
        // action's result would then never arrive, so stop tracking the action here.
        const isGone = resources[entry.order.resource] === undefined;
        const isStop = entry.order.action === "stop";
        if (isStop ? isGone || entry.acknowledged : isGone && entry.acknowledged) this.#end(key);
        continue;
      }
      const epochs = compareEpochs(seen.epoch, this.epoch);
      if (epochs > 0 || (epochs === 0 && seen.serial > entry.order.serial)) this.#end(key);
      if (epochs !== 0 || seen.serial !== entry.order.serial) continue;
      if (seen.finished) this.#end(key);
      else entry.acknowledged = true;
    }
  }

  /**
   * Stops tracking all actions dispatched to a node, because it is gone and will execute none of
   * them.
   */
  drop(node: NodeName): void {
    for (const [key, entry] of this.#inFlight) if (entry.node === node) this.#end(key);
  }

  /** Records that the node's unacknowledged actions were just sent. */
  noteSent(node: NodeName, now: Instant): void {
    for (const entry of this.#inFlight.values()) {
      if (entry.node === node && !entry.acknowledged) entry.sentAt = now;
    }
  }

  /**
   * Stops tracking the actions that were last sent to the node at or before the time `before`. It
   * is called if the node no longer accepts this DC. The node would then reject a delayed action.
   */
  giveUp(node: NodeName, before: Instant): void {
    for (const [key, entry] of this.#inFlight) {
      if (entry.node === node && (entry.sentAt ?? before) <= before) this.#end(key);
    }
  }

  #end(key: string): void {
    if (this.#inFlight.delete(key)) this.#finished += 1;
  }

  /** The unfinished actions that were dispatched to the node, by resource. */
  underWay(node: NodeName): ReadonlyMap<ResourceId, DispatchedActionName> {
    const entry = [...this.#inFlight.values()].filter((each) => each.node === node);
    return new Map(entry.map(({ order }) => [order.resource, order.action]));
  }

  /** The dispatched actions that the node has not acknowledged, which must be sent or resent. */
  unacknowledged(node: NodeName): readonly DispatchedAction[] {
    return [...this.#inFlight.values()]
      .filter((each) => each.node === node && !each.acknowledged)
      .map(({ order }) => order);
  }
}

/**
 * Returns true if the `wanted` action may interrupt the running one. Only a stop or a demotion can
 * interrupt. Only a start, a promotion or a migration can be interrupted. The planner requests an
 * interruption only while the running action waits for a health check.
 */
const interrupts = (
  wanted: DispatchedActionName,
  { acknowledged, order: { action } }: InFlightAction,
): boolean =>
  acknowledged && (wanted === "stop" || wanted === "demote") &&
  (action === "start" || action === "promote" || action === "migrate_from");

const keyOf = (node: NodeName, resource: ResourceId): string => `${node}\n${resource}`;
