/** Runs test suites and counts their results. */
import { fileURLToPath } from "node:url";
import { exitWithError, runCommand } from "./command.ts";

export const ROOT: string = fileURLToPath(new URL("..", import.meta.url)).replace(/\/$/, "");

export interface TestFailure {
  /** The test's file and name. */
  readonly title: string;
  readonly error: string;
}

export interface TestCounts {
  readonly passed: number;
  readonly failures: readonly TestFailure[];
  readonly failedFiles: readonly string[];
  /** The names of the skipped tests. Each test gives the reason in its name or in its output. */
  readonly skippedTests: readonly string[];
}

/**
 * The `deno test` arguments for the tests that need only Deno. None needs the host exclusively, so
 * the files run in parallel.
 */
export const UNIT_TEST_ARGS = [
  "--parallel",
  "tests",
  "--ignore=tests/system,tests/bench",
] as const;
/** The arguments for the tests that need chromium. */
export const BROWSER_TEST_ARGS = ["tests/system/browser"] as const;
/** The arguments for the tests that need root and systemd-nspawn. */
export const HOST_TEST_ARGS = ["--parallel", "tests/system/hosts"] as const;

/** This test runs alone, because its five real-time daemons would starve a parallel test. */
const EXCLUSIVE = "tests/system/e2e/many_test.ts";

/** Runs the tests that need namespaces and `dist/hb`. */
export const runEndToEnd = async (env: Record<string, string>): Promise<readonly TestCounts[]> => [
  await runSuite("e2e", ["--parallel", "tests/system/e2e", `--ignore=${EXCLUSIVE}`], env),
  await runSuite("e2e-exclusive", [EXCLUSIVE], env),
];

/**
 * Runs `deno test` without type checking, shows its output, and returns the test counts. `deno task
 * ok` and CI check the types separately.
 */
export async function runSuite(
  name: string,
  what: readonly string[],
  env: Record<string, string> = {},
): Promise<TestCounts> {
  const report = `${ROOT}/.cache/junit-${name}.xml`;
  await Deno.mkdir(`${ROOT}/.cache`, { recursive: true });
  await Deno.remove(report).catch(() => {});
  const { code } = await runCommand([
    Deno.execPath(),
    "test",
    "-A",
    "--no-check",
    `--junit-path=${report}`,
    ...what,
  ], {
    cwd: ROOT,
    env,
    inheritOutput: true,
  });
  const xml = await Deno.readTextFile(report).catch(() => "");
  const tally = parseJunitCounts(xml);
  // Count one failure if `deno test` failed although no test case did. That happens if a file does
  // not compile or a test leaks resources.
  if (code === 0 || tally.failures.length > 0) return tally;
  const error = `deno test exited with status ${code}, but reported no failed test`;
  return { ...tally, failures: [{ title: `suite ${name}`, error }] };
}

/** Counts the results in a JUnit report. Steps count as tests, and ignored tests as skipped. */
function parseJunitCounts(xml: string): TestCounts {
  const cases = elementsOf("testsuite", xml).flatMap((suite) =>
    elementsOf("testcase", suite.body).map((test) => ({ ...test, file: suite.name }))
  );
  const skipped = cases.filter(({ body }) => body.includes("<skipped"));
  const failed = cases.filter(({ body }) => /<(failure|error)\b/.test(body));
  return {
    passed: cases.length - skipped.length - failed.length,
    failures: failed.map(({ file, name, body }) => ({
      title: `${file}: ${name}`,
      error: unescape(body.replace(/<[^>]*>/g, "").trim() || body.trim()),
    })),
    failedFiles: [...new Set(failed.map(({ file }) => file))],
    skippedTests: skipped.map(({ name }) => name),
  };
}

const elementsOf = (tag: string, xml: string): readonly { name: string; body: string }[] =>
  [...xml.matchAll(new RegExp(`<${tag} name="([^"]*)"[^>]*>(.*?)</${tag}>`, "gs"))]
    .map(([, name = "", body = ""]) => ({ name: unescape(name), body }));

const unescape = (text: string): string =>
  text.replace(
    /&(gt|lt|quot|apos|amp);/g,
    (_, name) => ({ gt: ">", lt: "<", quot: '"', apos: "'", amp: "&" })[name as string] ?? "",
  );

/** How much of each error the summary repeats. An error can contain whole daemon logs. */
const ERROR_CHARACTERS = 3000;

/**
 * Prints the summary line that CI reads, and exits with status 1 if any test failed, or else 0. It
 * first repeats the failures of all suites, because CI may keep only the end of the output.
 */
export function printSummaryAndExit(tallies: readonly TestCounts[]): never {
  const passed = tallies.reduce((sum, tally) => sum + tally.passed, 0);
  const failures = tallies.flatMap((tally) => tally.failures);
  const skippedTests = tallies.flatMap((tally) => tally.skippedTests);
  console.log("");
  for (const name of skippedTests) console.log(`skipped: ${name}`);
  for (const { title, error } of failures) {
    console.log(`${title}\n${error.slice(0, ERROR_CHARACTERS)}\n`);
  }
  for (const { title } of failures) console.log(`failed: ${title}`);
  const skipped = skippedTests.length === 0 ? "" : `, ${skippedTests.length} skipped`;
  console.log(`${passed} passed, ${failures.length} failed${skipped}`);
  Deno.exit(failures.length === 0 ? 0 : 1);
}

/**
 * Builds `dist/hb` unless it is newer than its sources. Returns null on success, or an error
 * message.
 */
export async function buildIfOutdated(): Promise<string | null> {
  if (await isNewerThanSources(`${ROOT}/dist/hb`)) return null;
  console.log("Building dist/hb …");
  const { code, output } = await runCommand([Deno.execPath(), "run", "-A", "tools/build.ts"], {
    cwd: ROOT,
  });
  console.log(output.trim());
  return code === 0 ? null : "the build of dist/hb failed (see above)";
}

/** Builds `dist/hb` if it is outdated, and exits if the build fails. */
export async function requireBinary(): Promise<void> {
  const problem = await buildIfOutdated();
  if (problem !== null) exitWithError(problem);
}

/** Returns true if an executable is newer than the sources and the files in `besides`. */
export async function isNewerThanSources(
  path: string,
  besides: readonly string[] = [],
): Promise<boolean> {
  const times = await Promise.all([newestSource(), ...besides.map(modified)]);
  return await modified(path) > Math.max(...times);
}

async function newestSource(): Promise<number> {
  let newest = 0;
  const directories = [`${ROOT}/src`, `${ROOT}/tools`];
  for (const file of ["main.ts", "deno.json"]) {
    newest = Math.max(newest, await modified(`${ROOT}/${file}`));
  }
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    for await (const entry of Deno.readDir(directory)) {
      if (entry.isDirectory) directories.push(`${directory}/${entry.name}`);
      else newest = Math.max(newest, await modified(`${directory}/${entry.name}`));
    }
  }
  return newest;
}

const modified = (path: string): Promise<number> =>
  Deno.stat(path).then(({ mtime }) => mtime?.getTime() ?? 0, () => 0);
