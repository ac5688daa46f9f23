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
  /** The names of the skipped tests. */
  readonly skippedTests: readonly string[];
  readonly files: readonly { readonly name: string; readonly seconds: number }[];
}

export interface SuiteResult extends TestCounts {
  readonly name: string;
  readonly seconds: number;
}

export interface SuiteOptions {
  readonly env?: Record<string, string>;
  /** Runs at the lowest priority. */
  readonly background?: boolean;
  /** Shows the output only at the end, so that parallel runs do not mix theirs. */
  readonly buffered?: boolean;
}

/**
 * Runs `deno test` without type checking, shows its output, and returns the test counts. `deno task
 * ok` and CI check the types separately.
 */
export async function runSuite(
  name: string,
  what: readonly string[],
  { env = {}, background = false, buffered = false }: SuiteOptions = {},
): Promise<SuiteResult> {
  const start = performance.now();
  const report = `${ROOT}/.cache/junit-${name}.xml`;
  await Deno.mkdir(`${ROOT}/.cache`, { recursive: true });
  await Deno.remove(report).catch(() => {});
  const { code, output } = await runCommand([
    "nice",
    `-n${background ? 19 : 0}`,
    Deno.execPath(),
    "test",
    "-A",
    "--no-check",
    `--junit-path=${report}`,
    ...what,
  ], {
    cwd: ROOT,
    env,
    inheritOutput: !buffered,
  });
  if (buffered) console.log(output);
  const xml = await Deno.readTextFile(report).catch(() => "");
  const tally = { ...parseJunitCounts(xml), name, seconds: (performance.now() - start) / 1000 };
  // Count one failure if `deno test` failed although no test case did. That happens if a file does
  // not compile or a test leaks resources.
  if (code === 0 || tally.failures.length > 0) return tally;
  const error = `deno test exited with status ${code}, but reported no failed test\n${
    output.slice(-2000)
  }`;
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
    files: [...Map.groupBy(cases, ({ file }) => file)].map(([name, tests]) => ({
      name,
      // A test's time includes its steps.
      seconds: tests.filter((test) => !tests.some(({ name }) => test.name.startsWith(`${name} > `)))
        .reduce((sum, { seconds }) => sum + seconds, 0),
    })),
  };
}

const elementsOf = (
  tag: string,
  xml: string,
): readonly { name: string; seconds: number; body: string }[] =>
  [...xml.matchAll(new RegExp(`<${tag} name="([^"]*)"([^>]*)>(.*?)</${tag}>`, "gs"))]
    .map(([, name = "", attributes = "", body = ""]) => ({
      name: unescape(name),
      seconds: Number(/ time="([\d.]+)"/.exec(attributes)?.[1] ?? 0),
      body,
    }));

const unescape = (text: string): string =>
  text.replace(
    /&(gt|lt|quot|apos|amp);/g,
    (_, name) => ({ gt: ">", lt: "<", quot: '"', apos: "'", amp: "&" })[name as string] ?? "",
  );

function printTimes(title: string, rows: TestCounts["files"]): void {
  console.log(`\n${title}:`);
  for (const { name, seconds } of rows) console.log(`${seconds.toFixed(0).padStart(6)} s  ${name}`);
}

/** How much of each error the summary repeats. An error can contain whole daemon logs. */
const ERROR_CHARACTERS = 3000;

/**
 * Prints the summary line that CI reads, and exits with status 1 if any test failed, or else 0. It
 * first repeats the failures of all suites, because CI may keep only the end of the output.
 */
export function printSummaryAndExit(tallies: readonly SuiteResult[]): never {
  const passed = tallies.reduce((sum, tally) => sum + tally.passed, 0);
  const failures = tallies.flatMap((tally) => tally.failures);
  const skippedTests = tallies.flatMap((tally) => tally.skippedTests);
  const files = tallies.flatMap(({ files }) => files).toSorted((a, b) => b.seconds - a.seconds);
  printTimes("Suites", tallies);
  printTimes("Slowest files", files.slice(0, 10));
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
