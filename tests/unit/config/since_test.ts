/** The keys of cluster.toml that the last release rejects. */
import { assertEquals } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { CLUSTER_TOML_SCHEMA } from "../../../src/config/schema/cluster_schema.ts";
import type { TomlTableSchema } from "../../../src/config/schema/decode.ts";
import { VIP_PARAMS } from "../../../src/config/schema/vip_params.ts";
import { precedesRelease } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import { markKeyAsNew } from "../../support/new_key.ts";

const countReleasedKeys = (schema: TomlTableSchema = {}): number =>
  Object.values(schema).filter(({ since }) => since === undefined)
    .reduce((sum, { read }) => sum + 1 + countReleasedKeys(read.form?.keys), 0);

Deno.test("every key that the last release lacks is marked with newKey", () => {
  assertEquals(countReleasedKeys(CLUSTER_TOML_SCHEMA.keys) + Object.keys(VIP_PARAMS).length, 364);
});

Deno.test("the parser lists the new keys that a file uses", () => {
  using _ = markKeyAsNew();
  const syntaxOf = (key: string) =>
    parseConfig(`[cluster]\nname = "c"\n${TWO_NODES}[fencing]\n${key} = false\n`, "").syntax;
  assertEquals(syntaxOf("enabled"), []);
  assertEquals(syntaxOf("allow_vm_watchdog"), [{ what: "allow_vm_watchdog", since: "0.11.0" }]);
});

Deno.test("versions are compared by their numbers", () => {
  const versions = ["0.9.9", "0.10.0", "0.10.0-rc1", "0.11.0", "1.0.0"];
  assertEquals(versions.filter((one) => precedesRelease(one, "0.10.0")), ["0.9.9"]);
});
