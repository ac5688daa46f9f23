/** Reads a node's record of shared files, with a real shell. */
import { assertEquals } from "@std/assert";
import { readShared, wasCompared } from "../../../src/cli/deploy/shared.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";

Deno.test("a path that was added to compare after the record counts as never compared", async () => {
  const n2 = asNodeName("n2");
  const host = new RootShellHost(asNodeName("n1"), {
    run: async (script) => {
      const { code, stdout } = await new Deno.Command("sh", { args: ["-ec", script] }).output();
      return { status: code, stdout: new TextDecoder().decode(stdout), stderr: "" };
    },
    close: () => Promise.resolve(),
  });
  const hashes = [["/site/main", "0"], ["/letsencrypt/live/a", "0"]];
  host.read = () => Promise.resolve(JSON.stringify({ format: 1, received: {}, hashes }));
  const compare = ["/site", "/letsencrypt", "/added"];
  const shared = (await readShared(host, { id: asResourceId("web"), compare }, [n2])).get(n2)!;
  const paths = ["/site/new", "/added/cert", "/outside", "/letsencrypt/archive/a"];
  assertEquals(paths.filter((path) => wasCompared(shared, path)), ["/site/new"]);
});
