/** Every command that removes a running resource waits for its stop. */
import { assertEquals, assertMatch } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { engineOf, hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

function cluster(): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.host(n1).duration = ({ action }) => action === "stop" ? 5000 : 10;
  return rig;
}

for (
  const line of [
    "resource remove nginx",
    "tool pcs resource delete nginx",
    "tool crm -F configure delete nginx",
  ]
) {
  Deno.test(`hb ${line} returns only after the resource has stopped`, async () => {
    const rig = cluster();
    assertMatch(await hb(rig, n2, line), /^\[0\]/);
    assertEquals(rig.runsOn(n1), ["vip"]);
  });

  Deno.test(`hb ${line} exits with an error if the removed resource fails to stop`, async () => {
    const rig = cluster();
    rig.host(n1).agentFaults.set("stop nginx", "fails");
    assertMatch(await hb(rig, n2, line), /^\[1\].*Cannot stop removed resources: nginx on n1/s);
    rig.host(n1).running.clear();
    assertMatch(await hb(rig, n2, "cleanup"), /^\[0\]/);
    rig.run(1000);
    assertEquals(Object.keys(engineOf(rig, n1).clusterState(rig.now).nodes[0]?.resources ?? {}), [
      "vip",
    ]);
  });
}

Deno.test("hb resource remove fails if the resource has not stopped within --timeout", async () => {
  assertMatch(
    await hb(cluster(), n2, "resource remove nginx --timeout 2s"),
    /^\[1\].*have not stopped yet: nginx on n1/s,
  );
});

Deno.test("a removal during maintenance warns that the resource keeps running", async () => {
  const rig = cluster();
  await hb(rig, n2, "maintenance on");
  assertMatch(await hb(rig, n2, "resource remove nginx"), /^\[0\].*keep running: nginx on n1/s);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});
