/**
 * Tests how hb starts a systemd service that is already running. If the service was running before
 * a cutoff time, `staleBefore`, hb restarts it. Otherwise hb adopts it without a restart.
 */
import { assertEquals } from "@std/assert";
import type { InterpretedAgentResult } from "../../../src/engine/executor/mod.ts";
import { SystemdUnitAdoptionPolicy } from "../../../src/daemon/agent/start_sequence.ts";
import { type AgentAction, asResourceId } from "../../../src/model/mod.ts";
import { operation, resource } from "../engine/executor/agents.ts";

/**
 * Creates a `SystemdUnitAdoptionPolicy` and records that probes found the resources app and db
 * stopped. Returns a function that simulates a further one-second operation. That function returns
 * the operation's `staleBefore`: a service that was running before this time must be restarted.
 */
function probedSequence() {
  let now = 0;
  const sequence = new SystemdUnitAdoptionPolicy(() => now);
  const run = (
    at: number,
    id: string,
    action: AgentAction,
    verdict: InterpretedAgentResult["verdict"],
  ) => {
    now = at;
    const begun = operation({ ...resource(`systemd:${id}`), id: asResourceId(id) }, action);
    const { staleBefore } = sequence.begin(begun);
    now += 1000;
    sequence.end(begun, verdict);
    return staleBefore;
  };
  for (const id of ["app", "db"]) run(0, id, "probe", "stopped");
  return run;
}

Deno.test("if starting one systemd service also starts a second service, hb adopts the second service without restarting it", () => {
  const run = probedSequence();
  assertEquals(run(5000, "app", "start", "done"), 5000);
  assertEquals(run(9000, "db", "start", "done"), 5000);
});

Deno.test("if hb was idle or last ran a stop, its next start restarts a systemd service that is running as a stray", () => {
  const run = probedSequence();
  run(5000, "app", "start", "done");
  assertEquals(run(60_000, "db", "start", "done"), 60_000);
  run(62_000, "db", "stop", "done");
  assertEquals(run(64_000, "db", "start", "done"), 64_000);
});

Deno.test("if hb starts a systemd service that it has already started or adopted, it does not restart the service", () => {
  const run = probedSequence();
  run(5000, "app", "start", "done");
  assertEquals(run(60_000, "app", "start", "done"), undefined);
  run(62_000, "db", "probe", "running");
  assertEquals(run(120_000, "db", "start", "done"), undefined);
});
