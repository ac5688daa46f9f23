/** A node that has left after a failed stop can be released by the command that hb names. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import { Rig } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

for (const nodes of [2, 3]) {
  Deno.test(`hb fence confirm releases a node that left after a failed stop (${nodes} nodes)`, async () => {
    const rig = Rig.settled({ nodes, groups: ["web: vip app prefer n1"] });
    rig.host(n1).agentFaults.set("stop app", "fails");
    rig.sendInput(n1, { kind: "leave" });
    rig.run(10_000);
    const status = await hb(rig, n2, "status");
    assertMatch(status, /Stop failed: app .* run: hb fence confirm n1/);
    assertMatch(status, /Resource blocked: web: n1 left .* run: hb fence confirm n1/);
    assertMatch(status, /Node n1: shut down, but resources may still run there/);
    assertNotMatch(status, /hb cleanup|cleanly/);
    assertMatch(await hb(rig, n2, "cleanup app"), /^\[0\].*run: hb fence confirm n1/s);
    rig.run(3000);
    assertEquals(rig.runsOn(n2), []);
    rig.host(n1).running.clear();
    assertMatch(await hb(rig, n2, "fence confirm n1 --yes"), /^\[0\]/);
    rig.run(3000);
    assertEquals(rig.runsOn(n2), ["vip", "app"]);
    assertNotMatch(await hb(rig, n2, "status"), /Stop failed|blocked|fence confirm/);
  });
}
