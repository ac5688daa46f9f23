import { assertEquals, assertMatch } from "@std/assert";
import { refusalOf } from "../../../src/host/system/libc.ts";
import { Watchdog } from "../../../src/daemon/fence/watchdog.ts";
import type { OpenWatchdog, WatchdogDevice } from "../../../src/daemon/fence/watchdog_device.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { instant } from "../../../src/model/mod.ts";
import { Softdog, whyNoSoftdog } from "./softdog.ts";

/** A Watchdog on a fake device with adjustable traits. It logs every device call and event. */
class Kennel {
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
    const say = (said: unknown) => void this.log.push(said);
    const open: OpenWatchdog = (path) => {
      this.log.push(`open ${path}`);
      return this.problem === null ? ok(this.#device()) : refuse(this.problem);
    };
    const events = { onState: say, onWarning: say };
    this.watchdog = new Watchdog(events, open, () => instant(this.time));
  }

  configure(timeout = 10_000, device = "/dev/watchdog"): this {
    this.watchdog.configure({ device, timeout, requireQuorum: false });
    return this;
  }

  /** Returns the log entries since the previous call. */
  look(): unknown[] {
    return this.log.splice(0);
  }

  #device(): WatchdogDevice {
    return {
      ...this.traits,
      setTimeout: (seconds) => {
        if (seconds > this.limit) return refuse(refusalOf(22));
        this.own = Math.max(seconds, this.shortest);
        return ok(this.own);
      },
      timeout: () => ok(this.own),
      feed: () => {
        this.log.push("fed");
        return this.broken ? refusalOf(5) : null;
      },
      disarm: () => void this.log.push("disarmed"),
    };
  }
}

const ARMED = { armed: true, timeout: 10_000, problem: null };

Deno.test("the first feed arms the watchdog, which is reported once", () => {
  const kennel = new Kennel().configure();
  assertEquals(kennel.look(), []);
  kennel.watchdog.feed();
  kennel.watchdog.feed();
  assertEquals(kennel.look(), ["open /dev/watchdog", "fed", ARMED, "fed"]);
});

Deno.test("no watchdog device is opened without a configuration", () => {
  const kennel = new Kennel();
  kennel.watchdog.feed();
  kennel.watchdog.disarm();
  assertEquals(kennel.look(), []);
});

Deno.test("a device that cannot be opened is reported once and retried every ten seconds", () => {
  const kennel = new Kennel().configure();
  kennel.problem = "it is busy";
  kennel.watchdog.feed();
  const problem = "Cannot arm watchdog /dev/watchdog: it is busy";
  const told = { armed: false, timeout: 10_000, problem };
  assertEquals(kennel.look(), ["open /dev/watchdog", told]);
  kennel.time = 9999;
  kennel.watchdog.feed();
  assertEquals(kennel.look(), []);
  kennel.time = 10_000;
  kennel.watchdog.feed();
  assertEquals(kennel.look(), ["open /dev/watchdog"]);
  kennel.problem = null;
  kennel.time = 20_000;
  kennel.watchdog.feed();
  assertEquals(kennel.look(), ["open /dev/watchdog", "fed", ARMED]);
});

Deno.test("a device that rejects the timeout is disarmed, and its current timeout is reported", () => {
  const kennel = new Kennel().configure();
  kennel.limit = 5;
  kennel.watchdog.feed();
  const problem = "Cannot arm watchdog /dev/watchdog: Dog rejected a timeout of 10 s: " +
    "Invalid argument (EINVAL); its current timeout is 60 s";
  const told = { armed: false, timeout: 10_000, problem };
  assertEquals(kennel.look(), ["open /dev/watchdog", "disarmed", told]);
});

Deno.test("a device with a fixed timeout is used if that timeout equals the configured one", () => {
  const kennel = new Kennel().configure(60_000);
  kennel.limit = 0;
  kennel.watchdog.feed();
  const told = { armed: true, timeout: 60_000, problem: null };
  assertEquals(kennel.look(), ["open /dev/watchdog", "fed", told]);
});

Deno.test("a failed feed is reported, and feeding continues until the device recovers", () => {
  const kennel = new Kennel().configure();
  kennel.watchdog.feed();
  kennel.broken = true;
  kennel.look();
  kennel.watchdog.feed();
  const problem =
    "Cannot feed watchdog /dev/watchdog: Input/output error (errno 5); it may reset this host";
  assertEquals(kennel.look(), ["fed", { armed: false, timeout: 10_000, problem }]);
  kennel.broken = false;
  kennel.watchdog.feed();
  assertEquals(kennel.look(), ["fed", ARMED]);
});

Deno.test("a driver with nowayout causes a warning when it is armed and when it is disarmed", () => {
  const kennel = new Kennel().configure();
  kennel.traits.nowayout = true;
  kennel.watchdog.feed();
  assertMatch(String(kennel.look()[1]), /nowayout, so it resets this host even after a clean stop/);
  kennel.watchdog.disarm();
  const [disarmed, warning] = kennel.look();
  assertEquals(disarmed, "disarmed");
  assertMatch(String(warning), /^Cannot disarm watchdog Dog: .* within 10 s unless/);
});

Deno.test("a device that disarms itself when hb exits causes a warning", () => {
  const kennel = new Kennel().configure();
  kennel.traits.survivesClose = false;
  kennel.watchdog.feed();
  assertEquals(
    kennel.look()[1],
    "Watchdog Dog: it is disarmed when hb exits, so it resets this host if hb hangs but not if hb crashes",
  );
});

Deno.test("a reload disarms a replaced or removed device, and leaves an unchanged one armed", () => {
  const kennel = new Kennel().configure();
  kennel.watchdog.feed();
  kennel.look();
  kennel.configure();
  assertEquals(kennel.look(), []);
  kennel.configure(20_000, "/dev/watchdog1");
  kennel.watchdog.feed();
  const told = { armed: true, timeout: 20_000, problem: null };
  assertEquals(kennel.look(), ["disarmed", "open /dev/watchdog1", "fed", told]);
  kennel.watchdog.configure(null);
  kennel.watchdog.feed();
  assertEquals(kennel.look(), ["disarmed"]);
});

/** A child process that operates a watchdog device on the test's commands. */
class Feeder implements AsyncDisposable {
  readonly #process: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #lines: ReadableStreamDefaultReader<string>;

  constructor(softdog: Softdog) {
    const script = new URL("./watchdog_child.ts", import.meta.url).pathname;
    const child = [Deno.execPath(), "run", "--no-check", "-A", script];
    const [command = "", ...args] = [...softdog.prefix, ...child];
    this.#process = new Deno.Command(command, { args, stdin: "piped", stdout: "piped" }).spawn();
    this.#input = this.#process.stdin.getWriter();
    this.#lines = this.#process.stdout.pipeThrough(new TextDecoderStream()).getReader();
  }

  /** Sends a command and returns the events that it causes. */
  async tell(command: string): Promise<unknown[]> {
    await this.#input.write(new TextEncoder().encode(`${command}\n`));
    let text = "";
    while (!text.endsWith('"done"\n')) text += (await this.#lines.read()).value ?? "";
    return text.trim().split("\n").slice(0, -1).map((line) => JSON.parse(line));
  }

  async kill(): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#input.close().catch(() => {});
    await this.#lines.cancel();
    await this.#process.status;
  }
}

function softdogTest(name: string, run: (softdog: Softdog) => Promise<void>): void {
  if (whyNoSoftdog !== null) console.log(`skipped: ${name}, because ${whyNoSoftdog}`);
  Deno.test({
    name,
    ignore: whyNoSoftdog !== null,
    fn: async () => {
      await using softdog = await Softdog.open();
      await run(softdog);
    },
  });
}

softdogTest("a softdog is configured and fed, and magic close disarms it", async (softdog) => {
  await using feeder = new Feeder(softdog);
  await feeder.tell(`configure ${softdog.path} 1000`);
  assertEquals(await feeder.tell("feed"), [{ armed: true, timeout: 1000, problem: null }]);
  assertEquals(await feeder.tell("feed"), []);
  assertEquals(await feeder.tell("disarm"), []);
  await softdog.until((events) => events.includes("stopped"));
  assertEquals(softdog.events, ["serving", "open", "set", "fed", "fed", "magic", "stopped"]);
});

softdogTest("a softdog resets the host if it is no longer fed", async (softdog) => {
  await using feeder = new Feeder(softdog);
  await feeder.tell(`configure ${softdog.path} 1000`);
  await feeder.tell("feed");
  await softdog.until((events) => events.includes("reset"));
});

softdogTest(
  "a softdog stays armed when its process dies, and the next process can take it over",
  async (softdog) => {
    await using first = new Feeder(softdog);
    await first.tell(`configure ${softdog.path} 20000`);
    await first.tell("feed");
    await first.kill();
    await softdog.until((events) => events.includes("left"));
    await using second = new Feeder(softdog);
    await second.tell(`configure ${softdog.path} 1000`);
    assertEquals(await second.tell("feed"), [{ armed: true, timeout: 1000, problem: null }]);
    await softdog.until((events) => events.includes("reset"));
  },
);

softdogTest(
  "a busy, missing or non-watchdog device and an invalid timeout are each reported",
  async (softdog) => {
    await using first = new Feeder(softdog);
    await using second = new Feeder(softdog);
    await first.tell(`configure ${softdog.path} 20000`);
    await first.tell("feed");
    const problemOf = async (device: string, timeout: number) => {
      await second.tell(`configure ${device} ${timeout}`);
      const [state] = await second.tell("feed") as { problem: string }[];
      return state!.problem;
    };
    assertMatch(await problemOf(softdog.path, 20_000), /in use by another program.*fuser -v/);
    assertMatch(await problemOf("/dev/null", 20_000), /^Cannot arm .*: not a watchdog device$/);
    assertMatch(await problemOf("/dev/nosuch", 20_000), /No such file or directory \(ENOENT\)$/);
    await first.tell("disarm");
    assertMatch(
      await problemOf(softdog.path, 65_536_000),
      /Software Watchdog rejected a timeout of 65536 s: Invalid argument \(EINVAL\); its current timeout is/,
    );
  },
);

Deno.test("a watchdog without magic close counts as armed only with nowayout", () => {
  for (const nowayout of [false, true]) {
    const kennel = new Kennel().configure();
    Object.assign(kennel.traits, { survivesClose: false, nowayout });
    kennel.watchdog.feed();
    const [action, state] = kennel.look().slice(-2);
    assertEquals([action, (state as typeof ARMED).armed], ["fed", nowayout]);
  }
});

Deno.test("a timeout that the driver lengthens is reported with the requested one", () => {
  const kennel = new Kennel().configure();
  kennel.shortest = 30;
  kennel.watchdog.feed();
  assertEquals(kennel.look().at(-1), { ...ARMED, timeout: 30_000, requested: 10_000 });
});
