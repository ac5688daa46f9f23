/** Formats the warning for an etcd arbiter that serves reads but refuses writes. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";

export const describeUnwritableArbiter = (problem: string): string =>
  `Arbiter not writable: ${problem}. A failover that needs its vote will fail. Check ` +
  "etcdctl alarm list, and that the etcd user may write the arbiter's KEY and KEY/turn";

export function warnOfUnwritableArbiter(
  { arbiterWriteCheck, madeBy }: StatusDocument,
): readonly Condition[] {
  const problem = arbiterWriteCheck?.problem ?? null;
  return problem === null
    ? []
    : [conditionOf("arbiter_not_writable", describeUnwritableArbiter(problem), { node: madeBy })];
}
