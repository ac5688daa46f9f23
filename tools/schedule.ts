/**
 * The test suites, and the order in which they and their files run.
 *
 * The system tests mostly wait, and the long simulations only compute. The simulations therefore
 * run beside the other suites, on one thread at the lowest priority.
 */
import { ROOT, runSuite, type SuiteResult } from "./suite.ts";

interface Suite {
  readonly name: string;
  /** Matches paths below `tests`. */
  readonly files: RegExp;
  readonly needsBinary?: true;
  readonly runs?: "beside" | "alone";
}

export const SUITES: readonly Suite[] = [
  { name: "unit", files: /^(?!system\/|sim\/long\/)/ },
  { name: "sim", files: /^sim\/long\//, runs: "beside" },
  { name: "integration", files: /^system\/(blackbox|browser|conformance|daemon)\// },
  { name: "e2e", files: /^system\/e2e\/(?!many_test)/, needsBinary: true },
  { name: "hosts", files: /^system\/hosts\//, needsBinary: true },
  // Its five real-time daemons would starve a parallel test.
  { name: "e2e-exclusive", files: /^system\/e2e\/many_test/, needsBinary: true, runs: "alone" },
];

/** Files that are slow for their size. A run's summary lists the candidates. */
export const SLOW: readonly string[] = [
  "sim/faults_sample_test.ts",
  "sim/operations_sample_test.ts",
  "sim/long/planted_test.ts",
  "system/conformance/fuzz_test.ts",
  "system/conformance/pcs_test.ts",
  "system/e2e/build_test.ts",
  "system/e2e/chaos_test.ts",
  "system/e2e/demo_test.ts",
  "system/hosts/blackbox_test.ts",
  "system/hosts/package_test.ts",
];

/**
 * Lists the test files below `tests`: the slow ones, then by size, so that no long file runs last.
 * `deno test` keeps this order only within a directory.
 */
export function testFiles(): readonly string[] {
  const below = (directory: string): string[] =>
    [...Deno.readDirSync(`${ROOT}/tests/${directory}`)].flatMap(({ name, isDirectory }) =>
      isDirectory ? below(`${directory}${name}/`) : directory + name
    );
  const size = (path: string): number => Deno.statSync(`${ROOT}/tests/${path}`).size;
  return below("").filter((path) => /_test\.tsx?$/.test(path))
    .toSorted((a, b) => Number(SLOW.includes(b)) - Number(SLOW.includes(a)) || size(b) - size(a));
}

export async function runSuites(
  names: readonly string[],
  env: Record<string, string> = {},
): Promise<readonly SuiteResult[]> {
  const chosen = SUITES.filter(({ name }) => names.includes(name));
  const results: SuiteResult[] = [];
  const run = async (when: Suite["runs"]): Promise<void> => {
    const background = when === "beside" && chosen.length > 1;
    for (const { name, files } of chosen.filter(({ runs }) => runs === when)) {
      const paths = testFiles().filter((path) => files.test(path)).map((path) => `tests/${path}`);
      const args = background ? paths : ["--parallel", ...paths];
      results.push(await runSuite(name, args, { env, background }));
    }
  };
  await Promise.all([run("beside"), run(undefined)]);
  await run("alone");
  return results;
}
