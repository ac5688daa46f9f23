/** Reads a node's record of shared files through a root shell, as `hb deploy` does. */
import { assert, assertEquals } from "@std/assert";
import { readShared, wasCompared } from "../../../src/cli/deploy/shared.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { openRootShell } from "../../../src/host/process/root_shell.ts";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";

Deno.test({
  name: "a path that was added to compare after the record counts as never compared",
  ignore: Deno.uid() !== 0,
  fn: async () => {
    const [n2, shell] = [asNodeName("n2"), await openRootShell(null)];
    assert(shell.ok);
    try {
      const host = new RootShellHost(asNodeName("n1"), shell.value);
      const hashes = [["/site/main", "0"], ["/letsencrypt/live/a", "0"]];
      host.read = () => Promise.resolve(JSON.stringify({ format: 1, received: {}, hashes }));
      const resource = { id: asResourceId("web"), compare: ["/site", "/letsencrypt", "/added"] };
      const shared = (await readShared(host, resource, [n2])).get(n2)!;
      const paths = ["/site/new", "/added/cert", "/outside", "/letsencrypt/archive/a"];
      assertEquals(paths.filter((path) => wasCompared(shared, path)), ["/site/new"]);
    } finally {
      await shell.value.close();
    }
  },
});
