/** The queries for the replication of MariaDB and MySQL, and the parser of their vertical output. */
import {
  type BinlogPosition,
  type Channel,
  type MariadbServer,
  reaches,
  type SchemaFilter,
} from "../../model/mod.ts";
import { filtersIn } from "./mariadb_filters.ts";
import { SESSIONS } from "./mariadb_orphans.ts";

const VARIABLES = "show global variables where variable_name in ('server_id', 'read_only', " +
  "'slave_parallel_threads', 'slave_parallel_workers', 'replica_parallel_workers', " +
  "'group_replication_group_name'); show global status where variable_name in " +
  "('Uptime', 'wsrep_cluster_size', 'Ndb_cluster_node_id', 'Slave_skipped_errors')";

/** For MariaDB, and for MySQL since 8.2, since 8.0.22 and before. */
export const DIALECTS = [
  ["all slaves", "master"],
  ["replica", "binary log"],
  ["replica", "master"],
  ["slave", "master"],
] as const;

const countOf = (orphans: readonly number[]): string =>
  `select count(*) as Orphans ${SESSIONS} id in (${orphans.join()}) and command <> 'Sleep'`;

const WORKERS = `select count(*) as Idle_workers ${SESSIONS} user = 'system user' and ` +
  "state in ('Waiting for work from SQL thread', 'Waiting for an event from Coordinator')";

/**
 * The orphans precede the position, which then includes every statement that has ended. The workers
 * follow the thread that feeds them. Both need a temporary table, so they are read only on demand.
 */
export const queryFor = (
  dialect: number,
  orphans: readonly number[],
  last: Status | null,
): string =>
  [
    "select connection_id() as Session",
    ...orphans.length > 0 ? [countOf(orphans)] : [],
    ...DIALECTS[dialect]!.map((name) => `show ${name} status`),
    ...last?.needsWorkers ? [WORKERS] : [],
    VARIABLES,
  ].join("; ");

/** Prints `Session` while that session still waits for its status. */
export const stuckQueryFor = (session: number): string =>
  `select id as Session ${SESSIONS} id = ${session} and info like 'show %'`;

export const sessionIn = (output: string): number | undefined =>
  Number(/^Session: (\d+)$/m.exec(output)?.[1]) || undefined;

export interface Status extends MariadbServer {
  readonly uptime: number;
  readonly channels: readonly Channel[];
  /** An orphan's statement has not ended, and may still commit. */
  readonly hasOrphans: boolean;
  readonly needsWorkers: boolean;
  /** Those of its binary log, which affect every replica. */
  readonly filters: readonly SchemaFilter[];
}

type Row = ReadonlyMap<string, string>;

/** Uses MariaDB's names for MySQL's columns. */
const rowsIn = (output: string): readonly Row[] =>
  output.split(/^\*+ \d+\. row \*+$/m).map((text) =>
    new Map([...text.matchAll(/^ *(\w+): (.*)$/gm)].map(([, name = "", value = ""]) => [
      name.replace("Source", "Master").replace("Replica_", "Slave_"),
      value,
    ]))
  );

const positionIn = (row: Row, file: string, offset: string): BinlogPosition => ({
  file: Number(/\.(\d+)$/.exec(row.get(file) ?? "")?.[1] ?? 0),
  offset: Number(row.get(offset)) || 0,
});

/** Returns null if the output is incomplete. */
export function readStatus(output: string, last: Status | null): Status | null {
  const rows = rowsIn(output);
  const values = new Map(rows.map((row) => [row.get("Variable_name"), row.get("Value")]));
  const numberOf = (name: string): number => Number(values.get(name) ?? 0);
  if (!values.has("Uptime") || !values.has("server_id")) return null;
  const uptime = numberOf("Uptime");
  const column = (name: string): number =>
    Number(rows.find((row) => row.has(name))?.get(name)) || 0;
  const replicas = rows.filter((row) => row.has("Slave_IO_Running"));
  // MariaDB has one pool of workers, and MySQL has one for each channel.
  const workers = numberOf("slave_parallel_threads") ||
    replicas.length * (numberOf("replica_parallel_workers") || numberOf("slave_parallel_workers"));
  const earlier = last !== null && uptime >= last.uptime ? last.channels : [];
  const binlog = rows.find((row) => row.has("File"));
  const channels = replicas.map((row) =>
    channelIn(row, earlier, column("Idle_workers") >= workers)
  );
  return {
    state: values.get("read_only") === "OFF" ? "writable" : "readOnly",
    serverId: numberOf("server_id"),
    written: binlog && positionIn(binlog, "File", "Position"),
    isClustered: numberOf("wsrep_cluster_size") + numberOf("Ndb_cluster_node_id") > 0 ||
      (channels.length === 0 && /^[\da-f]/i.test(values.get("group_replication_group_name") ?? "")),
    ...numberOf("Slave_skipped_errors") > 0 && { hasSkipped: true },
    channels,
    filters: binlog ? filtersIn(binlog) : [],
    uptime,
    hasOrphans: column("Orphans") > 0,
    needsWorkers: workers > 0 && channels.some((one) => !reaches(one.applied, one.received)),
  };
}

function channelIn(row: Row, earlier: readonly Channel[], areWorkersIdle: boolean): Channel {
  const serverId = Number(row.get("Master_Server_Id")) || 0;
  const last = earlier.find((one) => one.serverId === serverId);
  const thread = row.get("Slave_IO_Running");
  const received = positionIn(row, "Master_Log_File", "Read_Master_Log_Pos");
  const isDrained = areWorkersIdle && reaches(last?.received, received) &&
    /has read all relay log/.test(row.get("Slave_SQL_Running_State") ?? "");
  const filters = filtersIn(row);
  return {
    serverId,
    link: thread === "Yes" ? "up" : thread === "No" ? "stopped" : "connecting",
    isApplying: row.get("Slave_SQL_Running") === "Yes",
    isIntact: thread === "Yes" || (last?.isIntact === true && reaches(received, last.received)),
    isDrained,
    received,
    applied: positionIn(row, "Relay_Master_Log_File", "Exec_Master_Log_Pos"),
    ...filters.length > 0 && { filters },
  };
}
