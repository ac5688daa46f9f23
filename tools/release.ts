/** `deno task release`: succeeds only if the checks and every job have passed on the present source. */
import { parseArgs } from "@std/cli";
import { buildBinary, ROOT } from "./checkout.ts";
import { exitWithError, runCommand } from "./command.ts";
import { forwardSignals, type Job, type JobResult, partsOf, runJob } from "./test/job.ts";
import { Ledger } from "./test/ledger.ts";
import { installPackages, lacksOf } from "./test/needs.ts";
import { runPool } from "./test/pool.ts";
import { progressOf, saveTimes, summaryOf } from "./test/report.ts";
import { selectJobs, suitesOf } from "./test/selection.ts";
import { type Suite, TIERS } from "./test/suites.ts";
import { recordTested, TESTED } from "./tested.ts";

const USAGE = `Usage: deno task release [TIER | SUITE]… [OPTION]…

Runs the jobs that have not passed on this source, here or in CI, or only those of the named suites.

  --list     Print the missing jobs, and run nothing
  --install  First install the Debian packages that the suites need`;

const options = parseArgs(Deno.args, {
  boolean: ["list", "install"],
  string: ["_"],
  unknown: (word) => !word.startsWith("-") || exitWithError(USAGE),
});
const jobsNamed = (words: readonly string[]): readonly Job[] => selectJobs(words).flatMap(partsOf);
const all = jobsNamed(["release"]);
const chosen = options._.length > 0 ? jobsNamed(options._.map(String)) : all;
if (options.install) await installPackages(suitesOf(chosen));

const lacks = new Map<Suite, string>();
for (const suite of suitesOf(all)) lacks.set(suite, await lacksOf(suite));

async function runMissing(candidates: readonly Job[]): Promise<void> {
  const check = [Deno.execPath(), "run", "-A", "tools/check.ts"] as const;
  if ((await runCommand(check, { cwd: ROOT, inheritOutput: true })).code !== 0) Deno.exit(1);
  // An earlier build of this source can name another commit.
  await buildBinary();
  const ledger = new Ledger(ROOT);
  const jobs = candidates.filter((job) => !ledger.hasPassed(job) && !lacks.get(job.suite));
  const results: JobResult[] = [];
  forwardSignals();
  for (const tier of TIERS) {
    await runPool(jobs.filter(({ suite }) => suite.tier === tier), async (job) => {
      const result = await runJob(job, {});
      ledger.record(result);
      console.log(progressOf(result, results.push(result), jobs.length));
      return true;
    });
  }
  await saveTimes(results);
  console.log(`\n${summaryOf(results.flatMap(({ cases }) => cases))}\n`);
}

if (!options.list) await runMissing(chosen);

const ledger = new Ledger(ROOT);
const missing = jobsNamed(["release"]).filter((job) => !ledger.hasPassed(job));
for (const [suite, jobs] of Map.groupBy(missing, ({ suite }) => suite)) {
  const names = jobs.length > 5
    ? [`${suite.name}: ${jobs.length} jobs`]
    : jobs.map(({ name }) => name);
  const why = lacks.get(suite) ? ` (needs ${lacks.get(suite)})` : "";
  for (const name of names) console.log(`missing: ${name}${why}`);
}
console.log(`${all.length - missing.length} of ${all.length} jobs have passed on this source`);
if (missing.length > 0 || ledger.executable === null) Deno.exit(1);
recordTested(ledger.executable);
await Deno.writeTextFile(
  `${ROOT}/dist/hb.jobs.tsv`,
  all.map((job) => `${ledger.secondsOf(job)}\t${job.name}\n`).join(""),
);
console.log(`The tested dist/hb has the SHA-256 ${ledger.executable}; see ${TESTED}`);
