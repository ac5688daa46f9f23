/** The one verdict on a promotion, which the planner, the guard, the daemon and the status read. */
import type { NodeName, OutdatedReplica, UnitName } from "../../../model/mod.ts";

export interface Verdict {
  readonly unit: UnitName;
  /** The nodes that hb would promote. With `outdated`, they are all data nodes. */
  readonly eligible: readonly NodeName[];
  /** Why each other node needs an administrator's consent. */
  readonly outdated: readonly OutdatedReplica[];
  /** The eligible nodes in whose favour the election has excluded a current replica. */
  readonly winners: readonly NodeName[];
}
