/** `deno task test`: runs tests of the table in `test/suites.ts`. */
import { parseArgs } from "@std/cli";
import { requireBinary, ROOT } from "./checkout.ts";
import { exitWithError } from "./command.ts";
import { forwardSignals, hasFailed, type JobResult, LOGS, partsOf, runJob } from "./test/job.ts";
import type { TestCase } from "./test/junit.ts";
import { Ledger } from "./test/ledger.ts";
import { installPackages, unmetNeeds } from "./test/needs.ts";
import { runPool } from "./test/pool.ts";
import { progressOf, saveTimes, summaryOf } from "./test/report.ts";
import { selectJobs, suitesOf } from "./test/selection.ts";
import { type Variant, VARIANTS } from "./test/variants.ts";

const USAGE = `Usage: deno task test [TIER | SUITE | PATH]… [OPTION]… [-- ARGUMENT…]

The tiers are quick (the default), ci and release. Each includes those before it. The tier soak
stands alone; see deno task soak.

  --list         Print the suites and their needs, and run nothing
  --except NAME  Omit a tier or suite
  --filter TEXT  Run only the tests whose names contain the text
  --rewrite      Regenerate the golden files and the generated pages
  --install      First install the Debian packages that the suites need
  --fail-fast    Start nothing more after a failure
  --debian-13    Boot the hosts from Debian 13
  --rhel-8       Boot the hosts from a Debian 11 that resembles RHEL 8
  --rhel-10      Boot the hosts from a Debian 13 that resembles RHEL 10
  --uncompiled   Run hb's bundle on this Deno instead of dist/hb
  --fallback     Run the tests on the Deno of the fallback runtime`;

const variants = Object.keys(VARIANTS) as readonly Variant[];
const end = Deno.args.includes("--") ? Deno.args.indexOf("--") : Deno.args.length;
const options = parseArgs(Deno.args.slice(0, end), {
  boolean: ["list", "rewrite", "install", "fail-fast", ...variants],
  string: ["_", "except", "filter"],
  collect: ["except", "filter"],
  unknown: (word) => !word.startsWith("-") || exitWithError(USAGE),
});
const valuesOf = (name: string): readonly string[] => (options[name] ?? []) as readonly string[];
const args = [...options.rewrite ? ["--rewrite"] : [], ...Deno.args.slice(end + 1)];

const named = options._.map(String);
const words = named.length > 0 ? named : options.list ? ["release", "soak"] : ["quick"];
let jobs = selectJobs(words, valuesOf("except"), variants.find((one) => options[one]));
// Arguments and filters choose the tests themselves.
const isWhole = args.length === 0 && valuesOf("filter").length === 0;
if (isWhole) jobs = jobs.flatMap(partsOf);
if (options.install) await installPackages(suitesOf(jobs));
if (options.list) {
  for (const { tier, name, needs = [], packages } of suitesOf(jobs)) {
    const all = [...needs, ...packages ? ["packages"] : []];
    console.log(`${tier.padEnd(9)}${name.padEnd(21)}${all.join(", ")}`.trimEnd());
  }
  Deno.exit();
}

const cases: TestCase[] = [];
for (const suite of suitesOf(jobs)) {
  const unmet = await unmetNeeds(suite);
  if (unmet.length === 0) continue;
  jobs = jobs.filter((job) => job.suite !== suite);
  const name = `the suite ${suite.name}, because it needs ${unmet.join(" and ")}`;
  cases.push({ file: "", name, seconds: 0, outcome: "skipped", error: "" });
}
if (jobs.some(({ suite }) => suite.needs?.includes("dist/hb"))) await requireBinary();

console.log(`Test files: ${jobs.flatMap(({ files }) => files).length}`);
const ledger = isWhole ? new Ledger(ROOT) : null;
const results: JobResult[] = [];
forwardSignals();
await runPool(jobs, async (job) => {
  const result = await runJob(job, {
    filter: valuesOf("filter").at(-1),
    args: args.length > 0 ? args : undefined,
    showsOutput: jobs.length === 1 && job.files.length === 1,
  });
  ledger?.record(result);
  console.log(progressOf(result, results.push(result), jobs.length));
  cases.push(...result.cases);
  return !(options["fail-fast"] && hasFailed(result));
});
if (cases.length === 0) exitWithError("No test matches the selection");
await saveTimes(results);
console.log(`\nFinished in ${(performance.now() / 1000).toFixed(0)} s. Logs and times: ${LOGS}`);
console.log(summaryOf(cases));
Deno.exit(results.length === 0 || results.some(hasFailed) ? 1 : 0);
