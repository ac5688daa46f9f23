/** Tests that the probe places the files of a real Redis, also after they were replaced. */
import { assert, assertEquals } from "@std/assert";
import { execSync } from "node:child_process";
import { userInfo } from "node:os";
import { keepRedisFiles } from "../../../src/daemon/databases/redis/redis_files.ts";
import { RedisProbe } from "../../../src/daemon/databases/redis/redis_probe.ts";
import { statOrNull } from "../../../src/host/file/stat.ts";
import { compareCopies, includesCopy, lineageOf } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";

const SERVER = Deno.env.get("REDIS_SERVER") ?? "/usr/bin/redis-check-rdb";

for (const appendonly of ["no", "yes"]) {
  Deno.test(`restored, erased and flushed data compare correctly with appendonly ${appendonly}`, {
    ignore: statOrNull(SERVER) === null,
  }, async () => {
    const rundir = await Deno.makeTempDir();
    const params = { rundir, config: `${rundir}/redis.conf`, user: userInfo().username };
    const sh = (script: string) => execSync(script, { cwd: rundir, encoding: "utf8" });
    const cli = (words: string) => sh(`redis-cli -s redis.sock ${words} 2>&1 || true`);
    sh(`ln -s ${SERVER} redis-server; mkdir data
      printf 'dir "${rundir}/data"\r\nappendonly ${appendonly}' >'site data.conf'
      printf 'port 0\nunixsocket ${rundir}/redis.sock\nrepl-diskless-sync-delay 0\nappendfsync always
        include "${rundir}/site data.conf"\n' >redis.conf`);
    const newProbe = () => new RedisProbe({ primary: () => undefined, warn: console.log });
    const probe = newProbe();
    const sample = async () => (await probe.sample(params)).facts;
    const afterBoot = async () => (await newProbe().sample(params)).facts.stored!;
    let server: Deno.ChildProcess | undefined;
    const start = async () => {
      probe.noteStart();
      server = new Deno.Command(`${rundir}/redis-server`, { args: [params.config], stdout: "null" })
        .spawn();
      await eventually(() => /^\d/.test(cli("dbsize")));
      cli("slaveof 127.0.0.1 0");
      await sample();
    };
    const promote = async () => {
      cli("slaveof no one");
      await sample();
      cli("--rdb copy.rdb");
      await sample();
    };
    const save = () => eventually(() => cli("save").startsWith("OK"));
    const crash = async () => {
      await save();
      server?.kill("SIGKILL");
      await server?.status;
    };
    try {
      await start();
      await crash();
      assertEquals((await afterBoot()).kind, "empty", "a start creates no data");
      sh("rm -r data/*");

      await start();
      await promote();
      cli("set first 1");
      await save();
      await sample();
      if (appendonly === "yes") {
        cli(`publish news ${"x".repeat(1000)}`);
        cli(`set large ${"x".repeat(5000)}`);
        await sample();
        const { unlogged = 0 } =
          (await newProbe().sample({ ...params, socket_name: "none" })).facts;
        assert(unlogged > 1000 && unlogged < 1200, `the stamp has ${unlogged} unlogged bytes`);
      }
      sh("cp -a data backup");
      cli("set second 2");
      const position = Number(/master_repl_offset:(\d+)/.exec(cli("info"))?.[1]);
      await crash();
      const intact = await afterBoot();
      assertEquals(lineageOf(intact)[0]?.end, position, "writes after the last sample count");

      for (const _ of [1, 2]) {
        await start();
        await crash();
        assertEquals(await afterBoot(), intact, "a start without a promotion changes nothing");
      }

      await start();
      await promote();
      if (appendonly === "no") {
        cli("config set appendonly yes");
        await eventually(() => /aof_base_size:[1-9]/.test(cli("info persistence")));
        await sample();
        sh("echo appendonly yes >>redis.conf");
        await sample();
        assertEquals(compareCopies(await afterBoot(), intact), "ahead", "a new file is stamped");
        sh("sed -i '$d' redis.conf");
        cli("config set appendonly no");
      }
      cli("flushall");
      await crash();
      const flushed = await afterBoot();
      assertEquals(compareCopies(flushed, intact), "ahead");

      sh("cp data/hb-position.json stamp; rm -r data; cp -r backup data");
      assertEquals(compareCopies(await afterBoot(), intact), "behind", "the volume was restored");
      sh("cp stamp data/hb-position.json");
      assert(!includesCopy(await afterBoot(), intact), "only the data files were restored");
      const kept = await keepRedisFiles(params);
      assert(kept.ok);
      sh(`rm -rf data/append* data/dump.rdb; cmp backup/dump.rdb ${kept.value}/dump.rdb`);
      assertEquals((await afterBoot()).kind, "empty");
      sh("rm 'site data.conf'");
      assertEquals((await afterBoot()).kind, "unknown", "an unread file may name other data");
    } finally {
      await server?.[Symbol.asyncDispose]();
      await Deno.remove(rundir, { recursive: true });
    }
  });
}
