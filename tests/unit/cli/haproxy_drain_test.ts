/** `hb check` names the reload that an earlier `hb setup` wrote as HAProxy's `on_drain`. */
import { assertEquals } from "@std/assert";
import { adviseOnHaproxyDrain } from "../../../src/cli/check/haproxy_drain.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const configWith = (unit: string, onDrain: string): string =>
  `[cluster]\nname = "c"\n${TWO_NODES}\n[[resource]]\nname = "lb"\nagent = "systemd:${unit}"\n` +
  `stateless = true\non_drain = ${JSON.stringify(onDrain.split(" "))}\n`;

function advise(text: string): readonly string[] {
  const parsed = parseConfig(text, "c.toml");
  assertEquals(parsed.config?.resources.length, 1);
  return adviseOnHaproxyDrain(parsed, "c.toml").map(({ message }) => message.split("Run: ")[1]!);
}

const SIGNAL = "systemctl kill --kill-who=main --signal";

Deno.test("hb check prints the command that removes HAProxy's generated on_drain", () => {
  for (const unit of ["haproxy", "haproxy.service"]) {
    const text = configWith(unit, `${SIGNAL}=USR2 ${unit}`);
    assertEquals(advise(text), ["hb set resource.lb.on_drain --unset"]);
  }
});

Deno.test("hb check accepts any other on_drain", () => {
  assertEquals(advise(configWith("nginx", `${SIGNAL}=HUP nginx`)), []);
  assertEquals(advise(configWith("puma", `${SIGNAL}=USR2 puma`)), []);
  assertEquals(advise(configWith("haproxy", "/usr/local/sbin/save-and-reload")), []);
});
