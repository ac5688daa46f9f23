import { assertEquals } from "@std/assert";
import { workPriorityOfAction, WorkQueue } from "../../../src/host/system/work_queue.ts";
import { asInstant } from "../../../src/model/mod.ts";

/** A queue with a manual clock, in which each task costs one millisecond. */
class Fixture {
  time = 0;
  readonly done: string[] = [];
  readonly #sleeping: (() => void)[] = [];
  readonly queue = new WorkQueue(
    () => asInstant(this.time),
    (resume) => this.#sleeping.push(resume),
  );

  task(name: string): () => Promise<void> {
    return () => {
      this.time += 1;
      this.done.push(name);
      return Promise.resolve();
    };
  }

  /** Runs one turn of the event loop, and returns the names of the tasks that ran in it. */
  async turn(): Promise<readonly string[]> {
    this.#sleeping.shift()?.();
    await new Promise((resolve) => setTimeout(resolve, 0));
    return this.done.splice(0);
  }
}

Deno.test("the work queue runs a newly queued stop ahead of waiting starts and monitors", async () => {
  const fixture = new Fixture();
  for (const action of ["monitor", "start"] as const) {
    for (let at = 0; at < 1000; at++) {
      fixture.queue.add(workPriorityOfAction(action), fixture.task(action));
    }
  }
  assertEquals(await fixture.turn(), Array(10).fill("start"));
  fixture.queue.add(workPriorityOfAction("stop"), fixture.task("stop"));
  assertEquals(await fixture.turn(), ["stop", ...Array(9).fill("start")]);
});

Deno.test("the work queue yields to the event loop after 10 ms, even if a promise chain keeps adding tasks", async () => {
  const fixture = new Fixture();
  void (async () => {
    for (let at = 0; at < 1000; at++) await fixture.queue.run("change", fixture.task("start"));
  })();
  assertEquals((await fixture.turn()).length, 10);
  assertEquals((await fixture.turn()).length, 10);
});

for (const stalls of ["a task", "the engine's step"]) {
  Deno.test(`after the daemon stalls in ${stalls}, it can still cancel a queued resource start`, async () => {
    const fixture = new Fixture();
    const lease = new AbortController();
    fixture.queue.beforeSlice = () => {
      if (fixture.time > 1000) lease.abort();
      else if (stalls !== "a task") fixture.time += 5000;
    };
    if (stalls === "a task") fixture.queue.add("change", () => fixture.time += 5000);
    const start = fixture.queue.run("change", fixture.task("start"), lease.signal);
    assertEquals([...await fixture.turn(), ...await fixture.turn()], []);
    assertEquals(await start, null);
  });
}
