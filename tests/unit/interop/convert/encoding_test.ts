/** Tests input files that are not text. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { convertConfigFiles } from "../../../../src/interop/convert/mod.ts";

const HA_CF = "bcast eth0\nnode n1 n2\n";
const convert = (files: Record<string, string>) =>
  convertConfigFiles(
    Object.entries(files).map(([name, text]) => ({ name, text })),
    (length) => new Uint8Array(length),
    null,
  );
const refusal = (place: string) =>
  `Cannot convert ${place}: it is not UTF-8 text, because it contains a NUL character`;

Deno.test("a file in UTF-16 is refused, and never misread", () => {
  const { config, open } = convert({ "ha.cf": [...HA_CF].join("\0") });
  assertEquals([config, open], ["", [refusal("ha.cf:1:2")]]);
});

Deno.test("a binary file does not keep the other files from being converted", () => {
  const { config, open } = convert({ "ha.cf": HA_CF, authkey: "a\nbc\0" });
  assertStringIncludes(config, 'name = "n2"');
  assertEquals(open[0], refusal("authkey:2:3"));
});
