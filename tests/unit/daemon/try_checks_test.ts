/**
 * Tests `testRunHealthChecks`, which runs a list of health checks on demand, with real programs.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { testRunHealthChecks } from "../../../src/daemon/checks/probe/try_checks.ts";
import type { ChangedHealthCheckToTest } from "../../../src/engine/node/mod.ts";

const trial = (
  command: readonly string[],
  fall = 1,
  timeout = 60_000,
): ChangedHealthCheckToTest => ({
  check: { command, interval: 1000, timeout, rise: 1, fall },
  virtualIps: new Set(),
});

Deno.test("testRunHealthChecks returns the results in the order in which the checks were given", async () => {
  const results = await testRunHealthChecks([
    trial(["sleep", "0.1"]),
    trial(["sh", "-c", "echo no database; exit 2"]),
    trial(["/nonexistent/check"]),
    trial(["sleep", "60"], 1, 100),
  ]);
  assertEquals(results.map(({ cause }) => cause), [null, "exit", "setup", "timeout"]);
  assertEquals(results[1]?.detail, "exit status 2: no database");
});

Deno.test("testRunHealthChecks retries a failed health check only if the check's `fall` count is greater than 1", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const failsOnce = (name: string) => ["sh", "-c", '! mkdir "$0"', `${directory}/${name}`];
    const results = await testRunHealthChecks([trial(failsOnce("a"), 1), trial(failsOnce("b"), 2)]);
    assertEquals(results.map(({ verdict }) => verdict), ["failed", "passed"]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("testRunHealthChecks cancels running and queued checks when its overall time limit expires", async () => {
  const results = await testRunHealthChecks(
    Array.from({ length: 20 }, () => trial(["sleep", "60"])),
    300,
  );
  assertEquals(results.map(({ cause }) => cause), Array(20).fill("cancelled"));
  assertMatch(results[0]?.detail ?? "", /did not finish within/);
});
