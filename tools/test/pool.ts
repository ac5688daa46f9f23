/**
 * Runs jobs side by side, in their order. Most system tests wait, so several share a core. The
 * simulations only compute, and get the time that those leave spare.
 */
import type { Job } from "./job.ts";

/** `run` returns false to keep further jobs from starting. */
export async function runPool(
  jobs: readonly Job[],
  run: (job: Job) => Promise<boolean>,
  cores: number = Number(Deno.env.get("DENO_JOBS")) || navigator.hardwareConcurrency,
): Promise<void> {
  let isStopped = false;
  const lane = async (queue: readonly Job[]): Promise<void> => {
    const loads = new Map<Promise<void>, number>();
    for (const job of queue) {
      const wanted = job.suite.cores;
      const load = wanted === "all" ? cores : Math.min(wanted === "spare" ? 1 : wanted, cores);
      while (loads.values().reduce((sum, one) => sum + one, load) > cores) {
        await Promise.race(loads.keys());
      }
      if (isStopped) break;
      const done: Promise<void> = run(job).then((continues) => {
        isStopped ||= !continues;
        loads.delete(done);
      });
      loads.set(done, load);
    }
    await Promise.all(loads.keys());
  };
  const { shared = [], spare = [], all = [] } = Object.groupBy(
    jobs,
    ({ suite: { cores } }) => typeof cores === "number" ? "shared" : cores,
  );
  await Promise.all([lane(shared), lane(spare)]);
  await lane(all);
}
