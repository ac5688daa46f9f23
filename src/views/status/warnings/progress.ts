/** Tells a planned move or a normal start, which can take minutes, from an outage. */
import type { Condition, Millis } from "../../../model/mod.ts";
import type { UnitView } from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { isAnyResourceBusy } from "../queries.ts";

/** For this long after a failure, a start is a recovery attempt rather than planned work. */
const RECENT_FAILURE: Millis = 600_000;

/**
 * Returns a function that marks a unit's condition as in progress. The operation of any unit
 * counts, because constraints can make one unit wait for another.
 */
export function progressMarkerOf(
  { snapshot, madeAt }: StatusDocument,
): (unit: UnitView, condition: Condition) => Condition {
  const isBusy = isAnyResourceBusy(snapshot);
  const hasFailed = ({ resources }: UnitView): boolean =>
    resources.some(({ on }) =>
      on.some(({ lastFailure }) => lastFailure && madeAt - lastFailure.wall < RECENT_FAILURE)
    );
  return (unit, condition) =>
    isBusy && !hasFailed(unit) ? { ...condition, inProgress: true } : condition;
}
