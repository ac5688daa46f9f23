/** The modes of files in the runtime directory do not depend on the umask. */
import { assertEquals } from "@std/assert";
import { installPacemakerToolsForAgents } from "../../../src/daemon/agent/tools.ts";
import { makeDirectory } from "../../../src/host/file/stat.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

const modeOf = async (path: string) => (await Deno.stat(path)).mode! & 0o7777;

testInOwnProcess(
  import.meta,
  "even with umask 077, hb makes its runtime directories and the tools for resource agents accessible to all users",
  async () => {
    const directory = await Deno.makeTempDir();
    Deno.umask(0o077);
    try {
      makeDirectory(`${directory}/run/hb`, 0o755);
      makeDirectory(`${directory}/run/hb/agents`, 0o755, true);
      await installPacemakerToolsForAgents(
        `${directory}/run/hb/bin`,
        `${directory}/run/hb/hb.sock`,
      );
      for (const path of ["", "/agents", "/bin", "/bin/crm_attribute"]) {
        assertEquals([path, await modeOf(`${directory}/run/hb${path}`)], [path, 0o755]);
      }
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

Deno.test("makeDirectory resets the mode of an existing directory only if it belongs to hb", async () => {
  const directory = await Deno.makeTempDir();
  try {
    for (const [own, mode] of [[false, 0o700], [true, 0o755]] as const) {
      await Deno.chmod(directory, 0o700);
      makeDirectory(directory, 0o755, own);
      assertEquals(await modeOf(directory), mode);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
