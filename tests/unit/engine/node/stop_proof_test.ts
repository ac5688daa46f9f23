/** Without a fence device, the takeover of a resource that must run once waits for proof. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { assessFailoverReadiness } from "../../../../src/engine/failover/assess.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const vip = (host: number) => ['agent = "hb:vip"', `params = { address = "192.0.2.${host}" }`];
const [DATABASE, SITE] = [["db-vip", "db"], ["web-vip", "nginx"]];

const PAIR: ClusterShape = {
  nodes: 2,
  groups: ["main: db-vip db prefer n1", "web: web-vip nginx prefer n1"],
  resource: { "db-vip": vip(1), "web-vip": vip(2), nginx: ['agent = "lsb:nginx"'] },
  defaults: ['monitor = "1s"'],
  needsProof: true,
};
const WITNESS: ClusterShape = { ...PAIR, nodes: 3, node: { n3: ["witness = true"] } };
const WATCHDOG: ClusterShape = { ...WITNESS, more: ['[watchdog]\ntimeout = "1s"'] };

const runs = (rig: Rig, node: NodeName) => rig.runsOn(node).toSorted();
const both = [...DATABASE, ...SITE].toSorted();
const statusOn = (rig: Rig, node: NodeName) =>
  rig.daemons.get(node)!.node.snapshot(rig.host(node).clock.at(rig.now));

function predictions(rig: Rig, node: NodeName) {
  const input = rig.daemons.get(node)!.node.failoverInput(rig.host(node).clock.at(rig.now));
  const stages = assessFailoverReadiness(input);
  for (let next = stages.next();; next = stages.next()) if (next.done) return next.value.units;
}

function leave(rig: Rig, node: NodeName) {
  rig.sendInput(node, { kind: "leave" });
  rig.run(3000);
}

for (const [name, shape] of Object.entries({ "two nodes": PAIR, "a witness": WITNESS })) {
  Deno.test(`with ${name}, a site fails over, and a database waits with its address for a confirmation`, () => {
    const rig = Rig.settled(shape);
    rig.crash(N1);
    rig.run(30_000);
    assertEquals(runs(rig, N2), SITE.toSorted());
    const { blocked, unsureOf } = statusOn(rig, N2).units[0]!;
    assertMatch(blocked ?? "", /n1 is unreachable and may still run db/);
    assertEquals(unsureOf, N1);
    assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
    rig.run(1000);
    assertEquals(runs(rig, N2), both);
  });

  Deno.test(`with ${name}, a clean shutdown is proof, also for a restarted daemon`, () => {
    const rig = Rig.settled(shape);
    leave(rig, N1);
    assertEquals(runs(rig, N2), both);
    leave(rig, N2);
    rig.start(N2);
    rig.run(10_000);
    assertEquals(runs(rig, N2), both);
  });

  Deno.test(`with ${name}, the database restarts in place while the standby is lost`, () => {
    const rig = Rig.settled(shape);
    rig.crash(N2);
    rig.run(5000);
    rig.kill(N1);
    rig.start(N1);
    rig.run(10_000);
    assertEquals(rig.reports(N1).filter(({ kind }) => kind === "releasing"), []);
    rig.host(N1).running.delete(asResourceId("db"));
    rig.run(5000);
    assertEquals(runs(rig, N1), both);
  });

  Deno.test(`with ${name}, every node predicts that only the database cannot fail over`, () => {
    const rig = Rig.settled(shape);
    for (const node of rig.names) {
      const [main, web] = predictions(rig, node);
      assertEquals([main?.state, main?.needsConfirmation, web?.to], ["impossible", true, N2]);
      assertMatch(main!.obstacles[0]!.reason, /^db must run once/);
    }
  });
}

Deno.test("a node that boots alone starts only what may overlap", () => {
  const rig = new Rig(clusterConfig(PAIR));
  rig.start(N2);
  rig.run(30_000);
  assertEquals(runs(rig, N2), SITE.toSorted());
  rig.start(N1);
  rig.run(3000);
  assertEquals(runs(rig, N1), DATABASE.toSorted());
});

Deno.test("a reboot voids the record of the peer's shutdown", () => {
  const rig = Rig.settled(PAIR);
  leave(rig, N2);
  const notice = statusOn(rig, N1).conditions?.find(({ code }) =>
    code === "peer_needed_after_reboot"
  );
  assertMatch(notice?.text ?? "", /no resource that must run once until n2 returns/);
  rig.crash(N1);
  rig.start(N1);
  rig.run(30_000);
  assertEquals(runs(rig, N1), SITE.toSorted());
});

Deno.test("the opt-out takes over after deadtime", () => {
  const rig = Rig.settled({ ...PAIR, more: ["[fencing]\nenabled = false"] });
  assertEquals(predictions(rig, N2).map(({ to }) => to), [N2, N2]);
  rig.crash(N1);
  rig.run(3000);
  assertEquals(runs(rig, N2), both);
});

Deno.test("with a witness, the database waits until the watchdog must have reset its node", () => {
  const rig = Rig.settled(WATCHDOG);
  for (const node of rig.names) assertEquals(predictions(rig, node).map(({ to }) => to), [N2, N2]);
  rig.crashPermanently(N1);
  rig.run(4000);
  assertEquals(runs(rig, N2), SITE.toSorted());
  rig.run(2000);
  assertEquals(runs(rig, N2), both);
  for (const node of [N2, N3]) assertEquals(statusOn(rig, node).nodes[0]?.mayRun, undefined);
});

Deno.test("a watchdog that is not armed proves nothing, and the prediction shows that", () => {
  const rig = Rig.settled(WATCHDOG);
  rig.sendInput(N1, { kind: "watchdog", state: { armed: false, timeout: 1000, problem: "gone" } });
  rig.run(500);
  assertMatch(predictions(rig, N2)[0]!.obstacles[0]!.remedy, /watchdog of n1/);
  rig.crash(N1);
  rig.run(30_000);
  assertEquals(runs(rig, N2), SITE.toSorted());
});

Deno.test("on a one-way link, the active node keeps the database, and gives up the site", () => {
  const rig = Rig.settled(PAIR);
  const repair = rig.network.cut(N1, N2);
  rig.run(20_000);
  assertEquals([runs(rig, N1), runs(rig, N2)], [DATABASE.toSorted(), SITE.toSorted()]);
  repair();
  rig.run(5000);
  assertEquals(runs(rig, N1), DATABASE.toSorted());
  assert(
    !rig.effects(N1, "runAgent").some(({ operation: { action, resource } }) =>
      action === "stop" && resource.id === "db"
    ),
  );
});

Deno.test("on a one-way link, the database stops if the peer's file accepts a timeout", () => {
  const rig = Rig.settled(PAIR);
  rig.reload(N2, clusterConfig({ ...PAIR, more: ["[fencing]\nenabled = false"] }));
  rig.network.cut(N1, N2);
  rig.run(10_000);
  assertEquals([runs(rig, N1), runs(rig, N2)], [[], both]);
});
