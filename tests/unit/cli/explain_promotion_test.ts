/** `hb explain` distinguishes a missing promotion score from a low one. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import { Rig } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

Deno.test("hb explain names the nodes that have no promotion score", async () => {
  const more = ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'];
  const rig = Rig.settled({ nodes: 3, alone: ["db"], more });
  for (const [name, value] of [["n1", "9000"], ["n2", "1"], ["n3", null]] as const) {
    const node = asNodeName(name);
    rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
    rig.run(500);
  }
  const output = await hb(rig, asNodeName("n1"), "explain dbs");
  assertEquals(output.match(/(?<=no promotion score has been set on )\w+/g), ["n3"]);
  assertStringIncludes(output, "is not chosen for promotion");
});
