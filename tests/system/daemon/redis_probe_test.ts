/** Tests the probe against a real Redis and the dumps that it writes. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { userInfo } from "node:os";
import { RedisProbe } from "../../../src/daemon/databases/redis/redis_probe.ts";
import { RedisServer } from "../../../src/daemon/databases/redis/redis_server.ts";
import { statOrNull } from "../../../src/host/file/stat.ts";
import { eventually } from "../../support/eventually.ts";

/** Debian's redis-server is a link to this program. The variable selects another version. */
const SERVER = Deno.env.get("REDIS_SERVER") ?? "/usr/bin/redis-check-rdb";

Deno.test("the probe reads a dump's position, also of a stopped or restarted Redis", {
  ignore: statOrNull(SERVER) === null,
}, async () => {
  const rundir = await Deno.makeTempDir();
  const params = { rundir, config: `${rundir}/redis.conf`, user: userInfo().username };
  await Deno.symlink(SERVER, `${rundir}/redis-server`);
  await Deno.writeTextFile(
    params.config,
    `port 0\ndir "${rundir}"\nunixsocket redis.sock\nrequirepass 'a b'\nrepl-diskless-sync-delay 0\n`,
  );
  const facts = async () =>
    (await new RedisProbe({ primary: () => undefined, warn: console.log }).sample(params)).facts;
  const cli = (...args: string[]) =>
    new Deno.Command("redis-cli", { args: ["-s", "redis.sock", "-a", "a b", ...args], cwd: rundir })
      .output();
  assertEquals((await facts()).saved, 0);
  const start = () =>
    new Deno.Command(`${rundir}/redis-server`, { args: [params.config], stdout: "null" }).spawn();
  const demote = () => cli("slaveof", "127.0.0.1", "0");
  let server = start();
  let position = 0;
  try {
    await eventually(async () => (await facts()).isPrimary === true);
    // Redis counts from the first request of a replica.
    await cli("--rdb", "copy.rdb");
    for (const length of [1, 1000, 100_000]) {
      await cli("set", "key", "x".repeat(length));
      await eventually(async () => (await cli("-e", "save")).success);
      position = (await facts()).position ?? 0;
      assert(position > length);
      await cli("set", "key", "unsaved");
      assertEquals((await facts()).saved, position);
    }
    await demote();
    const demoted = await facts();
    assert(demoted.isPrimary === false && !demoted.isRestored);
    server.kill("SIGKILL");
    await server.status;
    assertEquals((await facts()).saved, position);
    server = start();
    await eventually(async () => (await cli("-e", "dbsize")).success);
    await demote();
    const { isRestored, saved } = await facts();
    assertEquals([isRestored, saved], [true, position]);

    const probe = new RedisProbe({ primary: () => undefined, warn: console.log });
    using session = await Deno.connect({ transport: "unix", path: `${rundir}/redis.sock` });
    for (const limit of [1, 100]) {
      await session.write(
        new TextEncoder().encode(`AUTH "a b"\r\nCONFIG SET maxclients ${limit}\r\n`),
      );
      await eventually(async () => {
        const { facts } = await probe.sample(params);
        return limit === 1 ? facts.isFull === true : facts.isPrimary === false;
      });
      assertEquals((await new RedisServer(params).ask())?.refusal, limit === 1 ? "full" : null);
    }

    await cli("config", "set", "lua-time-limit", "1");
    const script = cli("eval", "while true do end", "0");
    await eventually(async () => await new RedisServer(params).ask() === null);
    const busy = await new RedisServer(params).find();
    await cli("script", "kill");
    await script;
    assertEquals(busy, { isPrimary: undefined }, "a busy server has not stopped");

    for (const [password, isCurable] of [["next", true], ["'next'", false]] as const) {
      const config = `${rundir}/edited.conf`;
      await Deno.writeTextFile(config, `requirepass ${password}\n`);
      const { remedy } = await new RedisServer({ ...params, config }).ask() ?? {};
      assertEquals(remedy?.endsWith("hb restart"), isCurable, password);
    }

    if (Deno.uid() !== 0) return;
    await Deno.chown(`${rundir}/redis.sock`, 65534, null);
    assertMatch(
      (await new RedisProbe({ primary: () => undefined, warn: console.log }).sample(params))
        .failure ?? "",
      /belongs to another user/,
    );
  } finally {
    await server[Symbol.asyncDispose]();
    await Deno.remove(rundir, { recursive: true });
  }
});
