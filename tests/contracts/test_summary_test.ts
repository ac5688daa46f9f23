/** Tests the summary that ends a test run. CI may keep only the end of the output. */
import { assertEquals, assertMatch } from "@std/assert";
import { runCommand } from "../../tools/command.ts";

const RUNNER = new URL("../../tools/suite.ts", import.meta.url).href;

/** Runs `source` as a suite. Returns the exit status and what follows Deno's own output. */
async function summaryOf(source: string) {
  const directory = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${directory}/sample_test.ts`, source);
    const script = `const { printSummaryAndExit, runSuite } = await import("${RUNNER}");
      const counts = await runSuite("sample", ["${directory}/sample_test.ts"]);
      console.log("END OF SUITE");
      printSummaryAndExit([counts]);`;
    const { code, output } = await runCommand(
      ["sh", "-c", 'exec "$0" eval "$1" 2>/dev/null', Deno.execPath(), script],
    );
    return { code, summary: output.split("END OF SUITE")[1]!.trim() };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("the summary repeats the error, file and name of each failed test", async () => {
  const { code, summary } = await summaryOf(`Deno.test("passes", () => {});
    Deno.test("a < b", () => { throw new Error("wrong order"); });`);
  assertEquals(code, 1);
  assertMatch(summary, /wrong order[^]*\nfailed: \S*sample_test.ts: a < b\n1 passed, 1 failed$/);
});

Deno.test("the summary names a suite that failed outside of its tests", async () => {
  const { code, summary } = await summaryOf('throw new Error("cannot load");');
  assertEquals(code, 1);
  assertMatch(summary, /failed: suite sample\n0 passed, 1 failed$/);
});

Deno.test("the summary gives the time of each suite and file", async () => {
  const { code, summary } = await summaryOf(
    'Deno.test("waits", () => new Promise((resolve) => setTimeout(resolve, 600)));',
  );
  assertEquals(code, 0);
  assertMatch(
    summary,
    /^Suites:\n +[1-9]\d* s +sample\n\nSlowest files:\n +[1-9]\d* s .*sample_test/,
  );
});
