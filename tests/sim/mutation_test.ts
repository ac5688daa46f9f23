/** Finds outdated mutations quickly, and tests the check that `long/` applies to each past bug. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { selectJobs } from "../../tools/test/selection.ts";
import { SEQUENCE_BUGS } from "./enumeration/planted.ts";
import { mutatedSource, ROOT } from "./mutation.ts";
import { PLANTED_BUGS } from "./planted.ts";
import { REGRESSIONS } from "./regressions/all.ts";
import { PLANNER_REGRESSIONS } from "./regressions/planner.ts";
import { assertDetected } from "./regressions/regression.ts";
import { RULE_BUGS } from "./regressions/safety.ts";

const read = (file: string): string => Deno.readTextFileSync(new URL(file, ROOT));

Deno.test("every planted or past bug still applies to its source file", () => {
  for (const mutation of [...PLANTED_BUGS, ...SEQUENCE_BUGS, ...REGRESSIONS]) {
    assert(mutatedSource(mutation) !== read(mutation.file), mutation.bug);
  }
});

Deno.test("the test of every past bug exists, and CI runs it", () => {
  const jobs = selectJobs(["ci"]);
  for (const { test: [file, name] } of REGRESSIONS) {
    assert(read(file).includes(name), `${file} has no test "${name}"`);
    assert(
      jobs.some(({ files, suite }) => files.includes(file) && (suite.only?.includes(name) ?? true)),
      `CI omits "${name}"`,
    );
  }
});

Deno.test("a harmless or broken mutation does not count as a detected bug", async () => {
  const regression = PLANNER_REGRESSIONS[0]!;
  const [guard] = regression.guards[0]!;
  const resultWith = (text: string) =>
    assertDetected({ ...regression, guards: [[guard, text]] }).then(() => "detected", String);
  assertStringIncludes(await resultWith(guard), "Bug not detected");
  assertStringIncludes(await resultWith("undeclared"), "Broken mutation");
});

Deno.test("every rule of the safety argument has a planted bug", () => {
  const sections = read("src/engine/safety.md").split(/^#+ /m);
  const rules = sections.filter((text) => /^(- )?(Code|Tests?): /m.test(text))
    .map((text) => text.slice(0, text.indexOf("\n")));
  // The simulator catches those of a configuration change, and the enumeration is no rule.
  assert(PLANTED_BUGS.some(({ focus }) => focus === "changes"));
  const missing = rules.filter((name) => !RULE_BUGS.some(({ rule }) => rule === name));
  assertEquals(missing, ["Enumeration", "Configuration changes"]);
});
