/** Tests the verdict on a standby that runs beside its primary, and the duties that follow. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { restartOrder } from "../../../../src/engine/node/replicas/restart_order.ts";
import type { DatabaseReport, NodeName } from "../../../../src/model/mod.ts";
import { copy } from "../../../support/data_copies.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { automaticDuties, live, type Pair, synchronousPair } from "./database_pair.ts";
import { n1, n2 } from "./service_rig.ts";

const limits = { max_connections: 100 };
const PRIMARY = { ...live("a50 b90"), isPrimary: true, synchronized: ["n2"], startedAt: 5, limits };
const STANDBY = { ...live("a50 b90"), isPrimary: false, isLinked: true, startedAt: 7, limits };

function pairWith(standby: DatabaseReport = {}, primary: DatabaseReport = {}): Pair {
  const pair = synchronousPair();
  pair.host(n1).scoreAfter = ({ action }) => action === "demote" ? "-INFINITY" : null;
  pair.tell(n1, { ...PRIMARY, ...primary });
  pair.tell(n2, { ...STANDBY, ...standby });
  pair.during(2000);
  return pair;
}

const set = (pair: Pair, node: NodeName, name: string, value: string | null): void => {
  pair.sendRequest(node, { kind: "attribute", node, scope: "reboot", name, value });
  pair.during(200);
};

for (
  const [name, facts, refusal, takesOver] of [
    ["lags", live("a50 b60"), null, true],
    ["has yet to follow the timeline", live("a40"), null, true],
    ["is paused by hand", { isPaused: true, isBroken: true }, null, true],
    ["delays its replay", { isDelayed: true, isBroken: true }, null, true],
    ["has stalled", { isBroken: true }, /does not follow the primary/, true],
    ["has a lower limit", { limits: { max_connections: 99 } }, /max_connections is below/, true],
    ["has a recovery target", { recoveryTarget: "recovery_target_time" }, /RESET recovery_/, false],
    ["has diverged", live("a70 c90"), /hb rejoin data --base-backup/, false],
  ] as const
) {
  Deno.test(`the switchover and the failover to a standby that ${name}`, async () => {
    for (const command of ["move data", "standby n1"]) {
      const pair = pairWith(facts);
      const output = await hb(pair, n1, command);
      assertEquals(pair.primaries, [refusal ? n1 : n2], output);
      if (refusal === null) continue;
      assertMatch(output, refusal);
      assertNotMatch(output, /Waiting/);
      assertMatch(pair.nagios(), refusal);
    }
    const pair = pairWith(facts);
    pair.lockPrimary();
    pair.tell(n1, { copy: PRIMARY.copy, startedAt: 5 });
    pair.killPrimary();
    assertEquals(pair.primaries, takesOver ? [n2] : []);
  });
}

Deno.test("a standby whose agent fails keeps running, warns, and gets no switchover", async () => {
  const pair = pairWith();
  pair.agent = (node, { action }) =>
    node === n2 && action === "monitor"
      ? { kind: "exited", status: 0, output: "", notes: [], agentProblem: "no password" }
      : null;
  assertEquals(pair.during(15_000), []);
  assertMatch(pair.nagios(), /Database agent failing: db on n2 .*: no password/);
  assertMatch(await hb(pair, n1, "move data"), /^\[1\].*its agent fails/s);
  pair.agent = () => null;
  pair.during(15_000);
  assertNotMatch(pair.nagios(), /agent/);
});

Deno.test("a switchover that discards received WAL ends the proof for a rewind", async () => {
  for (const [promoted, isProven] of [["a50 b90 c95", true], ["a50 b70 c95", false]] as const) {
    const pair = pairWith();
    pair.lockPrimary();
    await hb(pair, n1, "standby n1");
    pair.tell(n2, { ...live(promoted), isPrimary: true, startedAt: 7 });
    pair.tell(n1, { copy: PRIMARY.copy, startedAt: 5 });
    assertEquals(pair.status(n1).snapshot.verifiedReplicas !== undefined, isProven, promoted);
  }
});

Deno.test("a standby is elected early only if it has the data of every node", async () => {
  for (
    const [former, duties] of [
      [{ copy: PRIMARY.copy }, ["elect"]],
      [{ copy: copy("a50 b95") }, []],
      [{ copy: copy("unknown") }, []],
      [{ problem: "an older release" }, []],
    ] as const
  ) {
    const pair = pairWith();
    pair.host(n2).scoreAfter = ({ action }) => action === "start" ? "-INFINITY" : null;
    await hb(pair, n1, "stop data");
    pair.lockPrimary();
    pair.tell(n1, former);
    await hb(pair, n1, "start data --no-wait");
    pair.during(2000);
    assertEquals(automaticDuties(pair, n2), [...duties], JSON.stringify(former));
  }
});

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
