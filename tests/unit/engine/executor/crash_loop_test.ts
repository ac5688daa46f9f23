/**
 * Tests that hb's fail count ends the crash loop of a systemd service. systemd cannot end it,
 * because hb disables the start rate limit of the services that it manages.
 */
import { assertEquals } from "@std/assert";
import { asInstant, asResourceId, INFINITY } from "../../../../src/model/mod.ts";
import { resource } from "./agents.ts";
import { dummyResource, ExecutorRig, exited, OK } from "./executor_rig.ts";

/**
 * Fails a systemd resource five times, each `uptime` ms after its start, and returns the fail count
 * after each failure.
 */
function failCounts(properties: string, uptime: number): readonly number[] {
  const rig = ExecutorRig.busy(dummyResource("app", { agent: resource("systemd:app").agent }));
  return Array.from({ length: 5 }, () => {
    rig.now += uptime;
    rig.executor.noteProcessExit(asResourceId("app"), asInstant(rig.now));
    rig.tick().end(exited(0, `LoadState=loaded\n${properties}`));
    const { failcount } = rig.of("app");
    rig.order("app", "stop").end(OK).order("app", "start").end(OK);
    return failcount;
  });
}

const KILLED = "ActiveState=failed\nResult=signal\nExecMainStatus=9";

Deno.test("a systemd service that exits right after every start is banned from its node after five failures", () => {
  for (const properties of [KILLED, "ActiveState=inactive\nResult=success"]) {
    assertEquals(failCounts(properties, 300), [1, 2, 3, 4, INFINITY]);
  }
});

Deno.test("a systemd service that runs for three seconds between failures is not treated as a crash loop", () => {
  assertEquals(failCounts(KILLED, 3000), [1, 2, 3, 4, 5]);
});
