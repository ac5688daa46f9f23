/** Alternative spellings of values, and the advice for those that are ambiguous. */
import { assertEquals, assertMatch } from "@std/assert";
import { type ConfigParseResult, parseConfig, parseDrainTime } from "../../../src/config/mod.ts";
import { mayDrain, type ResourceConfig } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const parse = (line: string): ConfigParseResult =>
  parseConfig(
    `[cluster]\nname = "c"\n${TWO_NODES}[[resource]]\nname = "vip"\nagent = "hb:vip"\n` +
      `params.address = "10.0.0.9/24"\n${line}\n`,
    "",
  );

const errorsOf = (line: string): string =>
  parse(line).problems.filter(({ severity }) => severity === "error")
    .map(({ message }) => message).join("\n");

function accepted(line: string): ResourceConfig {
  assertEquals(errorsOf(line), "");
  return parse(line).config!.resources[0]!;
}

Deno.test("a time may have days, and spaces between its parts", () => {
  assertEquals(accepted('failure_timeout = "1h 30m"').failureTimeout, 5_400_000);
  assertEquals(accepted('failure_timeout = "1d"').failureTimeout, 86_400_000);
  assertEquals(accepted('params.garp_refresh = "1d"').params["garp_refresh"], "1d");
  for (const time of ["1 day", "1h 30", " 1h", "1h ", "1 30m"]) {
    assertMatch(errorsOf(`failure_timeout = "${time}"`), /^Cannot use/, time);
  }
});

Deno.test("drain = false turns draining off, and a number needs a unit", () => {
  const vip = accepted("params.drain = false");
  assertEquals([mayDrain(vip), parseDrainTime(vip.params["drain"])], [false, 0]);
  accepted("params.drain = false\nparams.source = true");
  assertMatch(errorsOf("params.drain = 60"), /a time needs a unit; write drain = "60s"/);
  assertMatch(errorsOf("params.drain = true"), /"off" or a duration/);
});

Deno.test("a parameter of hb:vip that is written as a key gets a hint at params", () => {
  assertMatch(errorsOf('drain = "60s"'), /no such key.*one of the params/);
});

Deno.test("an excluded directory may end with a slash, unless it is a pattern", () => {
  assertEquals(accepted('compare_exclude = ["/etc/*/ssl/"]').compareExclude, ["/etc/*/ssl"]);
  assertEquals(accepted('compare_exclude = ["ssl/"]').compareExclude, ["ssl"]);
  assertMatch(errorsOf('compare_exclude = ["/etc/nginx/*/"]'), /also matches files/);
  for (const pattern of ["/", "//", "nginx/ssl/"]) {
    assertMatch(errorsOf(`compare_exclude = ["${pattern}"]`), /must match a name/, pattern);
  }
});
