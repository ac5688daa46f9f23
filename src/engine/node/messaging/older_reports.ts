/**
 * Gives the report of an older release the fields that follow from those it has, so that no decision
 * needs a rule for that release. Any other missing field means unknown.
 */
import {
  type DatabaseReport,
  dataCopy,
  historyName,
  type ResourceReport,
  type Span,
} from "../../../model/mod.ts";
import type { NodeReportDelta } from "../../wire/mod.ts";

export const translateReport = (report: NodeReportDelta): NodeReportDelta => ({
  ...report,
  resources: mapValues(report.resources, withSymptom),
  ...report.databases && { databases: mapValues(report.databases, withCopy) },
});

const mapValues = <Value>(
  all: Readonly<Record<string, Value>>,
  change: (one: Value) => Value,
): Record<string, Value> =>
  Object.fromEntries(Object.entries(all).map(([key, one]) => [key, change(one)]));

/** Releases up to 0.5.0 report only whether the service responds. */
function withSymptom(report: ResourceReport): ResourceReport {
  const { check, checkFault } = report;
  if (check?.state !== "failing" || check.symptom || !checkFault) return report;
  return {
    ...report,
    check: { ...check, symptom: checkFault === "noResponse" ? "down" : "wrong" },
  };
}

/** A Redis primary of 0.6.0 reports only its last two histories. A replica omits the earlier one. */
function withCopy(report: DatabaseReport): DatabaseReport {
  if (report.copy !== undefined || report.isLinked !== undefined) return report;
  const [head, ...ancestors] = [report, report.fork ?? {}].flatMap((
    { history, position },
  ): Span | [] =>
    history && position !== undefined ? { history: historyName(history), end: position } : []
  );
  return head ? { ...report, copy: dataCopy(head, ancestors) } : report;
}
