/** Tests the limits on the input of `hb convert`. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type ConfigConversionResult,
  convertConfigFiles,
} from "../../../../src/interop/convert/mod.ts";

const converted = (name: string, text: string): ConfigConversionResult =>
  convertConfigFiles([{ name, text }], (count) => new Uint8Array(count), null);

Deno.test("hb convert rejects an overlong line with its position", () => {
  for (const name of ["haresources", "keepalived.conf", "a.crm", "a.sh"]) {
    assertMatch(
      converted(name, `# a\nnode ${"a ".repeat(40_000)}\n`).open.join(),
      new RegExp(`^Cannot convert ${name}:2:65537: the line has more than 65536 characters`),
    );
  }
  assertMatch(converted("ha.cf", `node ${"a ".repeat(5000)}`).open.join(), /ha.cf:1:8193: /);
  assertMatch(
    converted("haresources", "n1 a \\\n".repeat(10_000)).open.join(),
    /^Cannot convert haresources:9363:3: /,
  );
});

Deno.test("hb convert refuses too many resources in every format", () => {
  const each = (line: (at: number) => string): string =>
    Array.from({ length: 10_001 }, (_, at) => `${line(at)}\n`).join("");
  const primitives = each((at) => `<primitive id="r${at}" class="lsb" type="a"/>`);
  const addresses = each((at) => `10.0.${at >> 8}.${at % 256}`);
  const inputs = {
    "haresources": each((at) => `n1 r${at}`),
    "keepalived.conf": `vrrp_instance a {\nvirtual_ipaddress {\n${addresses}}\n}\n`,
    "cib.xml": `<configuration><resources>${primitives}` +
      '<primitive id="f" class="stonith" type="a"/></resources></configuration>',
    "a.crm": each((at) => `primitive r${at} lsb:a`),
    "a.sh": each((at) => `pcs resource create r${at} lsb:a`) +
      "pcs resource create gone lsb:a\npcs resource delete gone\n",
  };
  for (const [name, text] of Object.entries(inputs)) {
    const { config, open } = converted(name, text);
    assertEquals(
      [config, open],
      ["", ["Cannot convert 10001 resources: the maximum is 10000"]],
      name,
    );
  }
});

Deno.test("a CIB may be one long line, and an overlong value in it is an error", () => {
  const cib = (value: string): string =>
    `<cib><configuration>${" ".repeat(70_000)}<resources>` +
    '<primitive id="a" class="ocf" provider="x" type="y"><instance_attributes id="b">' +
    `<nvpair id="c" name="d" value="${value}"/></instance_attributes></primitive>` +
    "</resources></configuration></cib>";
  assertMatch(converted("cib.xml", cib("short")).config, /d = "short"/);
  assertMatch(converted("cib.xml", cib("x".repeat(70_000))).open.join(), /more than 65536/);
});

Deno.test("hb convert reports the lines of keepalived.conf that it does not read", () => {
  const { remarks } = converted("keepalived.conf", `a {\n${"b\n".repeat(49_998)}}\nc\n`);
  const refused = remarks.filter(({ text }) => text.includes("reads only 50000 lines"));
  assertEquals(refused.map(({ statement }) => statement.line), [50_001]);
});
