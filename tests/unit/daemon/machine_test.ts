/** A renamed host keeps its node, and a copy of it does not get that node. */
import { assertEquals } from "@std/assert";
import { formerNodeOf, type Hardware, saveMachine } from "../../../src/daemon/core/machine.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const hardware = (uuid: string, macs: Record<string, string>): Hardware => ({
  uuid,
  macs: new Map(Object.entries(macs)),
});

async function nodeAfter(before: Hardware, now: Hardware): Promise<string | null> {
  const directory = await Deno.makeTempDir();
  try {
    await saveMachine(directory, clusterConfig({ nodes: 2 }), asNodeName("n1"), before);
    return await formerNodeOf(directory, now);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("the same machine keeps its node, whatever its other interfaces are", async () => {
  for (const uuid of ["a", ""]) {
    const before = hardware(uuid, { eth0: "01", veth1: "02" });
    assertEquals(await nodeAfter(before, hardware(uuid, { eth0: "01", veth2: "03" })), "n1");
  }
});

Deno.test("a copy does not get the node, even if a part of its hardware is equal", async () => {
  const original = hardware("a", { eth0: "01", virbr0: "02" });
  assertEquals(await nodeAfter(original, { ...original, uuid: "b" }), null);
  assertEquals(await nodeAfter(original, hardware("a", { eth0: "09", virbr0: "02" })), null);
  const withoutMac = hardware("a", { virbr0: "02" });
  assertEquals(await nodeAfter(withoutMac, withoutMac), null);
});
