/** Tests that a failback yields to different files and to a move, and that a failover does not. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { NOTHING_OBSERVED, type ObservedHost } from "../../../../src/engine/node/mod.ts";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import {
  narrateIncidents,
  narrateLatestIncident,
  narrateWithFailbacks,
} from "../../../../src/views/status/mod.ts";
import type { EventWithRecordingNode } from "../../../../src/views/status/events/timeline.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import type { RecordedStep } from "./rig.ts";
import { MINUTE, n1, n2, n3, ServiceRig } from "./service_rig.ts";

const COMPARE = ['compare = ["/etc/nginx"]'];

class Site extends ServiceRig {
  readonly history: EventWithRecordingNode[] = [];
  readonly #facts = new Map<NodeName, Partial<ObservedHost>>();
  readonly #requests = new Map<NodeName, number>();

  constructor(nginx: readonly string[] = [], nodes = 2, more: readonly string[] = []) {
    super({
      nodes,
      cluster: ["auto_failback = true"],
      groups: [`web: vip nginx prefer n1${nodes > 2 ? " n2" : ""}`],
      resource: {
        nginx: ['agent = "ocf:heartbeat:Dummy"', "stateless = true", 'monitor = "1s"', ...nginx],
      },
      more,
    });
    this.boot();
  }

  protected override noteStep(step: RecordedStep): void {
    super.noteStep(step);
    for (const effect of step.effects) {
      if (effect.kind === "scanFiles") this.#requests.set(step.name, effect.request);
      if (effect.kind !== "report") continue;
      const recorded = { wall: step.now, level: "info", text: "", line: "" } as const;
      this.history.push({ ...recorded, node: step.name, event: effect.event });
    }
  }

  observe(node: NodeName, facts: Partial<ObservedHost>): this {
    this.#facts.set(node, facts);
    this.#scan(node);
    return this.wait();
  }

  #scan(node: NodeName): void {
    const scanRequest = this.#requests.get(node) ?? 0;
    const facts = { ...NOTHING_OBSERVED, scanRequest, ...this.#facts.get(node) };
    this.sendInput(node, { kind: "hostObserved", facts });
  }

  store(node: NodeName, hash: string, fileGaps: readonly string[] = []): this {
    const hashes = new Map([["/etc/nginx/site", hash]]);
    const files = [{ resource: asResourceId("nginx"), selection: "/etc/nginx", hashes }];
    return this.observe(node, { files, fileGaps });
  }

  wait(millis = 5000): this {
    this.during(millis);
    return this;
  }

  /** The other nodes find their files unchanged. */
  reboot(node: NodeName): this {
    this.rejoin(node);
    for (const other of this.#facts.keys()) if (other !== node) this.#scan(other);
    return this.wait();
  }

  /** No other node finishes a scan. */
  rejoin(node: NodeName): this {
    this.crash(node);
    this.wait().start(node);
    return this.wait();
  }

  killNginx(where: NodeName): this {
    this.agent = (node, { resource, action }) =>
      node === where && resource.id === "nginx" && action !== "stop"
        ? { kind: "exited", status: action === "start" ? 1 : 7, output: "", notes: [] }
        : null;
    return this.wait();
  }

  isInStandby(node: NodeName): boolean {
    return this.status(n2).snapshot.nodes.some(({ name, standby }) => name === node && standby);
  }

  get holder(): string {
    return this.nodesRunning("vip").join();
  }

  get notices(): string {
    return (this.status(n2).snapshot.conditions ?? []).map(({ text }) => text).join("\n");
  }
}

Deno.test("a failback waits until the files are known to be equal, and the status says so", () => {
  const site = new Site(COMPARE).store(n2, "a").reboot(n1);
  assertEquals(site.holder, n2);
  assertMatch(site.notices, /^Failback waiting: web stays on n2 instead of n1, .* not compared/);
  assertEquals(site.store(n1, "b").wait(MINUTE).holder, n2);
  assertMatch(site.notices, /nginx differ there\. .* run on n2: hb deploy nginx$/);
  assertEquals([site.store(n1, "a").holder, site.notices], [n1, ""]);
});

Deno.test("a failback does not trust the active node's hashes from before the return", () => {
  const site = new Site(COMPARE).store(n2, "a").rejoin(n1).store(n1, "a");
  assertEquals(site.holder, n2);
  assertMatch(site.notices, /^Failback waiting: .* not compared/);
  assertEquals(site.store(n2, "b").holder, n2);
  assertEquals(site.store(n1, "b").holder, n1);
});

Deno.test("a failback does not trust the active node's hashes from before hb online", async () => {
  for (const [edit, holder] of [["b", n2], ["a", n1]] as const) {
    const site = new Site(COMPARE).store(n1, "a").store(n2, "a");
    await hb(site, n1, "standby n1");
    site.wait().store(n2, "a");
    let pauses = 0;
    const pause = (length: number): Promise<void> => {
      site.run(length);
      if (site.isInStandby(n1) || ++pauses !== 10) return Promise.resolve();
      assertEquals(site.holder, n2);
      site.store(n2, edit);
      return Promise.resolve();
    };
    const output = await hb(site, n1, "online n1", { pause });
    assert(pauses >= 10, "the command awaits the comparison");
    assertMatch(output, /^\[0\](?!.*Warning)/s);
    assertEquals(site.holder, holder);
  }
});

Deno.test("a failover and a move use a node with different files", async () => {
  const faults: readonly ((site: Site) => unknown)[] = [
    (site) => site.crash(n2),
    (site) => site.killNginx(n2),
    (site) => hb(site, n2, "standby n2"),
    (site) => hb(site, n2, "move web n1"),
  ];
  for (const inject of faults) {
    const site = new Site(COMPARE).store(n2, "a").reboot(n1).store(n1, "b");
    await inject(site);
    assertEquals(site.wait().holder, n1);
  }
});

const PENALTY = [
  "[[location]]",
  'resource = "web"',
  "score = 2000",
  'rule = "not_defined broken"',
];

const breakNode = (site: Site, node: NodeName): Site => {
  site.sendRequest(node, { kind: "attribute", node, name: "broken", value: "1", scope: "reboot" });
  return site.wait();
};

Deno.test("a rule's score moves the address despite different files or a move", async () => {
  const differing = new Site(COMPARE, 2, PENALTY).store(n2, "a").reboot(n1).store(n1, "b");
  const moved = new Site([], 2, PENALTY);
  await hb(moved, n1, "move web");
  for (const site of [differing, moved]) {
    assertEquals([site.wait().holder, breakNode(site, n2).holder], [n2, n1]);
    assertEquals(narrateLatestIncident(site.history, n1)?.summary.isPlanned, false);
  }
});

Deno.test("a failback does not wait for files that hb never compares", () => {
  const partial = ["all files of nginx: too many"];
  const sites = [
    new Site().reboot(n1),
    new Site(COMPARE).observe(n2, { fileGaps: ["the files of nginx: timed out"] }).reboot(n1),
    new Site(COMPARE).store(n2, "a", partial).reboot(n1).store(n1, "a", partial),
  ];
  for (const site of sites) assertEquals([site.holder, site.notices], [n1, ""]);
});

Deno.test("a third node's files do not delay a failback", () => {
  const site = new Site(COMPARE, 3).store(n2, "a").store(n3, "b").reboot(n1);
  assertEquals([site.holder, site.store(n1, "a").holder], [n2, n1]);
});

Deno.test("a move lasts until hb clear, or until the preferred node returns", async () => {
  const ends: readonly ((site: Site) => unknown)[] = [
    (site) => hb(site, n2, "clear web"),
    (site) => hb(site, n2, "move web n1"),
    (site) => site.reboot(n1),
    (site) => hb(site, n1, "standby n1").then(() => hb(site.wait(), n1, "online n1")),
  ];
  for (const end of ends) {
    const site = new Site();
    assertMatch(await hb(site, n1, "move web"), /^\[0\].*until n1 next returns.* hb clear web$/s);
    assertEquals(site.wait(MINUTE).holder, n2);
    await end(site);
    assertEquals([site.wait().holder, site.notices], [n1, ""]);
  }
});

Deno.test("a move outlasts the preferred node's absence, and a reboot of its destination", async () => {
  const site = new Site([], 3);
  await hb(site, n1, "move web n3");
  assertEquals(site.wait().reboot(n3).holder, n3);
  site.crash(n1);
  assertEquals(site.wait(MINUTE).holder, n3);
  site.start(n1);
  assertEquals(site.wait().holder, n1);
});

Deno.test("a moved address leaves a dead server or a failing check", async () => {
  const failed = { verdict: "failed", detail: "HTTP status 500", cause: "status" } as const;
  const faults = [
    (site: Site) => site.killNginx(n2),
    (site: Site) => site.check = (node) => node === n2 ? failed : null,
  ];
  for (const inject of faults) {
    const site = new Site(['check = { http = "http://127.0.0.1/" }']).wait();
    await hb(site, n1, "move web");
    assertEquals(site.wait().holder, n2);
    inject(site);
    assertEquals(site.wait(30_000).holder, n1);
  }
});

Deno.test("a move that fails does not last", async () => {
  const site = new Site();
  site.agent = (node, { resource, action }) =>
    node === n2 && resource.id === "vip" && action === "start"
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  assertMatch(await hb(site, n1, "move web"), /^\[1\]/);
  assertEquals([site.wait().holder, site.notices], [n1, ""]);
});

Deno.test("a drill leaves the preferences as it found them", async () => {
  const moved = new Site();
  await hb(moved, n1, "move web");
  const waiting = new Site(COMPARE).store(n2, "a").reboot(n1).store(n1, "b");
  for (const site of [new Site(), moved, waiting]) {
    const before = [site.wait().holder, site.notices];
    assertMatch(await hb(site, n1, "drill web --yes"), /Drill passed/);
    assertEquals([site.wait().holder, site.notices], before);
  }
});

Deno.test("a late failback is no incident of its own, and continues the failure in hb why", async () => {
  const site = new Site(COMPARE).store(n2, "a").reboot(n1).wait(MINUTE).store(n1, "a");
  const unplanned = narrateIncidents(site.history, n1).filter(({ summary }) => !summary.isPlanned);
  assertEquals(unplanned.map(({ summary }) => summary.recoveries.map(({ node }) => node)), [[n2]]);
  const told = (): string =>
    narrateWithFailbacks(site.history, n1).findLast(({ about }) => about.includes("web"))!
      .steps.map(({ text }) => text).join("\n");
  assertMatch(told(), /n1 was declared dead.*runs on n2.*it fails back.*runs on n1/s);
  await hb(site.wait(MINUTE), n1, "move web");
  assert(!/declared dead|fails back/.test(told()), told());
});
