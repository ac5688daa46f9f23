import { assertEquals } from "@std/assert";
import { readStatus, type Status } from "../../../src/daemon/databases/mariadb_status.ts";

const CHANNEL = {
  Master_Log_File: "mysqld-bin.000012",
  Read_Master_Log_Pos: 900,
  Relay_Master_Log_File: "mysqld-bin.000011",
  Slave_IO_Running: "Yes",
  Slave_SQL_Running: "Yes",
  Exec_Master_Log_Pos: 4000,
  Master_Server_Id: 2,
  Slave_SQL_Running_State: "Slave has read all relay log; waiting for more updates",
};

const outputOf = (channel: object = {}, variables: object = {}): string =>
  [
    { ...CHANNEL, ...channel },
    { File: "own.000003", Position: 77 },
    ...Object.entries({ server_id: 1, read_only: "OFF", Uptime: 50, ...variables })
      .map(([Variable_name, Value]) => ({ Variable_name, Value })),
  ].flatMap((row) => ["*** 1. row ***", ...Object.entries(row).map((one) => ` ${one.join(": ")}`)])
    .join("\n");

const LINKED = readStatus(outputOf(), null);
const [RECEIVED, APPLIED] = [{ file: 12, offset: 900 }, { file: 11, offset: 4000 }];

const orphan = (last: Status | null, channel: object = {}, variables: object = {}) =>
  readStatus(outputOf({ Slave_IO_Running: "Connecting", ...channel }, variables), last)!
    .channels[0]!;

Deno.test("the probe reads the positions of MariaDB and MySQL", () => {
  assertEquals(LINKED?.written, { file: 3, offset: 77 });
  assertEquals(LINKED?.channels, [
    {
      serverId: 2,
      link: "up",
      isApplying: true,
      isIntact: true,
      received: RECEIVED,
      applied: APPLIED,
    },
  ]);
  const mysql = outputOf().replaceAll("Master", "Source").replaceAll("Slave", "Replica");
  assertEquals(readStatus(mysql, null), LINKED);
  assertEquals(readStatus("ERROR 1045 (28000): Access denied", null), null);
  const isClustered = (size: number) =>
    readStatus(outputOf({}, { wsrep_cluster_size: size }), null)?.isClustered;
  assertEquals([isClustered(0), isClustered(2)], [false, true]);
});

Deno.test("a relay log is intact until the server restarts or discards it", () => {
  assertEquals(orphan(LINKED).isIntact, true);
  assertEquals(orphan(null).isIntact, false);
  assertEquals(orphan(LINKED, {}, { Uptime: 3 }).isIntact, false);
  assertEquals(orphan(LINKED, { Read_Master_Log_Pos: 4 }).isIntact, false);
});

Deno.test("half a transaction counts as applied only if a single thread is idle", () => {
  assertEquals(orphan(LINKED).applied, RECEIVED);
  assertEquals(orphan(LINKED, { Read_Master_Log_Pos: 950 }).applied, APPLIED);
  assertEquals(orphan(LINKED, { Slave_SQL_Running_State: "Waiting for table" }).applied, APPLIED);
  assertEquals(orphan(LINKED, {}, { slave_parallel_threads: 4 }).applied, APPLIED);
});
