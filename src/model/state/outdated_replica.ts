/** A replica that may lack acknowledged writes. See `engine/node/replicas/replicas.ts`. */
import * as v from "valibot";
import type { NodeName, UnitName } from "../names.ts";
import { brandedNameSchema, type Infer, WALL_CLOCK_TIMESTAMP_SCHEMA } from "../schema.ts";
import { formatUtcDateTime } from "../time.ts";

export const OUTDATED_REPLICA_SCHEMA = v.object({
  unit: brandedNameSchema<UnitName>(),
  node: brandedNameSchema<NodeName>(),
  /**
   * - away: it did not run while `primary` was promoted.
   * - diverged: also, `primary` was promoted without this replica's latest writes.
   * - unknown: `primary` is absent, and may have been promoted without this partition's knowledge.
   */
  cause: v.picklist(["away", "diverged", "unknown"]),
  primary: brandedNameSchema<NodeName>(),
  /** When it was last known to be current. Null if it never was. */
  since: v.nullable(WALL_CLOCK_TIMESTAMP_SCHEMA),
});

export interface OutdatedReplica extends Infer<typeof OUTDATED_REPLICA_SCHEMA> {}

export const findOutdatedReplica = (
  { outdatedReplicas }: { readonly outdatedReplicas?: readonly OutdatedReplica[] },
  unit: UnitName,
  node: NodeName,
): OutdatedReplica | undefined =>
  outdatedReplicas?.find((one) => one.unit === unit && one.node === node);

export const describeOutdatedReplica = ({ node, primary, since }: OutdatedReplica): string =>
  `the replica on ${node} may lack ${
    since === null ? "all writes" : `the writes since ${formatUtcDateTime(since)}`
  } from ${primary}`;

/** The two ways to get a primary if only outdated replicas are left. */
export const outdatedReplicaRemedy = ({ unit, node, primary }: OutdatedReplica): string =>
  `To keep these writes, bring ${unit} back on ${primary}. To lose them, run: ` +
  `hb accept-data-loss ${unit} ${node}`;
