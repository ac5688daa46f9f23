/** Warns of a recipient that would miss the next incident. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";

export const warnOfFailingAlerts = (
  { failingAlerts = [], madeBy }: StatusDocument,
): readonly Condition[] =>
  failingAlerts.map((name) =>
    conditionOf(
      "alert_failing",
      `Alerts not delivered: ${name} fails on ${madeBy}. For the reason, and after the repair, run there: ` +
        `hb alert test ${name}`,
      { node: madeBy, resource: name },
    )
  );
