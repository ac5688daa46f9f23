/** Runs the trials of changed health checks within the time that a configuration change allows. */
import { type CheckResult, formatMillis, type Millis } from "../../../model/mod.ts";
import type { CheckTrial } from "../../../engine/node/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { workQueue } from "../../../host/system/work_queue.ts";
import { runLocalCheck } from "./local_check.ts";

/** The time limit for all trials: half of the time that the proposing node waits for a vote. */
const TIME_LIMIT: Millis = 10_000;
const MAX_CONCURRENT = 16;
/** An active check tolerates `fall - 1` failures, so a trial tolerates some too. */
const MAX_ATTEMPTS = 3;
const RETRY_DELAY: Millis = 200;

/** Returns the results in the order of the trials. */
export async function tryChecks(
  trials: readonly CheckTrial[],
  limit: Millis = TIME_LIMIT,
): Promise<readonly CheckResult[]> {
  const deadline = bootNow() + limit;
  const detail = `it did not finish within the trial's limit of ${formatMillis(limit)}`;
  const results: CheckResult[] = [];
  const queue = trials.entries();
  const work = async (): Promise<void> => {
    for (const [index, trial] of queue) {
      results[index] = await tryCheck(trial, deadline) ??
        { verdict: "unknown", cause: "cancelled", detail };
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT }, work));
  return results;
}

/** Returns the last complete attempt, or null if there was none. */
async function tryCheck(trial: CheckTrial, deadline: Millis): Promise<CheckResult | null> {
  let last: CheckResult | null = null;
  for (let attempt = 0; attempt < Math.min(trial.check.fall, MAX_ATTEMPTS); attempt++) {
    if (attempt > 0) await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY));
    if (bootNow() >= deadline) break;
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(), deadline - bootNow());
    const { signal } = abort;
    const result = await workQueue.run("monitor", () => runLocalCheck(trial, signal), signal);
    clearTimeout(timer);
    if (result === null || signal.aborted) break;
    last = result;
    if (result.verdict !== "failed") break;
  }
  return last;
}
