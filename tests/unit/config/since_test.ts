/** The release that each key and value of cluster.toml needs. */
import { assertEquals } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { CLUSTER_TOML_SCHEMA } from "../../../src/config/schema/cluster_schema.ts";
import type { TomlTableSchema } from "../../../src/config/schema/decode.ts";
import { VIP_PARAMS } from "../../../src/config/schema/vip_params.ts";
import { precedesRelease, type Release } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const releasesIn = (schema: TomlTableSchema = {}): readonly Release[] =>
  Object.values(schema).flatMap(({ since, read }) => [since, ...releasesIn(read.form?.keys)]);

Deno.test("a new key does not claim a published release", () => {
  const all = [
    ...releasesIn(CLUSTER_TOML_SCHEMA.keys),
    ...Object.values(VIP_PARAMS).map(({ since }) => since),
  ];
  const published = { "0.1.0": 289, "0.2.0": 47, "0.3.0": 7, "0.4.0": 10 };
  for (const [release, count] of Object.entries(published)) {
    assertEquals(all.filter((since) => since === release).length, count, release);
  }
});

Deno.test("the parser lists the keys and values that hb 0.3.0 rejects", () => {
  const vip = (params: string): string =>
    `[[resource]]\nname = "vip"\nagent = "hb:vip"\nparams = { address = "10.0.0.9/24"${params} }\n`;
  const alert = '[[alert]]\nname = "a"\ncommand = "/bin/a"\non = ';
  const notify = `${vip("")}[[notify]]\nresource = "vip"\ncommand = ["/bin/a"]\non = `;
  const cases: readonly (readonly [string, ...string[]])[] = [
    [vip(', garp_delay = "90s", routes = "10.1.0.0/16 table 7"')],
    [`${alert}["node"]`],
    [`${vip("")}compare = ["/srv"]`, "compare"],
    ['[[template]]\nname = "t"\ncheck = { http = "https://a/", insecure = false }', "insecure"],
    [vip(', drain = "off"'), "params.drain"],
    [vip(', garp_delay = "1m30s"'), 'several units in a time ("1m30s")'],
    [`${vip("")}monitor = "1m30s"`, 'several units in a time ("1m30s")'],
    [vip(', routes = "10.1.0.0/16 table main"'), '"table main" in params.routes'],
    [vip(', routes = "10.1.0.0/16 proto static"'), '"proto static" in params.routes'],
    [vip(', routes = ["10.1.0.0/16 table 7"]'), "a list in params.routes"],
    [`${alert}["condition"]`, '"condition" in on'],
    [`${alert}["incident"]`, '"incident" in on'],
    [`${notify}["MASTER_RX_LOWER_PRI"]`, '"MASTER_RX_LOWER_PRI" in on'],
  ];
  for (const [text, ...expected] of cases) {
    const { syntax, problems } = parseConfig(`[cluster]\nname = "c"\n${TWO_NODES}${text}\n`, "");
    assertEquals(problems.filter(({ severity }) => severity === "error"), [], text);
    const newer = syntax?.filter(({ since }) => precedesRelease("0.3.0", since));
    assertEquals(newer?.map(({ what }) => what), expected, text);
  }
});

Deno.test("versions are compared by their numbers", () => {
  const versions = ["0.3.9", "0.4.0", "0.4.0-rc1", "0.10.0", "1.0.0"];
  assertEquals(versions.filter((one) => precedesRelease(one, "0.4.0")), ["0.3.9"]);
});
