/** The queries for the replication of MariaDB and MySQL, and the parser of their vertical output. */
import { type BinlogPosition, type Channel, type MariadbServer, reaches } from "../../model/mod.ts";

const VARIABLES = "show global variables where variable_name in ('server_id', 'read_only', " +
  "'slave_parallel_threads', 'slave_parallel_workers', 'replica_parallel_workers', " +
  "'group_replication_group_name'); show global status where variable_name in " +
  "('Uptime', 'wsrep_cluster_size', 'Ndb_cluster_node_id')";

/** For MariaDB, and for MySQL since 8.2, since 8.0.22 and before. */
export const QUERIES: readonly string[] = [
  ["all slaves", "master"],
  ["replica", "binary log"],
  ["replica", "master"],
  ["slave", "master"],
].map(([replica, source]) => `show ${replica} status; show ${source} status; ${VARIABLES}`);

export interface Status extends MariadbServer {
  readonly uptime: number;
  readonly channels: readonly Channel[];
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
  const isSerial = ["slave_parallel_threads", "slave_parallel_workers", "replica_parallel_workers"]
    .every((name) => numberOf(name) === 0);
  const earlier = last !== null && uptime >= last.uptime ? last.channels : [];
  const binlog = rows.find((row) => row.has("File"));
  const channels = rows.filter((row) => row.has("Slave_IO_Running"))
    .map((row) => channelIn(row, earlier, isSerial));
  return {
    state: values.get("read_only") === "OFF" ? "writable" : "readOnly",
    serverId: numberOf("server_id"),
    written: binlog && positionIn(binlog, "File", "Position"),
    isClustered: numberOf("wsrep_cluster_size") + numberOf("Ndb_cluster_node_id") > 0 ||
      (channels.length === 0 && /^[\da-f]/i.test(values.get("group_replication_group_name") ?? "")),
    channels,
    uptime,
  };
}

function channelIn(row: Row, earlier: readonly Channel[], isSerial: boolean): Channel {
  const serverId = Number(row.get("Master_Server_Id")) || 0;
  const last = earlier.find((one) => one.serverId === serverId);
  const thread = row.get("Slave_IO_Running");
  const received = positionIn(row, "Master_Log_File", "Read_Master_Log_Pos");
  // A failed source can leave half a transaction, which is never applied. With parallel workers,
  // this state does not show that they have finished.
  const isDrained = isSerial && thread !== "Yes" && reaches(last?.received, received) &&
    /has read all relay log/.test(row.get("Slave_SQL_Running_State") ?? "");
  return {
    serverId,
    link: thread === "Yes" ? "up" : thread === "No" ? "stopped" : "connecting",
    isApplying: row.get("Slave_SQL_Running") === "Yes",
    isIntact: thread === "Yes" || (last?.isIntact === true && reaches(received, last.received)),
    received,
    applied: isDrained ? received : positionIn(row, "Relay_Master_Log_File", "Exec_Master_Log_Pos"),
  };
}
