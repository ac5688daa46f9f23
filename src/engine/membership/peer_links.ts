/** On which links each peer is heard. */
import {
  earliest,
  type Event,
  type Instant,
  isAtLink,
  later,
  type LinkConfig,
  type LinkName,
  type Millis,
  NEVER,
  type NodeName,
  timeOnLine,
} from "../../model/mod.ts";
import { RecentGaps } from "./recent_gaps.ts";

interface LinkRecord {
  heardAt: Instant | null;
  up: boolean;
  /** The peer has left: its silence says nothing of the link. */
  isLeft: boolean;
  readonly gaps: RecentGaps;
}

/** A link to a peer, as the status shows it. */
export interface PeerLink {
  readonly link: LinkName;
  readonly up: boolean;
  readonly heardAt: Instant | null;
  /** As `RecentGaps` lists them. */
  readonly gaps: readonly Millis[];
}

/**
 * So many bytes of reports may wait before a serial line when a keepalive overtakes them: what a line takes
 * at a time, and one datagram more.
 */
const OVERTAKEN = 2000;

export class PeerLinks {
  readonly #links = new Map<NodeName, Map<LinkName, LinkRecord>>();
  /** How long a report may be under way after a keepalive that tells of it. */
  #delays: ReadonlyMap<LinkName, Millis> = new Map();

  /** Peers and links that stay in the configuration keep their state. */
  configure(self: NodeName, names: readonly NodeName[], links: readonly LinkConfig[]): void {
    this.#delays = new Map(links.map((link) => [
      link.name,
      link.kind === "serial" ? timeOnLine(OVERTAKEN, link) : 0,
    ]));
    for (const name of this.#links.keys()) if (!names.includes(name)) this.#links.delete(name);
    for (const name of names) {
      const known = this.#links.get(name);
      const record = (link: LinkName): LinkRecord =>
        known?.get(link) ?? { heardAt: null, up: false, isLeft: false, gaps: new RecentGaps() };
      const joining = links.filter((link) => isAtLink(link, self) && isAtLink(link, name));
      this.#links.set(name, new Map(joining.map((link) => [link.name, record(link.name)])));
    }
  }

  hear(node: NodeName, link: LinkName, now: Instant): readonly Event[] {
    const record = this.#links.get(node)?.get(link);
    if (record === undefined) return [];
    const wasUp = record.up;
    noteSilence(record, now);
    record.isLeft = false;
    record.heardAt = now;
    record.up = true;
    return wasUp ? [] : [{ kind: "link", link, node, up: true, why: "heard" }];
  }

  /** After this time without a report that the peer has told of, it is lost; 0 but over serial lines. */
  delay(node: NodeName): Millis {
    const up = [...this.#links.get(node) ?? []].filter(([, record]) => record.up);
    return up.length === 0 ? 0 : Math.min(...up.map(([link]) => this.#delays.get(link) ?? 0));
  }

  /** A peer that has left is not expected on any link. */
  leave(node: NodeName): void {
    for (const record of this.#links.get(node)?.values() ?? []) {
      record.up = false;
      record.isLeft = true;
    }
  }

  tick(node: NodeName, deadtime: Millis, now: Instant): readonly Event[] {
    const events: Event[] = [];
    for (const [link, record] of this.#links.get(node) ?? []) {
      if (!record.up || record.heardAt === null) continue;
      if (now < later(record.heardAt, deadtime)) continue;
      record.up = false;
      events.push({ kind: "link", link, node, up: false, why: "no heartbeat within deadtime" });
    }
    return events;
  }

  deadline(node: NodeName, deadtime: Millis): Instant {
    const moments = [...this.#links.get(node)?.values() ?? []].map(({ up, heardAt }) =>
      up && heardAt !== null ? later(heardAt, deadtime) : NEVER
    );
    return earliest(...moments);
  }

  /** This node was stopped for `length` and heard nothing. */
  discountPause(length: Millis, now: Instant): void {
    for (const links of this.#links.values()) {
      for (const record of links.values()) {
        if (record.heardAt === null) continue;
        record.heardAt = Math.min(now, record.heardAt + length) as Instant;
      }
    }
  }

  of(node: NodeName, now: Instant): readonly PeerLink[] {
    return [...this.#links.get(node) ?? []].map(([link, record]) => {
      noteSilence(record, now);
      const { up, heardAt, gaps } = record;
      return { link, up, heardAt, gaps: gaps.list(now) };
    });
  }
}

/** Of the silence that lasts still, too. */
function noteSilence({ heardAt, isLeft, gaps }: LinkRecord, now: Instant): void {
  if (heardAt !== null && !isLeft) gaps.note(heardAt, now);
}
