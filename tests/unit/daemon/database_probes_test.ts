/** Tests what the probes derive from a series of answers. `system/databases` asks real servers. */
import { assertEquals } from "@std/assert";
import { DatabaseWatch } from "../../../src/daemon/databases/database_watch.ts";
import { PgsqlProbe } from "../../../src/daemon/databases/pgsql/pgsql_probe.ts";
import { parseInfo } from "../../../src/daemon/databases/redis/redis_info.ts";
import { RedisPositions } from "../../../src/daemon/databases/redis/redis_positions.ts";
import { type Instant, pgsqlServerOf } from "../../../src/model/mod.ts";

Deno.test("a standby must flush the position at which its connection became synchronous", () => {
  const probe = new PgsqlProbe();
  for (
    const [standby, position, expected] of [
      ["7 async 100", 100, []],
      ["7 sync 150", 500, []],
      ["7 sync 499", 600, []],
      ["7 sync 500", 700, ["n2"]],
      ["8 sync 600", 800, []],
    ] as const
  ) {
    const output = `primary:true\nstandby:${standby} N2\nposition:${position}\n`;
    assertEquals(probe.read({}, output).facts.synchronized, expected, standby);
  }
});

Deno.test("hb bypasses Debian's wrapper, and otherwise runs the agent's psql", () => {
  const pgctl = "/usr/lib/postgresql/15/bin/pg_ctl";
  assertEquals(pgsqlServerOf({ pgctl }).psql, "/usr/lib/postgresql/15/bin/psql");
  assertEquals(pgsqlServerOf({ pgctl, psql: "/opt/psql" }).psql, "/opt/psql");
  assertEquals(pgsqlServerOf({ pgctl: "/opt/pg_ctl" }).psql, "/usr/bin/psql");
});

const info = (role: string, history: string, position: number, isAppendOnly = false, more = "") =>
  parseInfo(
    `role:${role}\r\nmaster_replid:${history}\r\nmaster_repl_offset:${position}\r\n` +
      `aof_enabled:${Number(isAppendOnly)}\r\n${more}`,
  )!;

const withDump = (isAppendOnly: boolean) =>
  Object.assign(new RedisPositions(), { dump: { history: "a", position: 500 }, isAppendOnly });

Deno.test("a Redis replica needs the writes that are older than 5 s", () => {
  const probe = new RedisPositions();
  for (
    const [second, history, required] of [
      [1, "a"],
      [2, "a"],
      [6, "a", 100],
      [7, "a", 200],
      [8, "b"],
    ] as const
  ) {
    const facts = probe.read(info("master", history, 100 * second), 1000 * second as Instant);
    assertEquals(facts.required, required);
  }
});

Deno.test("a restarted Redis has the position of its files, although it counts from 0", () => {
  for (const [isAppendOnly, saved, later] of [[false, 500, 0], [true, 900, 10]] as const) {
    const probe = withDump(isAppendOnly);
    const read = (role: string, history: string, position: number) =>
      probe.read(info(role, history, position, isAppendOnly), 0 as Instant);
    probe.noteStart();
    read("slave", "z", 0);
    read("master", "a", 900);
    assertEquals(probe.noteStart(), { isRestored: true, saved });
    assertEquals(read("slave", "b", 0).saved, saved);
    read("master", "c", 0);
    const facts = read("master", "d", 10);
    assertEquals([facts.fork, facts.saved], [{ position: saved }, later]);
  }
});

Deno.test("an append-only file that was enabled at run time does not count for a restart", () => {
  const facts = withDump(false).read(info("master", "a", 900, true), 0 as Instant);
  assertEquals([facts.saved, facts.logged], [500, 900]);
});

Deno.test("a restarted daemon recognizes a Redis that has only loaded its files", () => {
  for (
    const [state, position, second, backlog, isRestored] of [
      ["Redis 6, or an append-only file", 0, -1, 0, true],
      ["a dump of Redis 7", 500, 501, 0, true],
      ["just synchronized", 500, -1, 0, false],
      ["followed a switchover", 500, 501, 50, false],
      ["demoted, and never had a replica", 0, 1, 0, false],
    ] as const
  ) {
    const more = `second_repl_offset:${second}\nrepl_backlog_histlen:${backlog}\n`;
    const facts = new RedisPositions().read(
      info("slave", "b", position, false, more),
      0 as Instant,
    );
    assertEquals(facts.isRestored, isRestored, state);
  }
});

Deno.test("a refresh replaces the sample that follows an operation", async () => {
  let position = 0;
  const watch = new DatabaseWatch(
    {
      noteStart: () => ({}),
      sample: () => Promise.resolve({ facts: { position: ++position }, pause: Infinity }),
    },
    { params: () => ({}), primary: () => undefined, onChange: () => {} },
  );
  await watch.during("monitor", () => Promise.resolve({ kind: "timedOut", after: 0, output: "" }));
  await watch.refresh();
  await new Promise((resolve) => setTimeout(resolve, 20));
  watch.close();
  assertEquals(position, 1);
});
