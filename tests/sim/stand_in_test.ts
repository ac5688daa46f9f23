/**
 * Plays the stand-in's decisions on simulated clusters. Every probe of the host counts as unanswered,
 * which is the worst case, so only the heartbeats and the offers can prevent a second stand-in.
 */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { Random } from "../../src/base/mod.ts";
import { StandbyView, StandInChoice } from "../../src/daemon/vip/stand_in/rules.ts";
import { FailoverTracker } from "../../src/engine/failover/mod.ts";
import { asResourceId, type NodeName, standInResourcesOf } from "../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../support/cluster_config.ts";
import { Rig } from "../unit/engine/node/rig.ts";
import type { SimulatedDaemon } from "./cluster/cluster.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const VIP = asResourceId("vip");
const STEP = 20;

const shapeOf = (count: number, more: Partial<ClusterShape> = {}): ClusterShape => ({
  nodes: count,
  groups: ["web: vip nginx prefer n1"],
  resource: {
    vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.5/24", drain = "60s" }'],
    nginx: ['agent = "ocf:sim:nginx"', "stateless = true"],
  },
  ...more,
});

class Site {
  readonly rig: Rig;
  readonly #holders = new WeakMap<SimulatedDaemon, [FailoverTracker, StandInChoice]>();

  constructor(shape: ClusterShape, seed = 1) {
    this.rig = Rig.settled(shape, seed);
    this.run(3000);
  }

  /** Returns the nodes that would have stood in, by the holder, in the order of their first try. */
  run(length: number): string[] {
    const seen = new Set<string>();
    this.rig.steps.length = 0;
    for (let time = 0; time < length; time += STEP) {
      this.rig.run(STEP);
      const running = [...this.rig.daemons].filter(([, { paused }]) => !paused);
      if (time % 500 === 0) running.forEach(([name, daemon]) => this.#offer(name, daemon));
      const due = running.flatMap(([name, { node }]) => {
        const now = this.rig.host(name).clock.at(this.rig.now);
        return node.standInFacts(now).silences.filter(({ holder }) =>
          new StandbyView(node.snapshot(now), this.rig.config).mayBegin(VIP, holder)
        ).map(({ holder }) => ({ name, holder }));
      });
      for (const some of Map.groupBy(due, ({ holder }) => holder).values()) {
        assert(some.length === 1, `two stand-ins at ${this.rig.now}: ${JSON.stringify(some)}`);
      }
      for (const { name, holder } of due) seen.add(`${name} for ${holder}`);
    }
    return [...seen];
  }

  #offer(name: NodeName, daemon: SimulatedDaemon): void {
    const [tracker, choice] = this.#holders.get(daemon) ??
      [new FailoverTracker(), new StandInChoice(name)];
    this.#holders.set(daemon, [tracker, choice]);
    const now = this.rig.host(name).clock.at(this.rig.now);
    if (daemon.node.standInFacts(now).doubted.length > 0) return;
    while (tracker.advance(daemon.node.failoverInput(now), now));
    const offers = [...choice.choose(tracker.view, this.rig.config, now)]
      .map(([id, node]) => ({ node, resources: [id], hops: [] }));
    this.rig.sendInput(name, { kind: "standInOffers", offers });
  }
}

Deno.test("one node stands in within three heartbeats of a crash, and none before", () => {
  for (const shape of [shapeOf(2), shapeOf(3), shapeOf(3, { node: { n3: ["witness = true"] } })]) {
    const site = new Site(shape);
    assertEquals(site.run(3000), []);
    site.rig.crash(N1);
    assertEquals(site.run(600), ["n2 for n1"]);
  }
});

Deno.test("nothing stands in while another member or another link reaches the holder", () => {
  const three = new Site(shapeOf(3));
  three.rig.network.cut(N1, N2);
  assertEquals(three.run(5000), []);
  const two = new Site(shapeOf(2, { interfaces: ["eth0", "eth1"] }));
  two.rig.network.cut(N1, N2, two.rig.config.links[0]!.name);
  assertEquals(two.run(5000), []);
});

Deno.test("a pause that outlasts the lease, but not deadtime, does not restart the address", () => {
  for (const [count, stalled] of [[2, N1], [3, N1], [3, N2]] as const) {
    const { rig } = new Site(shapeOf(count, { groups: [`web: vip nginx prefer ${stalled}`] }));
    rig.afterStep = () =>
      assertEquals(rig.names.filter((name) => rig.runsOn(name).includes(VIP)), [stalled]);
    rig.pause(stalled);
    rig.run(1600);
    rig.resume(stalled);
    rig.run(10_000);
    assert(rig.reports(stalled).some(({ kind }) => kind === "paused"));
  }
});

Deno.test("a node that resumes without regaining its lease still removes the address", () => {
  const { rig } = new Site(shapeOf(3));
  rig.pause(N1);
  rig.run(1600);
  for (const other of [N2, N3]) rig.network.cut(N1, other), rig.network.cut(other, N1);
  rig.resume(N1);
  rig.run(1000);
  assertEquals(rig.runsOn(N1).includes(VIP), false);
});

Deno.test("no other node is named while a standby may have missed the change of the offer", () => {
  const site = new Site(shapeOf(3));
  const { rig } = site;
  rig.sendRequest(N1, { kind: "standby", node: N2, on: true });
  const names = (node: NodeName) =>
    rig.steps.some(({ input }) =>
      input.kind === "standInOffers" && input.offers.some((one) => one.node === node)
    );
  const waited = Array.from({ length: 16 }, () => site.run(500) && names(N3)).indexOf(true) * 500;
  assert(waited >= rig.config.deadtime, `n1 named n3 after ${waited} ms`);
});

Deno.test("fencing, a resource that must run once and drain = off rule a stand-in out", () => {
  const eligible = (more: Partial<ClusterShape>) => [
    ...standInResourcesOf(clusterConfig(shapeOf(2, more))).keys(),
  ];
  const { resource } = shapeOf(2);
  assertEquals(eligible({}), [VIP]);
  assertEquals(eligible({ more: ['[[fence]]\nname = "f"\nagent = "fence_sim"'] }), []);
  const more = ["web ip", "ip db"].map((pair) => {
    const [one, other] = pair.split(" ");
    return `[[colocation]]\nresource = "${one}"\nwith = "${other}"`;
  });
  const ip = ['agent = "hb:vip"', 'params = { address = "10.0.0.6/24" }'];
  const tied = { alone: ["ip", "db"], more, resource: { ...resource, ip } };
  assertThrows(() => eligible(tied), Error, "Cannot drain vip");
  const plain = resource!.vip!.map((line) => line.replace("60s", "off"));
  assertEquals(eligible({ resource: { ...resource, vip: plain } }), []);
});

Deno.test("under random faults, no holder has two stand-ins", () => {
  const tries = [1, 2].flatMap((seed) => {
    const [random, site] = [new Random(seed), new Site(shapeOf(2 + seed), seed)];
    const { rig } = site;
    return Array.from({ length: 5 }, () => {
      const [one, other] = [random.pick(rig.names), random.pick(rig.names)];
      const standby = (on: boolean) => rig.sendRequest(other, { kind: "standby", node: other, on });
      if (random.chance(0.4)) standby(true);
      if (random.chance(0.4)) rig.network.cut(one, other);
      const before = site.run(random.between(0, 1500));
      const pauses = random.chance(0.6);
      rig[pauses ? "pause" : "crash"](one);
      const during = site.run(random.between(300, 3000));
      rig[pauses ? "resume" : "start"](one);
      rig.network.heal();
      const after = site.run(4000);
      standby(false);
      return [...before, ...during, ...after, ...site.run(5000)];
    }).flat();
  });
  assert(tries.length > 0);
});
