/**
 * hb's own commands must parse options as getopt does, although the parser that they use (@std/cli)
 * follows minimist's rules.
 */
import { assert, assertEquals } from "@std/assert";
import { parseArguments } from "../../../src/cli/arguments.ts";
import { versionCommand } from "../../../src/cli/version.ts";
import { parseOptionsAndOperands } from "../../../src/base/mod.ts";

const command = {
  ...versionCommand,
  operands: "[FILE…]",
  options: [
    { name: "json", letter: "j", help: "" },
    { name: "no-wait", letter: "1", help: "" },
    { name: "out", letter: "o", value: "DIR", many: true, help: "" },
  ],
};
const GETOPT = Object.fromEntries(
  command.options.flatMap(({ name, letter, value }) =>
    [name, letter].map((spelling) => [spelling, [name, value ? "value" : "flag"] as const])
  ),
);
const WORDS = [
  ...[
    "--json",
    "--json=",
    "--json=true",
    "--j",
    "-j",
    "-j1",
    "-jo",
    "-j-",
    "--no-wait",
    "--no-json",
  ],
  ...["--out", "--out=", "--out=a=b", "--out=-x", "-o", "-odir", "-o=5", "--out.x=1", "--_=1"],
  ...["--", "-", "", "true", "007", "-5", "--=", "a\nb"],
];

Deno.test("parseArguments agrees with the getopt parser on every three-word command line", () => {
  let accepted = 0;
  for (const typed of WORDS.flatMap((a) => WORDS.flatMap((b) => WORDS.map((c) => [a, b, c])))) {
    const expected = parseOptionsAndOperands(typed, GETOPT);
    const isValid = expected.ok &&
      expected.value.given.every(([name, value]) =>
        name === "out" ? !/^-./s.test(value!) : value === null
      );
    const actual = parseArguments(command, typed);
    assertEquals(actual.ok, isValid, JSON.stringify(typed));
    if (!actual.ok || !expected.ok) continue;
    accepted += 1;
    const { given, operands } = expected.value;
    const values = given.flatMap(([, value]) => value ?? []);
    assertEquals(actual.value, {
      operands,
      flags: new Set(given.flatMap(([name, value]) => value === null ? name : [])),
      values: new Map(values.map((value) => ["out", value])),
      lists: new Map([["out", values]]),
    }, JSON.stringify(typed));
  }
  assert(accepted > 1000);
});
