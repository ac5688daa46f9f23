/** Tracks which links deliver each peer's heartbeats. */
import {
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  isAttachedToLink,
  type LinkConfig,
  type LinkName,
  type Millis,
  NEVER,
  type NodeName,
  serialTransmitDurationMs,
} from "../../model/mod.ts";
import { RecentHeartbeatGaps } from "./recent_gaps.ts";

interface LinkRecord {
  lastHeartbeatAt: Instant | null;
  up: boolean;
  /** The peer shut down cleanly, so missing heartbeats do not indicate a link problem. */
  isLeft: boolean;
  readonly gaps: RecentHeartbeatGaps;
}

/** A link to a peer, as the status shows it. */
export interface PeerLink {
  readonly link: LinkName;
  readonly up: boolean;
  readonly lastHeartbeatAt: Instant | null;
  /** The longest heartbeat gap in each of the last 60 minutes, oldest first. */
  readonly gaps: readonly Millis[];
}

/**
 * On a serial link, heartbeats have priority over queued reports. This is the most report data, in
 * bytes, that a heartbeat can overtake: one write to the port plus one datagram.
 */
const MAX_OVERTAKEN_BYTES = 2000;

export class PeerLinks {
  readonly #links = new Map<NodeName, Map<LinkName, LinkRecord>>();
  /**
   * For each link, the longest time by which a heartbeat can overtake a report that was sent before
   * it. It is 0 except on serial links.
   */
  #delays: ReadonlyMap<LinkName, Millis> = new Map();

  /** Applies a new configuration. Peers and links that remain in it keep their state. */
  configure(self: NodeName, names: readonly NodeName[], links: readonly LinkConfig[]): void {
    this.#delays = new Map(links.map((link) => [
      link.name,
      link.kind === "serial" ? serialTransmitDurationMs(MAX_OVERTAKEN_BYTES, link) : 0,
    ]));
    for (const name of this.#links.keys()) if (!names.includes(name)) this.#links.delete(name);
    for (const name of names) {
      const known = this.#links.get(name);
      const record = (link: LinkName): LinkRecord =>
        known?.get(link) ??
          { lastHeartbeatAt: null, up: false, isLeft: false, gaps: new RecentHeartbeatGaps() };
      const joining = links.filter((link) =>
        isAttachedToLink(link, self) && isAttachedToLink(link, name)
      );
      this.#links.set(name, new Map(joining.map((link) => [link.name, record(link.name)])));
    }
  }

  receive(node: NodeName, link: LinkName, now: Instant): readonly Event[] {
    const record = this.#links.get(node)?.get(link);
    if (record === undefined) return [];
    const wasUp = record.up;
    recordGap(record, now);
    record.isLeft = false;
    record.lastHeartbeatAt = now;
    record.up = true;
    return wasUp ? [] : [{ kind: "link", link, node, up: true, why: "heard" }];
  }

  /**
   * A heartbeat can show that the peer has sent a new report. Returns how much longer to wait for
   * that report before it counts as lost. The result is 0 unless all working links to the peer are
   * serial.
   */
  delay(node: NodeName): Millis {
    const up = [...this.#links.get(node) ?? []].filter(([, record]) => record.up);
    return up.length === 0 ? 0 : Math.min(...up.map(([link]) => this.#delays.get(link) ?? 0));
  }

  /**
   * Marks all links to a peer as down after its clean shutdown. No link failure is logged, because
   * this is expected.
   */
  leave(node: NodeName): void {
    for (const record of this.#links.get(node)?.values() ?? []) {
      record.up = false;
      record.isLeft = true;
    }
  }

  tick(node: NodeName, deadtime: Millis, now: Instant): readonly Event[] {
    const events: Event[] = [];
    for (const [link, record] of this.#links.get(node) ?? []) {
      if (!record.up || record.lastHeartbeatAt === null) continue;
      if (now < instantAfter(record.lastHeartbeatAt, deadtime)) continue;
      record.up = false;
      events.push({ kind: "link", link, node, up: false, why: "no heartbeat within deadtime" });
    }
    return events;
  }

  deadline(node: NodeName, deadtime: Millis): Instant {
    const moments = [...this.#links.get(node)?.values() ?? []].map(({ up, lastHeartbeatAt }) =>
      up && lastHeartbeatAt !== null ? instantAfter(lastHeartbeatAt, deadtime) : NEVER
    );
    return earliestInstant(...moments);
  }

  /**
   * Extends the link timeouts by the time for which this process was paused, so that the pause does
   * not make a link appear down.
   */
  discountPause(length: Millis, now: Instant): void {
    for (const links of this.#links.values()) {
      for (const record of links.values()) {
        if (record.lastHeartbeatAt === null) continue;
        record.lastHeartbeatAt = Math.min(now, record.lastHeartbeatAt + length) as Instant;
      }
    }
  }

  of(node: NodeName, now: Instant): readonly PeerLink[] {
    return [...this.#links.get(node) ?? []].map(([link, record]) => {
      recordGap(record, now);
      const { up, lastHeartbeatAt, gaps } = record;
      return { link, up, lastHeartbeatAt, gaps: gaps.list(now) };
    });
  }
}

/**
 * Records the time since the link's last datagram as a heartbeat gap, even if the gap has not ended
 * yet.
 */
function recordGap({ lastHeartbeatAt, isLeft, gaps }: LinkRecord, now: Instant): void {
  if (lastHeartbeatAt !== null && !isLeft) gaps.note(lastHeartbeatAt, now);
}
