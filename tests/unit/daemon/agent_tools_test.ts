/** Tests the installation of the tools that resource agents call, such as crm_attribute. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { adviseOnPerl } from "../../../src/daemon/agent/perl.ts";
import {
  installPacemakerToolsForAgents,
  verifyCrmAttributeIsRunnable,
} from "../../../src/daemon/agent/tools.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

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

Deno.test("only the redis agent gets runuser in place of su", async () => {
  const root = await Deno.makeTempDir();
  try {
    installPacemakerToolsForAgents(root, `${root}/hb.sock`);
    for (const [type, program] of [["redis", "runuser"], ["oracle", "su"]]) {
      const env = { OCF_RESOURCE_TYPE: type!, PATH: root, LC_ALL: "C" };
      const { stdout } = await new Deno.Command(`${root}/su`, { args: ["-V"], env }).output();
      assertEquals(new TextDecoder().decode(stdout).split(" ")[0], program);
    }
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("only a host with a promotable clone is told that Perl is missing", () => {
  const configOf = (promotable: boolean) =>
    clusterConfig({
      nodes: 2,
      alone: ["db"],
      more: [`[[clone]]\nname = "data"\nof = "db"\npromotable = ${promotable}`],
    });
  assertStringIncludes(adviseOnPerl(configOf(true), () => false).join(), "perl-interpreter");
  assertEquals(adviseOnPerl(configOf(true), () => true), []);
  assertEquals(adviseOnPerl(configOf(false), () => false), []);
});
