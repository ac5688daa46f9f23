/** Tests the installation of the tools that resource agents call, such as crm_attribute. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  installPacemakerToolsForAgents,
  verifyCrmAttributeIsRunnable,
} from "../../../src/daemon/agent/tools.ts";

Deno.test("if crm_attribute fails, verifyCrmAttributeIsRunnable returns its exit status and output", async () => {
  const root = await Deno.makeTempDir();
  const write = (script: string): Promise<void> =>
    Deno.writeTextFile(`${root}/crm_attribute`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  try {
    await write("echo Socket.pm is missing >&2; exit 2");
    assertStringIncludes(
      await verifyCrmAttributeIsRunnable(root) ?? "",
      "exited with 2 (Socket.pm is missing)",
    );
    await write("exit 0");
    assertEquals(await verifyCrmAttributeIsRunnable(root), null);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("the HA_SBIN_DIR that hb gives to resource agents links to system programs such as sm-notify", async () => {
  const root = await Deno.makeTempDir();
  try {
    installPacemakerToolsForAgents(root, `${root}/hb.sock`);
    assertEquals(await Deno.readLink(`${root}/sm-notify`), "/usr/sbin/sm-notify");
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
