/** Tests which states of a systemd unit count as a restart outside of hb. */
import { assertEquals } from "@std/assert";
import { UnitRestarts } from "../../../src/daemon/agent/unit_restarts.ts";
import {
  createOneOffOperation,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { HealthCheckResult } from "../../../src/model/mod.ts";
import { resource } from "../engine/executor/agents.ts";

const operation = (action: "start" | "monitor"): ResourceAgentOperation =>
  createOneOffOperation(resource("systemd:app"), action, 1000);
const EXITED = { kind: "exited", status: 0, output: "", notes: [] } as const;
const TIMED_OUT = { kind: "timedOut", after: 1000, output: "" } as const;
const RESTART = { began: 7000, age: 2000 };

const state = (name: string, leftAt = 7): string =>
  `ActiveState=${name}\nActiveExitTimestampMonotonic=${leftAt}000000\n`;
const job = (type: string): string => `812 app.service ${type} running\n`;

/** hb starts the unit at 5 s, and the operation ends at 9 s. A null `response` forbids a query. */
async function restartIn(
  outcome: RawAgentRunResult,
  response: string | null,
  finished = operation("monitor"),
): Promise<unknown> {
  let now = 5000;
  const restarts = new UnitRestarts(
    () => now,
    () => response === null ? Promise.reject(new Error("queried")) : Promise.resolve(response),
  );
  const { signal } = new AbortController();
  await restarts.annotate(operation("start"), EXITED, signal);
  now = 9000;
  const result = await restarts.annotate(finished, outcome, signal);
  return "restart" in result ? result.restart : null;
}

Deno.test("a monitor shows a restart only if the unit has stopped and returned since hb started it", async () => {
  const monitor = (output: string) => restartIn({ ...EXITED, output }, null);
  assertEquals(await monitor(state("active")), RESTART);
  for (const output of [state("active", 4), state("active", 0), state("failed"), ""]) {
    assertEquals(await monitor(output), null, output);
  }
});

Deno.test("a unit that is stopping is being restarted only if its job is a restart", async () => {
  assertEquals(await restartIn(TIMED_OUT, job("restart") + state("deactivating")), RESTART);
  assertEquals(await restartIn(TIMED_OUT, job("start") + state("inactive")), RESTART);
  for (const response of [job("stop") + state("deactivating"), state("deactivating"), ""]) {
    assertEquals(await restartIn(TIMED_OUT, response), null, response);
  }
});

Deno.test("only a failed health check queries systemd", async () => {
  const check = { http: "http://127.0.0.1/", timeout: 1000 };
  const attempt = { check, virtualIps: new Set<string>(), detectsRestart: "onFailure" } as const;
  const after = (checkResult: HealthCheckResult, response: string | null) =>
    restartIn({ ...EXITED, checkResult }, response, {
      ...operation("monitor"),
      attempt,
    });
  assertEquals(
    await after({ verdict: "failed", cause: "refused", detail: "" }, state("activating")),
    RESTART,
  );
  assertEquals(await after({ verdict: "passed", cause: null, detail: "" }, null), null);
});

Deno.test("a busy systemd delays no move for a wrong or missing response", async () => {
  const check = { http: "http://127.0.0.1/", timeout: 1000 };
  const attempt = { check, virtualIps: new Set<string>(), detectsRestart: "onRefusal" } as const;
  const after = (cause: "status" | "timeout" | "refused") =>
    restartIn(
      { ...EXITED, checkResult: { verdict: "failed", cause, detail: "" } },
      state("activating"),
      { ...operation("monitor"), attempt },
    );
  assertEquals(
    [await after("status"), await after("timeout"), await after("refused")],
    [null, null, RESTART],
  );
});
