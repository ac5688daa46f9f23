/** Runs an incident watcher beside each engine of a simulated cluster, and records its alerts. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok, refuse } from "../../../src/base/mod.ts";
import {
  IncidentWatcher,
  type IncidentWatcherHost,
} from "../../../src/daemon/alert/incident_watcher.ts";
import { asResourceId, type Event, type NodeName, statelessUseId } from "../../../src/model/mod.ts";
import {
  buildClusterEventTimeline,
  isNodeUp,
  narrateIncidents,
} from "../../../src/views/status/mod.ts";
import type { ClusterShape } from "../../support/cluster_config.ts";
import { n1, n2, ServiceRig } from "../engine/node/service_rig.ts";
import { alert } from "./alerts_rig.ts";

class Watched {
  readonly rig: ServiceRig;
  /** How far each wall clock is ahead of the simulated time. */
  readonly #offsets = new Map<NodeName, number>();
  readonly #texts: string[] = [];
  readonly #histories = new Map<NodeName, string[]>();
  readonly #hosts = new Map<NodeName, IncidentWatcherHost>();
  readonly #watchers = new Map<NodeName, IncidentWatcher>();

  constructor(
    nodes: number,
    groups: readonly string[],
    resource: ClusterShape["resource"] = {},
    more: string[] = [],
  ) {
    const rig = this.rig = new ServiceRig({
      nodes,
      groups,
      resource,
      more,
      defaults: ['monitor = "1s"'],
    }).boot();
    const tailOf = (name: NodeName) => ({ lines: this.#histories.get(name)!, truncated: false });
    for (const name of rig.names) {
      const snapshot = () => rig.daemons.get(name)!.node.snapshot(rig.now);
      const fetch = (peer: NodeName) =>
        Promise.resolve(
          snapshot().nodes.some((node) => node.name === peer && isNodeUp(node))
            ? ok({ ...tailOf(peer), clockOffset: this.#wall(peer) - this.#wall(name) })
            : refuse("unreachable"),
        );
      const peers = rig.names.filter((peer) => peer !== name);
      this.#hosts.set(name, {
        outbox: { unexaminedSince: null },
        now: () => rig.now,
        wall: () => this.#wall(name),
        snapshot,
        config: () => rig.config,
        timeline: () => buildClusterEventTimeline(name, tailOf(name), peers, fetch),
        alerts: () => [alert("/bin/true", { on: ["incident"] })],
        send: ({ text }) => Promise.resolve(void this.#texts.push(text)),
      });
      this.restartWatcher(name);
      this.#histories.set(name, []);
    }
    rig.onEffect = (name, effect) => {
      if (effect.kind !== "report") return;
      this.#histories.get(name)!.push(
        JSON.stringify({ at: this.#wall(name), event: effect.event }),
      );
      this.#watchers.get(name)!.onEvent(effect.event);
    };
  }

  #wall(name: NodeName): number {
    return this.rig.now + (this.#offsets.get(name) ?? 0);
  }

  stepClocks(names: readonly NodeName[], step: number): void {
    for (const name of names) this.#offsets.set(name, (this.#offsets.get(name) ?? 0) + step);
  }

  failService(name: NodeName): void {
    const { running } = this.rig.host(name);
    running.delete([...running].at(-1)!);
  }

  /** Returns the repair. */
  breakShop(name: NodeName): () => void {
    const host = this.rig.host(name);
    const perform = host.perform.bind(host);
    host.running.delete(asResourceId("shop"));
    host.perform = (operation, now) =>
      operation.resource.id === "shop" && operation.action === "start"
        ? { kind: "exited", status: 1, output: "", notes: [] }
        : perform(operation, now);
    return () => host.perform = perform;
  }

  restartWatcher(name: NodeName): void {
    const watcher = new IncidentWatcher(this.#hosts.get(name)!);
    // The test polls by the simulated clock.
    watcher.close();
    watcher.start();
    this.#watchers.set(name, watcher);
  }

  async run(seconds: number): Promise<readonly string[]> {
    for (let second = 0; second < seconds; second++) {
      this.rig.run(1000);
      for (const name of this.rig.daemons.keys()) await this.#watchers.get(name)!.poll();
    }
    return this.#texts.splice(0);
  }
}

const WEB = "web: vip nginx prefer n1";

Deno.test("the loss of a node is one alert, even if its groups recover on different nodes", async () => {
  const cluster = new Watched(3, ["web: vip nginx prefer n1 n2", "db: disk sql prefer n1 n3"]);
  cluster.rig.crash(n1);
  const [text = "", ...others] = await cluster.run(40);
  assertEquals(others, []);
  assertMatch(text, /web recovered on n2/);
  assertMatch(text, /db recovered on n3/);
  assertMatch(text, /Cause: .*n1 was declared dead after 2s.*web was down for up to 2\.\ds/);
});

Deno.test("if the daemon ends before it reports an incident, the next daemon does so once", async () => {
  const cluster = new Watched(2, [WEB]);
  cluster.rig.crash(n1);
  assertEquals(await cluster.run(3), []);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
  for (const expected of [1, 0]) {
    cluster.rig.kill(n2);
    cluster.restartWatcher(n2);
    cluster.rig.start(n2);
    assertEquals((await cluster.run(10)).length, expected);
  }
});

Deno.test("each restart of a failed resource is reported once", async () => {
  const cluster = new Watched(2, [WEB]);
  for (let count = 0; count < 2; count++) {
    cluster.failService(n1);
    const [text = "", ...others] = await cluster.run(8);
    assertMatch(text, /n1: Incident: web recovered on n1. Cause: nginx failed on n1.* at least/);
    assertEquals(others, []);
  }
});

Deno.test("a clean shutdown is no incident, but a crash after it is", async () => {
  const cluster = new Watched(2, [WEB]);
  cluster.rig.sendInput(n1, { kind: "leave" });
  assertEquals(await cluster.run(10), []);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
  cluster.rig.start(n1);
  assertEquals(await cluster.run(10), []);
  cluster.rig.crash(cluster.rig.runsOn(n1).length > 0 ? n1 : n2);
  assertEquals((await cluster.run(10)).length, 1);
});

Deno.test("a crash in the middle of a rolling reboot is not blamed on the reboot", async () => {
  const cluster = new Watched(3, ["web: vip nginx"]);
  const { rig } = cluster;
  const active = () => rig.names.find((name) => rig.runsOn(name).length > 0)!;
  const first = active();
  rig.sendInput(first, { kind: "leave" });
  assertEquals(await cluster.run(5), []);
  rig.start(first);
  assertEquals(await cluster.run(1), []);
  const second = active();
  rig.crash(second);
  const [text = "", ...others] = await cluster.run(10);
  assertMatch(text, new RegExp(`Cause: .*${second} was declared dead.* down for up to 2[.\\d]*s`));
  assertEquals(others, []);
});

Deno.test("the start of a clone instance long after its node's boot is no incident", () => {
  const start = { kind: "operation", action: "start", resource: "nginx", good: true, took: 9 };
  const failure = { ...start, action: "monitor", good: false, meaning: "not running", reason: "" };
  const recoveriesAfter = (...events: object[]) =>
    narrateIncidents(events.map((event, wall) => ({ wall, event: event as Event })), n1)
      .flatMap(({ summary }) => summary.recoveries.map(({ name }) => name));
  assertEquals([recoveriesAfter(start), recoveriesAfter(failure, start)], [[], ["nginx"]]);
});

const CLOCK_STEPS = [[n1, n2], [n1], [n2]].flatMap((names) =>
  [-600_000, -25_000, 25_000, 600_000].map((step) => ({ names, step }))
);

Deno.test("after a clock step, only a new incident is reported", async () => {
  for (const { names, step } of CLOCK_STEPS) {
    for (const isDaemonNew of [false, true]) {
      const cluster = new Watched(2, [WEB]);
      const counts: number[] = [];
      for (let round = 0; round < 3; round++) {
        cluster.failService(n1);
        counts.push((await cluster.run(20)).length);
        if (round === 0) cluster.stepClocks(names, step);
        if (isDaemonNew) cluster.restartWatcher(n1);
      }
      assertEquals(counts, [1, 1, 1], JSON.stringify({ names, step, isDaemonNew }));
    }
  }
});

Deno.test("an incident is reported once if the clock steps while its alert waits", async () => {
  for (const { names, step } of CLOCK_STEPS) {
    const cluster = new Watched(2, [WEB]);
    const counts: number[] = [];
    for (let round = 0; round < 3; round++) {
      cluster.failService(n1);
      assertEquals(await cluster.run(2), []);
      if (round === 1) cluster.stepClocks(names, step);
      counts.push((await cluster.run(28)).length);
    }
    assertEquals(counts, [1, 1, 1], JSON.stringify({ names, step }));
  }
});

const shop = ['agent = "ocf:sim:shop"', "stateless = true"];

Deno.test("no recovery is reported for an address whose application works on no node", async () => {
  const cluster = new Watched(2, ["web: vip shop prefer n1", "db: sql prefer n1"], { shop });
  cluster.breakShop(n1);
  assertEquals([await cluster.run(2), cluster.rig.runsOn(n2).includes("vip")], [[], true]);
  cluster.breakShop(n2);
  assertEquals(await cluster.run(30), []);
  cluster.rig.crash(n1);
  assertMatch(
    (await cluster.run(15)).join("\n"),
    /^[^\n]*Incident: db recovered on n2\. Cause[^\n]*$/,
  );
});

Deno.test("a brief failure of an application on every node is reported after its recovery", async () => {
  const cluster = new Watched(2, ["web: vip shop prefer n1"], { shop });
  const repairs = [cluster.breakShop(n1)];
  await cluster.run(2);
  repairs.push(cluster.breakShop(n2));
  assertEquals(await cluster.run(6), []);
  repairs.forEach((repair) => repair());
  assertMatch((await cluster.run(40)).join("\n"), /Incident: web recovered on n2/);
});

Deno.test("a site's incident is reported while another site's application is dead", async () => {
  const nginx = ['agent = "ocf:sim:nginx"', "stateless = true"];
  const groups = ["web: vip nginx prefer n1", "store: vip2 shop prefer n1"];
  const cluster = new Watched(2, groups, { shop, nginx }, [
    `[[colocation]]\nname = "${statelessUseId("store", "nginx")}"`,
    'resource = "store"\nwith = "nginx"\ninfluence = false',
  ]);
  [n1, n2].forEach((node) => cluster.breakShop(node));
  await cluster.run(40);
  cluster.rig.crash(n1);
  assertMatch((await cluster.run(15)).join("\n"), /Incident: web recovered on n2\. Cause/);
});

const PROXY = {
  vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'],
  nginx: [
    'agent = "ocf:heartbeat:nginx"',
    "stateless = true",
    'check = { http = "http://127.0.0.1/", interval = "500ms" }',
  ],
};

Deno.test("a proxy that starts beside a dead application has not recovered", async () => {
  const cluster = new Watched(2, [WEB], PROXY);
  const { rig } = cluster;
  await cluster.run(5);
  rig.check = (node) =>
    node === n1 ? { verdict: "failed", cause: "status", detail: "status 502" } : null;
  assertMatch((await cluster.run(10)).join("\n"), /Incident: web recovered on n2/);
  for (const on of [true, false]) {
    rig.sendRequest(n1, { kind: "standby", node: n1, on }, "root");
    assertEquals(await cluster.run(on ? 5 : 40), []);
  }
  assertEquals(rig.runsOn(n1), ["nginx"]);
});

Deno.test("the restart of a proxy is reported if its check passes", async () => {
  const cluster = new Watched(2, [WEB], PROXY);
  await cluster.run(5);
  cluster.failService(n2);
  assertMatch((await cluster.run(15)).join("\n"), /Incident: nginx recovered on n2/);
});
