/** Tests when `hb restart` may stop a database server. */
import { assertEquals, assertMatch } from "@std/assert";
import { restartOrder } from "../../../../src/engine/node/replicas/restart_order.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { automaticDuties, Pair, pairWith, PRIMARY, REDIS, STANDBY } from "./database_pair.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const set = (pair: Pair, node: NodeName, name: string, value: string | null): void => {
  pair.sendRequest(node, { kind: "attribute", node, scope: "reboot", name, value });
  pair.during(200);
};

/** The reason with which the primary's node ends the restart. */
const cancellation = (pair: Pair): string =>
  pair.status().snapshot.duties?.flatMap((one) =>
    one.node === n1 && one.kind === "cancel" ? one.reason : []
  ).join() ?? "";

async function beginRestart(pair: Pair): Promise<Pair> {
  await hb(pair, n1, "restart data --no-wait");
  pair.during(500);
  set(pair, n2, "restart-db", "running");
  return pair;
}

function failAgent(rig: ServiceRig, on: NodeName, agentProblem: string): void {
  rig.agent = (node, { action, resource }) =>
    node === on && action === "monitor" && resource.id === "db"
      ? {
        kind: "exited",
        status: rig.host(node).promoted.size > 0 ? 8 : 0,
        output: "",
        notes: [],
        agentProblem,
      }
      : null;
  rig.during(15_000);
}

Deno.test("the order of a restart keeps each standby's limits at or above its primary's", () => {
  const server = (node: NodeName, nextLimits: Record<string, number>) => (
    { node, isDue: true, limits: { a: 5, b: 5 }, nextLimits }
  );
  for (
    const [primary, standby, expected] of [
      [{}, {}, "n2,n1"],
      [{ a: 6 }, { a: 6 }, "n2,n1"],
      [{}, { a: 6 }, "n2,n1"],
      [{ a: 4 }, { a: 4 }, "n1,n2"],
      [{ a: 4 }, {}, "n2,n1"],
      [{ a: 6 }, {}, "a would be 6 on n1"],
      [{}, { a: 4 }, "a would be 5 on n1"],
      [{ a: 6, b: 4 }, { a: 6, b: 4 }, "its files raise one limit"],
    ] as const
  ) {
    const order = restartOrder(server(n1, primary), [server(n2, standby)]);
    assertMatch(order.ok ? order.value.join() : order.problem, new RegExp(`^${expected}`));
  }
});

Deno.test("hb restart gives the servers turns, and runs no operation of the agent", async () => {
  const pair = pairWith();
  const duties = (): string => [n1, n2].map((node) => automaticDuties(pair, node)).join();
  await hb(pair, n1, "restart data --no-wait");
  assertEquals([pair.during(1000), duties()], [[], ",restart"]);
  set(pair, n2, "restart-db", null);
  assertEquals(duties(), "restart,");
  set(pair, n1, "restart-db", "running");
  assertEquals(automaticDuties(pair, n2), ["reconnect"]);
  set(pair, n1, "restart-db", "due");
  await hb(pair, n1, "maintenance on");
  assertEquals(duties(), "cancel,");
});

Deno.test("the agent restarts a server that does not answer, unless that would lower a limit", async () => {
  const hung = pairWith({}, { limits: undefined });
  await hb(hung, n1, "restart data");
  assertEquals(
    hung.status().snapshot.units[0]?.resources[0]?.on.map(({ history }) =>
      history.some(({ action }) => action === "stop")
    ),
    [true, true],
  );
  const lowered = pairWith({ lowered: ["max_connections"] }, { limits: undefined });
  assertMatch(await hb(lowered, n1, "restart data"), /^\[1\].*files lower max_connections/s);
});

Deno.test("the primary's turn comes once its restarted standby is synchronous again", async () => {
  const pair = await beginRestart(pairWith());
  pair.mark("DISCONNECT");
  pair.tell(n1, { ...PRIMARY, synchronized: [] });
  // The standby's own restart does not count as waiting.
  pair.during(60_000);
  set(pair, n2, "restart-db", null);
  assertEquals(pair.duties, []);
  for (const mark of ["STREAMING|ASYNC", "STREAMING|SYNC"]) {
    pair.mark(mark);
    assertEquals(pair.duties, [], mark);
  }
  pair.tell(n1, PRIMARY);
  assertEquals(pair.duties, ["restart"]);
});

Deno.test("the restart ends if the standby stays outdated or has no link", async () => {
  for (const facts of [{ isLinked: false }, { recoveryTarget: "recovery_target_time" }]) {
    const pair = await beginRestart(pairWith());
    pair.tell(n2, { ...STANDBY, ...facts });
    set(pair, n2, "restart-db", null);
    pair.during(40_000);
    assertEquals(pair.duties, []);
    pair.during(6000);
    assertMatch(cancellation(pair), /no standby could be promoted/);
  }
});

Deno.test("the primary's turn waits for a monitor, which may have missed the standby", async () => {
  const pair = await beginRestart(pairWith());
  set(pair, n2, "restart-db", null);
  let duringMonitor: readonly string[] | undefined;
  pair.agent = (node, { action }) => {
    if (node === n1 && action === "monitor") duringMonitor = pair.duties;
    return null;
  };
  pair.during(15_000);
  assertEquals([duringMonitor, pair.duties], [[], ["restart"]]);
});

Deno.test("a primary whose standby is lost during the restart keeps running", async () => {
  for (const request of ["running", null]) {
    const pair = await beginRestart(pairWith());
    pair.tell(n2, { ...STANDBY, isLinked: false });
    set(pair, n2, "restart-db", request);
    pair.crash(n2);
    pair.during(10_000);
    assertMatch(cancellation(pair), /has changed/);
  }
});

Deno.test("a lone primary restarts, also after an earlier restart with a standby", async () => {
  const pair = await beginRestart(pairWith());
  for (const node of [n2, n1]) set(pair, node, "restart-db", null);
  await hb(pair, n1, "standby n2");
  await hb(pair, n1, "restart data --no-wait");
  assertEquals([pair.during(500), pair.duties], [[], ["restart"]]);
});

Deno.test("an asynchronous primary restarts once its agent has seen the standby again", async () => {
  const pair = new Pair(['agent = "ocf:heartbeat:pgsql"', 'params = { rep_mode = "async" }']);
  pair.tell(n1, { ...PRIMARY, synchronized: [] });
  pair.tell(n2, STANDBY);
  pair.during(12_000);
  await beginRestart(pair);
  pair.mark("DISCONNECT");
  set(pair, n2, "restart-db", null);
  assertEquals(pair.duties, []);
  pair.mark("STREAMING|ASYNC");
  assertEquals(pair.duties, ["restart"]);
});

Deno.test("hb restart stops no server of a clone if an agent could not start one", async () => {
  for (const node of [n1, n2]) {
    for (const pair of [pairWith(), pairWith({}, { limits: undefined }), new Pair(REDIS)]) {
      failAgent(pair, node, "no password");
      for (const name of ["data", "db"]) {
        const refusal = new RegExp(
          `^\\[1\\].*could not start db on ${node} again: no password`,
          "s",
        );
        assertMatch(await hb(pair, n1, `restart ${name}`), refusal);
      }
      assertEquals([pair.during(2000), pair.duties, pair.primaries], [[], [], [n1]]);
    }
  }
});

Deno.test("an agent that fails during the restart ends it", async () => {
  const pair = await beginRestart(pairWith());
  failAgent(pair, n1, "no password");
  set(pair, n2, "restart-db", null);
  assertMatch(cancellation(pair), /could not start db on n1 again: no password/);
});

Deno.test("the refusal covers what a server depends on, but no server that a restart may cure", async () => {
  const needed = ["store", "disk", "db", "base"];
  for (
    const [problem, isRefused] of [
      ["no password", true],
      ["it has no free connection slot", false],
      ["it has timed out", false],
      [
        "WRONGPASS. Set requirepass, or change the passwords in every node's file and run hb restart",
        false,
      ],
    ] as const
  ) {
    const rig = new ServiceRig({
      nodes: 2,
      groups: ["store: disk db app prefer n1"],
      alone: ["base", "other"],
      resource: { db: REDIS },
      more: ['[[order]]\nfirst = "base"\nthen = "store"'],
    }).boot();
    failAgent(rig, n1, problem);
    const [failed, stopped]: [string[], string[]] = [[], []];
    for (const name of ["app", "other", ...needed]) {
      if (/could not start db/.test(await hb(rig, n1, `restart ${name}`))) failed.push(name);
      if (rig.actions.includes("stop db n1")) stopped.push(name);
      rig.during(15_000);
    }
    assertEquals([failed, stopped], isRefused ? [needed, []] : [[], needed], problem);
  }
});
