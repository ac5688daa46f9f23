/** Installs the tools that resource agents call on file systems that are mounted noexec. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { namespaceTest } from "./namespaces.ts";

const MODULE: string = new URL("../../../src/daemon/agent/tools.ts", import.meta.url).href;

/**
 * Installs the tools in a private mount namespace, runs `command` there, and returns all output.
 */
async function withMounts(runtime: string, fallback: string, command: string): Promise<string> {
  const root = await Deno.makeTempDir();
  const server = Deno.serve(
    { path: `${root}/hb.sock`, onListen: () => {} },
    async (request) => new Response(`0\n1called ${(await request.text()).split("\0")[0]}\n`),
  );
  const install = `import { installPacemakerToolsForAgents } from "${MODULE}";
    for (const warning of installPacemakerToolsForAgents("${root}/run/bin", "${root}/hb.sock", "${root}/usr/hb")) {
      console.log(warning);
    }`;
  const script = `mkdir ${root}/run ${root}/usr
    mount -t tmpfs -o ${runtime} tmpfs ${root}/run
    mount -t tmpfs -o ${fallback} tmpfs ${root}/usr
    "$0" eval "$1"; cd ${root}; ${command}`;
  try {
    const args = ["-rm", "sh", "-ec", script, Deno.execPath(), install];
    const { stdout, stderr } = await new Deno.Command("unshare", { args }).output();
    return new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  } finally {
    await server.shutdown();
    await Deno.remove(root, { recursive: true });
  }
}

namespaceTest(
  "resource agents can run crm_master and crm_node even if hb's runtime directory is mounted noexec",
  async () => {
    const output = await withMounts("noexec", "exec", "run/bin/crm_master; run/bin/crm_node");
    assertEquals(output, "called crm_master\ncalled crm_node\n");
  },
);

namespaceTest(
  "hb does not install Pacemaker's tools in the fallback directory if they can run from the runtime directory",
  async () => {
    assertEquals(
      await withMounts("exec", "exec", "run/bin/crm_mon; ls -A usr"),
      "called crm_mon\n",
    );
  },
);

namespaceTest(
  "hb warns if it finds no writable, executable directory for the tools that resource agents call",
  async () => {
    const output = await withMounts("noexec", "ro", "true");
    assertStringIncludes(output, "Cannot install the tool client for resource agents");
    assertStringIncludes(output, "noexec");
    assertStringIncludes(output, "Read-only file system");
  },
);
