import { assert, assertEquals } from "@std/assert";
import { Driver, type Engine, type World } from "../../../src/daemon/core/driver.ts";
import { workQueue } from "../../../src/host/system/work_queue.ts";
import type { Operation } from "../../../src/engine/executor/mod.ts";
import type { FenceOperation } from "../../../src/engine/fencing/mod.ts";
import { Bug } from "../../../src/base/mod.ts";
import { type Instant, instant, nodeName } from "../../../src/model/mod.ts";
import type {
  Datagram,
  Effect,
  Input,
  SavedState,
  Snapshot,
} from "../../../src/engine/node/mod.ts";

/** Runs a Driver with a fake engine and a manual clock, and logs every step and effect. */
class Stage {
  time = 0;
  /** The time at which the fake engine requests its next wake. */
  deadline = 1000;
  readonly log: string[] = [];
  /** Datagrams that have arrived in the kernel but have not been read yet. */
  readonly inKernel: Datagram[] = [];
  answers: (input: Input) => readonly Effect[] = () => [];
  persisted: Promise<string | null> = Promise.resolve(null);
  onCancel: () => void = () => {};
  readonly driver: Driver;

  constructor() {
    const engine: Engine = {
      step: (input, now) => {
        this.log.push(`${now} ${input.kind}`);
        if (input.kind === "wake") this.deadline = now + 1000;
        return this.answers(input);
      },
      deadline: () => instant(this.deadline),
      snapshot: () => ({}) as Snapshot,
      picture: () => null,
      mayClaimAddress: () => true,
      accepted: 0,
    };
    const world: World = {
      config: () => Promise.resolve(null),
      now: (): Instant => instant(this.time),
      wall: () => 0,
      send: (datagram, to) => void this.log.push(`send ${datagram.length} to ${to}`),
      waiting: () => this.inKernel.splice(0),
      runAgent: (operation) => void this.log.push(`run ${operation.id}`),
      cancelAgent: (id) => {
        this.log.push(`cancel ${id}`);
        this.onCancel();
      },
      runFence: (operation) => void this.log.push(`fence ${operation.id}`),
      askArbiter: (request) => void this.log.push(`arbiter ${request.id}`),
      feedWatchdog: () => void this.log.push("feed"),
      transferReceived: () => void this.log.push("transferReceived"),
      verifyReadiness: () => void this.log.push("verifyReadiness"),
      pingVirtualIps: () => void this.log.push("ping virtual IPs"),
      ping: () => void this.log.push("ping"),
      panic: (why) => void this.log.push(`panic ${why}`),
      persist: () => this.persisted,
      keepsEntries: () => false,
      file: () => Promise.resolve({ problem: null, found: null }),
      revision: () => {},
      lease: (until) => void this.log.push(`lease ${until}`),
      report: (event) => void this.log.push(`report ${event.kind}`),
      exit: (code) => void this.log.push(`exit ${code}`),
      crash: (error) => void this.log.push(`crash ${(error as Error).message}`),
    };
    this.driver = new Driver(engine, world);
  }

  /** Starts the driver and removes its first wake from the log. */
  begin(): this {
    this.driver.start();
    this.log.length = 0;
    return this;
  }
}

const onStage = async (act: (stage: Stage) => void | Promise<void>) => {
  const stage = new Stage().begin();
  try {
    await act(stage);
  } finally {
    stage.driver.stop();
  }
};

const datagram: Input = { kind: "datagram", link: "l" as never, bytes: new Uint8Array() };

const queueIsIdle = (): Promise<void> =>
  new Promise((resolve) => workQueue.add("background", resolve));

Deno.test("1,000 results take four steps in order, and a due heartbeat leaves between them", () =>
  onStage(async (stage) => {
    const results = Array.from(
      { length: 1000 },
      (_, at): Input => ({ kind: "persisted", problem: `${at}` }),
    );
    const received: Input[] = [];
    stage.answers = (input) => {
      if (input.kind === "batch") stage.time = 2 * received.push(...input.inputs);
      return [];
    };
    for (const result of results) stage.driver.post(result);
    await queueIsIdle();
    assertEquals(stage.log, ["0 batch", "500 batch", "1000 wake", "1000 batch", "1500 batch"]);
    assertEquals(received, results);
  }));

Deno.test("the effects of one step share one snapshot", () =>
  onStage(({ driver }) => {
    const first = driver.snapshotOfStep();
    assert(driver.snapshotOfStep() === first);
    driver.turn(datagram);
    assert(driver.snapshotOfStep() !== first);
  }));

Deno.test("effects are executed in the order that the engine returns them", () =>
  onStage((stage) => {
    stage.answers = (input) =>
      input.kind === "wake"
        ? [
          { kind: "report", event: { kind: "leaving" } },
          { kind: "cancelAgent", operation: 3 },
          { kind: "send", datagram: new Uint8Array(2), to: nodeName("n2") },
        ]
        : [];
    stage.driver.turn({ kind: "wake" });
    assertEquals(stage.log, ["0 wake", "report leaving", "cancel 3", "send 2 to n2"]);
  }));

Deno.test("an input that arrives before the start is processed after the first wake", () => {
  const { driver, log } = new Stage();
  driver.turn(datagram);
  assertEquals(log, []);
  driver.start();
  assertEquals(log, ["0 wake", "0 datagram"]);
  driver.stop();
});

Deno.test("an overdue engine is woken before it receives datagrams", () =>
  onStage((stage) => {
    stage.driver.turn(datagram);
    stage.time = 60_000;
    stage.driver.turn(datagram);
    stage.driver.turn(datagram);
    assertEquals(stage.log, ["0 datagram", "60000 wake", "60000 datagram", "60000 datagram"]);
  }));

Deno.test("a late wake delivers the datagrams that are queued in the kernel", () =>
  onStage((stage) => {
    const heard: unknown[] = [];
    stage.answers = (input) => {
      if (input.kind === "wake") heard.push(input.heard?.map(({ bytes }) => bytes.length));
      return [];
    };
    const bytes = new Uint8Array(3);
    stage.driver.turn(datagram);
    stage.inKernel.push({ link: "l" as never, bytes });
    stage.time = 1005;
    stage.driver.turn(datagram);
    stage.time = 2100;
    stage.driver.turn(datagram);
    assertEquals(heard, [undefined, [3]], "in time, then late");
    assertEquals(stage.inKernel, []);
  }));

Deno.test("a datagram that was prepared before a stall is not sent after it", () =>
  onStage((stage) => {
    stage.answers = (input) => {
      if (input.kind !== "datagram") return [];
      stage.time += 60_000;
      return [{ kind: "send", datagram: new Uint8Array(2), to: null }];
    };
    stage.driver.turn(datagram);
    assertEquals(stage.log, ["0 datagram", "60000 wake"]);
  }));

/**
 * Simulates a stall of one minute between a step and its effects `before`. The wake after the stall
 * returns the effects `woken`.
 */
const stopping = (stage: Stage, before: readonly Effect[], woken: readonly Effect[]) => {
  stage.answers = (input) => {
    if (input.kind === "wake") return woken;
    if (input.kind !== "datagram") return [];
    stage.time += 60_000;
    return before;
  };
  stage.driver.turn(datagram);
};

const operation = (id: number) => ({ id }) as Operation & FenceOperation;

Deno.test("after a stall, an agent does not run if the engine's next wake cancels it", () =>
  onStage((stage) => {
    const before: readonly Effect[] = [
      { kind: "runAgent", operation: operation(1) },
      { kind: "runAgent", operation: operation(2) },
    ];
    stopping(stage, before, [{ kind: "cancelAgent", operation: 1 }]);
    assertEquals(stage.log, [
      "0 datagram",
      "60000 wake",
      "run 2",
      "cancel 1",
      "60000 agentFinished",
    ]);
  }));

Deno.test("after a stall, the pending fencing and watchdog feed are dropped", () =>
  onStage((stage) => {
    const before: readonly Effect[] = [
      { kind: "feedWatchdog" },
      { kind: "runFence", operation: operation(1) },
      { kind: "report", event: { kind: "leaving" } },
    ];
    stopping(stage, before, [{ kind: "feedWatchdog" }]);
    assertEquals(stage.log, [
      "0 datagram",
      "60000 wake",
      "report leaving",
      "feed",
      "60000 fenceFinished",
    ]);
  }));

Deno.test("a stall does not fail the monitor of a fence device", () =>
  onStage((stage) => {
    const monitor: FenceOperation = { ...operation(1) as FenceOperation, action: "monitor" };
    stopping(stage, [{ kind: "runFence", operation: monitor }], []);
    assertEquals(stage.log, ["0 datagram", "60000 wake", "fence 1"]);
  }));

Deno.test("a stall between two effects is detected before the second is executed", () =>
  onStage((stage) => {
    stage.answers = (input) =>
      input.kind === "datagram"
        ? [
          { kind: "feedWatchdog" },
          { kind: "cancelAgent", operation: 7 },
          { kind: "send", datagram: new Uint8Array(2), to: null },
        ]
        : [];
    stage.onCancel = () => stage.time += 60_000;
    stage.driver.turn(datagram);
    assertEquals(stage.log, ["0 datagram", "feed", "cancel 7", "60000 wake"]);
  }));

Deno.test("an input that arrives during a step is processed after that step", () =>
  onStage((stage) => {
    stage.answers = (input) => {
      if (input.kind === "wake") {
        stage.driver.turn({ kind: "leave" });
        stage.log.push("wake is not over");
      }
      return [];
    };
    stage.driver.turn({ kind: "wake" });
    assertEquals(stage.log, ["0 wake", "wake is not over", "0 leave"]);
  }));

Deno.test("the engine receives the error of a failed state write", () =>
  onStage(async (stage) => {
    const problems: (string | null)[] = [];
    stage.persisted = Promise.resolve("disk full");
    stage.answers = (input) => {
      if (input.kind === "persisted") problems.push(input.problem);
      return input.kind === "wake" ? [{ kind: "persist", state: {} as SavedState }] : [];
    };
    stage.driver.turn({ kind: "wake" });
    assertEquals(stage.log, ["0 wake"]);
    await stage.persisted;
    await queueIsIdle();
    assertEquals(problems, ["disk full"]);
  }));

Deno.test("each request receives its own reply, even if the replies are out of order", () =>
  onStage(async (stage) => {
    const ids: number[] = [];
    stage.answers = (input) => {
      if (input.kind === "request") ids.push(input.id);
      return input.kind === "wake"
        ? ids.toReversed().map((id) => ({ kind: "reply", id, problem: `refused ${id}` }))
        : [];
    };
    const move = { kind: "move", unit: "web" as never, to: null } as const;
    const answers = [stage.driver.request(move, null), stage.driver.request(move, null)];
    stage.driver.turn({ kind: "wake" });
    assertEquals(await Promise.all(answers), ["refused 1", "refused 2"]);
  }));

Deno.test("an exception in the engine stops the driver immediately", () =>
  onStage((stage) => {
    stage.answers = () => {
      throw new Bug("two holders");
    };
    stage.driver.turn({ kind: "wake" });
    stage.driver.turn({ kind: "wake" });
    assertEquals(stage.log, ["0 wake", "crash two holders"]);
  }));

Deno.test("after the exit no more steps run, and pending requests are rejected", () =>
  onStage(async (stage) => {
    const move = { kind: "move", unit: "web" as never, to: null } as const;
    const answer = stage.driver.request(move, null);
    stage.answers = () => [{ kind: "exit", code: 0 }, { kind: "cancelAgent", operation: 1 }];
    stage.driver.turn({ kind: "leave" });
    stage.driver.turn({ kind: "wake" });
    assertEquals(stage.log, ["0 request", "0 leave", "exit 0", "cancel 1"]);
    assertEquals(await answer, "the daemon is shutting down");
    assertEquals(await stage.driver.request(move, null), "the daemon is shutting down");
  }));

Deno.test("the timer wakes the engine at each successive deadline", () =>
  onStage(async (stage) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    let wakes = 0;
    stage.deadline = 5;
    stage.answers = (input) => {
      if (input.kind === "wake" && ++wakes === 3) resolve();
      stage.deadline = stage.time + 5;
      return [];
    };
    const clock = setInterval(() => stage.time += 1, 1);
    stage.driver.turn(datagram);
    await promise;
    clearInterval(clock);
    assert(stage.log.length >= 4);
  }));

Deno.test("a stall drops neither a ping nor a readiness verification", () =>
  onStage((stage) => {
    stopping(stage, [{ kind: "ping" }, { kind: "verifyReadiness", resources: [] }], []);
    assertEquals(stage.log, ["0 datagram", "60000 wake", "ping", "verifyReadiness"]);
  }));
