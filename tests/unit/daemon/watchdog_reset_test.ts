import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { detectWatchdogResetOncePerBoot } from "../../../src/daemon/fence/watchdog_reset.ts";
import { asNodeName, type Event } from "../../../src/model/mod.ts";
import { describeEvent, narrateIncidents } from "../../../src/views/status/mod.ts";

Deno.test("after a watchdog reset, hb reports the reset only once, and the incident's timeline begins with it", async () => {
  const runtime = await Deno.makeTempDir();
  const sysfs = `${runtime}/sysfs`;
  const bootWith = (status: number): Event | null => {
    Deno.mkdirSync(`${sysfs}/watchdog0`, { recursive: true });
    Deno.writeTextFileSync(`${sysfs}/watchdog0/bootstatus`, `${status}\n`);
    return detectWatchdogResetOncePerBoot(runtime, sysfs);
  };
  try {
    assertEquals(
      [detectWatchdogResetOncePerBoot(runtime, sysfs), bootWith(0), bootWith(1)],
      [null, null, null],
    );
    const reset = bootWith(32);
    assert(reset !== null);
    assertEquals(detectWatchdogResetOncePerBoot(runtime, sysfs), null);
    const noQuorum: Event = { kind: "quorum", held: false, votes: 1, of: 3 };
    for (const events of [[reset], [reset, noQuorum]]) {
      const history = events.map((event, at) => ({
        wall: at * 30_000,
        event,
        ...describeEvent(event),
      }));
      const first = narrateIncidents(history, asNodeName("n1")).at(-1)?.steps[0];
      assertStringIncludes(first?.text ?? "", "Watchdog reset: /dev/watchdog0 rebooted this host");
    }
  } finally {
    await Deno.remove(runtime, { recursive: true });
  }
});
