/** Tests when the daemon kills, abandons or delays an operation of a database's agent. */
import { assertEquals } from "@std/assert";
import type { RunAgent } from "../../../src/daemon/agent/run_agent.ts";
import type { LocalHost } from "../../../src/daemon/databases/local_database.ts";
import { LocalPgsql } from "../../../src/daemon/databases/pgsql/local_pgsql.ts";
import { PgsqlFreeze } from "../../../src/daemon/databases/pgsql/pgsql_freeze.ts";
import { stopUnlessAbsent } from "../../../src/daemon/databases/pgsql/pgsql_stop.ts";
import { LocalRedis } from "../../../src/daemon/databases/redis/local_redis.ts";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { AgentAction, Instant, RedisReport, ResourceId } from "../../../src/model/mod.ts";
import { databaseInstancesOf } from "../../../src/views/status/mod.ts";
import { Pair, PGSQL, REDIS } from "../engine/node/database_pair.ts";
import { n1, n2 } from "../engine/node/service_rig.ts";

const exited = (status: number): RawAgentRunResult => ({
  kind: "exited",
  status,
  output: "",
  notes: [],
});

const ID = "db" as ResourceId;
/** No server has these files. */
const PARAMS = { pgdata: "/nonexistent", pgctl: "/nonexistent/pg_ctl", socketdir: "/nonexistent" };

const hostOf = (pair: Pair): LocalHost => ({
  config: () => pair.config,
  snapshot: () => pair.status().snapshot,
  instance: () => undefined,
  primary: () => undefined,
  params: () => PARAMS,
  agentEnv: () => ({}),
  isAgentFailing: () => false,
  onChange: () => {},
  warn: () => {},
});

const operationOf = (action: AgentAction): ResourceAgentOperation =>
  ({ action, meta: {}, resource: { id: ID, params: PARAMS } }) as unknown as ResourceAgentOperation;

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
    const host = {
      isAbsent: () => Promise.resolve(isAbsent),
      shutDown: () => Promise.resolve(),
      warn: () => warnings++,
    };
    assertEquals(
      [await stopUnlessAbsent(run, host, 2), warnings],
      [exited(status), Number(isAbsent)],
    );
  }

  let isAbsent = false;
  const host = {
    isAbsent: () => Promise.resolve(isAbsent),
    shutDown: () => Promise.resolve(isAbsent = true),
    warn: () => {},
  };
  assertEquals(await stopUnlessAbsent(hang, host, 2), exited(0), "hb shuts the server down");
});

/** Runs one operation on the Redis of n1. */
async function runRedis(
  pair: Pair,
  facts: RedisReport,
  operation: Partial<ResourceAgentOperation>,
  host: Partial<LocalHost> = {},
) {
  const probe = {
    sample: () => Promise.resolve({ facts, pause: Infinity }),
    noteStart: () => ({}),
    hasIgnoredDump: false,
  };
  const warnings: string[] = [];
  const redis = new LocalRedis(ID, {
    ...hostOf(pair),
    ...host,
    warn: (text) => warnings.push(text.split(":")[0]!),
  }, probe);
  await redis.watch.refresh();
  let hasRun = false;
  const outcome = await redis.around(operation as ResourceAgentOperation, () => {
    hasRun = true;
    return Promise.resolve(exited(0));
  });
  redis.watch.close();
  return { warnings, hasRun, status: outcome.kind === "exited" ? outcome.status : null };
}

Deno.test("the demotion of a second Redis primary fails before the agent replaces its data", async () => {
  for (
    const [isSecond, keys, expected] of [
      [true, "", [false, 1]],
      [true, "promote_outdated = true", [true, 0]],
      [false, "", [true, 0]],
    ] as const
  ) {
    const pair = new Pair(REDIS, 2, keys);
    const facts = { isPrimary: true };
    for (const node of [n1, n2]) pair.tell(node, facts);
    const snapshot = structuredClone(pair.status().snapshot);
    Object.assign(snapshot.units[0]!.resources[0]!.on[1]!, { promoted: isSecond });
    const instance = () => databaseInstancesOf(snapshot)[0];
    const host = { snapshot: () => snapshot, instance };
    const { hasRun, status } = await runRedis(pair, facts, { action: "demote" }, host);
    assertEquals([hasRun, status], [...expected]);
  }
});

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

/** Each operation starts a sample, whose child process must not outlive the test. */
async function close({ watch }: LocalPgsql): Promise<void> {
  await watch.refresh();
  watch.close();
}

Deno.test("a stop or a demotion aborts a restart in place, and every operation waits for it", async () => {
  for (const action of ["stop", "demote", "monitor", "notify"] as const) {
    const [begun, ended] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<null>()];
    const pgsql = new LocalPgsql(
      ID,
      hostOf(new Pair(PGSQL)),
      (_, exclusively) =>
        exclusively((signal) => {
          begun.resolve(signal);
          return ended.promise;
        }),
    );
    const restart = pgsql.restart();
    const signal = await begun.promise;
    const steps: string[] = [];
    const outcome = pgsql.around(operationOf(action), () => {
      steps.push("agent");
      return Promise.resolve(exited(0));
    });
    await pgsql.watch.refresh();
    steps.push("restart");
    ended.resolve(null);
    await Promise.all([restart, outcome]);
    await close(pgsql);
    assertEquals(signal.aborted, action === "stop" || action === "demote", action);
    assertEquals(steps, ["restart", "agent"], action);
  }
});

Deno.test("a restart that a stop has overtaken during its checkpoint does not begin", async () => {
  const checkpoint = Promise.withResolvers<void>();
  const pgsql = new LocalPgsql(ID, hostOf(new Pair(PGSQL)), async (_, exclusively) => {
    await checkpoint.promise;
    return await exclusively(() => Promise.resolve("begun"));
  });
  const restart = pgsql.restart();
  await pgsql.around(operationOf("stop"), () => Promise.resolve(exited(0)));
  checkpoint.resolve();
  const problem = await restart;
  await close(pgsql);
  assertEquals(problem, "hb must stop it");
});
