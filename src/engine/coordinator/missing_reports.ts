/**
 * Detects peers whose heartbeats arrive but whose resource reports do not.
 *
 * Reports are much larger than heartbeats, so the usual cause is an MTU black hole. The DC cannot
 * start a resource while it lacks a report.
 *
 * Each node lists the affected peers in its heartbeats, which still get through. Every node can
 * then show a warning, and a node that has all reports can replace the DC.
 */
import { lastHeartbeatOfAlivePeer, type Membership } from "../membership/mod.ts";
import {
  type Condition,
  conditionOf,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import { MAX_PACKET_BYTES } from "../wire/mod.ts";
import type { PeerReportStore } from "./reports.ts";

/**
 * The minimum wait for a report. Even on a healthy network, a large report can take longer than a
 * short deadtime.
 */
const MINIMUM_WAIT: Millis = 5000;

interface Wait {
  readonly since: Instant;
  readonly generation: number;
  /**
   * The version of the last report received from the peer. Any newer report resets the overdue
   * timer, even if it is not the peer's latest.
   */
  readonly version: number | undefined;
}

export class OverduePeerReportDetector {
  readonly #waits = new Map<NodeName, Wait>();
  #overdue: readonly NodeName[] = [];

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
  ) {}

  /** The peers whose reports have been missing for too long. */
  get overdue(): readonly NodeName[] {
    return this.#overdue;
  }

  /** Whether this node has the latest report of every peer that it exchanges heartbeats with. */
  get hasAll(): boolean {
    return this.#waits.size === 0;
  }

  /**
   * Updates the list of peers whose heartbeats arrive but whose reports are overdue. No timer is
   * needed, because this method is called for each heartbeat.
   */
  update(now: Instant): readonly Event[] {
    const { names, deadtime } = this.membership;
    for (const name of new Set([...names, ...this.#waits.keys()])) {
      const wait = names.includes(name) ? this.#waitFor(name, now) : null;
      if (wait === null) this.#waits.delete(name);
      else this.#waits.set(name, wait);
    }
    const before = this.#overdue;
    this.#overdue = [...this.#waits]
      .filter(([, wait]) => millisBetween(wait.since, now) >= Math.max(deadtime, MINIMUM_WAIT))
      .map(([name]) => name);
    return this.#overdue.filter((node) => !before.includes(node))
      .map((node) => ({ kind: "reportsMissing", node, mtu: MAX_PACKET_BYTES }));
  }

  #waitFor(name: NodeName, now: Instant): Wait | null {
    const peer = this.membership.peer(name);
    if (peer.kind !== "alive" || peer.keepalive === null || !peer.receivesOurHeartbeats) {
      return null;
    }
    const { generation, keepalive } = peer;
    if (this.reports.current(name, generation, keepalive.report) !== null) return null;
    const version = this.reports.of(name)?.version;
    const wait = this.#waits.get(name);
    const isUnchanged = wait?.generation === generation && wait.version === version;
    return isUnchanged ? wait : { since: now, generation, version };
  }

  /**
   * Returns one warning for each node, including this one, that is not receiving the reports of
   * some peers.
   */
  warnings(): readonly Condition[] {
    const { self, membership } = this;
    return [self, ...membership.names].flatMap((receiver) => {
      const senders = receiver === self
        ? this.#overdue
        : lastHeartbeatOfAlivePeer(membership.peer(receiver))?.missingReports ?? [];
      return senders.length === 0 ? [] : conditionOf(
        "reports_missing",
        `Resource reports missing: ${receiver} receives heartbeats but no reports from ` +
          `${
            senders.join(", ")
          }, which can block starts and failover. The network drops many packets, or all ` +
          `large ones; check that the path MTU is at least ${MAX_PACKET_BYTES}`,
        { node: receiver },
      );
    });
  }
}
