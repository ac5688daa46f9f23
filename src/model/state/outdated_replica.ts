/** A replica that may lack acknowledged writes. See `engine/node/replicas/replicas.ts`. */
import * as v from "valibot";
import type { NodeName, UnitName } from "../names.ts";
import { brandedNameSchema, type Infer, WALL_CLOCK_TIMESTAMP_SCHEMA } from "../schema.ts";
import { formatUtcDateTime } from "../time.ts";

/** Why a replica's data must not be promoted. See `engine/node/replicas/election.ts`. */
const OBJECTION_SCHEMA = v.object({
  /** The result of the comparison, or why there is none: the rival is `pending` or `absent`. */
  finding: v.picklist(["behind", "empty", "diverged", "unrelated", "unknown", "pending", "absent"]),
  /** The node with the other copy. The replica's own node stands for the record's floor. */
  rival: brandedNameSchema<NodeName>(),
  /** The replica has the data, but this setting would end its promotion before the last write. */
  setting: v.optional(v.string()),
  /** The rival is the running primary, and waiting does not help. */
  isBesidePrimary: v.optional(v.boolean()),
  /** The state of MariaDB's replication from the rival. `unreadable` is about the rival itself. */
  replication: v.optional(v.picklist(["lagging", "stopped", "absent", "unreadable"])),
  /** Why the server lacks writes although it has reached their position. */
  omission: v.optional(v.string()),
});

export interface Objection extends Infer<typeof OBJECTION_SCHEMA> {}

export const OUTDATED_REPLICA_SCHEMA = v.object({
  unit: brandedNameSchema<UnitName>(),
  node: brandedNameSchema<NodeName>(),
  /**
   * - away: it did not run while `primary` was promoted.
   * - diverged: also, `primary` was promoted without this replica's latest writes.
   * - unknown: `primary` is absent, and may have been promoted without this partition's knowledge.
   *   Also the cause if only `objection` excludes the replica.
   */
  cause: v.picklist(["away", "diverged", "unknown"]),
  primary: brandedNameSchema<NodeName>(),
  /** When it was last known to be current. Null if it never was. */
  since: v.nullable(WALL_CLOCK_TIMESTAMP_SCHEMA),
  objection: v.optional(OBJECTION_SCHEMA),
});

export interface OutdatedReplica extends Infer<typeof OUTDATED_REPLICA_SCHEMA> {}

export const findOutdatedReplica = (
  { outdatedReplicas }: { readonly outdatedReplicas?: readonly OutdatedReplica[] },
  unit: UnitName,
  node: NodeName,
): OutdatedReplica | undefined =>
  outdatedReplicas?.find((one) => one.unit === unit && one.node === node);

export function describeOutdatedReplica(replica: OutdatedReplica): string {
  const { node, primary, since, objection } = replica;
  if (objection !== undefined) return describeObjection(node, objection);
  return `the replica on ${node} may lack ${
    since === null ? "all writes" : `the writes since ${formatUtcDateTime(since)}`
  } from ${primary}`;
}

function describeObjection(
  node: NodeName,
  { finding, rival, setting, replication, omission }: Objection,
): string {
  if (omission) return `the server on ${node} lacks writes from ${rival}, because ${omission}`;
  if (replication !== undefined) {
    return {
      lagging: `the server on ${node} has not applied all writes from ${rival}`,
      stopped: `the replication from ${rival} has stopped on ${node}`,
      absent: `the server on ${node} does not replicate from ${rival}`,
      unreadable: `the server on ${rival} cannot be queried`,
    }[replication];
  }
  if (setting !== undefined) {
    return `${setting} is set on ${node}, so a promotion there would discard all later commits`;
  }
  const other = rival === node ? "the last primary's data" : `the data on ${rival}`;
  const texts: Record<Objection["finding"], string> = {
    behind: `the data on ${node} is older than ${other}`,
    empty: `the data directory on ${node} is empty or not mounted`,
    diverged: `the data on ${node} and ${other} each have writes that the other lacks`,
    unrelated: `the data on ${node} and ${other} belong to different databases`,
    unknown: `the data on ${node} cannot be compared with ${other}`,
    pending: `the data on ${rival} has not been read yet`,
    absent: `${rival} is unreachable, and may have newer data than ${node}`,
  };
  return texts[finding];
}

/** True if the replica is known to have nothing that another reachable copy lacks. */
export const isInferior = ({ node, objection }: OutdatedReplica): boolean =>
  objection?.finding === "empty" || (objection?.finding === "behind" && objection.rival !== node);

/** True for a running standby that will not catch up by itself. */
export const needsRepair = ({ objection }: OutdatedReplica): boolean =>
  objection?.setting !== undefined || objection?.isBesidePrimary === true ||
  (objection?.replication ?? "lagging") !== "lagging";

/** How to make a running standby fit again. Null if it only needs time. */
export function standbyRemedy({ unit, node, objection }: OutdatedReplica): string | null {
  if (objection?.setting !== undefined) {
    return `run ALTER SYSTEM RESET ${objection.setting} on every node, then: hb restart ${unit}`;
  }
  if (objection?.omission) return `remove that setting, and copy the data to ${node} again`;
  if (objection?.replication === "unreadable") {
    const wayOut = objection.rival === node ? "" : " and its disk space, or stop that server";
    return `check the server on ${objection.rival}${wayOut}`;
  }
  if (objection?.replication !== undefined && objection.replication !== "lagging") {
    return `repair the replication on ${node}`;
  }
  return objection?.isBesidePrimary ? `run on ${node}: hb rejoin ${unit} --base-backup` : null;
}

/** The two ways to get a primary if only outdated replicas are left. */
export function outdatedReplicaRemedy(
  replica: OutdatedReplica,
  source?: OutdatedReplica,
): string {
  const { unit, node, primary, objection } = replica;
  const accept = (one: NodeName): string => `hb accept-data-loss ${unit} ${one}`;
  const rival = objection?.rival ?? node;
  const isTie = ["diverged", "unrelated", "unknown"].includes(objection?.finding ?? "");
  if (isTie && rival !== node) {
    return `To choose the data that remains, run: ${accept(node)}, or: ${accept(rival)}`;
  }
  const holder = rival === node ? primary : rival;
  const repair = objection?.replication === "unreadable"
    ? `bring the server on ${rival} back`
    : standbyRemedy(replica) ??
      (objection?.replication === "lagging"
        ? `wait until ${node} has caught up`
        : holder === node || holder === source?.node
        ? `mount or recover the data on ${holder}`
        : `bring ${unit} back on ${holder}`);
  return `To keep these writes, ${repair}. To lose them, run: ${accept(node)}`;
}
