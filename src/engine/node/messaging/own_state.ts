/** The state that this node publishes in its heartbeats and reports. */
import type { Leadership } from "../../coordinator/mod.ts";
import {
  clip,
  type FencePending,
  type Following,
  MAX_REASON,
  type Millis,
  type NodeName,
  type NodeReport,
  type Reason,
  reasonText,
  type Settings,
  type UnitName,
} from "../../../model/mod.ts";
import type { Blocked, Heartbeat } from "../../wire/mod.ts";

export interface OwnState
  extends Omit<Heartbeat, "kind" | "report" | "hears" | "listening" | "isolated" | "release"> {
  readonly self: NodeName;
  readonly generation: number;
  readonly settings: Settings;
  readonly blocked: readonly Blocked[];
  readonly pending: readonly FencePending[];
  readonly cutOffFor: Millis | null;
  readonly reported: Reported;
  readonly follows: Following | null;
}

/** The parts of a report besides the resources. Each is the same object until it changes. */
export type Reported = Pick<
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

type Led =
  | "follows"
  | "epoch"
  | "coordinator"
  | "highest"
  | "leads"
  | "blocked"
  | "pending"
  | "lacksRevision"
  | "missingReports";

/** The character limit for all reasons together. If there are many, each is truncated. */
const REASONS_LIMIT = 256 * 1024;
const MIN_REASON = 20;

/**
 * The length limit for each of `count` reasons. Receivers reject more than `MAX_REASON` characters.
 */
const longestOf = (count: number): number =>
  Math.max(MIN_REASON, Math.min(MAX_REASON, Math.floor(REASONS_LIMIT / count)));

/** Formats the reasons of blocked units for reports and the status. */
export const toldBlocked = (
  blocked: readonly { readonly unit: UnitName; readonly reason: Reason }[],
): readonly Blocked[] =>
  blocked.map(({ unit, reason }) => ({
    unit,
    why: clip(reasonText(reason), longestOf(blocked.length)),
    unsureOf: reason.kind === "unknown" ? reason.node : null,
  }));

export const ownStateOf = (
  { accepted: epoch, coordinator, follows, highest, leads, coordinating, missing, lacksRevision }:
    Leadership,
  rest: Omit<OwnState, Led>,
): OwnState => ({
  ...rest,
  epoch,
  coordinator,
  follows,
  highest,
  leads,
  lacksRevision,
  missingReports: missing.overdue,
  blocked: toldBlocked(coordinating?.blocked ?? []),
  pending: coordinating?.fencing.progress.map(({ problem, because, ...rest }) => ({
    ...rest,
    because: clip(because, MAX_REASON),
    problem: problem === null ? null : clip(problem, MAX_REASON),
  })) ?? [],
});
