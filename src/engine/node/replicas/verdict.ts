/** The one verdict on a promotion, which the planner, the guard, the daemon and the status read. */
import type { HinderedReplica, NodeName, OutdatedReplica, UnitName } from "../../../model/mod.ts";

export interface Verdict {
  readonly unit: UnitName;
  /** The nodes that hb would promote. With `outdated`, they are all data nodes. */
  readonly eligible: readonly NodeName[];
  /** Why each other node needs an administrator's consent. */
  readonly outdated: readonly OutdatedReplica[];
  /** The running replicas to which no planned command may move the primary. */
  readonly hindered: readonly HinderedReplica[];
  /** Without a primary: the eligible nodes that are seen to have the data of every data node. */
  readonly complete: readonly NodeName[];
  /** The eligible nodes in whose favour the election has excluded a current replica. */
  readonly winners: readonly NodeName[];
}
