/** Warns of past split brains until an administrator acknowledges them. */
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { formatAbbreviatedList, formatElapsedTime, joinWithAnd } from "../format.ts";
import { splitBrainUnits } from "../queries.ts";
import { type Condition, conditionOf, formatUtcDateTime } from "../../../model/mod.ts";

/**
 * Warns of split brains that have ended and that no administrator has acknowledged yet. An ongoing
 * split brain has a separate, critical warning.
 */
export function warnOfPastSplitBrains(snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const { splitBrains = [] } = snapshot;
  if (splitBrains.length === 0) return [];
  const ongoing = new Set<string | null>(splitBrainUnits(snapshot).map(({ unit }) => unit.name));
  const promotable = new Set<string | null>(
    snapshot.units.flatMap(({ name, clone }) => clone?.promotable ? name : []),
  );
  return splitBrains.filter(({ unit }) => !ongoing.has(unit)).map((
    { unit, nodes, began, duration, count },
  ) =>
    conditionOf(
      "split_brain_occurred",
      `Split brain occurred: ${unit ?? "further resources"} ` +
        `${promotable.has(unit) ? "was promoted" : "ran"} on ${
          joinWithAnd(nodes)
        } at the same time ` +
        `for ${formatElapsedTime(duration)}, from ${formatUtcDateTime(began)}` +
        `${count > 1 ? ` (the last of ${count} times)` : ""}. Check the data, then run: ` +
        `hb acknowledge${unit === null ? "" : ` ${unit}`}`,
      { resource: unit },
    )
  );
}

/**
 * Returns the text about unacknowledged split brains for the status page's headline. Returns an
 * empty list if there are none.
 */
export function pastSplitBrainHeadlineParts(snapshot: ClusterStatusSnapshot): readonly string[] {
  if (warnOfPastSplitBrains(snapshot).length === 0) return [];
  const units = (snapshot.splitBrains ?? []).flatMap(({ unit }) => unit ?? []);
  return [
    `a split brain${
      units.length === 0 ? "" : ` of ${formatAbbreviatedList(units)}`
    } is not acknowledged`,
  ];
}
