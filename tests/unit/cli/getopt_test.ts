/** hb's own commands and the imitated tools parse options as getopt does. */
import { assertEquals } from "@std/assert";
import { parseOptionsAndOperands } from "../../../src/base/mod.ts";
import { parseArguments } from "../../../src/cli/arguments.ts";
import type { Command } from "../../../src/cli/command.ts";
import { versionCommand } from "../../../src/cli/version.ts";

const COMMAND: Command = {
  ...versionCommand,
  operands: "[FILE…]",
  options: [
    { name: "json", letter: "j", help: "" },
    { name: "no-wait", letter: "1", help: "" },
    { name: "out", letter: "o", value: "DIR", many: true, help: "" },
  ],
};

/** Asserts each line's error, or its `flags|values|operands`. */
function assertParses(command: Command, cases: Readonly<Record<string, string>>): void {
  for (const [line, expected] of Object.entries(cases)) {
    const parsed = parseArguments(command, line.split(" "));
    const actual = parsed.ok
      ? [[...parsed.value.flags], parsed.value.lists.get("out"), parsed.value.operands].join("|")
      : parsed.problem;
    assertEquals(actual, expected, line);
  }
}

Deno.test("options can be bundled, and a value is attached or follows", () =>
  assertParses(COMMAND, {
    "--json true 007 -": "json||true,007,-",
    "-j1 --j": "json,no-wait||",
    "-jo dir -odir -o=5": "json|dir,dir,=5|",
    "--out=a=b --out= --out - x": "|a=b,,-|x",
    "--no-wait -- --json --": "no-wait||--json,--",
  }));

Deno.test("an unknown option, a flag's value and a missing value are refused", () =>
  assertParses(COMMAND, {
    "--jsno": "unknown option --jsno; did you mean --json?",
    "--constructor": "unknown option --constructor",
    "-j- x": "unknown option --",
    "-5": "unknown option -5",
    "--json=": '--json takes no value, but "" was given',
    "-jo": "--out needs a value: --out DIR",
    "--out --json": "--out needs a value: --out DIR",
    "--out=-x": "--out needs a value: --out DIR",
    "--out -- x": "--out needs a value: --out DIR",
  }));

Deno.test("a negative score is an operand or a value", () =>
  assertParses(
    { ...COMMAND, takesScores: true },
    { "a -100 -j -INFINITY -o -5 b": "json|-5|a,-100,-INFINITY,b" },
  ));

Deno.test("an optional value is the next argument, unless that is an option", () => {
  const known = { m: ["may", "maybe"], j: ["json", "flag"], o: ["out", "value"] } as const;
  assertEquals(parseOptionsAndOperands("-m a -m-b -jm -o -c d -m".split(" "), known), {
    ok: true,
    value: {
      given: [
        ["may", "a"],
        ["may", "-b"],
        ["json", null],
        ["may", null],
        ["out", "-c"],
        ["may", null],
      ],
      operands: ["d"],
    },
  });
});
