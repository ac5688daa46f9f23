/** Follows the includes of a configuration as root, as `hb deploy` and `hb setup` do. */
import { assert, assertEquals } from "@std/assert";
import { findNamedFiles } from "../../../src/files/names/named_files.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { openRootShell } from "../../../src/host/process/root_shell.ts";
import { asNodeName } from "../../../src/model/mod.ts";

Deno.test({
  name: "only root's configuration can make hb read a private file",
  ignore: Deno.uid() !== 0,
  fn: async () => {
    const shell = await openRootShell(null);
    assert(shell.ok);
    const host = new RootShellHost(asNodeName("n1"), shell.value);
    const root = await Deno.makeTempDir({ dir: "/tmp" });
    const named = async (mode: string): Promise<string> => {
      await host.run(`chmod ${mode} ${root}/main`);
      return (await findNamedFiles(host, ["nginx", "-c", `${root}/main`], [])).files
        .map(({ path, isTrusted }) => path.replace(`${root}/`, "") + (isTrusted ? "" : "?")).join();
    };
    try {
      await host.run(`cd ${root}; echo 'include public;' >main; echo 'include private;' >public
        echo 'ssl_dhparam secret;' >private; chmod 755 . public; chmod 600 private`);
      assertEquals(await named("666"), "main,public?,private?");
      assertEquals(await named("644"), "main,public,private,secret");
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  },
});
