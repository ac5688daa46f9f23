import { assert, assertEquals } from "@std/assert";
import { mariadbUnitsIn } from "../../../src/daemon/agent/unit_overrides.ts";
import { readStatus, type Status } from "../../../src/daemon/databases/mariadb_status.ts";
import { findOmitted } from "../../../src/daemon/databases/mariadb_filters.ts";
import { findOrphans, orphansIn } from "../../../src/daemon/databases/mariadb_orphans.ts";
import { MariadbWatch } from "../../../src/daemon/databases/mariadb_watch.ts";
import { holdsWithin } from "../../../src/daemon/databases/probe.ts";
import { asNodeName } from "../../../src/model/mod.ts";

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
      isDrained: false,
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

Deno.test("a relay log is drained once nothing arrives, and every thread is idle", () => {
  assertEquals([orphan(LINKED).isDrained, orphan(LINKED).applied], [true, APPLIED]);
  assertEquals(orphan(LINKED, { Slave_IO_Running: "Yes" }).isDrained, true);
  assertEquals(orphan(LINKED, { Read_Master_Log_Pos: 950 }).isDrained, false);
  assertEquals(orphan(LINKED, { Slave_SQL_Running_State: "Waiting for table" }).isDrained, false);
  const workers = { slave_parallel_threads: 4, slave_parallel_workers: 4 };
  assertEquals(
    [{}, { Idle_workers: 3 }, { Idle_workers: 4 }].map((row) =>
      orphan(LINKED, row, workers).isDrained
    ),
    [false, false, true],
  );
  assertEquals(
    [LINKED?.needsWorkers, readStatus(outputOf({}, workers), null)?.needsWorkers],
    [false, true],
  );
});

Deno.test("a filter omits a schema only if that has the clients' tables", async () => {
  const shell = (_: string, sql: string) => {
    const names = sql === "show databases"
      ? ["blog", "empty", "my_shop", "mysql", "percona"]
      : ["blog", "my_shop"].filter((name) => sql.includes(`'${name}'`));
    return Promise.resolve({ output: names.join("\n"), hasEnded: true, isGood: true });
  };
  const node = asNodeName("n2");
  for (
    const [columns, schema] of [
      [{ Replicate_Do_DB: "my_shop" }, "blog"],
      [{ Replicate_Do_DB: "my_shop,blog", Replicate_Ignore_DB: "blog" }],
      [{ Replicate_Ignore_DB: "mysql,blog" }, "blog"],
      [{ Replicate_Ignore_DB: "mysql,percona,empty,bl_g" }],
      [{ Replicate_Do_Table: "blog.posts" }, "blog"],
      [{ Replicate_Wild_Do_Table: "bl%.%" }, "my_shop"],
      [{ Replicate_Wild_Do_Table: "bl_g.%,my\\_shop.%" }],
      [{ Replicate_Wild_Ignore_Table: "my%.%" }, "my_shop"],
      [{
        Replicate_Wild_Ignore_Table: "mysql.%,%.cache%",
        Replicate_Ignore_Table: "blog.sessions",
      }],
      [{ Replicate_Rewrite_DB: "blog->old" }, "blog"],
      [{ Replicate_Rewrite_DB: "(other,blog),(my_shop,old)" }, "my_shop"],
    ] as const
  ) {
    const { filters = [] } = readStatus(outputOf(columns), null)!.channels[0]!;
    const found = await findOmitted("", new Map([[node, filters]]), shell);
    assertEquals(found!.get(node), schema, JSON.stringify(columns));
  }
});

/** Watches a client that prints the file `reply`, and then runs the file `then`. */
async function withWatch(
  test: (
    watch: MariadbWatch,
    reply: (text: string, then?: string) => void,
    log: () => string,
  ) => Promise<void>,
): Promise<void> {
  const dir = Deno.makeTempDirSync();
  const reply = (text: string, then = ""): void => {
    Deno.writeTextFileSync(`${dir}/reply`, `${text}\n`);
    Deno.writeTextFileSync(`${dir}/then`, then);
  };
  reply(outputOf());
  Deno.writeTextFileSync(`${dir}/client`, `cd ${dir}; echo "$*" >log; cat reply; . ./then`);
  const watch = new MariadbWatch(`sh ${dir}/client`, () => new Map(), () => {}, 500);
  try {
    await test(watch, reply, () => Deno.readTextFileSync(`${dir}/log`));
  } finally {
    watch.close();
    Deno.removeSync(dir, { recursive: true });
  }
}

const OPTIONS = { sanitizeOps: false, sanitizeResources: false };
const soon = async (test: () => boolean): Promise<void> =>
  assert(await holdsWithin(10_000, () => Promise.resolve(test())));

Deno.test(
  "the last position waits for the sessions that the removal has cut, and only ends those",
  OPTIONS,
  () =>
    withWatch(async (watch, reply, log) => {
      const server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
      using client = await Deno.connect({ hostname: "127.0.0.1", port: server.addr.port });
      // The listing of the sessions is slower than the wait of the removal.
      const sessions =
        `case $* in *substring_index*) sleep 0.3; printf '%s\\t%s\\t${server.addr.port}\\t1\\n' 7 1 8 ${client.localAddr.port} ;;
        *In_use*) printf 'shop\\tlegacy\\t1\\t0\\n' ;; *"lock tables"*) [ -n "$isRead" ] && echo "\${3##*; }" >>killed ;;
        --force) cat >>killed ;; *Orphans*) cat killed >>log ;; esac`;
      reply(outputOf({ Orphans: 1 }), sessions);
      await watch.noteRemoval(["192.0.2.1"]);
      await soon(() => watch.facts.mariadb?.isCommitting === true);
      await soon(() => /id in \(7\).*\n$/.test(log()));
      reply(outputOf({ Orphans: 1 }), `isRead=yes; ${sessions}`);
      await soon(() => /id in \(7\).*\nkill 7;\n$/.test(log()));
      assertEquals(watch.facts.mariadb?.final, undefined);
      reply(outputOf({ Orphans: 0 }));
      await soon(() => watch.facts.mariadb?.final !== undefined);
      assertEquals(watch.facts.mariadb?.isCommitting, undefined);
      server.close();
    }),
);

Deno.test(
  "an error of the server is an answer, and one of the client is silence",
  OPTIONS,
  () =>
    withWatch(async (watch, reply) => {
      for (const [code, state] of [
        [3699, "refusing"],
        [2002, "silent"],
        [4031, "refusing"],
        [1053, "silent"],
      ]) {
        reply(`ERROR ${code} (HY000): text`, "false");
        await soon(() => watch.facts.mariadb?.state === state);
      }
    }),
);

Deno.test(
  "a server whose status hangs is refusing, and gets no second such query",
  OPTIONS,
  () =>
    withWatch(async (watch, reply, log) => {
      await soon(() => watch.facts.mariadb?.state === "writable");
      reply("Session: 20", "sleep 5");
      await soon(() => watch.facts.mariadb?.state === "refusing");
      reply("Session: 20");
      await soon(() => log().includes("id = 20"));
      assert(!log().includes("master status"));
      reply("", "sleep 5");
      await soon(() => watch.facts.mariadb?.state === "silent");
      reply(outputOf());
      await soon(() => watch.facts.mariadb?.state === "writable");
    }),
);

Deno.test("only the loaded units of a server are ordered before hb", () => {
  const list = [
    "mariadb.service loaded active running MariaDB",
    "mariadb@a.service loaded inactive dead MariaDB",
    "mysql.service not-found inactive dead mysql.service",
    "mariadb.socket loaded active running MariaDB",
    "mysqld_exporter.service loaded active running Exporter",
  ];
  assertEquals([...mariadbUnitsIn(list.join("\n"))], ["mariadb.service", "mariadb@a.service"]);
});

Deno.test("only a session whose connection is gone is an orphan", () => {
  const sessions = [
    [25, 400, 1],
    [26, 401, 1],
    [27, 402, 1],
    [28, 403, 1],
    [29, 403, 0],
    [30, 9, 0],
  ]
    .map(([id, port, isBusy]) => `${id}\t${port}\t3306\t${isBusy}\n`).join("");
  const served = "      1 400  \n      1 403\n";
  assertEquals(orphansIn(sessions, served, `${served}      1 402\n`), {
    suspected: [26, 27, 28],
    certain: [26],
  });
});

Deno.test("a statement is an orphan once its local proxy has closed the connection", async () => {
  using server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const proxy = await Deno.connect({ hostname: "127.0.0.1", port: server.addr.port });
  using session = await server.accept();
  const client = `printf '7\\t${proxy.localAddr.port}\\t${server.addr.port}\\t1\\n'; :`;
  const find = () =>
    findOrphans(client, ["192.0.2.9"], async (script, operand) => {
      const { stdout, success } = await new Deno.Command("sh", { args: ["-c", script, operand] })
        .output();
      return { output: new TextDecoder().decode(stdout), hasEnded: true, isGood: success };
    });
  assertEquals(await find(), { suspected: [], certain: [] });
  proxy.close();
  assertEquals(await session.read(new Uint8Array(1)), null);
  assertEquals(await find(), { suspected: [7], certain: [7] });
});
