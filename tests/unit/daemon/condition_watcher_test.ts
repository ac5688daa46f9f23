/** Runs a condition watcher beside each engine of a simulated cluster, and records its alerts. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { ConditionWatcher } from "../../../src/daemon/alert/condition_watcher.ts";
import {
  type AlertConfig,
  type Condition,
  type ConditionCode,
  conditionOf,
  CONDITIONS,
  type NodeName,
} from "../../../src/model/mod.ts";
import {
  nagiosResultOf,
  renderStatusText,
  type StatusDocument,
  statusWarningsOf,
} from "../../../src/views/status/mod.ts";
import { CONSEQUENCES } from "../../../src/views/status/warnings/causes.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { isolateNode } from "../cli/simulated_cluster.ts";
import { Rig } from "../engine/node/rig.ts";
import { n1, n2, n3 } from "../engine/node/service_rig.ts";
import { statusDocumentOf, web } from "../views/status/documents.ts";
import { alert } from "./alerts_rig.ts";

const WEB = ["web: vip nginx prefer n1"];

type Snapshot = StatusDocument["snapshot"];

class Watched {
  readonly rig: Rig;
  /** The delivered alerts, such as `n1 began no_quorum`. */
  readonly #alerts: { readonly line: string; readonly severity: string | undefined }[] = [];
  readonly #watchers = new Map<NodeName, ConditionWatcher>();
  readonly #directory = Deno.makeTempDirSync();
  targets: readonly AlertConfig[] = [alert("/bin/true", { on: ["condition"] })];
  /** The parts of a node's status that only its daemon knows. */
  local: (node: NodeName) => Partial<StatusDocument> = () => ({});
  edit: (snapshot: Snapshot) => Snapshot = (snapshot) => snapshot;

  constructor(shape: ClusterShape, slowestStart = 50, initdead = 5000) {
    this.rig = new Rig({ ...clusterConfig(shape), initdead }, 1, {
      slowestStart,
      slowestStop: 50,
      startFails: 0,
    });
  }

  async boot(): Promise<this> {
    for (const name of this.rig.names) this.start(name);
    await this.run(5);
    return this;
  }

  start(name: NodeName, saved?: object): void {
    const directory = `${this.#directory}/${name}`;
    Deno.mkdirSync(directory, { recursive: true });
    if (saved) Deno.writeTextFileSync(`${directory}/conditions.json`, JSON.stringify(saved));
    this.rig.start(name);
    const watcher = new ConditionWatcher(directory, {
      now: () => this.rig.now,
      document: () => this.status(name),
      alerts: () => this.targets,
      log: (_level, text) => assert(text.startsWith("Condition "), text),
      send: ({ facts: { state, code, node, rsc, severity, consequences } }) => {
        const line = [name, state, code, node, rsc, consequences && `(${consequences})`].filter((
          word,
        ) => word).join(" ");
        this.#alerts.push({ line, severity });
        return Promise.resolve();
      },
    });
    this.#watchers.set(name, watcher);
  }

  status(name: NodeName): StatusDocument {
    const { now, daemons, config: { deadtime } } = this.rig;
    const more = { madeAt: now, madeBy: name, deadtime, ...this.local(name) };
    return statusDocumentOf(this.edit(daemons.get(name)!.node.snapshot(now)), more);
  }

  get dc(): NodeName {
    return this.status([...this.#watchers.keys()][0]!).snapshot.coordinator!;
  }

  async end(name: NodeName, how: "kill" | "crash" | "leave"): Promise<void> {
    if (how === "leave") {
      this.rig.sendInput(name, { kind: "leave" });
      assert(this.rig.until(() => !this.rig.daemons.has(name), 10_000) !== null);
    } else this.rig[how](name);
    await this.#close(name);
  }

  /** Runs the cluster, with a poll each second, and returns the alerts that match `pattern`. */
  async run(seconds: number, pattern: RegExp | "critical" = /./): Promise<readonly string[]> {
    this.#alerts.length = 0;
    for (let second = 0; second < seconds; second++) {
      this.rig.run(1000);
      this.rig.steps.length = 0;
      for (const watcher of this.#watchers.values()) watcher.poll();
      await Promise.resolve();
    }
    return this.#alerts
      .filter(({ line, severity }) =>
        pattern === "critical" ? severity === pattern : pattern.test(line)
      )
      .map(({ line }) => line);
  }

  /** Heals the network, and passes the engines' events to the watchers as the daemon does. */
  async heal(): Promise<readonly string[]> {
    this.#alerts.length = 0;
    this.rig.onEffect = (name, effect) => {
      if (effect.kind === "report") this.#watchers.get(name)?.onEvent(effect.event);
    };
    this.rig.network.heal();
    for (let millis = 0; millis < 1000; millis++) await this.rig.run(1);
    return this.#alerts.map(({ line }) => line);
  }

  async #close(name: NodeName): Promise<void> {
    const watcher = this.#watchers.get(name)!;
    this.#watchers.delete(name);
    watcher.close();
    await watcher.idle();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of [...this.#watchers.keys()]) await this.#close(name);
    Deno.removeSync(this.#directory, { recursive: true });
  }
}

Deno.test("an isolated node reports its loss of quorum, and the majority reports the node once", async () => {
  await using cluster = await new Watched({ nodes: 3, groups: WEB }).boot();
  const wanted = /no_quorum|node_unreachable n3/;
  const dc = cluster.dc;
  isolateNode(cluster.rig, n3);
  assertEquals(await cluster.run(8), []);
  assertEquals((await cluster.run(30, wanted)).toSorted(), [
    `${dc} began node_unreachable n3`,
    "n3 began no_quorum",
  ]);
  cluster.rig.network.heal();
  assertEquals((await cluster.run(40, wanted)).toSorted(), [
    `${dc} ended node_unreachable n3`,
    "n3 ended no_quorum",
  ]);
});

Deno.test("a split brain is alerted although it ends within a second of its detection", async () => {
  await using cluster = await new Watched({ nodes: 2, groups: WEB }).boot();
  isolateNode(cluster.rig, n1);
  assertEquals(await cluster.run(5), []);
  const began = await cluster.heal();
  const { dc } = cluster;
  assertEquals(began, [`${dc} began split_brain web`]);
  assertEquals((await cluster.run(40, /split_brain/)).toSorted(), [
    `${dc} began split_brain_occurred web`,
    `${dc} ended split_brain web`,
  ]);
});

/** A condition that all nodes see, and that no failure of a node changes. */
const NO_FAILOVER = (): Partial<StatusDocument> => ({
  failover: { units: [{ unit: web, from: n1, to: null, state: "impossible", obstacles: [] }] },
});

Deno.test("a new DC does not repeat a beginning, and sends the end", async () => {
  await using cluster = await new Watched({ nodes: 3, groups: WEB }).boot();
  const old = cluster.dc;
  cluster.local = NO_FAILOVER;
  assertEquals(await cluster.run(30), [`${old} began failover_impossible n1`]);
  await cluster.end(old, "crash");
  assertEquals(await cluster.run(20, /failover/), []);
  cluster.local = () => ({});
  assertEquals(await cluster.run(30, /failover/), [`${cluster.dc} ended failover_impossible n1`]);
});

Deno.test("a beginning is not lost if the DC fails just before it is due", async () => {
  await using cluster = await new Watched({ nodes: 3, groups: WEB }).boot();
  cluster.local = NO_FAILOVER;
  assertEquals(await cluster.run(12), []);
  await cluster.end(cluster.dc, "crash");
  assertEquals(await cluster.run(20, /failover/), [`${cluster.dc} began failover_impossible n1`]);
});

Deno.test("an end is not lost if the DC fails right after it has sent the beginning", async () => {
  await using cluster = await new Watched({ nodes: 3, groups: WEB }).boot();
  cluster.local = NO_FAILOVER;
  assertEquals((await cluster.run(14)).length, 1);
  cluster.local = () => ({});
  await cluster.end(cluster.dc, "crash");
  assertEquals(await cluster.run(20, /failover/), [`${cluster.dc} ended failover_impossible n1`]);
});

Deno.test("a restarted daemon repeats neither a beginning nor an end", async () => {
  await using cluster = await new Watched({ nodes: 2, groups: WEB }).boot();
  const restart = async (): Promise<void> => {
    await cluster.end(n2, "kill");
    cluster.start(n2);
  };
  const unloaded = (node: NodeName) => ({ hasUnloadedFile: node === n2 });
  cluster.local = unloaded;
  assertEquals(await cluster.run(15), ["n2 began config_not_loaded n2"]);
  await restart();
  // The new daemon needs a while to find the cause again.
  cluster.local = () => ({});
  assertEquals(await cluster.run(20), []);
  cluster.local = unloaded;
  assertEquals(await cluster.run(20), []);
  cluster.local = () => ({});
  assertEquals(await cluster.run(15), ["n2 ended config_not_loaded n2"]);
  await restart();
  assertEquals(await cluster.run(5), []);
});

Deno.test("the alerts that a release without an outbox left undelivered are sent once", async () => {
  await using cluster = await new Watched({ nodes: 1, groups: WEB }).boot();
  await cluster.end(n1, "kill");
  const condition = { code: "config_not_loaded", text: "", node: n1, resource: null };
  cluster.start(n1, { targets: ["mail"], open: [], unsent: [{ condition, state: "ended" }] });
  assertEquals(await cluster.run(5), ["n1 ended config_not_loaded n1"]);
  await cluster.end(n1, "kill");
  cluster.start(n1);
  assertEquals(await cluster.run(5), []);
});

Deno.test("a flapping condition sends nothing, and an open one does not end in a short gap", async () => {
  await using cluster = await new Watched({ nodes: 1, groups: WEB }).boot();
  const alerts = async (hasUnloadedFile: boolean, seconds: number): Promise<number> => {
    cluster.local = () => ({ hasUnloadedFile });
    return (await cluster.run(seconds)).length;
  };
  assertEquals([await alerts(true, 9), await alerts(false, 1), await alerts(true, 9)], [0, 0, 0]);
  assertEquals([await alerts(true, 9), await alerts(false, 9), await alerts(true, 20)], [1, 0, 0]);
});

Deno.test("only an alert that asks for conditions gets them, including those that are open", async () => {
  await using cluster = await new Watched({ nodes: 1, groups: WEB }).boot();
  const subscribed = cluster.targets;
  const more = ['[[alert]]\nname = "old"\ncommand = "/bin/true"'];
  cluster.targets = clusterConfig({ nodes: 1, more }).alerts;
  cluster.local = () => ({ hasUnloadedFile: true });
  assertEquals(await cluster.run(20), []);
  cluster.targets = subscribed;
  assertEquals(await cluster.run(20), ["n1 began config_not_loaded n1"]);
});

Deno.test("a staggered start and a rolling reboot of a slow service raise no critical alert", async () => {
  await using cluster = new Watched(
    {
      nodes: 3,
      groups: WEB,
      resource: Object.fromEntries(
        ["vip", "nginx"].map((
          id,
        ) => [id, [
          'agent = "ocf:heartbeat:Dummy"',
          'operation = [{ name = "start", timeout = "2m" }]',
        ]]),
      ),
    },
    40_000,
    60_000,
  );
  const critical: string[] = [];
  let longestOutage = 0;
  const settle = async (): Promise<void> => {
    let seconds = 0;
    do critical.push(...await cluster.run(1, "critical")); while (
      ++seconds < 200 && !cluster.rig.names.some((name) => cluster.rig.runsOn(name).length === 2)
    );
    longestOutage = Math.max(longestOutage, seconds);
    critical.push(...await cluster.run(15, "critical"));
  };
  cluster.start(n1);
  critical.push(...await cluster.run(30, "critical"));
  cluster.start(n2);
  cluster.start(n3);
  await settle();
  for (const name of cluster.rig.names) {
    await cluster.end(name, "leave");
    await settle();
    cluster.start(name);
    await settle();
  }
  assert(longestOutage > 15, "no move outlasted the delay");
  assertEquals(critical, []);
});

Deno.test("a rebooted standby whose network comes up late raises no critical alert", async () => {
  for (const nodes of [2, 3]) {
    await using cluster = await new Watched({ nodes, groups: WEB }, 50, 60_000).boot();
    await cluster.end(n2, "leave");
    await cluster.run(10);
    isolateNode(cluster.rig, n2);
    cluster.start(n2);
    assertEquals(await cluster.run(40, "critical"), []);
    cluster.rig.network.heal();
    assertEquals(await cluster.run(1, "critical"), []);
    assertLess(nagiosResultOf(cluster.status(n2)).code, 2);
    assertEquals(await cluster.run(30, "critical"), []);
  }
});

Deno.test("a cold start is CRITICAL immediately, but raises an alert only after initdead", async () => {
  await using cluster = new Watched({ nodes: 3, groups: WEB }, 50, 60_000);
  cluster.start(n1);
  assertEquals(await cluster.run(55, "critical"), []);
  assertEquals(nagiosResultOf(cluster.status(n1)).code, 2);
  assertEquals(await cluster.run(25, /no_quorum/), ["n1 began no_quorum"]);
});

Deno.test("the number of alerts does not grow with the number of resources", async () => {
  const alone = Array.from({ length: 25 }, (_, index) => `r${index}`);
  await using cluster = await new Watched({ nodes: 3, alone }).boot();
  isolateNode(cluster.rig, n3);
  const began = await cluster.run(20, /resource_blocked/);
  assertEquals([began.length, began.at(-1)], [11, "n3 began resource_blocked"]);
  cluster.rig.network.heal();
  const ended = await cluster.run(25, /resource_blocked/);
  assertEquals(ended, began.map((line) => line.replace("began", "ended")));
});

Deno.test("no status is CRITICAL at any moment of a daemon's restart", async () => {
  for (const nodes of [1, 2, 3]) {
    await using cluster = await new Watched({ nodes, groups: WEB }).boot();
    for (const name of cluster.rig.names) {
      await cluster.end(name, "kill");
      cluster.start(name);
      assertEquals(nagiosResultOf(cluster.status(name)).code, 1);
      for (let millis = 0; millis < 100; millis++) {
        cluster.rig.run(1);
        for (const node of cluster.rig.names) {
          const { code, line } = nagiosResultOf(cluster.status(node));
          assert(code < 2, line);
        }
      }
      await cluster.run(3);
      assertEquals(nagiosResultOf(cluster.status(name)).code, 0);
    }
  }
});

async function folding(nodes: number): Promise<Watched> {
  const cluster = new Watched({ nodes, groups: WEB });
  cluster.targets = [alert("/bin/true", { on: ["incident", "condition"] })];
  return await cluster.boot();
}

const showing = (...conditions: readonly Condition[]) => (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  conditions,
});
const CAUSE = conditionOf("connectivity_lost", "cause", { node: n1 });
const EFFECT = conditionOf("vip_unreachable", "effect", { node: n1 });

Deno.test("a cause precedes its consequences in the table, and is no notice", () => {
  const causes = Object.keys(CONSEQUENCES) as ConditionCode[];
  causes.forEach((cause, index) => {
    assert(CONDITIONS[cause].severity !== "notice", cause);
    assertEquals(
      causes.slice(0, index + 1).filter((one) => one in CONSEQUENCES[cause]!),
      ["node_unclean", "node_unreachable"].includes(cause) ? ["link_down"] : [],
    );
  });
});

Deno.test("a cause names its consequences and has their severity, also after a restart", async () => {
  await using cluster = await folding(1);
  cluster.edit = showing(CAUSE, EFFECT);
  assertEquals(await cluster.run(60, "critical"), [
    "n1 began connectivity_lost n1 (vip_unreachable)",
  ]);
  const status = cluster.status(n1);
  assertEquals(renderStatusText(status).slice(1, 3), ["  * cause", "    * effect"]);
  assertEquals([statusWarningsOf(status), nagiosResultOf(status).code], [[EFFECT, CAUSE], 2]);
  await new Promise((resolve) => setTimeout(resolve));
  await cluster.end(n1, "kill");
  cluster.start(n1);
  assertEquals(await cluster.run(60), []);
  cluster.edit = showing();
  assertEquals(await cluster.run(30, "critical"), [
    "n1 ended connectivity_lost n1 (vip_unreachable)",
  ]);
});

Deno.test("a consequence is sent on its own if it outlasts its cause, or the cause's alert omits it", async () => {
  await using cluster = await folding(1);
  const after = (...conditions: readonly Condition[]): Promise<readonly string[]> => {
    cluster.edit = showing(...conditions);
    return cluster.run(15, /vip_unreachable n1/);
  };
  const [began, ended] = [["n1 began vip_unreachable n1"], ["n1 ended vip_unreachable n1"]];
  assertEquals([await after(CAUSE, EFFECT), await after(EFFECT)], [[], began]);
  assertEquals([await after(CAUSE, EFFECT), await after(CAUSE)], [[], ended]);
  assertEquals(await after(CAUSE, EFFECT), began);
});

Deno.test("a flapping cause does not hide its consequence", async () => {
  await using cluster = await folding(1);
  let polls = 0;
  cluster.edit = (snapshot) => showing(EFFECT, ...polls++ % 5 === 0 ? [] : [CAUSE])(snapshot);
  assertEquals(await cluster.run(45), ["n1 began vip_unreachable n1"]);
});

Deno.test("a condition is folded only under a cause on the node that it concerns", async () => {
  await using cluster = await folding(3);
  const blockedBy = (node: NodeName) => (): Partial<StatusDocument> => {
    const obstacles = [{ node, reason: "", remedy: "" }];
    return {
      failover: { units: [{ unit: web, from: n1, to: null, state: "impossible", obstacles }] },
    };
  };
  await cluster.end(n3, "crash");
  const lines = (): number =>
    renderStatusText(cluster.status(n1)).filter((line) => line.startsWith("    * Failover")).length;
  cluster.local = blockedBy(n3);
  assertEquals(await cluster.run(60), [
    `${cluster.dc} began node_unreachable n3 (failover_impossible)`,
  ]);
  assertEquals(lines(), 1);
  cluster.local = blockedBy(n2);
  assertEquals(await cluster.run(20), [`${cluster.dc} began failover_impossible n1`]);
  assertEquals(lines(), 0);
});

Deno.test("a DC that has lost its network leaves the alerts to a peer, unless versions differ", async () => {
  for (const isMixed of [false, true]) {
    await using cluster = await new Watched({ nodes: 2, groups: WEB }).boot();
    const { dc } = cluster;
    cluster.edit = (snapshot) => ({
      ...snapshot,
      nodes: snapshot.nodes.map((node) => ({
        ...node,
        pings: { router: node.name !== dc },
        hb: isMixed ? { ...node.hb!, version: node.name } : node.hb,
      })),
    });
    const sender = isMixed ? dc : dc === n1 ? n2 : n1;
    assertEquals(await cluster.run(40, /connectivity/), [
      `${sender} began connectivity_lost ${dc}`,
    ]);
  }
});

Deno.test("a redundant link is folded under a lost node if it leads to no other node", async () => {
  for (const nodes of [2, 3]) {
    const more = ['[[link]]\nkind = "bcast"\ninterface = "eth7"'];
    await using cluster = await new Watched({ nodes, more, groups: WEB }).boot();
    const unplug = (index: number): void => {
      const link = cluster.rig.config.links[index]!.name;
      cluster.rig.sendInput(n1, { kind: "linkState", link, state: "down", why: "no carrier" });
    };
    const shows = (start: string): boolean =>
      renderStatusText(cluster.status(n1)).some((line) => line.startsWith(start));
    unplug(1);
    await cluster.end(n2, "crash");
    await cluster.run(5);
    assertEquals(shows("    * Link down"), nodes === 2);
    cluster.edit = showing(EFFECT);
    assert(shows("  * Link down") && shows("    * effect"));
    cluster.edit = showing();
    unplug(0);
    assert(shows("  * Link down"));
  }
});
