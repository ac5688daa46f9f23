/** The runner's measurement of processor time, which needs root. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { existsSync } from "node:fs";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { Meter } from "../../../tools/test/meter.ts";

Deno.test("the meter counts a process for which no parent waits, and removes its cgroup", async () => {
  const meter = Meter.open();
  assert(meter !== null, "Cannot create a cgroup");
  // The kernel ends the loop after one second of processor time, which closes the pipe.
  const script = `echo $$ >"$0"; setsid --fork sh -c 'ulimit -t 1; while :; do :; done' | cat`;
  await runOrThrow(["sh", "-c", script, meter.entrance]);
  assertLess(0.5, await meter.close());
  assertEquals(existsSync(meter.entrance), false);
});
