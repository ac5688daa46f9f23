/** The progress and the summary of a run. */
import { hasFailed, type JobResult, LOGS } from "./job.ts";
import type { TestCase } from "./junit.ts";

/** An error or a log can contain whole journals. */
const ERROR_CHARACTERS = 3000;
const LOG_CHARACTERS = 12_000;

const withOutcome = (
  cases: readonly TestCase[],
  wanted: TestCase["outcome"],
): readonly TestCase[] => cases.filter(({ outcome }) => outcome === wanted);

const column = (seconds: number | null): string => `${seconds?.toFixed(0) ?? "?"} s`.padStart(7);

/** Returns one line for a finished job, and after a failure the end of its output. */
export function progressOf(result: JobResult, done: number, total: number): string {
  const { job, cases, seconds, processorSeconds, log } = result;
  const word = hasFailed(result)
    ? "FAILED"
    : withOutcome(cases, "skipped").length > 0
    ? "skips"
    : "ok";
  const line = `[${`${done}`.padStart(`${total}`.length)}/${total}] ${word.padEnd(6)}` +
    `${column(seconds)} wall${column(processorSeconds)} CPU  ${job.name}`;
  if (!hasFailed(result)) return line;
  const output = Deno.readTextFileSync(log).replaceAll(/^.* \.\.\. \S*ok\b.*\n/gm, "");
  return output === "" ? line : `${line}\n${output.slice(-LOG_CHARACTERS)}\nFull output: ${log}`;
}

/** Repeats the failures, because CI may keep only the end of the output. It reads the last line. */
export function summaryOf(cases: readonly TestCase[]): string {
  const [failed, skipped] = [withOutcome(cases, "failed"), withOutcome(cases, "skipped")];
  return [
    ...skipped.map(({ name }) => `skipped: ${name}`),
    ...failed.map(({ file, name, error }) =>
      `${file}: ${name}\n${error.slice(0, ERROR_CHARACTERS)}\n`
    ),
    ...failed.map(({ file, name }) => `failed: ${file}: ${name}`),
    `${withOutcome(cases, "passed").length} passed, ${failed.length} failed` +
    (skipped.length === 0 ? "" : `, ${skipped.length} skipped`),
  ].join("\n");
}

/** Writes the wall time of each file, and both times of each job, as tab-separated values. */
export async function saveTimes(results: readonly JobResult[]): Promise<void> {
  if (results.length === 0) return;
  const jobs = results.toSorted((a, b) => b.seconds - a.seconds).map((one) =>
    `${one.seconds.toFixed(1)}\t${one.processorSeconds?.toFixed(1) ?? ""}\t${one.job.name}\n`
  );
  await Deno.writeTextFile(`${LOGS}/jobs.tsv`, jobs.join(""));
  await Deno.writeTextFile(`${LOGS}/times.tsv`, timesOf(results));
}

/** Returns the seconds of each file, slowest first. */
function timesOf(results: readonly JobResult[]): string {
  return results.flatMap(({ job, cases, seconds }) =>
    [...Map.groupBy(cases, ({ file }) => file)].map(([file, tests]) => ({
      file,
      // A test's time includes its steps.
      seconds: job.files.length === 1 ? seconds : tests
        .filter((test) => !tests.some(({ name }) => test.name.startsWith(`${name} > `)))
        .reduce((sum, test) => sum + test.seconds, 0),
    }))
  ).toSorted((a, b) => b.seconds - a.seconds)
    .map(({ file, seconds }) => `${seconds.toFixed(1)}\t${file}\n`).join("");
}
