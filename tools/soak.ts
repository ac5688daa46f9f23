/** `deno task soak`: runs the tests that block no release, with a seed and for a limited time. */
import { parseArgs } from "@std/cli";
import { Random } from "../src/base/random.ts";
import { requireBinary } from "./checkout.ts";
import { exitWithError } from "./command.ts";
import { forwardSignals, hasFailed, type JobResult, partsOf, runJob } from "./test/job.ts";
import { installPackages, lacksOf } from "./test/needs.ts";
import { runPool } from "./test/pool.ts";
import { progressOf, summaryOf } from "./test/report.ts";
import { drawRounds, selectJobs, suitesOf } from "./test/selection.ts";

const USAGE = `Usage: deno task soak [SUITE]… [OPTION]…

Runs the jobs of the tier soak in a random order, or only those of the named suites.

  --seed N       Determines the order and the random steps; the default is a new seed
  --for SECONDS  Start no job after this time; the default is 3600
  --install      First install the Debian packages that the suites need`;

const options = parseArgs(Deno.args, {
  boolean: ["install"],
  string: ["_", "seed", "for"],
  unknown: (word) => !word.startsWith("-") || exitWithError(USAGE),
});
const numberOf = (text: unknown): number =>
  /^\d{1,10}$/.test(`${text}`) ? Number(text) : exitWithError(`Invalid number: ${text}\n${USAGE}`);
const seed = numberOf(options.seed ?? Math.floor(Math.random() * 2 ** 31));
const seconds = numberOf(options.for ?? 3600);

const jobs = selectJobs(options._.length > 0 ? options._.map(String) : ["soak"]).flatMap(partsOf);
if (options.install) await installPackages(suitesOf(jobs));
for (const suite of suitesOf(jobs)) {
  const lacks = await lacksOf(suite);
  if (lacks !== "") exitWithError(`Cannot run the suite ${suite.name}: it needs ${lacks}`);
}
await requireBinary();

console.log(`Running with SEED=${seed}`);
Deno.env.set("SEED", `${seed}`);
const deadline = Date.now() + seconds * 1000;
const results: JobResult[] = [];
forwardSignals();
const rounds = drawRounds(jobs, new Random(seed));
// The pool leaves the jobs that need the whole machine until last, which a short run would not reach.
for (const round of jobs.some(({ suite }) => suite.cores === "all") ? rounds : [rounds.flat()]) {
  await runPool(round, async (job) => {
    if (Date.now() > deadline) return false;
    const result = await runJob(job, {});
    console.log(progressOf(result, results.push(result), jobs.length));
    return true;
  });
}

const failed = results.filter(hasFailed).map(({ job }) => job);
for (const { suite, files, part } of failed) {
  const filter = part === undefined ? "" : ` --filter '${part}'`;
  console.log(`Repeat with: SEED=${seed} deno task test ${suite.name} ${files.join(" ")}${filter}`);
}
console.log(`\n${results.length} of ${jobs.length} jobs ran`);
console.log(summaryOf(results.flatMap(({ cases }) => cases)));
Deno.exit(results.length === 0 || failed.length > 0 ? 1 : 0);
