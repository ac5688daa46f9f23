import { assertEquals } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { localNodeView, peerView, statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo } from "./fake_io.ts";

async function hb(line: string, document = statusDocumentOf()): Promise<readonly string[]> {
  const io = fakeIo({ documents: [document] });
  assertEquals(await main(line.split(" "), io), 0);
  return io.printed.join("\n").split("\n");
}

Deno.test("hb resource list prints each resource with its agent, group and node", async () => {
  assertEquals(await hb("resource list"), [
    "NAME   AGENT      GROUP OR CLONE  ACTIVE ON",
    "vip    hb:vip     web             n1",
    "nginx  lsb:nginx  web             n1",
  ]);
  assertEquals(JSON.parse((await hb("resource list --json")).join("")).resources[0], {
    name: "vip",
    agent: "hb:vip",
    parent: "web",
    activeOn: ["n1"],
  });
});

Deno.test("hb node list prints each node with its state and votes", async () => {
  const peer = peerView({ standing: "unclean", state: "unclean", votes: 0, witness: true });
  assertEquals(await hb("node list", statusDocumentOf({ nodes: [localNodeView(), peer] })), [
    "NAME  STATE    VOTES  WITNESS",
    "n1    online   1      no",
    "n2    unclean  0      yes",
  ]);
});
