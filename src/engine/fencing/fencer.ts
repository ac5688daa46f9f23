/**
 * Drives fencing on the DC for one epoch. It orders nodes to call fence devices, and collects the
 * results from their reports.
 */
import type { Random } from "../../base/mod.ts";
import {
  earliestInstant,
  type Epoch,
  type Event,
  type FenceOrder,
  type FencingReport,
  type Instant,
  type NodeName,
  type PendingFencing,
} from "../../model/mod.ts";
import { type DispatchedFenceCallResult, DispatchedFenceCallTracker } from "./fence_call.ts";
import type { ConfirmedFenceResult, FencerInput, NodeToFence } from "./fencer_view.ts";
import { NodeFencingProcedure } from "./target_fencing.ts";

export class Fencer {
  readonly #calls: DispatchedFenceCallTracker;
  readonly #targets = new Map<NodeName, NodeFencingProcedure>();
  readonly #results: ConfirmedFenceResult[] = [];
  readonly #events: Event[] = [];

  constructor(epoch: Epoch, private readonly random: Random) {
    this.#calls = new DispatchedFenceCallTracker(epoch);
  }

  /**
   * Sets the nodes that must be fenced, and requests every fence device call that can begin now.
   */
  want(needs: readonly NodeToFence[], view: FencerInput, now: Instant): void {
    const byNode = new Map<NodeName, NodeToFence>();
    for (const need of needs) {
      if (need.byOperator || !byNode.has(need.node)) byNode.set(need.node, need);
    }
    for (const result of this.#calls.giveUp(now)) this.#take(result);
    for (const [node, need] of byNode) {
      if (this.#targets.has(node)) continue;
      this.#targets.set(node, new NodeFencingProcedure(node, need, view.fencing, this.random, now));
    }
    for (const [node, target] of this.#targets) {
      target.want(byNode.get(node) ?? null, now);
      target.advance({ view, calls: this.#calls, now });
      this.#collect(target);
      if (target.isOver(this.#calls)) this.#targets.delete(node);
    }
  }

  /**
   * Processes the results of fence device calls that a node has reported. The node may be the DC
   * itself.
   */
  confirm(node: NodeName, report: FencingReport): void {
    for (const result of this.#calls.confirm(node, report)) this.#take(result);
  }

  /**
   * Marks as failed all fence device calls that were assigned to a node that has left the cluster.
   */
  drop(node: NodeName): void {
    for (const result of this.#calls.drop(node)) this.#take(result);
  }

  #take(result: DispatchedFenceCallResult): void {
    const target = this.#targets.get(result.call.order.target);
    target?.take(result);
    if (target !== undefined) this.#collect(target);
  }

  #collect(target: NodeFencingProcedure): void {
    const { results, events } = target.drain();
    this.#results.push(...results);
    this.#events.push(...events);
  }

  /**
   * Returns the requests to call a fence device that the node has not acknowledged yet. The DC must
   * send or resend them.
   */
  unacknowledged(node: NodeName): readonly FenceOrder[] {
    return this.#calls.unacknowledged(node);
  }

  /** Returns the fencing results collected since the previous call. */
  drain(): readonly ConfirmedFenceResult[] {
    return this.#results.splice(0);
  }

  /** Returns and clears the pending events. */
  drainEvents(): readonly Event[] {
    return this.#events.splice(0);
  }

  get progress(): readonly PendingFencing[] {
    return [...this.#targets.values()].filter(({ isWanted }) => isWanted)
      .map(({ progress }) => progress);
  }

  /**
   * Returns the time of the next fencing timeout or retry. At that time, the DC must pass the nodes
   * to fence to `want` again, even if that list is unchanged.
   */
  deadline(): Instant {
    const targets = [...this.#targets.values()];
    return earliestInstant(
      this.#calls.deadline(),
      ...targets.map((target) => target.deadline(this.#calls)),
    );
  }
}
