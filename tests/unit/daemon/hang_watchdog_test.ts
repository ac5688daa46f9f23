import { assertEquals } from "@std/assert";
import { hangTimeout, HangWatchdog } from "../../../src/daemon/core/hang_watchdog.ts";
import { notifySystemd } from "../../../src/daemon/log/systemd.ts";
import { monotonicNow } from "../../../src/host/system/clock.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

/** Returns the notifications that systemd receives while `run` uses a new runtime directory. */
async function notifications(run: (runtime: string) => void): Promise<readonly string[]> {
  const runtime = await Deno.makeTempDir();
  const path = `${runtime}/notify`;
  const socket = Deno.listenDatagram({ transport: "unixpacket", path });
  Deno.env.set("NOTIFY_SOCKET", path);
  run(runtime);
  notifySystemd("STOPPING");
  const texts: string[] = [];
  while (texts.at(-1) !== "STOPPING=1") {
    texts.push(new TextDecoder().decode((await socket.receive())[0]));
  }
  socket.close();
  await Deno.remove(runtime, { recursive: true });
  return texts.slice(0, -1);
}

const OFF = "WATCHDOG_USEC=315360000000000";

Deno.test("a daemon counts as hung only after deadtime, and after its watchdog device has reset the host", () => {
  assertEquals(hangTimeout(500, 0), 10_000);
  assertEquals(hangTimeout(30_000, 0), 60_000);
  assertEquals(hangTimeout(3000, 60_000), 240_000);
});

/** Returns a watchdog whose timers only append their starts and ends to `calls`. */
const watchdogIn = (runtime: string, calls: string[]): HangWatchdog =>
  new HangWatchdog(runtime, (timeout) => {
    calls.push(`start ${timeout}`);
    const cancel = (): void => void calls.push(`cancel ${timeout}`);
    return { timeout, started: Promise.resolve(), hasEnded: false, reset: () => {}, cancel };
  });

testInOwnProcess(
  import.meta,
  "the timer follows a new timeout at once, and is off for the next executable",
  async () => {
    const calls: string[] = [];
    const sent = await notifications((runtime) => {
      const watchdog = watchdogIn(runtime, calls);
      for (const timeout of [60_000, 60_000, 90_000]) watchdog.feed(timeout);
      watchdog.handOver();
      // The exec has failed.
      watchdog.feed(90_000);
    });
    assertEquals(sent, []);
    assertEquals(
      calls,
      ["start 60000", "cancel 60000", "start 90000", "cancel 90000", "start 90000"],
    );
  },
);

testInOwnProcess(
  import.meta,
  "an administrator's WatchdogSec sets the timeout, and systemd enforces it only during an exec",
  async () => {
    Deno.env.set("WATCHDOG_USEC", "5000000");
    const calls: string[] = [];
    const sent = await notifications((runtime) => {
      const watchdog = watchdogIn(runtime, calls);
      watchdog.feed(60_000);
      watchdog.handOver();
      watchdog.feed(60_000);
      watchdog.suspend();
    });
    assertEquals(sent, [OFF, "WATCHDOG_USEC=5000000", OFF]);
    assertEquals(calls, ["start 5000", "cancel 5000", "start 5000", "cancel 5000"]);
  },
);

testInOwnProcess(
  import.meta,
  "a successor expects a takeover only if a timeout longer than deadtime has expired",
  async () => {
    await notifications((runtime) => {
      const expired = (ago: number, deadtime: number): number | undefined => {
        Deno.writeTextFileSync(`${runtime}/last-progress`, `${monotonicNow() - ago} 10000`);
        return new HangWatchdog(runtime).expiredTimeout(deadtime);
      };
      assertEquals(expired(10_100, 5000), 10_000);
      assertEquals(new HangWatchdog(runtime).expiredTimeout(5000), undefined, "a second start");
      assertEquals(expired(3000, 5000), undefined);
      assertEquals(expired(10_100, 20_000), undefined);
    });
  },
);
