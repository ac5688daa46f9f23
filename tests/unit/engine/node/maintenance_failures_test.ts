/** Failures that hb finds during maintenance. `maintenance_repairs_test.ts` has more combinations. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asResourceId } from "../../../../src/model/mod.ts";
import {
  broken,
  CLUSTERS,
  failCount,
  interruptions,
  maintain,
  n1,
  n2,
  restart,
  sabotage,
  score,
} from "./maintenance_rig.ts";
import { Rig, WEB } from "./rig.ts";

for (const [title, cluster] of Object.entries(CLUSTERS)) {
  Deno.test(`${title} that was repaired during maintenance stays on its node`, () => {
    const { rig, repair } = broken(cluster, null, 1);
    repair();
    restart(rig, n1);
    maintain(rig, false, null);
    assertEquals([interruptions(rig), failCount(rig)], [[], 0]);
  });

  Deno.test(`${title} that is still broken after maintenance fails over`, () => {
    for (const scope of [null, n1]) {
      const { rig } = broken(cluster, scope, 1);
      maintain(rig, false, scope);
      assertEquals(rig.runsOn(n2).toSorted(), [cluster.id, "vip"]);
      assert(!rig.runsOn(n1).includes("vip"));
    }
  });

  Deno.test(`${title} ignores a standby that was repaired during maintenance`, () => {
    for (const status of [1, 5, 6]) {
      const { rig, repair } = broken(cluster, null, status, n2);
      repair();
      maintain(rig, false, null);
      assertEquals([interruptions(rig), failCount(rig)], [[], 0]);
    }
  });
}

function failStartInMaintenance(defaults: string[]) {
  const rig = Rig.settled({ nodes: 2, ...WEB, defaults: [...WEB.defaults!, ...defaults] });
  const host = rig.host(n1);
  const repair = sabotage(rig, n1, "start nginx", 1);
  host.duration = ({ action }) => action === "start" ? 3000 : 10;
  rig.sendRequest(n2, { kind: "restart", name: "nginx" });
  rig.run(1000);
  maintain(rig, true, null);
  assert(failCount(rig) > 0);
  rig.run(30_000);
  rig.steps.length = 0;
  return { rig, repair };
}

for (const defaults of [[], ['failure_timeout = "20s"']]) {
  const title = `a start that fails after maintenance began${defaults[0] ? ", and expires," : ""}`;

  Deno.test(`${title} does not move the repaired service`, () => {
    const { rig, repair } = failStartInMaintenance(defaults);
    assertEquals(failCount(rig) === 0, defaults.length > 0);
    repair();
    rig.host(n1).running.add(asResourceId("nginx"));
    maintain(rig, false, null);
    assertEquals([interruptions(rig), failCount(rig)], [[], 0]);
  });

  Deno.test(`${title} fails over after one more attempt without a repair`, () => {
    const { rig } = failStartInMaintenance(defaults);
    maintain(rig, false, null);
    assertEquals(interruptions(rig), ["stop nginx on n1", "stop vip on n1"]);
    assertEquals([rig.runsOn(n1), rig.runsOn(n2).toSorted()], [[], ["nginx", "vip"]]);
  });
}

const MIGRATING = {
  alone: ["vm"],
  defaults: WEB.defaults!,
  resource: { vm: ['agent = "ocf:heartbeat:Dummy"', "allow_migrate = true", 'prefer = ["n1"]'] },
};

for (
  const [action, id, where, shape, isWithdrawn] of [
    ["start", "nginx", n2, WEB, true],
    ["stop", "nginx", n1, WEB, false],
    ["demote", "db", n1, CLUSTERS["a primary"].shape, false],
    ["promote", "db", n2, CLUSTERS["a primary"].shape, false],
    ["migrate_to", "vm", n1, MIGRATING, false],
    ["migrate_from", "vm", n2, MIGRATING, false],
  ] as const
) {
  Deno.test(`the end of maintenance ${isWithdrawn ? "withdraws" : "keeps"} a failed ${action}`, () => {
    const rig = Rig.settled({ nodes: 2, ...shape });
    for (const name of rig.names) score(rig, name);
    rig.run(500);
    const repair = sabotage(rig, where, `${action} ${id}`, 1);
    let hasBegun = false;
    rig.host(where).duration = (operation) => {
      if (operation.action !== action || operation.resource.id !== id) return 10;
      hasBegun = true;
      return 1000;
    };
    rig.sendRequest(n2, { kind: "standby", node: n1, on: true });
    rig.until(() => hasBegun, 5000);
    const failures = () =>
      rig.reports(where).flatMap((one) => one.kind === "operation" && !one.good ? one.action : []);
    assertEquals(failures(), []);
    maintain(rig, true, null, n2, 2000);
    assertEquals(failures(), [action]);
    repair();
    maintain(rig, false, null, n2, 1000);
    const reasons = rig.reports(where).map((one) => one.kind === "failuresForgotten" && one.why);
    assertEquals(reasons.includes("maintenance"), isWithdrawn);
  });
}

Deno.test("a demotion that fails and expires during maintenance leaves one primary", () => {
  const defaults = [...WEB.defaults!, 'failure_timeout = "20s"'];
  const rig = Rig.settled({ nodes: 2, ...CLUSTERS["a primary"].shape, defaults });
  for (const name of rig.names) score(rig, name);
  rig.run(3000);
  sabotage(rig, n1, "demote db", 1);
  rig.host(n1).duration = ({ action }) => action === "demote" ? 3000 : 10;
  rig.sendRequest(n2, { kind: "standby", node: n1, on: true });
  rig.run(1000);
  maintain(rig, true, null);
  assert(failCount(rig) > 0);
  rig.run(30_000);
  assertEquals(failCount(rig), 0);
  rig.sendRequest(n2, { kind: "maintenance", on: false, node: null });
  const primaries = () => rig.names.filter((name) => rig.host(name).promoted.size > 0);
  assertEquals(primaries(), [n1]);
  for (let elapsed = 0; elapsed < 10_000; elapsed += 10) {
    rig.run(10);
    assert(primaries().length <= 1);
  }
  assertEquals(primaries(), [n2]);
});

Deno.test("a preferred node that is still broken after maintenance attracts nothing", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, cluster: ["auto_failback = true"] });
  rig.sendRequest(n2, { kind: "standby", node: n1, on: true });
  rig.run(3000);
  maintain(rig, true, null);
  sabotage(rig, n1, "probe nginx", 5);
  restart(rig, n1);
  rig.sendRequest(n2, { kind: "standby", node: n1, on: false });
  rig.run(60_000);
  rig.steps.length = 0;
  maintain(rig, false, null);
  assertEquals([interruptions(rig), rig.runsOn(n1)], [[], []]);
});
