/** Summarizes the latest incident for the status page, from the same analysis as `hb why`. */
import type { NodeName, WallTime } from "../../../model/mod.ts";
import type { IncidentSummary } from "./incident_summary.ts";
import { narrateLatestIncident } from "./timeline.ts";
import type { ClusterEventTimeline } from "./merge_histories.ts";

export interface LatestIncidentSummary extends IncidentSummary {
  readonly from: WallTime;
  /** The nodes whose event history is missing or incomplete for the time of the incident. */
  readonly missing: readonly NodeName[];
}

export function summarizeLatestIncident(
  { self, events, sources, missing }: ClusterEventTimeline,
): LatestIncidentSummary | null {
  const narrative = narrateLatestIncident(events, self);
  if (narrative === undefined) return null;
  const { from, summary } = narrative;
  const incomplete = [...missing, ...sources.filter(({ completeSince }) => from <= completeSince)];
  return { ...summary, from, missing: incomplete.map(({ node }) => node) };
}
