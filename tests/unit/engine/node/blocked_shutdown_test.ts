/** A node's shutdown completes even if the DC cannot stop every resource. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName, asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { describeEvent } from "../../../../src/views/status/mod.ts";
import { Rig } from "./rig.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

const ON_N1 = ['agent = "ocf:heartbeat:Dummy"', 'prefer = ["n1"]'];

const order = (first: string, then: string, ...more: readonly string[]): string =>
  [`[[order]]\nfirst = "${first}"\nthen = "${then}"`, ...more].join("\n");

/** Shuts down hb on the node, and returns how long that took. */
function shutDown(rig: Rig, name: NodeName, timeout = 20_000): number {
  rig.sendInput(name, { kind: "leave" });
  const took = rig.until(() => !rig.daemons.has(name), timeout);
  assert(took !== null, `${name} still runs ${rig.runsOn(name).join(", ")}`);
  return took;
}

const logOf = (rig: Rig, name: NodeName): string =>
  rig.reports(name).map((event) => describeEvent(event).text).join("\n");

Deno.test("if a group member fails to stop at shutdown, hb leaves that member and all earlier members running", () => {
  for (const nodes of [2, 3]) {
    const rig = Rig.settled({ nodes, groups: ["web: vip app proxy prefer n1"] });
    rig.host(n1).agentFaults.set("stop app", "fails");
    assert(shutDown(rig, n1) < 1000);
    assertMatch(logOf(rig, n1), /failed stop: app may still be running.*keep running.*: vip\b/);
    assertEquals(rig.effects(n1, "exit").map(({ code }) => code), [1]);
    // Restart n2, so that it loses its record of the resources that n1 left running. It must still
    // not start those resources.
    rig.run(2000);
    rig.kill(n2);
    rig.start(n2);
    rig.run(40_000);
    assertEquals(rig.names.flatMap((name) => rig.runsOn(name)), ["vip", "app"]);
    assertEquals(rig.runsOn(n1), ["vip", "app"]);
  }
});

Deno.test("a shutdown leaves a resource running if the stop of its dependent resource fails", () => {
  const rig = Rig.settled({
    nodes: 2,
    alone: ["disk", "app", "cron"],
    resource: { disk: ON_N1, app: ON_N1, cron: ON_N1 },
    more: [order("disk", "app")],
  });
  rig.host(n1).agentFaults.set("stop app", "fails");
  shutDown(rig, n1);
  rig.run(3000);
  assertEquals([rig.runsOn(n1), rig.runsOn(n2)], [["disk", "app"], ["cron"]]);
});

Deno.test("at shutdown, a node waits for a dependent resource on another node to stop, even if that stop is slow", () => {
  const rig = Rig.settled({
    nodes: 2,
    groups: ["storage: disk prefer n1", "service: app prefer n2"],
    more: [order("storage", "service")],
  });
  rig.host(n2).duration = ({ action }) => action === "stop" ? 15_000 : 10;
  assert(shutDown(rig, n1) >= 15_000);
  assertEquals(rig.effects(n1, "report").filter(({ event }) => event.kind === "releasing"), []);
});

Deno.test("the last node stops all its resources at shutdown, even if order constraints prevent the DC from stopping them", () => {
  const rig = Rig.settled({
    nodes: 2,
    alone: ["db", "front", "spare"],
    resource: { spare: [...ON_N1, 'target_role = "stopped"'] },
    more: [
      '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true',
      '[[colocation]]\nresource = "front"\nwith = "dbs:promoted"',
      order("dbs:promote", "front:start", "symmetrical = false"),
      order("spare:start", "front:stop", "symmetrical = false"),
    ],
  });
  rig.sendRequest(n1, {
    kind: "attribute",
    node: n1,
    name: "master-db",
    value: "10",
    scope: "reboot",
  });
  rig.run(2000);
  assert(rig.host(n1).running.has(asResourceId("front")));
  shutDown(rig, n2);
  rig.run(1000);
  shutDown(rig, n1);
  assertEquals(rig.runsOn(n1), []);
  assertMatch(logOf(rig, n1), /Stopping resources: front, because hb is shutting down and the DC/);
  assertEquals(rig.effects(n1, "exit").map(({ code }) => code), [0]);
});

Deno.test("at shutdown, a node stops a failed resource even if on_fail = block keeps the DC from stopping it", () => {
  const blocks = 'operation = [{ name = "monitor", interval = "1s", on_fail = "block" }]';
  const rig = Rig.settled({ nodes: 2, alone: ["app"], resource: { app: [...ON_N1, blocks] } });
  rig.host(n1).running.delete(asResourceId("app"));
  rig.run(3000);
  assertEquals(rig.runsOn(n2), []);
  shutDown(rig, n1);
  assertMatch(logOf(rig, n1), /Stopping resources: app, because hb is shutting down/);
});
