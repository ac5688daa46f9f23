/** Reads fail counts from the node attributes `fail-count-…` and `last-failure-…`. */
import { addScores, type Score, stripInstanceSuffix } from "../../../model/mod.ts";
import type { CibPrimitive } from "../primitive.ts";
import { readCibInteger, readCibScore } from "../value.ts";

export interface FailCount {
  readonly count: Score;
  /** The time of the latest failure in seconds since 1970, or 0 if unknown. */
  readonly last: number;
}

/** Pacemaker before 1.1.17 counts per resource, and later versions per operation. */
const PER_RESOURCE = /^(fail-count|last-failure)-([^#]+)$/;
const PER_OPERATION = /^(fail-count|last-failure)-([^#]+)#.+_\d+$/;

/** Returns a function that sums up the failures of one resource or unique instance. */
export function failCountsIn(
  attributes: ReadonlyMap<string, string>,
  isPerOperation: boolean,
): (id: string, primitive: CibPrimitive) => FailCount {
  const entries = [...attributes].flatMap(([name, value]) => {
    const [, kind, id] = (isPerOperation ? PER_OPERATION : PER_RESOURCE).exec(name) ?? [];
    return id === undefined ? [] : [{ isCount: kind === "fail-count", id, value }];
  });
  const byResource = Map.groupBy(entries, ({ id }) => stripInstanceSuffix(id));
  return (id, { clone }) => {
    let [count, last] = [0, 0];
    for (const entry of byResource.get(stripInstanceSuffix(id)) ?? []) {
      if (entry.id !== id && (clone === null || clone.unique)) continue;
      if (entry.isCount) count = addScores(count, readCibScore(entry.value));
      else last = Math.max(last, readCibInteger(entry.value) ?? 0);
    }
    return { count, last };
  };
}
