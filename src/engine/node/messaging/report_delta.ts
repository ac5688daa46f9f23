/** Computes what has changed in this node's state since it last sent a report to the DC. */
import type { NodeReport } from "../../../model/mod.ts";
import type { NodeReportDelta, ReportMessage } from "../../wire/mod.ts";
import {
  type NonResourceReportFields,
  type PublishedNodeState,
  URGENT_FIELDS,
} from "./own_state.ts";

/** The state from which this node built its last report to the DC. It is kept to detect changes. */
export interface InputsOfLastNodeReport extends Pick<PublishedNodeState, "settings"> {
  readonly reported: NonResourceReportFields;
  /**
   * The blocked resources, the pending fencing actions and this node's DC at the time of the last
   * report. They are stored as one JSON string, which is easy to compare.
   */
  readonly others: string;
  readonly executor: number;
  readonly version: number;
}

/**
 * The changes since an earlier report that this node sent to the DC. It covers only the fields that
 * are sent incrementally. `base` is the version of that earlier report.
 */
export interface ReportDelta
  extends
    Pick<NodeReportDelta, "attributes" | "delays" | "fencing" | "readiness" | "observations">,
    Pick<ReportMessage, "settings"> {
  readonly base: number;
  /**
   * The value that the counter of local resource changes had in the report on which this delta is
   * based.
   */
  readonly executor: number;
}

/** Returns the attributes that changed. A removed attribute has the value null. */
export function diffNodeAttributes(
  before: NodeReport["attributes"],
  now: NodeReport["attributes"],
): NodeReportDelta["attributes"] {
  if (before === now) return {};
  const gone = Object.keys(before).filter((name) => !(name in now)).map((name) => [name, null]);
  const news = Object.entries(now).filter(([name, value]) => before[name] !== value);
  return Object.fromEntries([...gone, ...news]);
}

/**
 * Shrinks an oversized report by dropping the operation histories, which are only informational.
 */
export const reportWithoutOperationHistories = (report: NodeReportDelta): NodeReportDelta => ({
  ...report,
  resources: Object.fromEntries(
    Object.entries(report.resources).map(([id, resource]) => [
      id,
      { ...resource, history: [], lastFailure: null, remark: null },
    ]),
  ),
});

/**
 * Returns true if two reports have the same node-level fields, such as attributes. Comparing by
 * identity is enough, because a field's object is replaced only when it changes. The field
 * `unsaved` (state that is not on disk yet) is ignored, because sending it is less urgent.
 */
export const areNonResourceReportFieldsSame = (
  one: NonResourceReportFields,
  other: NonResourceReportFields,
): boolean => URGENT_FIELDS.every((field) => one[field] === other[field]);
