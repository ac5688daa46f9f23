/**
 * Tests when a resource counts as stopped if its agent could not check the service. Such a result
 * does not prove that the service has stopped.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { INFINITY } from "../../../../src/model/mod.ts";
import { dummyResource, ExecutorRig, exited, NOT_RUNNING } from "./executor_rig.ts";

const A = dummyResource("a");

function cleanedUp(rig: ExecutorRig): ExecutorRig {
  rig.executor.cleanUp(A.id);
  return rig.tick();
}

for (const status of [2, 5]) {
  const unavailable = exited(status);
  const failedStop = (): ExecutorRig => ExecutorRig.busy(A).order("a", "stop").end(unavailable);

  Deno.test(`if a probe or stop exits with status ${status} on a node that never ran the resource, the resource counts as stopped`, () => {
    const rig = new ExecutorRig([A]).tick().end(unavailable);
    assertEquals([rig.state("a"), rig.of("a").failcount], ["stopped", INFINITY]);
    assertEquals(rig.order("a", "stop").end(unavailable).state("a"), "stopped");
  });

  Deno.test(`if a stop exits with status ${status}, the resource stays blocked until a later probe finds it stopped`, () => {
    const rig = failedStop();
    assertEquals(rig.state("a"), "stopFailed");
    assertEquals(cleanedUp(rig).end(unavailable).state("a"), "failed");
    assertEquals(cleanedUp(rig).end(NOT_RUNNING).state("a"), "stopped");
  });

  Deno.test(`a cleanup unblocks a resource that was removed from the configuration after its stop exited with status ${status}`, () => {
    assertEquals(cleanedUp(failedStop().configure()).end(unavailable).executor.active(), []);
  });

  Deno.test(`a cleanup unblocks a resource whose start and stop both exit with status ${status}`, () => {
    const rig = ExecutorRig.idle(A).order("a", "start").end(unavailable);
    assertEquals(rig.order("a", "stop").end(unavailable).state("a"), "stopFailed");
    assertEquals(cleanedUp(rig).end(unavailable).state("a"), "stopped");
  });

  Deno.test(`after a daemon restart, if the probe of a started resource exits with status ${status}, the resource counts as failed, not stopped`, () => {
    for (const before of [ExecutorRig.busy(A), ExecutorRig.idle(A).order("a", "start")]) {
      const rig = new ExecutorRig([A], before.executor.saved());
      assertEquals(rig.tick().end(unavailable).state("a"), "failed");
    }
  });
}

Deno.test("a start whose agent cannot be spawned counts as failed, not stopped, if the resource was running or is a virtual IP", () => {
  const scarce = { kind: "notSpawned", why: "Too many open files", transient: true } as const;
  assertEquals(ExecutorRig.busy(A).order("a", "start").end(scarce).state("a"), "failed");
  const vip = ExecutorRig.idle(dummyResource("a", { agent: { class: "hb", type: "vip" } }));
  vip.order("a", "start").end(scarce);
  assertEquals([vip.state("a"), vip.of("a").failcount], ["failed", 1]);
});
