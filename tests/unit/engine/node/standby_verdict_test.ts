/** Tests the verdict on a standby that runs beside its primary, and the duties that follow. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { copy } from "../../../support/data_copies.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { automaticDuties, live, pairWith, PRIMARY } from "./database_pair.ts";
import { n1, n2 } from "./service_rig.ts";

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
