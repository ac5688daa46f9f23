import { assert, assertEquals } from "@std/assert";
import {
  type ClusterEngine,
  Driver,
  type EngineEffectHandlers,
} from "../../../src/daemon/core/driver.ts";
import { workQueue } from "../../../src/host/system/work_queue.ts";
import type { ResourceAgentOperation } from "../../../src/engine/executor/mod.ts";
import type { FenceAgentOperation } from "../../../src/engine/fencing/mod.ts";
import { Bug } from "../../../src/base/mod.ts";
import { asInstant, asNodeName, type Instant } from "../../../src/model/mod.ts";
import type {
  ClusterStatusSnapshot,
  Effect,
  EngineInput,
  ReceivedLinkDatagram,
  SavedState,
} from "../../../src/engine/node/mod.ts";

/**
 * Runs a Driver with a fake engine and a manual clock, and logs every engine input and every
 * executed effect.
 */
class DriverFixture {
  time = 0;
  /** The time at which the fake engine's next timer is due. */
  deadline = 1000;
  readonly log: string[] = [];
  readonly progressAt: number[] = [];
  /** Datagrams that have arrived in the kernel but have not been read yet. */
  readonly inKernel: ReceivedLinkDatagram[] = [];
  answers: (input: EngineInput) => readonly Effect[] = () => [];
  persisted: Promise<string | null> = Promise.resolve(null);
  onCancel: () => void = () => {};
  readonly driver: Driver;

  constructor() {
    const engine: ClusterEngine = {
      step: (input, now) => {
        this.log.push(`${now} ${input.kind}`);
        if (input.kind === "wake") this.deadline = now + 1000;
        return this.answers(input);
      },
      deadline: () => asInstant(this.deadline),
      snapshot: () => ({}) as ClusterStatusSnapshot,
      clusterState: () => null,
      mayClaimAddress: () => true,
      accepted: 0,
    };
    const handlers: EngineEffectHandlers = {
      config: () => Promise.resolve(null),
      now: (): Instant => asInstant(this.time),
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
      progress: () => void this.progressAt.push(this.time),
      transferReceived: () => void this.log.push("transferReceived"),
      verifyReadiness: () => void this.log.push("verifyReadiness"),
      scanFiles: () => void this.log.push("scanFiles"),
      searchDisks: () => void this.log.push("searchDisks"),
      watchSites: () => {},
      cleanUp: () => void this.log.push("cleanUp"),
      checkServices: () => void this.log.push("check services"),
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
    this.driver = new Driver(engine, handlers);
  }

  /**
   * Starts the driver. It then clears the log, so that tests do not see the `wake` input that the
   * driver sends to the engine at startup.
   */
  begin(): this {
    this.driver.start();
    this.log.length = 0;
    return this;
  }
}

const withDriver = async (act: (fixture: DriverFixture) => void | Promise<void>) => {
  const stage = new DriverFixture().begin();
  try {
    await act(stage);
  } finally {
    stage.driver.stop();
  }
};

const datagram: EngineInput = { kind: "datagram", link: "l" as never, bytes: new Uint8Array() };

const queueIsIdle = (): Promise<void> =>
  new Promise((resolve) => workQueue.add("background", resolve));

Deno.test("if 1,000 I/O results are queued, the engine receives them in order and in batches, and its timer fires between batches", () =>
  withDriver(async (fixture) => {
    const results = Array.from(
      { length: 1000 },
      (_, at): EngineInput => ({ kind: "persisted", problem: `${at}` }),
    );
    const received: EngineInput[] = [];
    fixture.answers = (input) => {
      if (input.kind === "batch") fixture.time = 2 * received.push(...input.inputs);
      return [];
    };
    for (const result of results) fixture.driver.post(result);
    await queueIsIdle();
    assertEquals(fixture.log, ["0 batch", "500 batch", "1000 wake", "1000 batch", "1500 batch"]);
    assertEquals(received, results);
  }));

Deno.test("the driver reports progress after each finished turn, but not once the engine has ended", () =>
  withDriver((fixture) => {
    fixture.time = 300;
    fixture.driver.turn(datagram);
    fixture.time = 600;
    fixture.answers = () => [{ kind: "exit", code: 0 }];
    fixture.driver.turn(datagram);
    assertEquals(fixture.progressAt, [0, 300]);
  }));

Deno.test("the driver caches the status snapshot until the engine processes its next input", () =>
  withDriver(({ driver }) => {
    const first = driver.snapshotOfStep();
    assert(driver.snapshotOfStep() === first);
    driver.turn(datagram);
    assert(driver.snapshotOfStep() !== first);
  }));

Deno.test("effects are executed in the order that the engine returns them", () =>
  withDriver((fixture) => {
    fixture.answers = (input) =>
      input.kind === "wake"
        ? [
          { kind: "report", event: { kind: "leaving" } },
          { kind: "cancelAgent", operation: 3 },
          { kind: "send", datagram: new Uint8Array(2), to: asNodeName("n2") },
        ]
        : [];
    fixture.driver.turn({ kind: "wake" });
    assertEquals(fixture.log, ["0 wake", "report leaving", "cancel 3", "send 2 to n2"]);
  }));

Deno.test("if a datagram arrives before the driver starts, the driver queues it until after the engine's first timer event", () => {
  const { driver, log } = new DriverFixture();
  driver.turn(datagram);
  assertEquals(log, []);
  driver.start();
  assertEquals(log, ["0 wake", "0 datagram"]);
  driver.stop();
});

Deno.test("if a datagram arrives while the engine's timer is overdue, the engine processes the timer first", () =>
  withDriver((fixture) => {
    fixture.driver.turn(datagram);
    fixture.time = 60_000;
    fixture.driver.turn(datagram);
    fixture.driver.turn(datagram);
    assertEquals(fixture.log, ["0 datagram", "60000 wake", "60000 datagram", "60000 datagram"]);
  }));

Deno.test("if the engine's timer fires late, the driver passes the unread datagrams to the engine together with the timer event", () =>
  withDriver((fixture) => {
    const received: unknown[] = [];
    fixture.answers = (input) => {
      if (input.kind === "wake") received.push(input.queued?.map(({ bytes }) => bytes.length));
      return [];
    };
    const bytes = new Uint8Array(3);
    fixture.driver.turn(datagram);
    fixture.inKernel.push({ link: "l" as never, bytes });
    fixture.time = 1005;
    fixture.driver.turn(datagram);
    fixture.time = 2100;
    fixture.driver.turn(datagram);
    assertEquals(received, [undefined, [3]], "in time, then late");
    assertEquals(fixture.inKernel, []);
  }));

Deno.test("the driver drops an outgoing datagram if the daemon stalls before sending it", () =>
  withDriver((fixture) => {
    fixture.answers = (input) => {
      if (input.kind !== "datagram") return [];
      fixture.time += 60_000;
      return [{ kind: "send", datagram: new Uint8Array(2), to: null }];
    };
    fixture.driver.turn(datagram);
    assertEquals(fixture.log, ["0 datagram", "60000 wake"]);
  }));

/**
 * Simulates a one-minute stall of the daemon. The stall occurs after the engine has returned its
 * effects, but before the driver executes them.
 * @param before the effects that the engine returns before the stall.
 * @param woken the effects that the engine returns when it is woken after the stall.
 */
const stallBeforeEffects = (
  fixture: DriverFixture,
  before: readonly Effect[],
  woken: readonly Effect[],
) => {
  fixture.answers = (input) => {
    if (input.kind === "wake") return woken;
    if (input.kind !== "datagram") return [];
    fixture.time += 60_000;
    return before;
  };
  fixture.driver.turn(datagram);
};

const operation = (id: number) => ({ id }) as ResourceAgentOperation & FenceAgentOperation;

Deno.test("if an agent operation is delayed by a daemon stall and then cancelled, the agent never runs", () =>
  withDriver((fixture) => {
    const before: readonly Effect[] = [
      { kind: "runAgent", operation: operation(1) },
      { kind: "runAgent", operation: operation(2) },
    ];
    stallBeforeEffects(fixture, before, [{ kind: "cancelAgent", operation: 1 }]);
    assertEquals(fixture.log, [
      "0 datagram",
      "60000 wake",
      "run 2",
      "cancel 1",
      "60000 agentFinished",
    ]);
  }));

Deno.test("after a stall, the daemon discards queued requests to fence a node or to feed the watchdog", () =>
  withDriver((fixture) => {
    const before: readonly Effect[] = [
      { kind: "feedWatchdog" },
      { kind: "runFence", operation: operation(1) },
      { kind: "report", event: { kind: "leaving" } },
    ];
    stallBeforeEffects(fixture, before, [{ kind: "feedWatchdog" }]);
    assertEquals(fixture.log, [
      "0 datagram",
      "60000 wake",
      "report leaving",
      "feed",
      "60000 fenceFinished",
    ]);
  }));

Deno.test("if the daemon stalls just before it monitors a fence device, it still runs the monitor action afterwards", () =>
  withDriver((fixture) => {
    const monitor: FenceAgentOperation = {
      ...operation(1) as FenceAgentOperation,
      action: "monitor",
    };
    stallBeforeEffects(fixture, [{ kind: "runFence", operation: monitor }], []);
    assertEquals(fixture.log, ["0 datagram", "60000 wake", "fence 1"]);
  }));

Deno.test("if the daemon stalls between two engine effects, the driver drops a datagram that it has not sent yet", () =>
  withDriver((fixture) => {
    fixture.answers = (input) =>
      input.kind === "datagram"
        ? [
          { kind: "feedWatchdog" },
          { kind: "cancelAgent", operation: 7 },
          { kind: "send", datagram: new Uint8Array(2), to: null },
        ]
        : [];
    fixture.onCancel = () => fixture.time += 60_000;
    fixture.driver.turn(datagram);
    assertEquals(fixture.log, ["0 datagram", "feed", "cancel 7", "60000 wake"]);
  }));

Deno.test("an input that arrives while the engine processes another input is processed afterwards", () =>
  withDriver((fixture) => {
    fixture.answers = (input) => {
      if (input.kind === "wake") {
        fixture.driver.turn({ kind: "leave" });
        fixture.log.push("wake is not over");
      }
      return [];
    };
    fixture.driver.turn({ kind: "wake" });
    assertEquals(fixture.log, ["0 wake", "wake is not over", "0 leave"]);
  }));

Deno.test("the engine receives the error of a failed state write", () =>
  withDriver(async (fixture) => {
    const problems: (string | null)[] = [];
    fixture.persisted = Promise.resolve("disk full");
    fixture.answers = (input) => {
      if (input.kind === "persisted") problems.push(input.problem);
      return input.kind === "wake" ? [{ kind: "persist", state: {} as SavedState }] : [];
    };
    fixture.driver.turn({ kind: "wake" });
    assertEquals(fixture.log, ["0 wake"]);
    await fixture.persisted;
    await queueIsIdle();
    assertEquals(problems, ["disk full"]);
  }));

Deno.test("each request receives its own reply, even if the replies are out of order", () =>
  withDriver(async (fixture) => {
    const ids: number[] = [];
    fixture.answers = (input) => {
      if (input.kind === "request") ids.push(input.id);
      return input.kind === "wake"
        ? ids.toReversed().map((id) => ({ kind: "reply", id, problem: `refused ${id}` }))
        : [];
    };
    const move = { kind: "move", unit: "web" as never, to: null } as const;
    const answers = [fixture.driver.request(move, null), fixture.driver.request(move, null)];
    fixture.driver.turn({ kind: "wake" });
    assertEquals(await Promise.all(answers), ["refused 1", "refused 2"]);
  }));

Deno.test("an exception in the engine stops the driver immediately", () =>
  withDriver((fixture) => {
    fixture.answers = () => {
      throw new Bug("split brain");
    };
    fixture.driver.turn({ kind: "wake" });
    fixture.driver.turn({ kind: "wake" });
    assertEquals(fixture.log, ["0 wake", "crash split brain"]);
  }));

Deno.test("once the engine has requested an exit, the driver passes it no more inputs and rejects pending requests", () =>
  withDriver(async (fixture) => {
    const move = { kind: "move", unit: "web" as never, to: null } as const;
    const answer = fixture.driver.request(move, null);
    fixture.answers = () => [{ kind: "exit", code: 0 }, { kind: "cancelAgent", operation: 1 }];
    fixture.driver.turn({ kind: "leave" });
    fixture.driver.turn({ kind: "wake" });
    assertEquals(fixture.log, ["0 request", "0 leave", "exit 0", "cancel 1"]);
    assertEquals(await answer, "the daemon is shutting down");
    assertEquals(await fixture.driver.request(move, null), "the daemon is shutting down");
  }));

Deno.test("the timer wakes the engine at each successive deadline", () =>
  withDriver(async (fixture) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    let wakes = 0;
    fixture.deadline = 5;
    fixture.answers = (input) => {
      if (input.kind === "wake" && ++wakes === 3) resolve();
      fixture.deadline = fixture.time + 5;
      return [];
    };
    const clock = setInterval(() => fixture.time += 1, 1);
    fixture.driver.turn(datagram);
    await promise;
    clearInterval(clock);
    assert(fixture.log.length >= 4);
  }));

Deno.test("after a stall, the daemon still runs queued pings and queued checks of whether resources could start", () =>
  withDriver((fixture) => {
    stallBeforeEffects(
      fixture,
      [{ kind: "ping" }, { kind: "verifyReadiness", resources: [], isRequested: false }],
      [],
    );
    assertEquals(fixture.log, ["0 datagram", "60000 wake", "ping", "verifyReadiness"]);
  }));
