/** Tests the probe against real PostgreSQL servers, which listen only on Unix sockets. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { execFileSync } from "node:child_process";
import { PgsqlProbe } from "../../../src/daemon/databases/pgsql/pgsql_probe.ts";
import { isServerAbsent } from "../../../src/daemon/databases/pgsql/pgsql_processes.ts";
import { releaseCommits } from "../../../src/daemon/databases/pgsql/pgsql_release.ts";
import { asNodeName, compareCopies, lineageOf } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { POSTGRES_BIN_DIRECTORY } from "../postgresql/bin_directory.ts";

/** The variable selects another version, from 12 on. */
const BIN = Deno.env.get("POSTGRES_BIN") ?? POSTGRES_BIN_DIRECTORY;

Deno.test("the probe reads the lineage and the settings of running and crashed servers", {
  ignore: Deno.uid() !== 0,
}, async () => {
  const home = await Deno.makeTempDir({ dir: "/tmp" });
  await Deno.chmod(home, 0o777);
  const sh = (script: string) =>
    execFileSync("runuser", ["-u", "postgres", "--", "sh", "-ec", `PATH=${BIN}:$PATH; ${script}`], {
      cwd: home,
      encoding: "utf8",
    });
  const sql = (text: string) => sh(`psql -XAtq -h ${home} -c "${text}"`);
  const paramsOf = (name: string) => ({
    pgdata: `${home}/${name}`,
    pgctl: `${BIN}/pg_ctl`,
    psql: `${BIN}/psql`,
    socketdir: home,
    tmpdir: home,
    rep_mode: "sync",
  });
  const read = async (name: string) => (await new PgsqlProbe().sample(paramsOf(name))).facts;
  const compare = async (one: string, other: string) =>
    compareCopies((await read(one)).copy!, (await read(other)).copy!);
  try {
    sh(`initdb -N -A trust --wal-segsize=1 data; initdb -N -A trust other
      printf "listen_addresses=''\nunix_socket_directories='${home}'\nfsync=off\nautovacuum=off\n" >>data/postgresql.conf
      cp -a data backup`);
    // The rows cross pages and segments, which the restarts recycle.
    for (const rows of [1, 40_000, 77, 300, 9000]) {
      sh("pg_ctl -D data -l log start");
      sql(`create table t${rows} as select generate_series(1, ${rows})`);
      const running = (await read("data")).copy!;
      assert(!await isServerAbsent(paramsOf("data")) && await isServerAbsent(paramsOf("backup")));
      sh("pg_ctl -D data -m immediate stop");
      const crashed = (await read("data")).copy!;
      const last = sh(
        `pg_waldump -p data/pg_wal -s $(pg_controldata data | sed -n 's/.*REDO location: *//p') 2>/dev/null | tail -n 1`,
      );
      const [, length, start] = /\/ *(\d+), tx.* lsn: 0\/(\w+)/.exec(last)!;
      const slack = lineageOf(crashed)[0]!.end - parseInt(start!, 16) - Number(length);
      assert(slack >= 0 && slack < 48, `${slack} bytes beyond padding and a page header: ${last}`);
      assertMatch(compareCopies(crashed, running), /equal|ahead/);
    }
    assertEquals(await compare("backup", "data"), "behind");
    assertEquals(await compare("other", "data"), "unrelated");
    assertEquals(await compare("unmounted", "data"), "empty");
    sh("chmod 0 other");
    assertEquals(await compare("other", "data"), "unknown");

    sh("cp -a data heir; touch heir/standby.signal backup/standby.signal");
    for (
      const [name, before, after] of [
        ["backup", "behind", "diverged"],
        ["heir", "equal", "ahead"],
      ] as const
    ) {
      sh(`pg_ctl -D ${name} -l log start`);
      assertEquals([await compare(name, "data"), (await read(name)).isLive], [before, false]);
      sh(`pg_ctl -D ${name} promote`);
      assertEquals([await compare(name, "data"), (await read(name)).isLive], [after, true]);
      sh(`pg_ctl -D ${name} -m immediate stop`);
      assertEquals(await compare(name, "data"), after);
    }
    assertEquals(await compare("heir", "backup"), "diverged", "both are on a timeline 2");

    sh(
      `echo "primary_conninfo = 'host=${home}'" >>data/postgresql.auto.conf; pg_ctl -D data -l log start`,
    );
    assertMatch(`${(await read("data")).conninfoFile}`, /postgresql.auto.conf$/);
    assertEquals((await read("data")).weakCommit, undefined);
    sql("create role app; alter role app set synchronous_commit = off");
    assertEquals((await read("data")).weakCommit, "off for a role or a database");
    sh("rm -r data/PG_VERSION data/postmaster.opts");
    assert(!await isServerAbsent(paramsOf("data")), "a server outlives its files");
    sh("kill -QUIT $(head -n 1 data/postmaster.pid)");
    await eventually(() => isServerAbsent(paramsOf("data")));
  } finally {
    sh(
      "for one in */postmaster.pid; do [ ! -e $one ] || pg_ctl -D ${one%/*} -m immediate stop || true; done",
    );
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test(
  "a release drops only the standby that it names",
  { ignore: Deno.uid() !== 0 },
  async () => {
    const home = await Deno.makeTempDir({ dir: "/tmp" });
    const file = `${home}/rep_mode.conf`;
    const params = { tmpdir: home, pgctl: `${home}/pg_ctl`, psql: "/bin/true", pgdba: "root" };
    await Deno.symlink("/bin/true", params.pgctl);
    try {
      for (const [awaited, left] of [['"n2"', ""], ['"n22"', '"n22"']]) {
        await Deno.writeTextFile(file, `synchronous_standby_names = '${awaited}'\n`);
        assertEquals(await releaseCommits(params, asNodeName("N2")), null);
        assertEquals(await Deno.readTextFile(file), `synchronous_standby_names = '${left}'\n`);
      }
    } finally {
      await Deno.remove(home, { recursive: true });
    }
  },
);
