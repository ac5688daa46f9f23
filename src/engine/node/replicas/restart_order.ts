/**
 * Orders the restarts of a PostgreSQL clone's servers, which keep their roles.
 *
 * A standby goes first, so that a setting with which no server starts does not reach the primary.
 * But a standby's limits must never be below its primary's, so the primary goes first to lower one.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { limitsAbove, type NodeName, type PgsqlReport } from "../../../model/mod.ts";

export interface Restartable extends Pick<PgsqlReport, "limits" | "nextLimits"> {
  readonly node: NodeName;
  readonly isDue: boolean;
}

const next = ({ limits, nextLimits, isDue }: Restartable): PgsqlReport["limits"] =>
  isDue ? { ...limits, ...nextLimits } : limits;

/** Returns the nodes that are due, or why no order would keep the replication working. */
export function restartOrder(
  primary: Restartable,
  standbys: readonly Restartable[],
): Result<readonly NodeName[], string> {
  for (const standby of standbys) {
    const [limit] = limitsAbove(next(primary), next(standby));
    if (limit !== undefined) {
      return refuse(
        `${limit[0]} would be ${
          limit[1]
        } on ${primary.node}, but lower on ${standby.node}, whose ` +
          "replay would then end. Set the same value on every node",
      );
    }
  }
  const later = standbys.filter((one) => limitsAbove(primary.limits, next(one)).length > 0);
  if (later.some((one) => limitsAbove(next(primary), one.limits).length > 0)) {
    return refuse("its files raise one limit and lower another. Make one change at a time");
  }
  const order = [...standbys.filter((one) => !later.includes(one)), primary, ...later];
  return ok(order.filter(({ isDue }) => isDue).map(({ node }) => node));
}
