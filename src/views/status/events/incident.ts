/** Summarizes the latest incident for the status page, from the same analysis as `hb why`. */
import type { NodeName, WallTime } from "../../../model/mod.ts";
import type { IncidentSummary } from "./incident_summary.ts";
import { narrateLatestChange, narrateLatestIncident } from "./timeline.ts";
import type { ClusterEventTimeline } from "./merge_histories.ts";

export interface LatestIncidentSummary extends IncidentSummary {
  readonly from: WallTime;
  readonly to: WallTime;
  /** The nodes whose event history is missing or incomplete for the time of the incident. */
  readonly missing: readonly NodeName[];
}

export function summarizeLatestIncident(
  { self, events, sources, missing }: ClusterEventTimeline,
): LatestIncidentSummary | null {
  // `hb why` reads further back, and may find a failure or move there.
  const isWhole = sources.every(({ completeSince }) => completeSince === -Infinity);
  const narrative = (isWhole ? narrateLatestIncident : narrateLatestChange)(events, self);
  if (narrative === undefined) return null;
  const { from, to, summary } = narrative;
  const incomplete = [...missing, ...sources.filter(({ completeSince }) => from <= completeSince)];
  return { ...summary, from, to, missing: incomplete.map(({ node }) => node) };
}
