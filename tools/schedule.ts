/**
 * The test suites, and the order in which they and their files run.
 *
 * The system tests mostly wait, and the long simulations only compute. The simulations therefore
 * run beside the first suites, at the lowest priority, and take over all cores after them.
 *
 * `deno test --parallel` would reorder the files, and load and compile the engine anew for each.
 * So a pool of processes runs the jobs. A job is one file, or a batch of files from one module.
 */
import { ROOT, runSuite, type SuiteOptions, type SuiteResult } from "./suite.ts";

interface Suite {
  readonly name: string;
  /** Matches paths below `tests`. */
  readonly files: RegExp;
  readonly needsBinary?: true;
  /** The files are small, and share processes. */
  readonly isBatched?: true;
  readonly runs?: "beside" | "alone";
}

export const SUITES: readonly Suite[] = [
  { name: "unit", files: /^(?!system\/|sim\/long\/)/, isBatched: true },
  { name: "sim", files: /^sim\/long\//, runs: "beside" },
  { name: "integration", files: /^system\/(blackbox|browser|conformance|daemon)\// },
  { name: "e2e", files: /^system\/e2e\/(?!many_test)/, needsBinary: true },
  // Booting hosts need all cores.
  { name: "hosts", files: /^system\/hosts\//, needsBinary: true, runs: "alone" },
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
  "system/conformance/prometheus_test.ts",
  "system/e2e/build_test.ts",
  "system/e2e/chaos_test.ts",
  "system/e2e/demo_test.ts",
  "system/e2e/postgresql_test.ts",
  "system/hosts/blackbox_test.ts",
  "system/hosts/package_test.ts",
];

/** The test files below `tests`: the slow ones, then by size, so that no long file runs last. */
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
  const run = async (when: Suite["runs"], others?: Promise<void>): Promise<void> => {
    const background = others !== undefined && chosen.length > 1;
    for (const suite of chosen.filter(({ runs }) => runs === when)) {
      results.push(await runJobs(suite.name, jobsOf(suite), { env, background }, others));
    }
  };
  const first = run(undefined);
  await Promise.all([run("beside", first), first]);
  await run("alone");
  return results;
}

type Job = readonly string[];

const BATCH_SIZE = 20;

function jobsOf({ files, isBatched }: Suite): readonly Job[] {
  const paths = testFiles().filter((path) => files.test(path));
  if (!isBatched) return paths.map((path) => [path]);
  // support/pure.ts disables the clocks of every file in its process.
  const isPure = (path: string): boolean =>
    Deno.readTextFileSync(`${ROOT}/tests/${path}`).includes('support/pure.ts"');
  const modules = Map.groupBy(
    paths,
    (path) => `${path.split("/").slice(0, -1).slice(0, 2)} ${isPure(path)}`,
  );
  return [...modules.values()].flatMap((all) => {
    const batches = Math.ceil(all.length / BATCH_SIZE);
    return [...Map.groupBy(all, (_, at) => at % batches).values()];
  });
}

async function runJobs(
  name: string,
  jobs: readonly Job[],
  options: SuiteOptions,
  others?: Promise<void>,
): Promise<SuiteResult> {
  const start = performance.now();
  const queue = jobs.entries();
  const results: SuiteResult[] = [];
  const cores = Number(Deno.env.get("DENO_JOBS")) || navigator.hardwareConcurrency;
  // Agents run in their own sessions, where `nice` gives them no advantage. They need a free core.
  await Promise.all(Array.from({ length: cores }, async (_, worker) => {
    if (worker >= cores / 2) await others;
    for (const [at, job] of queue) results.push(await runJob(`${name}-${at}`, job, options));
  }));
  return {
    name,
    seconds: (performance.now() - start) / 1000,
    passed: results.reduce((sum, { passed }) => sum + passed, 0),
    failures: results.flatMap(({ failures }) => failures),
    failedFiles: results.flatMap(({ failedFiles }) => failedFiles),
    skippedTests: results.flatMap(({ skippedTests }) => skippedTests),
    files: results.flatMap(({ files }) => files),
  };
}

async function runJob(name: string, job: Job, options: SuiteOptions): Promise<SuiteResult> {
  if (job.length === 1) {
    const path = `./tests/${job[0]}`;
    const result = await runSuite(name, [path], { ...options, buffered: true });
    // Deno's report would name the helper that registered the tests.
    return { ...result, files: [{ name: path, seconds: result.seconds }] };
  }
  const batch = await Deno.makeTempFile({ prefix: `hb-${name}-`, suffix: ".js" });
  try {
    const urls = job.map((path) => JSON.stringify(import.meta.resolve(`../tests/${path}`)));
    await Deno.writeTextFile(batch, urls.map((url) => `import ${url};\n`).join(""));
    return await runSuite(name, ["--config=deno.json", batch], { ...options, buffered: true });
  } finally {
    await Deno.remove(batch);
  }
}
