import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import { convertConfigFiles } from "../../../../src/interop/convert/mod.ts";

function converted(directive: string, haresources: string) {
  const files = [
    { name: "ha.cf", text: `node a b\nbcast eth0\nauto_failback on\n${directive}\n` },
    { name: "haresources", text: haresources },
  ];
  const { config, remarks } = convertConfigFiles(files, (count) => new Uint8Array(count), null);
  return {
    params: parseConfig(config, "").config?.resources[0]?.params,
    outcomesOf: (text: string): readonly string[] =>
      remarks.filter(({ statement }) => statement.text === text).map(({ outcome }) => outcome),
  };
}

Deno.test("crm on without a CIB needs a decision only if haresources has no resources", () => {
  assertEquals(converted("crm on", "a 192.0.2.7/24/eth0\n").outcomesOf("crm on"), ["changed"]);
  assertEquals(converted("crm on", "# empty\n").outcomesOf("crm on"), ["left"]);
});

Deno.test("an interface alias in haresources becomes a label, or is reported if it is too long", () => {
  const params = { address: "192.0.2.7/24", interface: "eth0" };
  assertEquals(converted("", "a 192.0.2.7/24/eth0:0\n").params, { ...params, label: "0" });
  const long = "192.0.2.7/24/eth0:much-too-long";
  const result = converted("", `a ${long}\n`);
  assertEquals([result.params, result.outcomesOf(long)], [params, ["changed"]]);
});
