/**
 * On the DC, sends resource and fencing actions to the nodes. On every node, executes the actions
 * that it receives.
 *
 * Invariant ("Obedience" in src/engine/safety.md): a node executes actions only from its
 * current DC and epoch. It rejects actions that were sent before it last lost its lease.
 */
import {
  type ClusterConfig,
  compareEpochs,
  type Instant,
  type NodeName,
  type WallClock,
} from "../../../model/mod.ts";
import type { PlannedAction } from "../../scheduler/mod.ts";
import type {
  ActionDispatchMessage,
  DispatchedAction,
  FenceRequestMessage,
  ReceivedDatagram,
} from "../../wire/mod.ts";
import type { Effect } from "../effect.ts";
import type { ConfigActivationStateMachine } from "../../reconfiguration/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Leadership, PeerReportStore } from "../../coordinator/mod.ts";
import type { Lifecycle } from "../lifecycle.ts";
import type { Membership } from "../../membership/mod.ts";
import type { Outbox } from "./outbox.ts";
import type { Safeguards } from "../safeguards/safeguards.ts";

interface Parts {
  readonly self: NodeName;
  readonly change: ConfigActivationStateMachine;
  readonly executor: Executor;
  readonly leadership: Leadership;
  readonly lifecycle: Lifecycle;
  readonly membership: Membership;
  readonly outbox: Outbox;
  readonly reports: PeerReportStore;
  readonly safeguards: Safeguards;
  readonly wall: WallClock;
}

const ACTIVATING: readonly DispatchedAction["action"][] = ["start", "promote", "migrate_from"];

type Sender = Pick<ReceivedDatagram, "from" | "seq">;

/**
 * The DC from which this node accepts action requests. Messages with a sequence number below `seq`
 * are rejected.
 */
interface OrderSource {
  readonly node: NodeName;
  readonly seq: number;
}

export class ActionDispatch {
  /**
   * The DC from which this node accepts action requests. Null while it accepts them from no node.
   */
  #orderSource: OrderSource | null = null;
  /** The last orders that arrived before the DC's report. */
  #deferred: readonly [Sender, ActionDispatchMessage] | null = null;

  constructor(private readonly parts: Parts) {}

  /**
   * Distributes the planned actions if this node is the DC. The DC executes its own actions
   * locally. It sends the other actions to their nodes, and resends them until they are
   * acknowledged.
   */
  dispatch(begun: readonly PlannedAction[], now: Instant): readonly Effect[] {
    const { self, leadership, safeguards, outbox, wall } = this.parts;
    const { coordinating } = leadership;
    if (coordinating === null) return [];
    const { epoch } = coordinating;
    this.#execute(coordinating.unacknowledged(self), { epoch });
    safeguards.executeFenceOrders(
      coordinating.fencing.unacknowledged(self),
      epoch,
      wall.at(now),
      now,
    );
    const isDue = outbox.isDue(now);
    return leadership.followers().flatMap((to) => {
      const orders = coordinating.unacknowledged(to);
      const shouldSend = isDue || begun.some(({ node }) => node === to);
      const fences = coordinating.fencing.toSend(to, isDue);
      if (shouldSend) coordinating.noteSent(to, now);
      return [
        ...orders.length > 0 && shouldSend
          ? outbox.sendOrders({ kind: "instruct", epoch, orders }, to, now)
          : [],
        ...fences.length > 0
          ? outbox.sendOrders({ kind: "fence", epoch, orders: fences }, to, now)
          : [],
      ];
    });
  }

  /**
   * Updates which DC may send actions to this node, and the lowest message sequence number that is
   * accepted. This rejects actions that were sent before this node last lost its lease. The DC may
   * have reassigned those actions to another node.
   */
  settle(config: ClusterConfig, now: Instant): void {
    const { leadership: { coordinator }, membership, lifecycle } = this.parts;
    const peer = coordinator === null ? null : membership.peer(coordinator);
    if (peer?.kind !== "alive" || !lifecycle.hasLeaseOrNeedsNone(config, now)) {
      this.#orderSource = null;
    } else if (coordinator !== null && this.#orderSource?.node !== coordinator) {
      this.#orderSource = { node: coordinator, seq: peer.keepaliveSeq };
    }
    const deferred = this.#deferred;
    if (deferred === null || (this.#orderSource && !this.#hasSettingsOf(deferred[0].from))) return;
    this.#deferred = null;
    this.obey(...deferred, config, now);
  }

  /**
   * Executes the resource or fencing actions that a message requests. Ignores the message unless it
   * comes from this node's current DC and belongs to the accepted epoch.
   */
  obey(
    { from, seq }: Sender,
    order: ActionDispatchMessage | FenceRequestMessage,
    config: ClusterConfig,
    now: Instant,
  ): void {
    if (this.#orderSource?.node !== from || seq < this.#orderSource.seq) return;
    const { leadership: { coordinator, accepted }, lifecycle, safeguards, wall } = this.parts;
    if (from !== coordinator || compareEpochs(order.epoch, accepted) !== 0) return;
    switch (order.kind) {
      case "instruct":
        if (!lifecycle.mayRun(config, now)) return;
        if (this.#hasSettingsOf(from)) return this.#execute(order.orders, order);
        this.#deferred = [{ from, seq }, order];
        return this.#execute(order.orders.filter((one) => !ACTIVATING.includes(one.action)), order);
      // Fencing requests are executed even while this node is not allowed to run resources.
      case "fence":
        return safeguards.executeFenceOrders(order.orders, order.epoch, wall.at(now), now);
    }
  }

  get awaitsSettings(): boolean {
    return this.#deferred !== null;
  }

  /**
   * An agent reads the runtime settings, which arrive with the DC's report. The wait ends with the
   * warning that this report is missing, because the DC would not choose another node.
   */
  #hasSettingsOf(dc: NodeName): boolean {
    const { reports, membership, leadership: { missing } } = this.parts;
    return reports.latestOf(dc, membership.peer(dc)) !== null || missing.overdue.includes(dc);
  }

  #execute(
    orders: readonly DispatchedAction[],
    { epoch }: Pick<ActionDispatchMessage, "epoch">,
  ): void {
    if (orders.length === 0) return;
    const { change, executor, lifecycle, safeguards: { unfencer } } = this.parts;
    const staysRunning = lifecycle.leftByShutdown(change.active.config);
    for (const { serial, resource, action, meta, purpose } of orders) {
      // A shutdown leaves some resources running, such as those that unmanaged resources depend
      // on. Ignore requests to stop or demote them. The DC may send such requests because, like
      // Pacemaker, it does not let an unmanaged dependent block an ordered stop.
      if ((action === "stop" || action === "demote") && staysRunning(resource)) continue;
      // An action that needs shared storage waits until this node's access is restored (unfenced).
      // The node does not acknowledge the action until then, so the DC keeps resending it.
      const unfencing = ACTIVATING.includes(action) ? unfencer.report.state : "done";
      if (unfencing === "done") executor.order(resource, action, { epoch, serial }, meta, purpose);
      if (unfencing === "blocked") executor.decline(resource, { epoch, serial });
    }
  }
}
