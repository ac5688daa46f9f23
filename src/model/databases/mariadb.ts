/**
 * MariaDB and MySQL servers that replicate outside hb, as `hb setup --replicated` configures them.
 *
 * The node with the address is the *source*. A replica has two positions in the source's binary
 * log: it has *received* a write once that is in its relay log, and *applied* it once clients see it.
 */
import * as v from "valibot";
import { type Infer, WHOLE_NUMBER_SCHEMA as NUMBER } from "../schema.ts";

export const BINLOG_POSITION_SCHEMA = v.object({ file: NUMBER, offset: NUMBER });
export interface BinlogPosition extends Infer<typeof BINLOG_POSITION_SCHEMA> {}

const FILTER_SCHEMA = v.object({
  /** It passes only the schemas that match. Otherwise, it drops those. */
  isAllowlist: v.boolean(),
  /** In the syntax of LIKE. */
  patterns: v.array(v.string()),
});
/** A replication filter's effect on whole schemas. */
export interface SchemaFilter extends Infer<typeof FILTER_SCHEMA> {}

const CHANNEL_SCHEMA = v.object({
  /** The `server_id` of its source. */
  serverId: NUMBER,
  /** `connecting` also stands for a source that has failed. */
  link: v.picklist(["up", "connecting", "stopped"]),
  isApplying: v.boolean(),
  /** The relay log has all that arrived since the link was last up. A restart may discard it. */
  isIntact: v.boolean(),
  /** Nothing arrives, and nothing is left to apply but half a transaction from a failed source. */
  isDrained: v.optional(v.boolean()),
  received: BINLOG_POSITION_SCHEMA,
  applied: BINLOG_POSITION_SCHEMA,
  filters: v.optional(v.array(FILTER_SCHEMA)),
});
export interface Channel extends Infer<typeof CHANNEL_SCHEMA> {}

export const MARIADB_SCHEMA = v.object({
  /** A `silent` server is stopped or hung. A `refusing` one is alive, but gives hb no status. */
  state: v.picklist(["writable", "readOnly", "silent", "refusing"]),
  /** This field and the next two are the last known. */
  serverId: v.optional(NUMBER),
  written: v.optional(BINLOG_POSITION_SCHEMA),
  /** A member of Galera, NDB or group replication, which has no positions to compare. */
  isClustered: v.optional(v.boolean()),
  /** A statement from before this node last removed the address may still commit. */
  isCommitting: v.optional(v.boolean()),
  /** The first `written` that was read after that removal and those statements. */
  final: v.optional(BINLOG_POSITION_SCHEMA),
  /** For each other node, a schema of this server whose writes a filter keeps from that node. */
  omitted: v.optional(v.record(v.string(), v.string())),
  /** It has dropped a write after an error, at which its replication would otherwise have stopped. */
  hasSkipped: v.optional(v.boolean()),
  /** Absent unless the server answers. */
  channels: v.optional(v.array(CHANNEL_SCHEMA)),
});
export interface MariadbServer extends Infer<typeof MARIADB_SCHEMA> {}

export const reaches = (position?: BinlogPosition, target?: BinlogPosition): boolean =>
  position !== undefined && target !== undefined &&
  (position.file - target.file || position.offset - target.offset) >= 0;

export const channelFrom = (serverId?: number, replica?: MariadbServer): Channel | undefined =>
  replica?.channels?.find((one) => one.serverId === serverId);
