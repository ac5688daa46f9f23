/** Formats the warning for an etcd arbiter that serves reads but refuses writes. */
import { mediumSeverityWarning, type StatusDocument, type StatusWarning } from "../document.ts";

export const describeUnwritableArbiter = (problem: string): string =>
  `Arbiter not writable: ${problem}. A failover that needs its vote will fail. Check ` +
  "etcdctl alarm list, and that the etcd user may write the arbiter's KEY and KEY/turn";

export function warnOfUnwritableArbiter(
  { arbiterWriteCheck }: StatusDocument,
): readonly StatusWarning[] {
  const problem = arbiterWriteCheck?.problem ?? null;
  return problem === null ? [] : [mediumSeverityWarning(describeUnwritableArbiter(problem))];
}
