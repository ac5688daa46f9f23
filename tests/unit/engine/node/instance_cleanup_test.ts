/**
 * Tests `hb cleanup` on a globally unique clone. The command takes the resource's name, but must
 * clear the failures that a node records separately for each instance.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import { Rig } from "./rig.ts";

Deno.test("if instances of a globally unique clone failed to stop, a cleanup of the cloned resource clears those failures", () => {
  const n1 = asNodeName("n1");
  const clone = '[[clone]]\nname = "workers"\nof = "worker"\nunique = true\nmax = 2\nnode_max = 2';
  const rig = Rig.settled({ nodes: 1, alone: ["worker"], more: [clone] });
  rig.host(n1).agentFaults.set("stop worker", "fails");
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  rig.run(3000);
  assertEquals(rig.runsOn(n1).length, 2);
  rig.host(n1).agentFaults.clear();
  rig.sendRequest(n1, { kind: "cleanup", resource: asResourceId("worker"), node: null });
  rig.run(3000);
  assertEquals(rig.runsOn(n1), []);
});
