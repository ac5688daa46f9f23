/** What of a report has changed since the last one. */
import type { NodeReport } from "../../../model/mod.ts";
import type { ReportMessage, SentReport } from "../../wire/mod.ts";
import type { OwnState, Reported } from "./own_state.ts";

/** The sources of the last report, by which changes are found. */
export interface LastReport extends Pick<OwnState, "settings"> {
  readonly reported: Reported;
  /** The blocked units, the nodes to be fenced, and the coordinator, as JSON. */
  readonly others: string;
  readonly executor: number;
  readonly version: number;
}

/** The parts of a report that tell only changes: those since version `base`. */
export interface Told
  extends
    Pick<SentReport, "attributes" | "delays" | "fencing" | "readiness">,
    Pick<ReportMessage, "settings"> {
  readonly base: number;
  /** The executor's version at `base`. */
  readonly executor: number;
}

/** The changed attributes by name; null: removed. */
export function changesOf(
  before: NodeReport["attributes"],
  now: NodeReport["attributes"],
): SentReport["attributes"] {
  if (before === now) return {};
  const gone = Object.keys(before).filter((name) => !(name in now)).map((name) => [name, null]);
  const news = Object.entries(now).filter(([name, value]) => before[name] !== value);
  return Object.fromEntries([...gone, ...news]);
}

/** The histories are for people to read, so they are left out first. */
export const withoutHistories = (report: SentReport): SentReport => ({
  ...report,
  resources: Object.fromEntries(
    Object.entries(report.resources).map(([id, resource]) => [
      id,
      { ...resource, history: [], lastFailure: null, remark: null },
    ]),
  ),
});

/** Each part is the same object until it changes. `unsaved` is less urgent, and not compared. */
export const isSame = (one: Reported, other: Reported): boolean =>
  one.attributes === other.attributes && one.delays === other.delays &&
  one.written === other.written && one.readiness === other.readiness &&
  one.externalChecks === other.externalChecks && one.unreachable === other.unreachable &&
  one.fencing === other.fencing && one.fenced === other.fenced &&
  one.watchdog === other.watchdog && one.sbd === other.sbd && one.strays === other.strays &&
  one.pings === other.pings && one.endings === other.endings &&
  one.left === other.left && one.saveProblem === other.saveProblem;
