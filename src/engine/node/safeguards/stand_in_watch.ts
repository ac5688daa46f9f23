/**
 * Derives from the heartbeats when a stand-in (`model/stand_in.ts`) may be due. It changes nothing
 * in the engine: membership, leases and the planner never learn of a stand-in.
 */
import {
  type ClusterConfig,
  drainOf,
  type Instant,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceId,
  type StandInOffer,
  standInResourcesOf,
} from "../../../model/mod.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import { type AlivePeer, liveEchoFor, type Membership } from "../../membership/mod.ts";

/** In keepalive intervals. A probe costs little, so the margin for a heartbeat is small. */
const OVERDUE = 1.1;
/** An acknowledgement can be two intervals old when the next one arrives. */
const UNACKNOWLEDGED = 2.5;

export interface SilentOffer extends StandInOffer {
  readonly holder: NodeName;
  readonly silent: Millis;
}

export interface StandInFacts {
  /** The offers to this node from holders that no member has heard for an interval. */
  readonly silences: readonly SilentOffer[];
  /** This node's virtual IPs whose stand-in has not heard it, and so may have begun. */
  readonly doubted: readonly ResourceId[];
}

export class StandInWatch {
  /** What this node reports. Absent if it offers nothing. */
  offers: StandInOffer[] | undefined;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
  ) {}

  facts({ keepalive, deadtime }: ClusterConfig, now: Instant): StandInFacts {
    const { membership } = this;
    const silences = membership.names.flatMap((holder) => {
      const peer = membership.peer(holder);
      if (peer.kind !== "alive") return [];
      const silent = millisBetween(peer.lastHeartbeatAt, now);
      if (silent <= OVERDUE * keepalive || !this.#isUnheard(holder, peer, keepalive)) return [];
      return (this.reports.currentOf(holder, peer)?.standIns ?? [])
        .filter(({ node }) => node === this.self).map((offer) => ({ ...offer, holder, silent }));
    });
    const doubted = (this.offers ?? []).flatMap(({ node, resources }) => {
      const peer = membership.names.includes(node) ? membership.peer(node) : null;
      const echoedAt = peer?.kind === "alive" ? peer.echoedSentAt : null;
      const age = echoedAt === null ? 0 : millisBetween(echoedAt, now);
      // A stand-in begins only within deadtime. Later, its attribute shows it.
      return age > UNACKNOWLEDGED * keepalive && age < 2 * deadtime ? resources : [];
    });
    return { silences, doubted };
  }

  taken(config: ClusterConfig): readonly ResourceId[] {
    const { membership, reports } = this;
    const all = membership.names.map((name) => reports.latestOf(name, membership.peer(name)));
    return [...standInResourcesOf(config).keys()].filter((id) =>
      all.some((report) => report !== null && drainOf(id, report.attributes)?.isStandIn)
    );
  }

  /** True if every other member has said since that it lacks the overdue heartbeat too. */
  #isUnheard(holder: NodeName, { seq, lastHeartbeatAt }: AlivePeer, keepalive: Millis): boolean {
    return this.membership.names.every((name) => {
      const other = this.membership.peer(name);
      if (name === holder || other.kind !== "alive") return true;
      return other.keepalive !== null &&
        millisBetween(lastHeartbeatAt, other.lastEchoAt) > OVERDUE * keepalive &&
        (liveEchoFor(other.keepalive, holder)?.seq ?? 0) <= seq;
    });
  }
}
