/** Tests which hashes the daemon remembers as shared with a peer. */
import { assertEquals } from "@std/assert";
import { SharedFiles } from "../../../src/daemon/checks/observe/shared_files.ts";
import { asNodeName, asResourceId, sharedFilesPathOf } from "../../../src/model/mod.ts";

const [NGINX, PEER] = [asResourceId("nginx"), asNodeName("n2")];

Deno.test("a named file stays shared after it has changed, and the others are saved together", async () => {
  const state = await Deno.makeTempDir();
  const save = async (main: string, named: string, equal: string, stamp: number) => {
    const filesOf = (path: string, hash: string) => (
      {
        resource: NGINX,
        selection: "[[],[]]",
        hashes: new Map([[path, hash]]),
        received: { n1: stamp },
      }
    );
    const match = { isEqual: equal.includes("main"), equalNamed: equal.split(" ") };
    const shared = new SharedFiles(state, () => new Map([[PEER, match]]), console.log);
    shared.note([{ ...filesOf("main", main), named: filesOf("named", named) }]);
    shared.close();
    await shared.save();
    const text = await Deno.readTextFile(sharedFilesPathOf(NGINX, PEER, state)).catch(() => "{}");
    return JSON.parse(text).hashes?.join(" ");
  };
  try {
    assertEquals(await save("1", "1", "named", 1), undefined);
    assertEquals(await save("1", "1", "main", 1), "main,1");
    assertEquals(await save("2", "1", "named", 1), "main,1 named,1");
    assertEquals(await save("2", "2", "main", 1), "main,2 named,1");
    assertEquals(await save("2", "2", "main", 2), "main,2 named,once equal");
  } finally {
    await Deno.remove(state, { recursive: true });
  }
});
