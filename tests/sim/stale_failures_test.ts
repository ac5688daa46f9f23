/**
 * Tests that the simulator detects a resource that stays stopped until an administrator runs a
 * cleanup.
 */
import { assertEquals } from "@std/assert";
import { asResourceId } from "../../src/model/mod.ts";
import { generateFocusedRun } from "./generate/focused.ts";
import { executeRun } from "./run/execute.ts";

/**
 * Simulates a resource that dies, and whose starts then fail on all nodes for a while.
 * `failure_timeout` is off, so the failures never expire. Returns the invariant violation that the
 * simulator found, or null.
 */
function violationAfterFailedStarts(retryFailed: boolean): string | null {
  const spec = generateFocusedRun(1, "cuts");
  const resources = spec.config.resources.map((one) => ({ ...one, failureTimeout: 0 }));
  const nodes = spec.config.nodes.map(({ name }) => name);
  const resource = asResourceId("r0_0");
  return executeRun({
    ...spec,
    config: { ...spec.config, resources, retryFailed },
    faults: [
      { at: 5000, fault: { kind: "startsFail", nodes, resource, status: 1, for: 2000 } },
      ...nodes.map((node) => ({
        at: 5000,
        fault: { kind: "die", node, nth: 0, resource } as const,
      })),
    ],
  }).violation;
}

Deno.test("simulator: a resource whose starts failed everywhere recovers without a cleanup", () => {
  assertEquals(violationAfterFailedStarts(true), null);
});

Deno.test("simulator: with retries disabled, the simulator detects a resource that needs a cleanup after failing to start on every node", () => {
  assertEquals(violationAfterFailedStarts(false)?.endsWith("needed a cleanup"), true);
});
