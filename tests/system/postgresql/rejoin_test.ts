/** Tests what `hb rejoin` keeps and refuses, on the pair of the PostgreSQL guide. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, warns } from "../databases/pair.ts";
import { POSTGRES_REQUIRED_PROGRAMS } from "../e2e/postgres.ts";
import { scenario } from "../e2e/scenario.ts";
import { STEPS } from "./guide_steps.ts";
import { follow, PostgresPair } from "./pair.ts";

const UNARCHIVED = "/var/lib/pgsql/tmp/unarchived-wal";

/** Installs a wrapper that runs `line` before one of PostgreSQL's programs, on one node. */
const wrap = (program: string, line: string): string => `
cp -a $PGBIN /var/lib/${program}
install /dev/stdin /var/lib/${program}/wrapper <<'END'
#!/bin/sh
${line}
exec /var/lib/${program}/${program} "$@"
END
mount --bind /var/lib/${program}/wrapper $PGBIN/${program}`;

const sql = async (node: LabNode, query: string): Promise<string> =>
  (await follow(node, `as_postgres psql -qAtc "${query}"`)).trim();

const logged = (node: LabNode, pattern: RegExp): number =>
  Deno.readTextFileSync(node.logFile).split(pattern).length - 1;

/** Crashes the primary's server after a statement that its standby does not receive. */
const crashAfter = (primary: LabNode, statement: string): Promise<string> =>
  follow(
    primary,
    `sender=$(as_postgres psql -Atc 'select pid from pg_stat_replication')
    kill -STOP $sender
    as_postgres psql -c 'set synchronous_commit = local' -c '${statement}' -c checkpoint
    kill -KILL $sender`,
  );

function pairScenario(
  name: string,
  preparation: string,
  test: (pair: PostgresPair) => Promise<void>,
): void {
  scenario(name, { needs: POSTGRES_REQUIRED_PROGRAMS, rootOnly: true }, async (lab) => {
    const pair = await PostgresPair.start(lab, "automatic", { preparation });
    try {
      await test(pair);
      assertEquals(await pair.writer.lost(), []);
    } finally {
      await pair.writer.stop();
    }
  });
}

pairScenario(
  "a verified rewind keeps unarchived WAL, and a shutdown waits for the rejoin",
  `install -d -o postgres /var/lib/archive
  echo "archive_mode = on
  archive_command = 'test ! -e /var/lib/archive/full && cp %p /var/lib/archive/%f'" >>$PGCONF/postgresql.conf`,
  async (pair) => {
    const [first, second] = await pair.ready();
    await first.shell("touch /var/lib/archive/full");
    const segment = await sql(first, "select pg_walfile_name(pg_switch_wal())");
    const digest = await follow(first, `md5sum <$PGDATA/pg_wal/${segment}`);
    await pair.serving();
    await crashAfter(first, "create table unacknowledged()");
    assertEquals((await pair.serving())[0].name, second.name);

    await second.stop();
    assert(logged(second, /Shutdown delayed/) > 0);
    assertEquals((await pair.serving())[0].name, first.name);
    assertEquals(await sql(first, "select to_regclass('unacknowledged')"), "");

    assertEquals(await first.shell(`md5sum <${UNARCHIVED}/${segment}`), digest);
    assert(await warns(first, "WAL not archived"));
    await first.shell(`rm -r ${UNARCHIVED}`);
    await eventually("the warning ends", async () => !await warns(first, "WAL not archived"));
  },
);

pairScenario(
  "an unverified rewind waits, and the daemon runs no rejoin beside a manual one",
  wrap("pg_basebackup", "while [ -e /var/lib/slow ]; do echo >>/var/lib/slow; sleep 1; done"),
  async (pair) => {
    const [former, successor] = await pair.ready();
    await crashAfter(former, "create table precious as select 42 as answer");
    pair.withoutPower.add(former);
    await pair.crash(former);
    await pair.serving();
    // A restart ends the proof, because the files may have changed meanwhile.
    await follow(
      successor,
      `hb maintenance on
      as_postgres $PGBIN/pg_ctl -s -D "$PGDATA" -l /dev/null restart
      hb maintenance off`,
    );
    pair.withoutPower.delete(former);
    pair.boot(former, 0);
    await eventually("the rewind is refused", () => logged(former, /has commit records/) > 0);
    await eventually(
      "the status shows why",
      async () => /has commit records/.test((await successor.hb("status")).output),
    );

    // The daemon leaves a manual rejoin alone, and takes over when that is killed.
    const pid = await follow(
      former,
      `install -o postgres /dev/null /var/lib/slow
      setsid ${STEPS.baseBackup.trim()} >/dev/null 2>&1 & echo $!`,
    );
    await eventually("the backup runs", () => former.shell("cat /var/lib/slow").then(Boolean));
    const attempts = (): number => logged(former, /Automatic rejoin started/);
    const before = attempts();
    assertMatch((await former.hb("rejoin", "postgresql")).output, /another hb rejoin is running/);
    await delay(10_000);
    assertEquals(attempts(), before);
    await former.shell(`kill -KILL -${pid.trim()}; rm /var/lib/slow`);
    await eventually("the daemon resumes", () => attempts() > before);

    assertMatch(await follow(former, STEPS.baseBackup), /The old data is in/);
    await pair.ready();
  },
);
