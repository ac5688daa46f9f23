/**
 * Tests attribute dampening (`attrd_updater --delay`): the scheduler receives a changed attribute
 * only after the delay.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName, type Millis, type NodeName } from "../../../../src/model/mod.ts";
import { Rig } from "./rig.ts";

const [N1, N2, N3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")] as const;
const DELAY: Millis = 5000;

function set(rig: Rig, node: NodeName, value: string | null, delay?: Millis, via = node): void {
  const attribute = { node, name: "pingd", value, delay };
  assertEquals(rig.sendRequest(via, { kind: "attribute", scope: "reboot", ...attribute }), null);
  rig.run(50);
}

/** Returns the attribute `pingd` of n1, n2 and n3, as the scheduler on `node` sees it. */
const scheduled = (rig: Rig, node: NodeName = N1): string =>
  rig.daemons.get(node)!.node.clusterState(rig.now).nodes
    .map(({ attributes }) => attributes.pingd ?? "-").join(" ");

function connected(): Rig {
  const rig = Rig.settled({ nodes: 3, alone: ["db"] });
  for (const node of rig.names) set(rig, node, "1", DELAY);
  assertEquals(scheduled(rig), "1 1 1", "the first value applies immediately");
  return rig;
}

Deno.test("the scheduler never sees an attribute change that is undone within the dampening delay, even a deletion", () => {
  const rig = connected();
  set(rig, N1, null);
  set(rig, N2, "0");
  const { nodes } = rig.daemons.get(N1)!.node.snapshot(rig.now);
  assertEquals(nodes.map(({ attributes }) => attributes.transient.pingd), [undefined, "0", "1"]);
  assertEquals(rig.until(() => scheduled(rig) !== "1 1 1", 4000), null);
  for (const node of [N1, N2]) set(rig, node, "1", DELAY);
  assertEquals(rig.until(() => scheduled(rig) !== "1 1 1", 2 * DELAY), null);
});

Deno.test("if several nodes change an attribute with attrd_updater --delay, the scheduler receives all the changes at the same time", () => {
  const rig = connected();
  set(rig, N1, "0", DELAY);
  rig.run(2000);
  set(rig, N2, null, DELAY);
  rig.run(DELAY - 100);
  assertEquals(scheduled(rig), "1 1 1");
  rig.run(100);
  assertEquals(scheduled(rig), "0 - 1");
});

Deno.test("an attribute change on one node reaches the scheduler within twice the dampening delay, even if another node's value keeps changing", () => {
  const rig = connected();
  set(rig, N1, "0", DELAY);
  for (let second = 0; second < 10; second += 1) {
    set(rig, N2, String(second + 2), DELAY);
    rig.run(950);
  }
  assertEquals(scheduled(rig), "0 11 1");
});

Deno.test("if an attribute change is delayed by attrd_updater --delay, setting the value again with delay 0 applies it immediately", () => {
  const rig = connected();
  set(rig, N2, "0", DELAY, N3);
  assertEquals(scheduled(rig), "1 1 1");
  set(rig, N2, "0", 0, N3);
  assertEquals(scheduled(rig), "1 0 1");
});

Deno.test("if the DC crashes during an attrd_updater --delay, the new DC still applies the attribute change when the delay ends", () => {
  const rig = connected();
  set(rig, N3, "0", 4 * DELAY);
  rig.crash(N1);
  rig.run(DELAY - 500);
  assertEquals(scheduled(rig, N2), "- 1 1");
  rig.run(3 * DELAY + 500);
  assertEquals(scheduled(rig, N2), "- 1 0");
});
