import { assertMatch, assertStringIncludes } from "@std/assert";
import { runCommand } from "../../tools/command.ts";
import { V8_FLAGS } from "../../tools/v8_flags.ts";

/**
 * A script that allocates long-lived objects in small batches, to fill V8's old space. It returns
 * to the event loop after each batch.
 */
const ALLOCATE = `
  const kept = [];
  for (let step = 0; step < 300; step += 1) {
    kept.push(Array.from({ length: 2000 }, (_, at) => ({ name: "item " + at })));
    await new Promise((resolve) => setTimeout(resolve, 1));
  }`;

async function outputOf(flags: string, script: string): Promise<string> {
  const argv = [Deno.execPath(), "eval", "--no-config", `${V8_FLAGS},${flags}`, script] as const;
  return (await runCommand(argv)).output;
}

Deno.test("V8 runs incremental garbage collection between event loop tasks, so that garbage does not accumulate", async () => {
  const trace = await outputOf("--initial-old-space-size=16,--trace-incremental-marking", ALLOCATE);
  assertMatch(
    trace.match(/Step: origin: \w+/g)?.join() ?? "",
    /origin: task/,
    "no marking task ran",
  );
});

Deno.test("V8 neither collects nor compiles on background threads", async () => {
  const values = await outputOf("--print-flag-values", "0");
  for (
    const flag of [
      "concurrent-marking",
      "concurrent-sweeping",
      "parallel-marking",
      "parallel-scavenge",
      "concurrent-recompilation",
      "concurrent-sparkplug",
    ]
  ) assertStringIncludes(values, `--no-${flag}\n`);
});
