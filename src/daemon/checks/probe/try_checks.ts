/**
 * Test-runs new or changed health checks before a configuration change is accepted. The test run
 * has a time limit.
 */
import { formatMillis, type HealthCheckResult, type Millis } from "../../../model/mod.ts";
import type { ChangedHealthCheckToTest } from "../../../engine/node/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { workQueue } from "../../../host/system/work_queue.ts";
import { runLocalHealthCheck } from "./local_check.ts";
import { clearTimeout, setTimeout } from "../../../host/system/timers.ts";

/**
 * The time limit for test-running all health checks that a proposed configuration changes. The
 * proposing node waits twice this long for this node to accept or reject the configuration.
 */
const TIME_LIMIT: Millis = 10_000;
const MAX_CONCURRENT = 16;
/**
 * The maximum number of attempts when hb tests a new or changed health check. If the check's `fall`
 * setting (the number of failures that make it fail) is lower, that number is used instead.
 */
const MAX_ATTEMPTS = 3;
const RETRY_DELAY: Millis = 200;

/**
 * Runs the new or changed health checks of a proposed configuration on this node. Returns their
 * results in the same order.
 */
export async function testRunHealthChecks(
  trials: readonly ChangedHealthCheckToTest[],
  limit: Millis = TIME_LIMIT,
): Promise<readonly HealthCheckResult[]> {
  const deadline = bootNow() + limit;
  const detail = `it did not finish within the trial's limit of ${formatMillis(limit)}`;
  const results: HealthCheckResult[] = [];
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

/**
 * Repeats a failing health check a few times. Returns the result of the last attempt that finished
 * before the deadline, or null if none did.
 */
async function tryCheck(
  trial: ChangedHealthCheckToTest,
  deadline: Millis,
): Promise<HealthCheckResult | null> {
  let last: HealthCheckResult | null = null;
  for (let attempt = 0; attempt < Math.min(trial.check.fall, MAX_ATTEMPTS); attempt++) {
    if (attempt > 0) await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY));
    if (bootNow() >= deadline) break;
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(), deadline - bootNow());
    const { signal } = abort;
    const result = await workQueue.run("monitor", () => runLocalHealthCheck(trial, signal), signal);
    clearTimeout(timer);
    if (result === null || signal.aborted) break;
    last = result;
    if (result.verdict !== "failed") break;
  }
  return last;
}
