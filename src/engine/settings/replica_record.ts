/** The format of a replica record, in which a primary's node lists the replicas that follow it. */
import * as v from "valibot";
import {
  BINLOG_POSITION_SCHEMA,
  brandedNameSchema,
  DATA_COPY_SCHEMA,
  type Infer,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  type NodeName,
  WALL_CLOCK_TIMESTAMP_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import type { RuntimeSettingValueCodec } from "./setting_kind.ts";

const NODE = brandedNameSchema<NodeName>();

const SCHEMA = v.object({
  /** Rises with each new primary. The record with the highest term is the valid one. */
  term: WHOLE_NUMBER_SCHEMA,
  primary: NODE,
  /** The clone's first resource and its digest, which identify the clone after a rename. */
  resource: v.string(),
  definition: v.string(),
  writtenAt: WALL_CLOCK_TIMESTAMP_SCHEMA,
  /** The replicas that may be promoted, beginning with the primary unless it has failed. */
  current: v.array(NODE),
  /** See `engine/node/replicas/survivors.ts`. Absent once the primary has been demoted in order. */
  runs: v.optional(v.record(v.string(), WALL_CLOCK_TIMESTAMP_SCHEMA)),
  /** Outdated replicas that have more than the primary has saved. `runs` names them too. */
  reserve: v.optional(v.array(NODE)),
  /** The current replicas that the primary's database has shown to have every acknowledged write. */
  verified: v.optional(v.array(NODE)),
  /** The start of the primary's server, as its data directory shows it. */
  startedAt: v.optional(WHOLE_NUMBER_SCHEMA),
  /** The same for each verified replica. */
  starts: v.optional(v.record(v.string(), WHOLE_NUMBER_SCHEMA)),
  /** See `engine/node/replicas/floor.ts`. */
  floor: v.optional(DATA_COPY_SCHEMA),
  /** What the verified standby had received when the primary was demoted in order. */
  received: v.optional(DATA_COPY_SCHEMA),
  /** See `engine/node/replicas/drbd.ts`. */
  mayWriteAlone: v.optional(v.boolean()),
  /** For MariaDB: the primary's `server_id`, and its position after the address was removed. */
  serverId: v.optional(WHOLE_NUMBER_SCHEMA),
  final: v.optional(BINLOG_POSITION_SCHEMA),
  /** The replicas that were current once. Only messages use this list. */
  former: v.array(
    v.object({ node: NODE, since: WALL_CLOCK_TIMESTAMP_SCHEMA, diverged: v.boolean() }),
  ),
});

export interface ReplicaRecord extends Infer<typeof SCHEMA> {}

/** Shortens the lists to the size of a setting. That never makes a replica current. */
export function fitRecord(record: ReplicaRecord): ReplicaRecord {
  if (JSON.stringify(record).length <= MAX_VALUE_OR_MESSAGE_LENGTH) return record;
  const { runs, reserve: _, ...rest } = record;
  if (runs !== undefined && record.former.length === 0) return fitRecord(rest);
  const list = record.former.length > 0 ? "former" : "current";
  return fitRecord({ ...record, [list]: record[list].slice(0, -1) });
}

export const REPLICA_RECORD: RuntimeSettingValueCodec<ReplicaRecord> = {
  write: (record) => JSON.stringify(record),
  read: (text) => {
    try {
      return v.parse(SCHEMA, JSON.parse(text));
    } catch {
      return null;
    }
  },
};
