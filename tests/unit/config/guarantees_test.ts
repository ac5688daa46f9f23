import "../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import fc from "fast-check";
import {
  type FailureScenarioKind,
  formatConfigAsToml,
  guaranteesOf,
  parseConfig,
  summarizeGuarantee,
} from "../../../src/config/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { arbitraryConfig } from "./arbitrary_config.ts";

const IPMI = '[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"\nrandom_delay = "5s"';
const ETCD = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.9.0.1:2379"]';

/** Builds a cluster of n1, n2 and so on. With `witness`, the last node is a witness. */
function cluster(shape: ClusterShape & { readonly witness?: true }): ClusterConfig {
  const config = clusterConfig({ alone: ["vip"], ...shape });
  const last = config.nodes.length - 1;
  const nodes = config.nodes.map((node, index) => ({ ...node, witness: index === last }));
  return shape.witness ? { ...config, nodes } : config;
}

function guaranteeFor(config: ClusterConfig, fault: FailureScenarioKind) {
  const found = guaranteesOf(config).find((each) => each.fault === fault);
  assert(found !== undefined, `${fault} is possible in this cluster`);
  return found;
}

const summaryOf = (config: ClusterConfig, fault: FailureScenarioKind): string =>
  summarizeGuarantee(guaranteeFor(config, fault));

Deno.test("two nodes without fencing fail over after a crash, but a partition can cause a split brain", () => {
  const pair = cluster({ nodes: 2 });
  assertEquals(summaryOf(pair, "crash"), "exactly one");
  assertEquals(summaryOf(pair, "cut"), "split brain possible");
  assertEquals(summaryOf(pair, "oneWayCut"), "exactly one");
  assertEquals(summaryOf(pair, "powerUp"), "split brain possible");
});

Deno.test("for two nodes, the guarantee table explains the risks of a one-way link failure, with and without ping nodes", () => {
  const plain = guaranteeFor(cluster({ nodes: 2 }), "oneWayCut");
  assertMatch(plain.because, /cannot decide.*even if clients cannot reach it/);
  assertMatch(plain.provided ?? "", /ARP keeps working.*does not boot.*split brain/);
  const waiting = guaranteeFor({ ...cluster({ nodes: 2 }), waitForAll: true }, "oneWayCut");
  assertEquals(waiting.provided, "ARP keeps working (otherwise split brain is possible)");
  const pinging = cluster({ nodes: 2, more: ['[[ping]]\naddress = "10.0.0.1"'] });
  assertMatch(guaranteeFor(pinging, "oneWayCut").because, /gives up quorum/);
  assertMatch(guaranteeFor(pinging, "crash").provided ?? "", /the survivor reaches a ping node/);
  assertEquals(summaryOf(pinging, "cut"), "split brain possible");
  assertEquals(guaranteeFor({ ...pinging, deadtime: 400 }, "oneWayCut"), plain);
});

Deno.test("fencing, a witness or an arbiter each guarantees exactly one active node in a partition", () => {
  const enough = [
    cluster({ nodes: 2, more: [IPMI] }),
    cluster({ nodes: 3, witness: true }),
    cluster({ nodes: 2, more: [ETCD] }),
  ];
  assertEquals(enough.map((config) => summaryOf(config, "cut")), Array(3).fill("exactly one"));
  const conditions = enough.map((config) => guaranteeFor(config, "cut").provided);
  assertEquals(conditions, [
    "the fence device confirms the fencing",
    "one partition has 2 of 3 votes",
    "one partition reaches the arbiter",
  ]);
});

Deno.test("fencing prevents a split brain after a hang or a VM pause, and a watchdog only after a hang", () => {
  const three = cluster({ nodes: 3 });
  const watched = cluster({ nodes: 3, more: ["[watchdog]"] });
  assertEquals(summaryOf(three, "hang"), "split brain possible");
  assertEquals(summaryOf(cluster({ nodes: 3, more: [IPMI] }), "hang"), "exactly one");
  assertEquals(summaryOf(cluster({ nodes: 3, more: [IPMI] }), "vmPause"), "exactly one");
  assertEquals(summaryOf(watched, "hang"), "exactly one");
  assertEquals(summaryOf(watched, "vmPause"), "split brain possible");
});

Deno.test("a watchdog does not prevent a split brain if it resets the hung node only after its peers have taken over", () => {
  const config = cluster({ nodes: 3, more: ["[watchdog]"] });
  const late: ClusterConfig = {
    ...config,
    watchdog: { device: "/dev/watchdog", timeout: 2000, requireQuorum: false },
  };
  assertEquals(summaryOf(late, "hang"), "split brain possible");
});

Deno.test("a partition into two equal halves can cause an outage, unless an extra vote breaks the tie", () => {
  const four = cluster({ nodes: 4 });
  assertEquals(summaryOf(four, "cut"), "at most one");
  const heavy = four.nodes.map((node, index) => ({ ...node, votes: index === 0 ? 2 : 1 }));
  assertEquals(summaryOf({ ...four, nodes: heavy }, "cut"), "exactly one");
  assertEquals(summaryOf({ ...four, nodes: heavy }, "crash"), "exactly one");
});

Deno.test("with one resource node and a witness, hb guarantees no split brain but cannot guarantee a failover", () => {
  const one = cluster({ nodes: 2, witness: true });
  assertEquals(summaryOf(one, "crash"), "at most one");
  assertEquals(summaryOf(one, "cut"), "exactly one");
});

Deno.test("without fencing, the no_quorum policies freeze and ignore can cause a split brain", () => {
  const policies = ["stop", "demote", "fence", "freeze", "ignore"] as const;
  const three = cluster({ nodes: 3 });
  const atMostOne = policies.map((noQuorum) =>
    guaranteeFor({ ...three, noQuorum }, "cut").atMostOne
  );
  assertEquals(atMostOne, [true, true, true, false, false]);
  const fenced = cluster({ nodes: 3, more: [IPMI] });
  const safe = policies.map((noQuorum) => guaranteeFor({ ...fenced, noQuorum }, "cut").atMostOne);
  assertEquals(safe, [true, true, true, true, true]);
});

Deno.test("after a failed stop, hb guarantees no split brain, but guarantees a failover only if fencing is configured", () => {
  assertEquals(summaryOf(cluster({ nodes: 3 }), "stopFails"), "at most one");
  assertEquals(summaryOf(cluster({ nodes: 3, more: [IPMI] }), "stopFails"), "exactly one");
});

Deno.test("a resource with requires = quorum does not wait for fencing, so fencing cannot protect it from a split brain", () => {
  const hasty = cluster({
    nodes: 2,
    more: [IPMI],
    resource: { vip: ['agent = "ocf:heartbeat:Dummy"', 'requires = "quorum"'] },
  });
  assertEquals(summaryOf(hasty, "cut"), "split brain possible");
  assertEquals(guaranteeFor(hasty, "cut").strengthen[0], 'requires = "fencing" for vip');
});

Deno.test("adding a fence device never weakens a configuration's guarantees against split brain", async () => {
  await fc.assert(fc.property(arbitraryConfig, (config) => {
    const without = { ...config, fencing: { ...config.fencing, devices: [] } };
    for (const { fault, atMostOne } of guaranteesOf(without)) {
      assert(!atMostOne || guaranteeFor(config, fault).atMostOne, fault);
    }
  }));
});

Deno.test("the guarantee table gives a reason for every fault, and a remedy if that fault can cause a split brain", async () => {
  await fc.assert(fc.property(arbitraryConfig, (config) => {
    for (const { fault, atMostOne, because, strengthen } of guaranteesOf(config)) {
      assert(because !== "", fault);
      assert(atMostOne || strengthen.length > 0, fault);
    }
  }));
});

/** Builds a pair with one fencing level for each agent. */
const fencedBy = (...agents: readonly string[]): ClusterConfig =>
  cluster({
    nodes: 2,
    more: agents.map((agent, at) =>
      `[[fence]]\nname = "f${at}"\nagent = "${agent}"\nlevel = ${at + 1}`
    ),
  });

const fencingWarningsOf = (config: ClusterConfig): string =>
  parseConfig(formatConfigAsToml(config), "").problems.map(({ message }) => message)
    .filter((message) => message.startsWith("Fencing is incomplete")).join();

Deno.test("fencing through SSH covers neither a crash nor a partition", () => {
  for (const agent of ["external/ssh", "stonith:ssh"]) {
    const config = fencedBy(agent);
    assertEquals(summaryOf(config, "crash"), "at most one");
    assertMatch(guaranteeFor(config, "crash").because, /ssh cannot fence n1 if it is unreachable/);
    assertEquals(summaryOf(config, "cut"), "split brain or outage possible");
    assertMatch(fencingWarningsOf(config), /ssh may report success/);
  }
  const first = fencedBy("external/ssh", "fence_ipmilan");
  assertEquals(summaryOf(first, "crash"), "exactly one");
  assertEquals(summaryOf(first, "cut"), "split brain possible");
});

Deno.test("fence_kdump allows a failover only with another level", () => {
  const alone = fencedBy("fence_kdump");
  for (const fault of ["crash", "hang", "cut"] as const) {
    assertEquals(summaryOf(alone, fault), "at most one");
  }
  assertMatch(fencingWarningsOf(alone), /fence_kdump cannot fence n1/);
  const first = fencedBy("fence_kdump", "fence_ipmilan");
  assertEquals(guaranteesOf(first), guaranteesOf(fencedBy("fence_ipmilan")));
  assertEquals(fencingWarningsOf(first), "");
});

Deno.test("beside a resource that must run once, the guarantees are those of the weakest one", () => {
  const resource = { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.5" }'] };
  const shape = { nodes: 2, resource, needsProof: true } as const;
  const mixed = cluster({ ...shape, alone: ["vip", "db"] });
  assertEquals(summaryOf(mixed, "cut"), "split brain possible");
  assertEquals(summaryOf(mixed, "hang"), "split brain or outage possible");
  assertEquals(summaryOf(mixed, "crash"), "at most one");
  const tied = cluster({ ...shape, alone: [], groups: ["main: vip db"] });
  assert(guaranteesOf(tied).every(({ atMostOne }) => atMostOne));
});
