/** Tests which DRBD secondaries hb promotes, given what the nodes report about their disks. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok } from "../../../../src/base/mod.ts";
import type { DatabaseReport, NodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { hb, isolateNode } from "../../cli/simulated_cluster.ts";
import { FENCING } from "./record_rig.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const WITNESS = '[[node]]\nname = "n3"\nwitness = true';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "4s"';

const shapeOf = (more = [...FENCING, WITNESS], clone = "disk"): ClusterShape => ({
  nodes: 2,
  alone: ["drbd"],
  resource: { drbd: ['agent = "ocf:linbit:drbd"', 'params = { drbd_resource = "r0" }'] },
  more: [`[[clone]]\nname = "${clone}"\nof = "drbd"\npromotable = true`, ...more],
});

/** Like the daemon, it samples the disks periodically, and before an operation's result. */
class DrbdRig extends ServiceRig {
  isLinked = true;

  constructor(readonly isFenced: boolean, shape = shapeOf()) {
    super(shape);
    this.restorePower = () => {};
    [n1, n2].forEach((node, at) => {
      const host = this.host(node);
      host.scoreAfter = () => host.promoted.size > 0 ? "10000" : `${1000 - at}`;
    });
  }

  override deliver(...[node, daemon, input]: Parameters<ServiceRig["deliver"]>): void {
    if (input.kind === "agentFinished") this.#sample(node);
    super.deliver(node, daemon, input);
  }

  pass(seconds: number): this {
    for (let second = 0; second < seconds; second++) {
      for (const node of [n1, n2]) this.#sample(node);
      this.during(1000);
    }
    return this;
  }

  get primaries(): readonly NodeName[] {
    return [n1, n2].filter((node) => this.daemons.has(node) && this.host(node).promoted.size > 0);
  }

  #sample(node: NodeName): void {
    if (!this.daemons.has(node) || node === n3) return;
    const isUp = (one: NodeName): boolean => this.daemons.has(one) && this.runsOn(one).length > 0;
    const state = this.isLinked && isUp(n1) && isUp(n2) ? "UpToDate" : "DUnknown";
    const drbd: DatabaseReport = { isFenced: this.isFenced, peerDisks: isUp(node) ? [state] : [] };
    this.sendInput(node, { kind: "databases", facts: { drbd } });
  }
}

function settled(isFenced: boolean, shape?: ClusterShape): DrbdRig {
  const rig = new DrbdRig(isFenced, shape).boot().pass(15);
  assertEquals(rig.primaries, [n1]);
  return rig;
}

Deno.test("after a crash of the primary, only DRBD with a handler fails over without consent", async () => {
  for (const more of [[...FENCING, WITNESS], FENCING]) {
    for (const isFenced of [true, false]) {
      const rig = settled(isFenced, shapeOf(more));
      rig.crash(n1);
      assertEquals(rig.pass(20).primaries, isFenced ? [n2] : []);
      if (isFenced) continue;
      assertMatch(await hb(rig, n2, "accept-data-loss disk n2 --yes"), /^\[0\]/);
      assertEquals(rig.pass(5).primaries, [n2]);
    }
  }
});

Deno.test("the status warns of DRBD without a handler", () => {
  assertMatch(settled(true).nagios(), /^\S* ?OK/);
  assertMatch(settled(false).nagios(), /^CLUSTER WARN: Replication not protected: drbd on n1/);
});

Deno.test("DRBD without a handler switches over while it replicates", async () => {
  for (const command of ["move disk n2", "standby n1", null]) {
    const rig = settled(false);
    if (command === null) rig.sendInput(n1, { kind: "leave" });
    else assertMatch(await hb(rig, n1, command), /^\[0\]/);
    assertEquals(rig.pass(10).primaries, [n2], `${command}`);
  }
});

Deno.test("a move to a disconnected DRBD secondary fails, and succeeds after the resync", async () => {
  const rig = settled(false);
  rig.isLinked = false;
  assertMatch(await hb(rig.pass(2), n1, "move disk n2"), /^\[1\]/);
  assertEquals(rig.pass(2).primaries, [n1]);
  rig.isLinked = true;
  assertMatch(await hb(rig.pass(2), n1, "move disk n2"), /^\[0\]/);
});

Deno.test("if replication fails just before a move, the former DRBD primary is promoted again", async () => {
  const rig = settled(false);
  rig.isLinked = false;
  await hb(rig, n1, "move disk n2");
  assertEquals(rig.pass(10).primaries, [n1]);
});

Deno.test("a disconnected DRBD secondary is not promoted after its ban is lifted or renamed away", async () => {
  for (const [isRenamed, isResynced] of [[false, false], [true, false], [false, true]]) {
    const rig = settled(true);
    rig.isLinked = false;
    assertMatch(await hb(rig, n1, "ban disk n2 --promoted"), /^\[0\]/);
    rig.pass(2);
    if (isRenamed) {
      for (const node of rig.names) rig.reload(node, clusterConfig(shapeOf(undefined, "store")));
    } else await hb(rig, n1, "clear disk");
    rig.isLinked = isResynced === true;
    rig.pass(3).crash(n1);
    assertEquals(rig.pass(20).primaries, isResynced ? [n2] : []);
  }
});

Deno.test("a cluster without saved state promotes DRBD only once the disks have connected", () => {
  const rig = new DrbdRig(false);
  rig.isLinked = false;
  assertEquals(rig.boot().pass(15).primaries, []);
  rig.isLinked = true;
  assertEquals(rig.pass(5).primaries, [n1]);
});

Deno.test("a partitioned DRBD secondary needs consent once the trust window has closed", async () => {
  for (const more of [[ARBITER], FENCING]) {
    for (const seconds of [5, 100]) {
      const rig = settled(true, { ...shapeOf(more), cluster: ["wait_for_all = false"] });
      for (const { name } of rig.config.fencing.devices) {
        rig.external.devices.behaviours.set(name, "fails");
      }
      rig.isLinked = false;
      isolateNode(rig, n2);
      rig.pass(seconds).crash(n1);
      await hb(rig.pass(12), n2, "fence confirm n1 --yes");
      assertEquals(rig.pass(10).primaries, seconds === 5 ? [n2] : [], `${more} ${seconds}`);
    }
  }
});

Deno.test("a change that would lose the record of an outdated replica is refused", async () => {
  const names = (text: string): string =>
    text.replaceAll('"disk"', '"store"').replaceAll('"drbd"', '"block"');
  const all = (text: string): string => names(text).replace('"r0"', '"r1"');
  for (
    const [edit, isOutdated, isRefused] of [
      [all, true, true],
      [names, true, false],
      [all, false, false],
    ] as const
  ) {
    const rig = settled(true);
    if (isOutdated) await hb(rig, n1, "standby n2");
    const text = edit(configTextOf(rig.config));
    const output = await hb(rig, n1, "apply /new.toml --force", {
      readFile: () => Promise.resolve(ok(text)),
    });
    assertMatch(output, isRefused ? /^\[1\].*disk on n2 may be outdated/s : /^\[0\]/);
  }
});
