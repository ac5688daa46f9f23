/** Oversized and pathological files must be rejected quickly, with a short message. */
import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { scanTomlOutline } from "../../../src/config/toml/outline.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const FILE = Deno.readTextFileSync(new URL("../../../config/minimal.toml", import.meta.url));

const messagesOf = (more: string) =>
  parseConfig(`${FILE}${more}`, "f").problems.map(({ message }) => message);

const repeat = (count: number, line: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => line(at)).join("");

Deno.test("parseConfig reports the first 100 similar problems and only counts the rest", () => {
  const problems = parseConfig(`${FILE}${repeat(300_000, () => "priority = 1\n")}`, "f").problems;
  assertEquals(problems.length, 101);
  assertMatch(
    problems[0]?.message ?? "",
    /^Cannot set priority = 1: the key is already defined on line \d+/,
  );
  assertEquals(problems.at(-1)?.message, "and 299,899 more of this kind");
  assertEquals(problems.reduce((sum, { count = 1 }) => sum + count, 0), 299_999);
});

Deno.test("hundreds of configuration errors of one kind do not hide a single error of another kind", () => {
  const all = messagesOf(`${repeat(500, (at) => `k${at} = 1\n`)}[cluster]\n`);
  assertEquals(all.filter((one) => one.startsWith("Cannot define [cluster] again")).length, 1);
  assertEquals(all.filter((one) => one === "and 400 more of this kind").length, 1);
});

Deno.test("input that would stall the parser or overflow its stack is rejected before parsing", () => {
  const table: readonly (readonly [string, RegExp])[] = [
    [`[${"a.".repeat(100_000)}a]\n`, /a key has more than 32 parts/],
    [`${"a.".repeat(100_000)}a = 1\n`, /a key has more than 32 parts/],
    [`x = { ${"a.".repeat(100_000)}a = 1 }\n`, /a key has more than 32 parts/],
    [`x = ${"[".repeat(100_000)}`, /nested more than 32 levels deep/],
    [`x = ${"{a=".repeat(100_000)}`, /nested more than 32 levels deep/],
    [`x = "${"y".repeat(100_000)}"`, /a string has more than 65536 characters/],
    [`x = """${"y\n".repeat(100_000)}"""`, /a string has more than 65536 characters/],
    [`x = ${"9".repeat(100_000)}`, /a value has more than 65536 characters/],
    [`x = [${"1,".repeat(1_000_000)}]`, /more than 150000 values/],
    [repeat(200_000, () => "[[node]]\n"), /more than 150000 values/],
    [`x = ${"''".repeat(1_000_000)}`, /more than 150000 strings/],
  ];
  for (const [more, expected] of table) {
    const all = messagesOf(more);
    assertEquals(all.length, 1, more.slice(0, 30));
    assertMatch(all[0] ?? "", expected);
  }
});

Deno.test("a file with too many tables gets one error and no further checks", () => {
  assertEquals(messagesOf(repeat(1000, (at) => `[[node]]\nname = "x${at}"\n`)), [
    "Cannot use 1002 [[node]] tables: the maximum is 64",
  ]);
});

Deno.test("each clone instance counts towards the resource limit", () => {
  const clones = repeat(
    3,
    (at) =>
      `[[resource]]\nname = "c${at}"\nagent = "ocf:pacemaker:Dummy"\n` +
      `[[clone]]\nname = "all-c${at}"\nof = "c${at}"\nmax = ${4_000 + at}\n`,
  );
  const [only] = messagesOf(clones).filter((one) => one.startsWith("Cannot run"));
  assertMatch(
    only ?? "",
    /^Cannot run 1200\d resources, .*: the maximum is 10000; all-c2 has 4002 of them: lower its max$/,
  );
});

Deno.test("a cluster with more resources than hb is tested with is accepted with a warning", () => {
  for (const [max, warnings] of [[1900, 0], [2001, 1], [9000, 1]]) {
    const { config, problems } = parseConfig(
      `${FILE}[[resource]]\nname = "c"\nagent = "ocf:pacemaker:Dummy"\n` +
        `[[clone]]\nname = "all"\nof = "c"\nmax = ${max}\n`,
      "f",
    );
    const found = problems.filter(({ message }) => message.startsWith("Untested cluster size"));
    assertEquals([config !== null, found.length], [true, warnings]);
  }
});

Deno.test("a deadtime that is too short to remove all virtual IPs gets a warning", () => {
  const vips = `[[resource]]\nname = "v"\nagent = "hb:vip"\n` +
    `params = { address = "${repeat(100, (at) => `10.1.0.${at + 1} `).trim()}" }\n`;
  const warnings = (deadtime: string): string =>
    parseConfig(
      `[cluster]\nname = "c"\nkeepalive = "20ms"\ndeadtime = "${deadtime}"\n${TWO_NODES}${vips}`,
      "f",
    )
      .problems.map(({ message }) => message).filter((text) => text.startsWith("Short dead"))
      .join();
  assertMatch(warnings("200ms"), /^Short deadtime for 100 virtual IPs: .*"300ms" or more$/);
  assertEquals(warnings("300ms"), "");
});

Deno.test("scanTomlOutline finds duplicate keys within a table, and ignores strings, comments and other tables", () => {
  const again = (text: string) =>
    scanTomlOutline(text).again.map(({ line, first }) => [line, first]);
  assertEquals(again("a = 1\nb = 2\n  a = 3\n"), [[3, 1]]);
  assertEquals(again('a = """\na = 1\n"""\nb = [\n  1, # a = 2\n]\na = 4'), [[7, 1]]);
  assertEquals(again("a = 1\n[t]\na = 1\n[[u]]\na = 1\n[[u]]\na = 1\n"), []);
  // `scanTomlOutline` misses a duplicate key whose value spans several lines. The TOML parser
  // reports that key later.
  assertEquals(again("a = 1\na = [\n]\n"), []);
  assertEquals(again("a.b = 1\na.c = 2\n'a' = 3\n"), []);
});
