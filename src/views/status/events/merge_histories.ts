/** Merges the event histories of several nodes into one timeline, by this node's clock. */
import type { Result } from "../../../base/mod.ts";
import { asNodeName, type Millis, type NodeName, type WallTime } from "../../../model/mod.ts";
import type { RecordedEvent } from "../document.ts";

/** The most recent part of one node's event history. */
export interface EventHistoryTail {
  /** Lines of history.jsonl, oldest first. */
  readonly lines: readonly string[];
  /** True if the node has, or may have, earlier events. */
  readonly truncated: boolean;
}

export interface PeerEventHistory extends EventHistoryTail {
  /** How far the peer's clock is ahead of this node's; 0 if the difference is not measurable. */
  readonly clockOffset: Millis;
}

/** An event parsed from one line of the history file, history.jsonl. */
export interface ParsedHistoryFileEvent extends RecordedEvent {
  /** The node that recorded the event. Null if an older version wrote the line. */
  readonly node: NodeName | null;
  readonly level: string;
  readonly text: string;
  /** The unparsed line of history.jsonl. */
  readonly line: string;
  /** Set in a timeline if the node's clock was later set back to a time before this event. */
  readonly isOnOldClock?: true;
}

export interface ClusterEventTimeline {
  readonly self: NodeName;
  /** The events of all sources, oldest first. */
  readonly events: readonly ParsedHistoryFileEvent[];
  /** The nodes whose events the timeline contains, beginning with this node. */
  readonly sources: readonly NodeTimelineCoverage[];
  /** The nodes whose histories could not be fetched, each with the reason. */
  readonly missing: readonly { readonly node: NodeName; readonly problem: string }[];
}

export interface NodeTimelineCoverage {
  readonly node: NodeName;
  /**
   * The timeline contains all of the node's events from this time onward. -Infinity if it contains
   * the node's whole history.
   */
  readonly completeSince: WallTime;
  readonly clockOffset: Millis;
}

/** Parses lines of history.jsonl, and skips those that a crash or a full disk has truncated. */
export const parseEventHistoryLines = (
  lines: readonly string[],
): readonly ParsedHistoryFileEvent[] => lines.flatMap(parseLine);

function parseLine(line: string): readonly ParsedHistoryFileEvent[] {
  try {
    const { at, node, level, text, event, units } = JSON.parse(line);
    if (typeof at !== "number" || typeof event?.kind !== "string") return [];
    return [{
      wall: at,
      node: typeof node === "string" ? asNodeName(node) : null,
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

/** A smaller step back hardly changes the order of events. */
const CLOCK_STEP: Millis = 1000;

/** @param history the events of one node, in the order in which it recorded them. */
function markOldClock(
  history: readonly ParsedHistoryFileEvent[],
): readonly ParsedHistoryFileEvent[] {
  let earliestLater = Infinity;
  return history.toReversed().map((event): ParsedHistoryFileEvent => {
    earliestLater = Math.min(earliestLater, event.wall);
    return event.wall > earliestLater + CLOCK_STEP ? { ...event, isOnOldClock: true } : event;
  }).reverse();
}

/**
 * Joins the lines of the history file with the recent lines that the daemon keeps in memory,
 * without duplicates. The file lacks some recent lines if the disk was full.
 */
export function mergeRecentHistoryLines(
  stored: readonly string[],
  recent: readonly string[],
): readonly string[] {
  const known = new Set(recent);
  return [...stored.filter((line) => line !== "" && !known.has(line)), ...recent];
}

/**
 * Merges this node's history with its peers'. It queries one peer at a time to limit the daemon's
 * load.
 */
export async function buildClusterEventTimeline(
  self: NodeName,
  own: EventHistoryTail,
  peers: readonly NodeName[],
  fetch: (peer: NodeName) => Promise<Result<PeerEventHistory, string>>,
): Promise<ClusterEventTimeline> {
  const events: ParsedHistoryFileEvent[] = [];
  const sources: NodeTimelineCoverage[] = [];
  const missing: ClusterEventTimeline["missing"][number][] = [];
  const add = (node: NodeName, { lines, truncated, clockOffset }: PeerEventHistory): void => {
    const added = markOldClock(parseEventHistoryLines(lines))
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
  // A single history is not sorted, because its order is correct even if the clock was set back.
  if (sources.length > 1) events.sort((one, other) => one.wall - other.wall);
  return { self, events, sources, missing };
}
