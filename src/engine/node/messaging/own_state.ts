/** The state that this node publishes in its heartbeats and reports. */
import type { Leadership } from "../../coordinator/mod.ts";
import {
  type FencePending,
  type FollowedDc,
  MAX_REASON_LENGTH,
  type Millis,
  type NodeName,
  type NodeReport,
  type Reason,
  reasonText,
  type Settings,
  truncate,
  type UnitName,
} from "../../../model/mod.ts";
import type { BlockedUnit, Heartbeat } from "../../wire/mod.ts";

export interface OwnState
  extends Omit<Heartbeat, "kind" | "report" | "hears" | "listening" | "isolated" | "release"> {
  readonly self: NodeName;
  readonly generation: number;
  readonly settings: Settings;
  readonly blocked: readonly BlockedUnit[];
  readonly pending: readonly FencePending[];
  readonly cutOffFor: Millis | null;
  readonly reported: ReportedFields;
  readonly follows: FollowedDc | null;
}

/** The parts of a report besides the resources. Each is the same object until it changes. */
export type ReportedFields = Pick<
  NodeReport,
  | "attributes"
  | "delays"
  | "written"
  | "externalChecks"
  | "fencing"
  | "fenced"
  | "unreachable"
  | "endings"
  | "left"
  | "unsaved"
  | "saveProblem"
  | "watchdog"
  | "sbd"
  | "strays"
  | "pings"
  | "readiness"
>;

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
 * The character limit for all reasons in a report why units are blocked. If there are many, each is
 * truncated.
 */
const REASONS_LIMIT = 256 * 1024;
const MIN_REASON = 20;

/**
 * Returns the length limit for each of `count` reasons why units are blocked. Receivers reject a
 * reason that is longer than `MAX_REASON_LENGTH`.
 */
const maxReasonLength = (count: number): number =>
  Math.max(MIN_REASON, Math.min(MAX_REASON_LENGTH, Math.floor(REASONS_LIMIT / count)));

/** Formats the reasons of blocked units for reports and the status. */
export const describeBlockedUnits = (
  blocked: readonly { readonly unit: UnitName; readonly reason: Reason }[],
): readonly BlockedUnit[] =>
  blocked.map(({ unit, reason }) => ({
    unit,
    why: truncate(reasonText(reason), maxReasonLength(blocked.length)),
    unsureOf: reason.kind === "unknown" ? reason.node : null,
  }));

export const ownStateOf = (
  { accepted: epoch, coordinator, follows, highest, leads, coordinating, missing, lacksRevision }:
    Leadership,
  rest: Omit<OwnState, LeadershipField>,
): OwnState => ({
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
    because: truncate(because, MAX_REASON_LENGTH),
    problem: problem === null ? null : truncate(problem, MAX_REASON_LENGTH),
  })) ?? [],
});
