/** Merges the event histories of several nodes into one timeline, by this node's clock. */
import type { Result } from "../../../base/mod.ts";
import { type Millis, type NodeName, nodeName, type WallTime } from "../../../model/mod.ts";
import type { RecordedEvent } from "../document.ts";

/** The most recent part of one node's event history. */
export interface HistoryTail {
  /** As in history.jsonl, oldest first. */
  readonly lines: readonly string[];
  /** True if the node has, or may have, earlier events. */
  readonly truncated: boolean;
}

export interface PeerHistory extends HistoryTail {
  /** How far the peer's clock is ahead of this node's; 0 if the difference is not measurable. */
  readonly clockOffset: Millis;
}

/** A line of history.jsonl. */
export interface StoredEvent extends RecordedEvent {
  /** The node that recorded it; null if an earlier version did not store that. */
  readonly node: NodeName | null;
  readonly level: string;
  readonly text: string;
  /** The unchanged line. */
  readonly line: string;
}

export interface Timeline {
  readonly self: NodeName;
  /** Oldest first. */
  readonly events: readonly StoredEvent[];
  /** The nodes whose events it contains, beginning with `self`. */
  readonly sources: readonly TimelineSource[];
  /** The other nodes, each with the reason. */
  readonly missing: readonly { readonly node: NodeName; readonly problem: string }[];
}

export interface TimelineSource {
  readonly node: NodeName;
  /** Earlier events of the node may be missing. -Infinity if none are missing. */
  readonly completeSince: WallTime;
  readonly clockOffset: Millis;
}

/** Skips lines that a crash or a full disk has cut off. */
export const parseEvents = (lines: readonly string[]): readonly StoredEvent[] =>
  lines.flatMap(parseLine);

function parseLine(line: string): readonly StoredEvent[] {
  try {
    const { at, node, level, text, event, units } = JSON.parse(line);
    if (typeof at !== "number" || typeof event?.kind !== "string") return [];
    return [{
      wall: at,
      node: typeof node === "string" ? nodeName(node) : null,
      level: String(level),
      text: String(text),
      event,
      units: Array.isArray(units) ? units.map(String) : [],
      line,
    }];
  } catch {
    return [];
  }
}

/**
 * Joins the lines of a history file with the daemon's most recent lines. The file lacks some of
 * those if the disk was full.
 */
export function withRecentLines(
  stored: readonly string[],
  recent: readonly string[],
): readonly string[] {
  const known = new Set(recent);
  return [...stored.filter((line) => line !== "" && !known.has(line)), ...recent];
}

/** Queries one peer at a time, which limits the load on the daemon. */
export async function buildTimeline(
  self: NodeName,
  own: HistoryTail,
  peers: readonly NodeName[],
  fetch: (peer: NodeName) => Promise<Result<PeerHistory, string>>,
): Promise<Timeline> {
  const events: StoredEvent[] = [];
  const sources: TimelineSource[] = [];
  const missing: Timeline["missing"][number][] = [];
  const add = (node: NodeName, { lines, truncated, clockOffset }: PeerHistory): void => {
    const added = parseEvents(lines)
      .map((event) => ({ ...event, node, wall: event.wall - clockOffset }));
    const completeSince = truncated ? added[0]?.wall ?? Infinity : -Infinity;
    sources.push({ node, completeSince, clockOffset });
    for (const event of added) events.push(event);
  };
  add(self, { ...own, clockOffset: 0 });
  for (const node of peers) {
    const history = await fetch(node);
    if (history.ok) add(node, history.value);
    else missing.push({ node, problem: history.problem });
  }
  // A single history keeps its order, which is right even if the clock was set back.
  if (sources.length > 1) events.sort((one, other) => one.wall - other.wall);
  return { self, events, sources, missing };
}
