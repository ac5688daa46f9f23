import { assertEquals, assertMatch } from "@std/assert";
import { systemErrorFromErrno } from "../../../src/host/system/libc.ts";
import { Watchdog } from "../../../src/daemon/fence/watchdog.ts";
import type {
  WatchdogDevice,
  WatchdogDeviceOpener,
} from "../../../src/daemon/fence/watchdog_device.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { asInstant } from "../../../src/model/mod.ts";

/**
 * A `Watchdog` on a fake device whose behaviour tests can change. The fixture logs every device
 * call and event.
 */
class WatchdogFixture {
  time = 0;
  problem: string | null = null;
  limit = 65535;
  shortest = 1;
  own = 60;
  broken = false;
  traits = { identity: "Dog", survivesClose: true, nowayout: false };
  readonly log: unknown[] = [];
  readonly watchdog: Watchdog;

  constructor() {
    const record = (message: unknown) => void this.log.push(message);
    const open: WatchdogDeviceOpener = (path) => {
      this.log.push(`open ${path}`);
      return this.problem === null ? ok(this.#device()) : refuse(this.problem);
    };
    const events = { onState: record, onWarning: record };
    this.watchdog = new Watchdog(events, open, () => asInstant(this.time));
  }

  configure(timeout = 10_000, device = "/dev/watchdog"): this {
    this.watchdog.configure({ device, timeout, requireQuorum: false });
    return this;
  }

  /** Returns the log entries since the previous call. */
  takeLog(): unknown[] {
    return this.log.splice(0);
  }

  #device(): WatchdogDevice {
    return {
      ...this.traits,
      setTimeout: (seconds) => {
        if (seconds > this.limit) return refuse(systemErrorFromErrno(22));
        this.own = Math.max(seconds, this.shortest);
        return ok(this.own);
      },
      timeout: () => ok(this.own),
      feed: () => {
        this.log.push("fed");
        return this.broken ? systemErrorFromErrno(5) : null;
      },
      disarm: () => void this.log.push("disarmed"),
    };
  }
}

const ARMED = { armed: true, timeout: 10_000, problem: null };

Deno.test("hb arms the watchdog when it first feeds the device, and reports this only once", () => {
  const fixture = new WatchdogFixture().configure();
  assertEquals(fixture.takeLog(), []);
  fixture.watchdog.feed();
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), ["open /dev/watchdog", "fed", ARMED, "fed"]);
});

Deno.test("no watchdog device is opened without a configuration", () => {
  const fixture = new WatchdogFixture();
  fixture.watchdog.feed();
  fixture.watchdog.disarm();
  assertEquals(fixture.takeLog(), []);
});

Deno.test("if the watchdog device cannot be opened, hb reports the error once and retries every ten seconds", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.problem = "it is busy";
  fixture.watchdog.feed();
  const problem = "Cannot arm watchdog /dev/watchdog: it is busy";
  const expectedState = { armed: false, timeout: 10_000, problem };
  assertEquals(fixture.takeLog(), ["open /dev/watchdog", expectedState]);
  fixture.time = 9999;
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), []);
  fixture.time = 10_000;
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), ["open /dev/watchdog"]);
  fixture.problem = null;
  fixture.time = 20_000;
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), ["open /dev/watchdog", "fed", ARMED]);
});

Deno.test("if the watchdog rejects the configured timeout, hb disarms the watchdog and reports its current timeout", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.limit = 5;
  fixture.watchdog.feed();
  const problem = "Cannot arm watchdog /dev/watchdog: Dog rejected a timeout of 10 s: " +
    "Invalid argument (EINVAL); its current timeout is 60 s";
  const expectedState = { armed: false, timeout: 10_000, problem };
  assertEquals(fixture.takeLog(), ["open /dev/watchdog", "disarmed", expectedState]);
});

Deno.test("if a watchdog's timeout cannot be changed but already equals the configured timeout, hb arms the watchdog", () => {
  const fixture = new WatchdogFixture().configure(60_000);
  fixture.limit = 0;
  fixture.watchdog.feed();
  const expectedState = { armed: true, timeout: 60_000, problem: null };
  assertEquals(fixture.takeLog(), ["open /dev/watchdog", "fed", expectedState]);
});

Deno.test("if feeding the watchdog fails, hb reports the error and keeps feeding until the device recovers", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.watchdog.feed();
  fixture.broken = true;
  fixture.takeLog();
  fixture.watchdog.feed();
  const problem =
    "Cannot feed watchdog /dev/watchdog: Input/output error (errno 5); it may reset this host";
  assertEquals(fixture.takeLog(), ["fed", { armed: false, timeout: 10_000, problem }]);
  fixture.broken = false;
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), ["fed", ARMED]);
});

Deno.test("if the watchdog driver has nowayout set, hb warns both when arming it and when trying to disarm it", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.traits.nowayout = true;
  fixture.watchdog.feed();
  assertMatch(
    String(fixture.takeLog()[1]),
    /nowayout, so it resets this host even after a clean stop/,
  );
  fixture.watchdog.disarm();
  const [disarmed, warning] = fixture.takeLog();
  assertEquals(disarmed, "disarmed");
  assertMatch(String(warning), /^Cannot disarm watchdog Dog: .* within 10 s unless/);
});

Deno.test("hb warns if the watchdog device would be disarmed when the daemon exits or crashes", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.traits.survivesClose = false;
  fixture.watchdog.feed();
  assertEquals(
    fixture.takeLog()[1],
    "Watchdog Dog: it is disarmed when hb exits, so it resets this host if hb hangs but not if hb crashes",
  );
});

Deno.test("a reload disarms a watchdog device that was replaced or removed, and leaves an unchanged device armed", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.watchdog.feed();
  fixture.takeLog();
  fixture.configure();
  assertEquals(fixture.takeLog(), []);
  fixture.configure(20_000, "/dev/watchdog1");
  fixture.watchdog.feed();
  const expectedState = { armed: true, timeout: 20_000, problem: null };
  assertEquals(fixture.takeLog(), ["disarmed", "open /dev/watchdog1", "fed", expectedState]);
  fixture.watchdog.configure(null);
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog(), ["disarmed"]);
});

Deno.test("if closing the watchdog device would disarm it, hb feeds the watchdog but does not report it as armed", () => {
  for (const nowayout of [false, true]) {
    const fixture = new WatchdogFixture().configure();
    Object.assign(fixture.traits, { survivesClose: false, nowayout });
    fixture.watchdog.feed();
    const [action, state] = fixture.takeLog().slice(-2);
    assertEquals([action, (state as typeof ARMED).armed], ["fed", nowayout]);
  }
});

Deno.test("if the watchdog driver lengthens the timeout, both the actual and the requested timeout are reported", () => {
  const fixture = new WatchdogFixture().configure();
  fixture.shortest = 30;
  fixture.watchdog.feed();
  assertEquals(fixture.takeLog().at(-1), { ...ARMED, timeout: 30_000, requested: 10_000 });
});
