/** Tests when the daemon kills, abandons or delays an operation of a database's agent. */
import { assertEquals } from "@std/assert";
import type { RunAgent } from "../../../src/daemon/agent/run_agent.ts";
import { PgsqlFreeze } from "../../../src/daemon/databases/pgsql/pgsql_freeze.ts";
import { stopUnlessAbsent } from "../../../src/daemon/databases/pgsql/pgsql_stop.ts";
import { LocalRedis } from "../../../src/daemon/databases/redis/local_redis.ts";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { Instant, RedisReport, ResourceId } from "../../../src/model/mod.ts";
import { Pair, REDIS } from "../engine/node/database_pair.ts";
import { n1, n2 } from "../engine/node/service_rig.ts";

const exited = (status: number): RawAgentRunResult => ({
  kind: "exited",
  status,
  output: "",
  notes: [],
});

Deno.test("hb kills only a PostgreSQL that has failed, must stop and is frozen", async () => {
  for (
    const [action, hasFailed, step, kills] of [
      ["stop", true, 0, true],
      ["stop", true, 1, false],
      ["stop", false, 0, false],
      ["notify", true, 0, false],
    ] as const
  ) {
    const agent = Promise.withResolvers<RawAgentRunResult>();
    const tasks: string[] = [];
    const visit = (task: string) => {
      if (tasks.push(task) > 5) agent.resolve(exited(0));
      return Promise.resolve(`all:${step * tasks.length}`);
    };
    const clock = { now: () => 6000 * tasks.length as Instant, pause: 1 };
    await new PgsqlFreeze({
      visit,
      hasFailed: () => hasFailed,
      mayFence: () => false,
      warn: () => {},
    }, clock)
      .around(action, () => agent.promise);
    assertEquals(tasks.includes("KILL"), kills, `${action} ${hasFailed} ${step}`);
  }
});

Deno.test("a stop that fails or hangs counts only if no server process exists", async () => {
  const hang: RunAgent = (limits) =>
    new Promise((resolve) =>
      limits?.signal?.addEventListener(
        "abort",
        () => resolve({ kind: "timedOut", after: 1, output: "" }),
      )
    );
  const fail: RunAgent = () => Promise.resolve(exited(5));
  for (
    const [run, isAbsent, status] of [[hang, true, 0], [fail, true, 0], [fail, false, 5]] as const
  ) {
    let warnings = 0;
    const host = { isAbsent: () => Promise.resolve(isAbsent), warn: () => warnings++ };
    assertEquals([await stopUnlessAbsent(run, host, 2), warnings], [
      exited(status),
      Number(isAbsent),
    ]);
  }
});

/** Runs one operation on the Redis of n1. */
async function runRedis(
  pair: Pair,
  facts: RedisReport,
  operation: Partial<ResourceAgentOperation>,
) {
  const probe = {
    sample: () => Promise.resolve({ facts, pause: Infinity }),
    noteStart: () => ({}),
    hasIgnoredDump: false,
  };
  const warnings: string[] = [];
  const redis = new LocalRedis("db" as ResourceId, {
    config: () => pair.config,
    snapshot: () => pair.status().snapshot,
    instance: () => undefined,
    primary: () => undefined,
    params: () => ({}),
    isAgentFailing: () => false,
    onChange: () => {},
    warn: (text) => warnings.push(text.split(":")[0]!),
  }, probe);
  await redis.watch.refresh();
  await redis.around(operation as ResourceAgentOperation, () => Promise.resolve(exited(0)));
  redis.watch.close();
  return { warnings };
}

Deno.test("a Redis demotion awaits the replicas, except after a lost lease", async () => {
  const pair = new Pair(REDIS);
  const facts = { isPrimary: true, history: "a", position: 900, required: 900 };
  pair.tell(n2, { isPrimary: false, history: "a", position: 500 });
  pair.tell(n1, facts);
  for (const isLocal of [true, undefined] as const) {
    const { warnings } = await runRedis(pair, facts, { action: "demote", isLocal });
    assertEquals(warnings, isLocal ? [] : ["Replica behind"]);
  }
});
