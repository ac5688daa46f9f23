/**
 * What a node reports about a replicated database. `daemon/databases/` queries it.
 *
 * This flat form is released, on the wire and in the status. Decisions about replicas read it
 * through `Database`. A position counts bytes of PostgreSQL's WAL, or of Redis's replication stream.
 */
import * as v from "valibot";
import {
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA as TEXT,
  WHOLE_NUMBER_SCHEMA as NUMBER,
} from "../schema.ts";
import { DATA_COPY_SCHEMA } from "./data_copy.ts";
import { MARIADB_SCHEMA, type MariadbServer } from "./mariadb.ts";

const FLAG = v.optional(v.boolean());

const LIMITS = v.record(v.string(), NUMBER);

const COMMON = {
  /** Absent if the server does not answer. Its history and positions are then the last known. */
  isPrimary: FLAG,
  position: v.optional(NUMBER),
  isLinked: FLAG,
  /** The replica has been unlinked, paused or stalled for longer than a failover explains. */
  isBroken: FLAG,
  /** The server has no free connection slot. */
  isFull: FLAG,
  /** Why hb gets no answer from a server that answers its agent. */
  problem: v.optional(TEXT),
  /** The server's data. Releases up to 0.6.0 do not report it. */
  copy: v.optional(DATA_COPY_SCHEMA),
  /** The daemon has yet to take its first sample. */
  isPending: FLAG,
  /** The server has followed a primary, or been one, since it last loaded its files. */
  isLive: FLAG,
};

const PGSQL = v.object({
  ...COMMON,
  /** The standbys that have flushed the position at which they became synchronous, in lower case. */
  synchronized: v.optional(v.array(TEXT)),
  /** The standby that the agent has made synchronous, in lower case. */
  awaited: v.optional(TEXT),
  /** A commit has been waiting for that standby. */
  isWaiting: FLAG,
  isPaused: FLAG,
  /** When anyone last started a server on this data directory, in seconds. */
  startedAt: v.optional(NUMBER),
  /** The timeline and the WAL position of the last checkpoint of a stopped server. */
  checkpoint: v.optional(TEXT),
  /** The agent's lock file exists. */
  isLocked: FLAG,
  /** The limits that the files set below their running values. A standby refuses to start then. */
  lowered: v.optional(v.array(TEXT)),
  /** The running values of the limits in which a standby must not be below its primary. */
  limits: v.optional(LIMITS),
  /** The limits that the next start would change. */
  nextLimits: v.optional(LIMITS),
  /** The setting at which this standby's recovery, and so its promotion, would end. */
  recoveryTarget: v.optional(TEXT),
  /** The same for the next start, which is always that of a standby. */
  nextTarget: v.optional(TEXT),
  /** The standby has a `recovery_min_apply_delay`. */
  isDelayed: FLAG,
  /** A directory of WAL segments that `hb rejoin` could not archive. */
  unarchived: v.optional(TEXT),
  /** A value of `synchronous_commit` below `on` in spite of `rep_mode = "sync"`, and its scope. */
  weakCommit: v.optional(TEXT),
  /** The file that overrides the agent's `primary_conninfo`. */
  conninfoFile: v.optional(TEXT),
});

const REDIS = v.object({
  ...COMMON,
  /** The replication ID. A promotion begins a new history, and continues the positions. */
  history: v.optional(TEXT),
  /** Where a promoted replica left its former history. */
  fork: v.optional(v.partial(v.object({ history: TEXT, position: NUMBER }))),
  /** The position that a current replica of this primary must have. */
  required: v.optional(NUMBER),
  /** The data that a start would load, and its position. */
  stored: v.optional(DATA_COPY_SCHEMA),
  saved: v.optional(NUMBER),
  /** The position of an append-only file that a start would ignore, as after `CONFIG SET`. */
  logged: v.optional(NUMBER),
  /** The recent pings and `PUBLISH` traffic in `stored`, which a peer's position may omit. */
  unlogged: v.optional(NUMBER),
  /** The server has loaded its files, and has neither followed a primary nor been one since. */
  isRestored: FLAG,
});

const DRBD = v.object({
  /** The resource has a fencing policy and a fence-peer handler. */
  isFenced: FLAG,
  /** The distinct states of the peers' disks, such as UpToDate. Absent if hb cannot read them. */
  peerDisks: v.optional(v.array(TEXT)),
});

export const DATABASE_REPORT_SCHEMA = v.object({
  ...PGSQL.entries,
  ...REDIS.entries,
  ...DRBD.entries,
  mariadb: v.optional(MARIADB_SCHEMA),
});

export interface PgsqlReport extends Infer<typeof PGSQL> {}
export interface RedisReport extends Infer<typeof REDIS> {}
export interface DatabaseReport extends PgsqlReport, RedisReport, Infer<typeof DRBD> {
  readonly mariadb?: MariadbServer;
}

export type DatabaseReports = Readonly<Record<string, DatabaseReport>>;

/** The `agentProblem` of a server that is full or partly hung. Peers compare these released texts. */
export const OVERLOADED_SERVER = {
  full: "it has no free connection slot",
  hung: "it has timed out",
};

/** Ends the `agentProblem` of a server that lacks the password of its edited file. Peers compare it. */
export const RESTART_LOADS_PASSWORD =
  "or change the passwords in every node's file and run hb restart";
