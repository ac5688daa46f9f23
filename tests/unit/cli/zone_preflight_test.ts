/** `hb check` names a preflight of BIND that loads no zone. */
import { assertEquals } from "@std/assert";
import { adviseOnZones } from "../../../src/cli/check/zone_preflight.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

async function advise(preflight: string, isDisabled = false) {
  const parsed = parseConfig(
    `[cluster]\nname = "c"\n${TWO_NODES}\n[[resource]]\nname = "dns"\nagent = "systemd:named"\n` +
      `stateless = true\npreflight = ${JSON.stringify(preflight.split(" "))}\n`,
    "c.toml",
  );
  assertEquals(parsed.config?.resources.length, 1);
  const runTool = () => Promise.resolve({ status: isDisabled ? 0 : 2, output: "" });
  const found = await adviseOnZones(parsed, "c.toml", { runTool });
  return found.map(({ message }) => message.split("Run: ")[1]);
}

Deno.test("hb check prints the command that makes BIND's preflight load the zones", async () => {
  assertEquals(await advise("named-checkconf /etc/n.conf"), [
    `hb set resource.dns.preflight '["named-checkconf", "-z", "/etc/n.conf"]'`,
  ]);
});

Deno.test("hb check accepts another preflight, and a site that has disabled the test", async () => {
  assertEquals(await advise("named-checkconf -jz"), []);
  assertEquals(await advise("/usr/local/bin/test-zones"), []);
  assertEquals(await advise("named-checkconf", true), []);
});
