/** A health check that names the resource of a virtual IP. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { parseConfig, staleCheckWarnings } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const parse = (address: string, check: string) =>
  parseConfig(
    `[cluster]\nname = "c"\n${TWO_NODES}
[[resource]]\nname = "vip"\nagent = "hb:vip"\nparams = { address = "${address}" }
[[resource]]\nname = "app"\nagent = "systemd:app"\ncheck = { ${check} }\n`,
    "c.toml",
  );

Deno.test("[NAME] in a check gives the same configuration as the address", () => {
  for (const [address, host] of [["10.0.0.9/24", "10.0.0.9"], ["FD00:0::9/64", "[fd00::9]"]]) {
    for (
      const check of [
        'http = "https://X"',
        'http = "http://X:81/[vip]"',
        'tcp = "X:1"',
        'dns = "X:53"',
      ]
    ) {
      const named = parse(address!, check.replace("X", "[vip]"));
      assertEquals(
        named.config!.resources,
        parse(address!, check.replace("X", host!)).config!.resources,
      );
    }
  }
});

Deno.test("a check cannot name a resource that has no usable address", () => {
  for (
    const [check, text] of [
      ['tcp = "[vipp]:1"', 'no virtual IP with a global address has that name; did you mean "vip"'],
      ['http = "http://[app]/"', "Cannot use [app] in the check of app"],
      ['smtp = "[vip]"', "HOST:PORT"],
    ] as const
  ) {
    const { config, problems } = parse("10.0.0.9/24", check);
    assertEquals(config, null);
    assertStringIncludes(problems[0]!.message, text);
  }
});

Deno.test("a change of the virtual IP warns only of a check that repeats the old address", () => {
  const warnings = (check: string) =>
    staleCheckWarnings(parse("10.0.0.9/24", check).config!, parse("10.0.0.8/24", check).config!);
  assertStringIncludes(warnings('tcp = "10.0.0.9:1"').join(), "app still names 10.0.0.9");
  assertEquals([...warnings('tcp = "[vip]:1"'), ...warnings('tcp = "10.0.0.7:1"')], []);
});
