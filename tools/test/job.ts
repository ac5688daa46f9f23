/**
 * A job is one process of `deno test`, with one file or a batch of small ones. Given several files,
 * Deno would load and compile the engine again for each, so a batch is one module that imports them.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "../checkout.ts";
import { parseJunit, type TestCase } from "./junit.ts";
import { abandonMeters, Meter } from "./meter.ts";
import type { Suite } from "./suites.ts";
import { setupOf } from "./variants.ts";

export const LOGS = `${ROOT}/.cache/test`;

export interface Job {
  /** Unique among the jobs of all suites. */
  readonly name: string;
  readonly suite: Suite;
  readonly files: readonly string[];
  readonly part?: string;
}

export interface JobResult {
  readonly job: Job;
  readonly cases: readonly TestCase[];
  readonly seconds: number;
  /** Null if this user cannot measure it. */
  readonly processorSeconds: number | null;
  /** The file with the job's output. */
  readonly log: string;
}

export interface JobOptions {
  readonly filter?: string;
  /** The tests' own arguments, in place of the suite's. */
  readonly args?: readonly string[];
  readonly showsOutput?: boolean;
}

export const hasFailed = ({ cases }: JobResult): boolean =>
  cases.some(({ outcome }) => outcome === "failed");

export function jobsOf(suite: Suite, files: readonly string[]): readonly Job[] {
  const { batch = 1 } = suite;
  // support/pure.ts disables the clocks of every file in its process.
  const isPure = (path: string): boolean =>
    batch > 1 && Deno.readTextFileSync(resolve(ROOT, path)).includes('support/pure.ts"');
  return [...Map.groupBy(files, isPure).values()]
    .flatMap((all) => [...Map.groupBy(all, (_, at) => at % Math.ceil(all.length / batch)).values()])
    .map((files, at) => ({
      name: `${suite.name}: ${
        files.length === 1 ? files[0] : `batch ${at + 1}, ${files.length} files`
      }`,
      suite,
      files,
    }));
}

/** Each part is a job of its own, so the parts run side by side, and the gate keeps their passes. */
export const partsOf = (job: Job): readonly Job[] =>
  job.suite.parts?.map((part) => ({ ...job, name: `${job.name}, ${part}`, part })) ?? [job];

/**
 * Linux shares the processor between sessions before it applies `nice`, and every agent has its own
 * session. So does every job, and its priority is set for the session too; see "autogroup" in sched(7).
 */
const LAUNCH = `{ echo "$0" >/proc/self/autogroup; } 2>/dev/null
[ -z "$1" ] || exec >"$1" 2>&1
[ -z "$2" ] || echo $$ >"$2"
shift 2; exec nice -n "$0" "$@"`;

const running = new Set<number>();

/** Makes a signal end the jobs too, which the terminal cannot reach. */
export function forwardSignals(): void {
  for (const [signal, number] of [["SIGHUP", 1], ["SIGINT", 2], ["SIGTERM", 15]] as const) {
    Deno.addSignalListener(signal, () => {
      for (const pid of running) {
        try {
          Deno.kill(-pid, signal);
        } catch { /* The job has just ended. */ }
      }
      abandonMeters();
      Deno.exit(128 + number);
    });
  }
}

export async function runJob(job: Job, options: JobOptions): Promise<JobResult> {
  const start = performance.now();
  const stem = `${LOGS}/${job.name.replaceAll(/\W+/g, "-")}`;
  const [log, report] = [`${stem}.log`, `${stem}.xml`];
  await Deno.mkdir(LOGS, { recursive: true });
  for (const path of [log, report]) await Deno.writeTextFile(path, "");
  const { filter = job.part ?? patternOf(job.suite.only) } = options;
  const meter = Meter.open();
  const problem = await execute(job, stem, meter, { ...options, filter }).catch(String);
  const processorSeconds = await meter?.close() ?? null;
  const cases = parseJunit(await Deno.readTextFile(report))
    // The report also lists the tests that the filter omits as skipped.
    .filter(({ name, outcome }) => outcome !== "skipped" || isSelected(name, filter))
    .map((test) => ({ ...test, file: job.files.length === 1 ? job.files.join() : test.file }));
  const result = { job, cases, seconds: (performance.now() - start) / 1000, processorSeconds, log };
  if (problem === null || hasFailed(result)) return result;
  const failure: TestCase = {
    file: job.name,
    name: problem,
    seconds: 0,
    outcome: "failed",
    error: "",
  };
  return { ...result, cases: [...cases, failure] };
}

const patternOf = (texts?: readonly string[]): string | undefined =>
  texts && `/${texts.map((text) => text.replaceAll(/\W/g, ".")).join("|")}/`;

/** Deno reads a filter between slashes as a regular expression. */
const isSelected = (name: string, filter: string = ""): boolean =>
  /^\/.*\/$/.test(filter) ? new RegExp(filter.slice(1, -1)).test(name) : name.includes(filter);

/** Returns why the process failed, or null. `deno task check` checks the types. */
async function execute(
  { suite, files }: Job,
  stem: string,
  meter: Meter | null,
  { filter, args = suite.args ?? [], showsOutput }: JobOptions,
): Promise<string | null> {
  const { command = [Deno.execPath(), "test"], env } = await setupOf(suite.variant);
  // Deno would ignore a module in .cache, which deno.json excludes.
  const batch = await Deno.makeTempFile({ prefix: "hb-batch-", suffix: ".js" });
  const urls = files.map((path) => JSON.stringify(pathToFileURL(resolve(ROOT, path))));
  await Deno.writeTextFile(batch, urls.map((url) => `import ${url};\n`).join(""));
  const child = new Deno.Command("sh", {
    args: [
      ...["-c", LAUNCH, suite.cores === "spare" ? "19" : "0", showsOutput ? "" : `${stem}.log`],
      meter?.entrance ?? "",
      ...[...command, "-A", "--no-check", "--config=deno.json", `--junit-path=${stem}.xml`],
      ...filter === undefined ? [] : [`--filter=${filter}`],
      ...[...files.length === 1 ? files : [batch], "--", ...args],
    ],
    cwd: ROOT,
    env,
    stdin: "null",
    detached: true,
  }).spawn();
  running.add(child.pid);
  const { code } = await child.status;
  running.delete(child.pid);
  await Deno.remove(batch);
  return code === 0 ? null : `deno test exited with status ${code} outside of a test`;
}
