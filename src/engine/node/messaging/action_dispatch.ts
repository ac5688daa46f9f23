/**
 * Orders: a coordinator gives them to all members, and a member carries them out.
 *
 * Invariant: a node obeys the coordinator that it follows, in the epoch that it has accepted. It obeys
 * only orders that were sent since the others have counted on it without a break.
 */
import {
  type ClusterConfig,
  compareEpochs,
  type Instant,
  type NodeName,
} from "../../../model/mod.ts";
import type { Action } from "../../scheduler/mod.ts";
import type { Fence, Instruct, Order, Received } from "../../wire/mod.ts";
import type { Effect } from "../effect.ts";
import type { NodeParts } from "../node_parts.ts";

const NEEDS_STORAGE: readonly Order["action"][] = ["start", "promote", "migrate_from"];

type Sender = Pick<Received, "from" | "seq">;

/** The coordinator, and the number of its keepalive since which its orders count. */
interface Superior {
  readonly node: NodeName;
  readonly seq: number;
}

export class ActionDispatch {
  /** Null: no orders are obeyed. */
  #superior: Superior | null = null;

  constructor(private readonly parts: NodeParts) {}

  /** Carries out this node's own orders, and sends the other members the orders that they have not taken. */
  give(begun: readonly Action[], now: Instant): readonly Effect[] {
    const { self, leadership, safeguards, outbox, wall } = this.parts;
    const { coordinating } = leadership;
    if (coordinating === null) return [];
    const { epoch } = coordinating;
    this.#carryOut(coordinating.unacknowledged(self), { epoch });
    safeguards.order(coordinating.fencing.unacknowledged(self), epoch, wall.at(now), now);
    const isDue = outbox.isDue(now);
    return leadership.followers().flatMap((to) => {
      const orders = coordinating.unacknowledged(to);
      const isNews = isDue || begun.some(({ node }) => node === to);
      const fences = coordinating.fencing.toSend(to, isDue);
      if (isNews) coordinating.noteSent(to, now);
      return [
        ...orders.length > 0 && isNews
          ? outbox.sendOrders({ kind: "instruct", epoch, orders }, to, now)
          : [],
        ...fences.length > 0
          ? outbox.sendOrders({ kind: "fence", epoch, orders: fences }, to, now)
          : [],
      ];
    });
  }

  /**
   * While nobody can have given this node up, its coordinator gives the same order to no other node. An
   * order from before that time may have been given to another node since.
   */
  settle(config: ClusterConfig, now: Instant): void {
    const { leadership: { coordinator }, membership, lifecycle } = this.parts;
    const peer = coordinator === null ? null : membership.peer(coordinator);
    if (peer?.kind !== "alive" || !lifecycle.isCountedOn(config, now)) this.#superior = null;
    else if (coordinator !== null && this.#superior?.node !== coordinator) {
      this.#superior = { node: coordinator, seq: peer.keepaliveSeq };
    }
  }

  /** From the coordinator that this node follows, in the epoch it has accepted. */
  obey({ from, seq }: Sender, order: Instruct | Fence, config: ClusterConfig, now: Instant): void {
    if (this.#superior?.node !== from || seq < this.#superior.seq) return;
    const { leadership: { coordinator, accepted }, lifecycle, safeguards, wall } = this.parts;
    if (from !== coordinator || compareEpochs(order.epoch, accepted) !== 0) return;
    switch (order.kind) {
      case "instruct":
        if (lifecycle.mayRun(config, now)) this.#carryOut(order.orders, order);
        return;
      // A node that may run nothing itself can still switch another one off.
      case "fence":
        return safeguards.order(order.orders, order.epoch, wall.at(now), now);
    }
  }

  #carryOut(orders: readonly Order[], { epoch }: Pick<Instruct, "epoch">): void {
    if (orders.length === 0) return;
    const { change, executor, lifecycle, safeguards: { unfencer } } = this.parts;
    const staysRunning = lifecycle.leftByShutdown(change.inForce.config);
    for (const { serial, resource, action, meta } of orders) {
      // The DC follows Pacemaker, which stops a resource even if an unmanaged one is ordered after it.
      if ((action === "stop" || action === "demote") && staysRunning(resource)) continue;
      // During a pending unfencing the order remains unacknowledged, so the DC repeats it.
      const unfencing = NEEDS_STORAGE.includes(action) ? unfencer.report.state : "done";
      if (unfencing === "done") executor.order(resource, action, { epoch, serial }, meta);
      if (unfencing === "blocked") executor.decline(resource, { epoch, serial });
    }
  }
}
