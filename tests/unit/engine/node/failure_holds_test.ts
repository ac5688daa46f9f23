/** Tests that `on_fail = "stop"` and `"block"` outlast a clean shutdown of the failed node. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { isolateNode } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

/** db fails on n1, which then shuts down and loses power. */
function failedAndGone(policy: string, more: readonly string[] = []): ServiceRig {
  const monitor = `operation = [{ name = "monitor", interval = "1s", on_fail = "${policy}" }]`;
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["service: db prefer n1"],
    resource: { db: ['agent = "ocf:heartbeat:Dummy"', monitor, ...more] },
  }).boot();
  rig.host(n1).running.clear();
  rig.during(3000);
  rig.sendInput(n1, { kind: "leave" });
  rig.during(3000);
  rig.crash(n1);
  return rig;
}

for (const policy of ["stop", "block"]) {
  Deno.test(`on_fail = "${policy}" outlasts a reboot, until hb cleanup`, () => {
    const rig = failedAndGone(policy);
    rig.kill(n2);
    rig.start(n2);
    rig.start(n1);
    rig.during(20_000);
    assertEquals(rig.nodesRunning("db"), []);
    rig.sendRequest(n2, { kind: "cleanup", resource: null, node: null });
    assertEquals(rig.during(2000), ["start db n1"]);
  });
}

Deno.test("failure_timeout ends the hold of a node that has left", () => {
  const rig = failedAndGone("stop", ['failure_timeout = "1m"']);
  assertEquals([rig.during(40_000), rig.during(MINUTE)], [[], ["start db n2"]]);
});

Deno.test("an ordinary failure holds nothing", () => {
  assertEquals(failedAndGone("restart").nodesRunning("db"), [n2]);
});

Deno.test("a failed node that shuts down in a partition does not stop its replacement later", () => {
  const monitor = 'operation = [{ name = "monitor", interval = "1s", on_fail = "stop" }]';
  const rig = new ServiceRig({
    nodes: 3,
    groups: ["service: db prefer n1"],
    resource: { db: ['agent = "ocf:heartbeat:Dummy"', monitor] },
  }).boot();
  rig.host(n1).running.clear();
  rig.during(3000);
  isolateNode(rig, n1);
  rig.during(8000);
  assertEquals(rig.nodesRunning("db"), [n2]);
  rig.sendInput(n1, { kind: "leave" });
  rig.during(5000);
  rig.crash(n1);
  rig.network.heal();
  rig.start(n1);
  assertEquals(rig.during(5000), []);
});

Deno.test("the hold of one of two unfenced nodes spares the peer that it cannot reach", () => {
  const monitor = 'operation = [{ name = "monitor", interval = "1s", on_fail = "stop" }]';
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["service: db prefer n1"],
    resource: { db: ['agent = "ocf:heartbeat:Dummy"', monitor] },
  }).boot();
  rig.host(n1).running.clear();
  rig.during(3000);
  isolateNode(rig, n1);
  rig.during(8000);
  assertEquals(rig.nodesRunning("db"), [n2]);
  rig.sendInput(n1, { kind: "leave" });
  rig.during(5000);
  rig.crash(n1);
  rig.network.heal();
  rig.start(n1);
  assertEquals(rig.during(5000), []);
});
