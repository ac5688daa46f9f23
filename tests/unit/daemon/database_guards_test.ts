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

/** Runs one operation on the Redis of n1, whose agent exits with these statuses in turn. */
async function runRedis(
  pair: Pair,
  facts: RedisReport,
  operation: Partial<ResourceAgentOperation>,
  statuses = [0],
  later: (readonly [facts: RedisReport, rejections: number])[] = [],
) {
  let hasRun = false;
  const probe = {
    sample() {
      if (hasRun && later.length > 0) [facts, this.rejections] = later.shift()!;
      return Promise.resolve({ facts, pause: Infinity });
    },
    noteStart: () => ({}),
    hasIgnoredDump: false,
    rejections: 5,
  };
  const warnings: string[] = [];
  const redis = new LocalRedis("db" as ResourceId, {
    config: () => pair.config,
    snapshot: () => pair.status().snapshot,
    instance: () => undefined,
    primary: () => undefined,
    params: () => ({}),
    onChange: () => {},
    warn: (text) => warnings.push(text.split(":")[0]!),
  }, probe);
  await redis.watch.refresh();
  hasRun = true;
  const outcome = await redis.around(
    operation as ResourceAgentOperation,
    () => Promise.resolve(exited(statuses.shift()!)),
  );
  const isFull = operation.action === "monitor" && await redis.isFull();
  redis.watch.close();
  return { outcome, warnings, isFull };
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

Deno.test("a failed Redis monitor is repeated once, and only if the server answers", async () => {
  const pair = new Pair(REDIS);
  for (
    const [isPrimary, second, expected] of [[true, 8, 8], [true, 1, 1], [undefined, 8, 1]] as const
  ) {
    const { outcome } = await runRedis(pair, { isPrimary }, { action: "monitor" }, [1, second]);
    assertEquals(outcome, exited(expected));
  }
});

Deno.test("a Redis that was full during a failed monitor is excused, unless it has died", async () => {
  const pair = new Pair(REDIS);
  const [full, answers, dead] = [{ isFull: true }, { isPrimary: true }, {}];
  for (
    const [samples, ...expected] of [
      [[[full, 5], [full, 5]], true, []],
      [[[full, 5], [answers, 7]], true, ["Database full"]],
      [[[answers, 6], [answers, 7]], true, ["Database full"]],
      [[[answers, 5], [answers, 5]], false, []],
      [[[answers, 6], [dead, 6]], false, []],
    ] as const
  ) {
    const result = await runRedis(pair, answers, { action: "monitor" }, [1, 1], [...samples]);
    assertEquals<unknown>([result.isFull, result.warnings], expected, JSON.stringify(samples));
  }
});
