/** Tests an order constraint between two groups when the dependent group fails to stop. */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { n1, ServiceRig } from "./service_rig.ts";

Deno.test("if a group fails to stop, the group that it depends on keeps running", () => {
  const rig = new ServiceRig({
    nodes: 3,
    groups: ["base: fs db prefer n1", "app: vip web prefer n1"],
    more: ['[[order]]\nfirst = "base"\nthen = "app"'],
  }).boot();
  rig.during(5000);
  rig.agent = (_, { action, resource }) =>
    action === "stop" && resource.id === "web"
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  assertEquals(rig.during(15_000), ["stop web n1"]);
  assertStringIncludes(rig.nagios(), "web still runs on n1 and depends on db");

  rig.agent = () => null;
  rig.sendRequest(n1, { kind: "cleanup", resource: null, node: null });
  assertEquals(
    rig.during(15_000).filter((action) => action.startsWith("stop")),
    ["stop web n1", "stop vip n1", "stop db n1", "stop fs n1"],
  );
  assertEquals([rig.runsOn(n1), rig.nodesRunning("web").length], [[], 1]);
});
