/** The state that this node publishes in its heartbeats and reports. */
import type { Leadership } from "../../coordinator/mod.ts";
import {
  type ClusterDecisionReason,
  formatReasonClause,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  type NodeName,
  type NodeReport,
  type PendingFencing,
  type RecognizedDcAndEpoch,
  type RuntimeSettingsByKey,
  truncateWithEllipsis,
  type UnitName,
} from "../../../model/mod.ts";
import type { BlockedUnit, FullHeartbeatMessage } from "../../wire/mod.ts";

export interface PublishedNodeState
  extends
    Omit<FullHeartbeatMessage, "kind" | "report" | "hears" | "listening" | "isolated" | "release"> {
  readonly self: NodeName;
  readonly generation: number;
  readonly settings: RuntimeSettingsByKey;
  readonly blocked: readonly BlockedUnit[];
  readonly pending: readonly PendingFencing[];
  readonly cutOffFor: Millis | null;
  readonly reported: NonResourceReportFields;
  readonly follows: RecognizedDcAndEpoch | null;
}

/**
 * The fields of a node's report, except for the resource states. Each field's object is reused
 * until its content changes.
 */
export type NonResourceReportFields = Pick<NodeReport, typeof URGENT_FIELDS[number] | "unsaved">;

/** The fields whose change is reported immediately. */
export const URGENT_FIELDS = [
  "attributes",
  "delays",
  "written",
  "externalChecks",
  "standIns",
  "databases",
  "lacksRecords",
  "trustWindow",
  "isJudging",
  "fencing",
  "fenced",
  "unreachable",
  "endings",
  "left",
  "saveProblem",
  "watchdog",
  "sbd",
  "strays",
  "strayServices",
  "pings",
  "readiness",
  "observations",
] as const;

type LeadershipField =
  | "follows"
  | "epoch"
  | "coordinator"
  | "highest"
  | "leads"
  | "blocked"
  | "pending"
  | "lacksRevision"
  | "missingReports";

/**
 * The limit, in characters, on all the texts in one report that explain why resources cannot run.
 * If there are many such texts, each is truncated to fit.
 */
const REASONS_LIMIT = 256 * 1024;
const MIN_REASON = 20;

/**
 * A report contains `count` texts that explain why resources cannot run. Returns the maximum length
 * of each text. It never exceeds `MAX_SENT_EXPLANATION_LENGTH`, because peers reject longer texts.
 */
const maxReasonLength = (count: number): number =>
  Math.max(MIN_REASON, Math.min(MAX_SENT_EXPLANATION_LENGTH, Math.floor(REASONS_LIMIT / count)));

/**
 * Formats the reason why each resource, group or clone cannot run. The texts appear in reports and
 * in the cluster status.
 */
export const describeBlockedUnits = (
  blocked: readonly { readonly unit: UnitName; readonly reason: ClusterDecisionReason }[],
): readonly BlockedUnit[] =>
  blocked.map(({ unit, reason }) => ({
    unit,
    why: truncateWithEllipsis(formatReasonClause(reason), maxReasonLength(blocked.length)),
    unsureOf: reason.kind === "unknown" ? reason.node : null,
    ...reason.kind === "nowhere" && reason.objections.some(({ kind }) => kind === "diskBusy") &&
      { isDiskBusy: true },
  }));

export const buildPublishedNodeState = (
  { accepted: epoch, coordinator, follows, highest, leads, coordinating, missing, lacksRevision }:
    Leadership,
  rest: Omit<PublishedNodeState, LeadershipField>,
): PublishedNodeState => ({
  ...rest,
  epoch,
  coordinator,
  follows,
  highest,
  leads,
  lacksRevision,
  missingReports: missing.overdue,
  blocked: describeBlockedUnits(coordinating?.blocked ?? []),
  pending: coordinating?.fencing.progress.map(({ problem, because, ...rest }) => ({
    ...rest,
    because: truncateWithEllipsis(because, MAX_SENT_EXPLANATION_LENGTH),
    problem: problem === null ? null : truncateWithEllipsis(problem, MAX_SENT_EXPLANATION_LENGTH),
  })) ?? [],
});
