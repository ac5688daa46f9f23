/**
 * `deno task explore [--for SECONDS] [FILE…]`: runs randomized tests with a new seed in each round,
 * until a test fails or the time is over. Without files, it runs all randomized tests that
 * do not need the executable.
 */
import { parseArgs } from "node:util";
import { readSources } from "../tests/contracts/sources.ts";
import { exitWithError } from "./command.ts";
import { requireBinary, runSuite } from "./suite.ts";

/**
 * Returns the test files that need no executable and import tests/support/seed.ts, directly or
 * indirectly.
 */
async function randomizedTests(): Promise<readonly string[]> {
  const files = await readSources();
  const seeded = new Set(["tests/support/seed.ts"]);
  // This loop also visits the files that it adds to the set, so it finds indirect imports too.
  for (const target of seeded) {
    for (const { path, imports } of files) if (imports.includes(target)) seeded.add(path);
  }
  return [...seeded].filter((path) =>
    /^tests\/(?!system\/(?!daemon|conformance)).*_test\.ts$/.test(path)
  ).toSorted();
}

const { values, positionals } = parseArgs({
  args: Deno.args,
  options: { for: { type: "string", default: "0" } },
  allowPositionals: true,
});
if (!/^\d+$/.test(values.for)) exitWithError("Usage: deno task explore [--for SECONDS] [FILE…]");

const tests = positionals.length > 0 ? positionals : await randomizedTests();
if (positionals.some((path) => path.includes("tests/system"))) await requireBinary();

const deadline = Date.now() + Number(values.for) * 1000;
do {
  const seed = Math.floor(Math.random() * 2 ** 31);
  console.log(`Running with SEED=${seed}`);
  const tally = await runSuite("explore", ["--parallel", ...tests], {
    env: { SEED: String(seed) },
  });
  if (tally.failures.length > 0) {
    const fuzz = Deno.env.has("FUZZ") ? `FUZZ=${Deno.env.get("FUZZ")} ` : "";
    const failed = tally.failedFiles.length > 0 ? tally.failedFiles : tests;
    exitWithError(
      `Repeat the failure with:\n  ${fuzz}SEED=${seed} deno test -A ${failed.join(" ")}`,
    );
  }
  console.log(`SEED=${seed}: ${tally.passed} passed, ${tally.skippedTests.length} skipped`);
} while (Date.now() < deadline);
