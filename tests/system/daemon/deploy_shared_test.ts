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
      const resource = { id: asResourceId("web"), compare: ["/site", "/empty", "/added"] };
      const paths = ["/site/new", "/site/own.local", "/empty/new", "/added/cert", "/outside"];
      const compared = async (names: string[], selection?: string[][]): Promise<string[]> => {
        const saved = {
          format: 1,
          received: {},
          hashes: names.map((one) => [one, "0"]),
          selection,
        };
        host.read = () => Promise.resolve(JSON.stringify(saved));
        const shared = (await readShared(host, resource, [n2])).get(n2)!;
        return paths.filter((path) => wasCompared(shared, path));
      };
      assertEquals(
        await compared(["/site/main", "/added/named"], [["/site", "/empty"], ["*.local"]]),
        ["/site/new", "/empty/new"],
      );
      assertEquals(await compared(["/site/main"]), ["/site/new", "/site/own.local"], "0.8.0");
    } finally {
      await shell.value.close();
    }
  },
});
