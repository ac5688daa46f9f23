/** Finds outdated mutations quickly, and tests the check that `long/` applies to each past bug. */
import { assert, assertStringIncludes } from "@std/assert";
import { mutatedSource, ROOT } from "./mutation.ts";
import { PLANTED_BUGS } from "./planted.ts";
import { NODE_REGRESSIONS } from "./regressions/node.ts";
import { PLANNER_REGRESSIONS } from "./regressions/planner.ts";
import { assertDetected } from "./regressions/regression.ts";

const REGRESSIONS = [...PLANNER_REGRESSIONS, ...NODE_REGRESSIONS];
const read = (file: string): string => Deno.readTextFileSync(new URL(file, ROOT));

Deno.test("every planted or past bug still applies to its source file", () => {
  for (const mutation of [...PLANTED_BUGS, ...REGRESSIONS]) {
    assert(mutatedSource(mutation) !== read(mutation.file), mutation.bug);
  }
});

Deno.test("the test of every past bug exists", () => {
  for (const { test: [file, name] } of REGRESSIONS) {
    assert(read(file).includes(name), `${file} has no test "${name}"`);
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
