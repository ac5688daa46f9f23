import { assertEquals } from "@std/assert";
import { PeriodicTask } from "../../../src/host/system/periodic_task.ts";
import { eventually } from "../../support/eventually.ts";

/** Outlasts the 1 ms timers of these tests, because timers fire in the order of their deadlines. */
const letTimersFire = () => new Promise((resolve) => setTimeout(resolve, 20));

/** Creates a task whose runs last until the test finishes them. */
function manualTask() {
  const runs: { isCancelled: () => boolean; finish: (delay: number) => void }[] = [];
  const task = new PeriodicTask(
    (isCancelled) => new Promise((finish) => runs.push({ isCancelled, finish })),
    "the job",
  );
  return { task, runs };
}

Deno.test("PeriodicTask repeats after each run has finished, until a run returns Infinity", async () => {
  const { task, runs } = manualTask();
  task.runAfter(1);
  assertEquals(runs.length, 0);
  await letTimersFire();
  assertEquals(runs.length, 1);
  runs[0]!.finish(1);
  await eventually(() => runs.length === 2);
  runs[1]!.finish(Infinity);
  await letTimersFire();
  assertEquals(runs.length, 2);
});

Deno.test("PeriodicTask.runNow cancels the pending timer and the run in progress", async () => {
  const { task, runs } = manualTask();
  task.runAfter(1);
  task.runNow();
  task.runNow();
  assertEquals(runs.map(({ isCancelled }) => isCancelled()), [true, false]);
  runs[0]!.finish(1);
  await letTimersFire();
  assertEquals(runs.length, 2);
});

Deno.test("PeriodicTask.runAfter neither cancels nor overlaps a run in progress", async () => {
  const { task, runs } = manualTask();
  task.runNow();
  task.runAfter(1);
  await letTimersFire();
  assertEquals(runs.map(({ isCancelled }) => isCancelled()), [false]);
});

Deno.test("a closed PeriodicTask cancels its run and never starts another", async () => {
  const [running, waiting] = [manualTask(), manualTask()];
  running.task.runNow();
  waiting.task.runAfter(1);
  for (const { task } of [running, waiting]) {
    task.close();
    task.runNow();
    task.runAfter(1);
  }
  running.runs[0]!.finish(1);
  await letTimersFire();
  assertEquals(running.runs.map(({ isCancelled }) => isCancelled()), [true]);
  assertEquals(waiting.runs, []);
});
