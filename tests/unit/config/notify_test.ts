import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { formatConfigAsToml, parseConfig } from "../../../src/config/mod.ts";

const parse = (keys: string) =>
  parseConfig(
    `cluster = { name = "c" }
node = [{ name = "n1" }, { name = "n2" }]
link = [{ kind = "bcast", interface = "eth0" }]
resource = [{ name = "web", agent = "lsb:web" }, { name = "db", agent = "lsb:db" }]
clone = [{ name = "dbs", of = "db" }]
[[notify]]
${keys.replaceAll("; ", "\n")}`,
    "cluster.toml",
  );

Deno.test("a [[notify]] table is unchanged after it is printed and parsed again", () => {
  const { config } = parse(
    'resource = "web"; command = ["/x", "a b"]; on = ["FAULT"]; append_state = true; ' +
      'priority = { n1 = 9 }; nodes = ["n1"]; user = "u"; group = "g"; timeout = "3s"',
  );
  assert(config?.notifyScripts[0]?.appendState);
  assertEquals(
    parseConfig(formatConfigAsToml(config), "").config?.notifyScripts,
    config.notifyScripts,
  );
});

Deno.test("an invalid [[notify]] is rejected at its line", () => {
  for (
    const [keys, message] of [
      ['resource = "wbe"; command = ["/x"]', "no resource or group named wbe"],
      ['resource = "db"; command = ["/x"]', "db is cloned"],
      ['command = []; resource = "web"', "must begin with a program"],
      ['nodes = ["n3"]; resource = "web"; command = ["/x"]', "no such node"],
      ['on = []; resource = "web"; command = ["/x"]', "at least one state"],
    ] as const
  ) {
    const error = parse(keys).problems.find(({ severity }) => severity === "error");
    assertStringIncludes(error?.message ?? "", message);
    assertEquals(error?.line, 7);
  }
});
