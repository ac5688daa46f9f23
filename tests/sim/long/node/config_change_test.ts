/**
 * Tests changes to the quorum configuration that the nodes reload one at a time, with and without
 * link failures.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { ClusterConfig, NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, ETCD_ARBITER } from "../../../support/cluster_config.ts";
import {
  type ConfigEdit,
  ReconfigurationRig,
} from "../../../unit/engine/node/reconfiguration_rig.ts";
import { Rig } from "../../../unit/engine/node/rig.ts";

const WEB = { groups: ["web: vip"] };

const without = (config: ClusterConfig, gone: NodeName): ClusterConfig => ({
  ...config,
  nodes: config.nodes.filter(({ name }) => name !== gone),
});
const SLOW = { deadtime: 10_000, warntime: 5000, initdead: 20_000 };
const QUICK = { deadtime: 1000, warntime: 500 };

/** The test cases: a description, the cluster and the change. */
const CHANGES: readonly (readonly [string, ClusterShape, ConfigEdit])[] = [
  ["a longer deadtime", { nodes: 3, ...WEB }, (config) => ({ ...config, ...SLOW })],
  ["a shorter deadtime", { nodes: 3, ...WEB }, (config) => ({ ...config, ...QUICK })],
  ["a longer deadtime on two nodes", { nodes: 2, ...WEB }, (config) => ({ ...config, ...SLOW })],
  [
    "a change of votes",
    { nodes: 3, ...WEB },
    (config) => ({
      ...config,
      nodes: config.nodes.map((node, index) => index === 0 ? { ...node, votes: 3 } : node),
    }),
  ],
];

for (const [what, shape, change] of CHANGES) {
  Deno.test(`${what} becomes active once all nodes have loaded it, without downtime`, () => {
    const cluster = new ReconfigurationRig(shape);
    const file = change(cluster.config);
    const [last, ...first] = cluster.rig.names.toReversed();
    cluster.reload(file, ...first);
    assert(cluster.isActiveOn(cluster.config, ...cluster.rig.names), "one node has not loaded it");
    cluster.reload(file, last!);
    assert(cluster.isActiveOn(file, ...cluster.rig.names));
    cluster.rig.run(20_000);
    assertEquals([cluster.wasStopped, cluster.splitBrains], [false, []]);
  });

  for (const turn of ["only the active node", "only the other nodes", "all"] as const) {
    for (const wait of [0, 300, 3000]) {
      Deno.test(`isolating the active node is safe if ${what} was loaded ${wait} ms earlier (loaded by: ${turn})`, () => {
        const cluster = new ReconfigurationRig(shape);
        const names = {
          "only the active node": [cluster.activeNode],
          "only the other nodes": cluster.others,
          all: cluster.rig.names,
        };
        for (const name of names[turn]) cluster.rig.reload(name, change(cluster.config));
        cluster.rig.run(wait);
        cluster.isolateActiveNode();
        // Ignore split brain in a two-node cluster. Without fencing or an arbiter, the nodes cannot
        // distinguish a network partition from a crash.
        if (shape.nodes === 2) cluster.splitBrains.length = 0;
        cluster.rig.run(40_000);
        if (shape.nodes > 2) assertEquals(cluster.splitBrains, []);
        // Assert that a resource runs only if the configuration change had time to complete. An
        // unfinished change requires a majority in both the old and the new configuration. After a
        // network partition, neither side may have both majorities.
        if (wait > 0) assert(cluster.rig.names.some((name) => cluster.rig.runsOn(name).length > 0));
      });
    }
  }
}

Deno.test("reloading a shorter keepalive and deadtime causes no false alarm, such as a dead peer or a DC election", () => {
  const slow = { keepalive: 1000, ...SLOW };
  const quick = { keepalive: 200, ...QUICK, initdead: 12_000 };
  for (let phase = 0; phase < 1000; phase += 90) {
    const cluster = new ReconfigurationRig(
      { nodes: 2, ...WEB },
      2,
      (config) => ({ ...config, ...slow }),
    );
    const { rig } = cluster;
    rig.run(30_000 + phase);
    rig.steps.length = 0;
    const file = { ...cluster.config, ...quick };
    cluster.reload(file, ...rig.names);
    rig.run(5000);
    assert(cluster.isActiveOn(file, ...rig.names));
    const alarms = ["peerLate", "peerDead", "notHeard", "quorum", "releasing", "coordinator"];
    const logged = rig.names.flatMap((name) => rig.reports(name).map(({ kind }) => kind));
    assertEquals(logged.filter((kind) => alarms.includes(kind)), [], `${phase} ms`);
  }
});

Deno.test("a configuration that removes the active node takes effect only after that node's daemon has stopped", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, activeNode, others } = cluster;
  const file = without(cluster.config, activeNode);
  cluster.reload(file, ...others);
  rig.run(20_000);
  assertEquals([cluster.wasStopped, cluster.isActiveOn(cluster.config, ...others)], [false, true]);
  rig.sendInput(activeNode, { kind: "leave" });
  rig.run(5000);
  assertEquals([cluster.splitBrains, cluster.isActiveOn(file, ...others)], [[], true]);
  assert(others.some((name) => rig.runsOn(name).length > 0));
});

Deno.test("if the active node receives no heartbeats while its peers remove it from the configuration, there is no split brain", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  for (const other of cluster.others) cluster.rig.network.break(other, cluster.activeNode);
  cluster.reload(without(cluster.config, cluster.activeNode), ...cluster.others);
  cluster.rig.run(20_000);
  assertEquals(cluster.splitBrains, []);
  assert(cluster.others.some((name) => cluster.rig.runsOn(name).length > 0));
});

Deno.test("after a third node is added by reloading each node in turn, isolating the active node causes a failover without split brain", () => {
  const cluster = new ReconfigurationRig(
    { nodes: 3, ...WEB },
    2,
    (three) => without(three, three.nodes[2]!.name),
  );
  const { config: three, others: [other] } = cluster;
  const n3 = three.nodes[2]!.name;
  cluster.reload(three, other!);
  cluster.rig.start(n3);
  cluster.rig.run(8000);
  assertEquals(cluster.rig.runsOn(cluster.activeNode), ["vip"]);
  cluster.reload(three, cluster.activeNode);
  assert(cluster.isActiveOn(three, ...cluster.rig.names));
  cluster.isolateActiveNode();
  cluster.rig.run(20_000);
  assertEquals(cluster.splitBrains, []);
  assert([other!, n3].some((name) => cluster.rig.runsOn(name).length > 0));
});

Deno.test("if three nodes are added to two, the new majority starts no resource until the two old nodes have loaded the new configuration", () => {
  const cluster = new ReconfigurationRig({ nodes: 5, ...WEB }, 2, (five) => ({
    ...five,
    nodes: five.nodes.slice(0, 2),
  }));
  const five = cluster.config;
  const added = five.nodes.slice(2).map(({ name }) => name);
  for (const name of added) cluster.rig.start(name);
  cluster.rig.run(20_000);
  assertEquals([cluster.splitBrains, cluster.rig.runsOn(cluster.activeNode)], [[], ["vip"]]);
  cluster.reload(five, ...cluster.rig.names.slice(0, 2));
  assert(cluster.isActiveOn(five, ...cluster.rig.names));
  cluster.isolateActiveNode();
  cluster.rig.run(20_000);
  assertEquals(cluster.splitBrains, []);
  assert([...cluster.others, ...added].some((name) => cluster.rig.runsOn(name).length > 0));
});

Deno.test("a node can be added to the cluster without downtime before its daemon has started", () => {
  const shape = { nodes: 3, ...WEB, alone: ["db"] };
  const cluster = new ReconfigurationRig(shape, 2, (three) => without(three, three.nodes[2]!.name));
  const three = cluster.config;
  cluster.reload(three, ...cluster.rig.names.slice(0, 2));
  cluster.rig.run(30_000);
  assert(cluster.isActiveOn(three, ...cluster.rig.names.slice(0, 2)));
  assertEquals(cluster.wasStopped, false);
});

Deno.test("a daemon that restarts with new quorum settings keeps using the old settings until all nodes have loaded the new file", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, others: [first, second], activeNode } = cluster;
  const file = { ...cluster.config, ...SLOW };
  for (const name of [first!, second!]) {
    rig.sendInput(name, { kind: "leave" });
    rig.run(1000);
    rig.host(name).file = file;
    rig.start(name);
    rig.run(3000);
    assert(cluster.isActiveOn(cluster.config, ...rig.names));
  }
  cluster.reload(file, activeNode);
  assert(cluster.isActiveOn(file, ...rig.names));
  assertEquals([cluster.wasStopped, cluster.splitBrains], [false, []]);
});

Deno.test("a node cancels a pending change of quorum settings if cluster.toml is reverted before all nodes have loaded the change", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const [one] = cluster.others;
  cluster.reload({ ...cluster.config, ...SLOW }, one!);
  cluster.reload(cluster.config, one!);
  assertEquals(
    cluster.rig.reports(one!).filter(({ kind }) => kind.startsWith("config")).map(({ kind }) =>
      kind
    ),
    [
      "configProposed",
      "configWithdrawn",
    ],
  );
});

Deno.test("the active node becomes a witness only after it has stopped its resources", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, activeNode, config } = cluster;
  const nodes = config.nodes.map((node) =>
    node.name === activeNode ? { ...node, witness: true } : node
  );
  const file = { ...config, nodes };
  cluster.reload(file, ...rig.names);
  rig.run(5000);
  assertEquals([cluster.wasStopped, cluster.isActiveOn(config, ...rig.names)], [false, true]);
  rig.sendRequest(activeNode, { kind: "standby", node: activeNode, on: true });
  rig.run(5000);
  assertEquals([cluster.splitBrains, cluster.isActiveOn(file, ...rig.names)], [[], true]);
  assert(cluster.others.some((name) => rig.runsOn(name).length > 0));
});

Deno.test("a node that was offline during one change of the quorum settings can take part in the next change", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, others: [away, there], activeNode, config } = cluster;
  rig.sendInput(away!, { kind: "leave" });
  rig.run(1000);
  cluster.reload({ ...config, ...SLOW }, activeNode, there!);
  rig.run(20_000);
  const last = { ...config, ...QUICK };
  rig.host(away!).file = last;
  rig.start(away!);
  rig.run(3000);
  cluster.reload(last, activeNode, there!);
  rig.run(5000);
  assertEquals([cluster.splitBrains, cluster.isActiveOn(last, ...rig.names)], [[], true]);
});

const ARBITER = {
  ...ETCD_ARBITER,
  endpoints: ["http://10.0.0.9:2379"],
  key: "/hb/one",
  ttl: 2000,
  timeout: 400,
};

for (const other of [{ ...ARBITER, key: "/hb/two" }, null]) {
  Deno.test(`if a node is offline while the arbiter's key changes to ${other?.key ?? "none"}, booting it during a network partition causes no split brain`, () => {
    const cluster = new ReconfigurationRig(
      { nodes: 2, ...WEB },
      2,
      (config) => ({ ...config, arbiter: ARBITER }),
    );
    const { rig, activeNode, others: [off] } = cluster;
    rig.crash(off!);
    rig.run(5000);
    rig.reload(activeNode, { ...cluster.config, arbiter: other });
    rig.run(5000);
    cluster.isolateActiveNode();
    rig.start(off!);
    rig.run(30_000);
    assertEquals(cluster.splitBrains, []);
    assert(rig.names.some((name) => rig.runsOn(name).length > 0));
  });
}

for (const rejects of [true, false]) {
  Deno.test(`a node that missed a change of the quorum settings takes over only under those settings (it rejects them: ${rejects})`, () => {
    const cluster = new ReconfigurationRig(
      { nodes: 2, ...WEB },
      2,
      (config) => ({ ...config, arbiter: ARBITER }),
    );
    const { rig, activeNode, others: [off] } = cluster;
    const [first, second] = [QUICK, SLOW].map((times) => ({
      ...cluster.config,
      arbiter: ARBITER,
      ...times,
    }));
    rig.crash(off!);
    rig.run(5000);
    rig.reload(activeNode, first!);
    rig.run(2000);
    assert(cluster.isActiveOn(first!, activeNode));
    rig.host(off!).file = second!;
    rig.host(off!).rejectsConfig = rejects;
    rig.start(off!);
    rig.run(2000);
    rig.crash(activeNode);
    rig.run(30_000);
    assert(!cluster.isActiveOn(second!, off!));
    assertEquals(rig.host(off!).disk.config?.active.deadtime === QUICK.deadtime, !rejects);
    assertEquals([rig.runsOn(off!), cluster.splitBrains], [rejects ? [] : ["vip"], []]);
  });
}

Deno.test("once all nodes have loaded new quorum settings, reverting the file on one node does not cancel the change", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, config, activeNode, others } = cluster;
  // The node `one` will miss messages, and must not be the DC. The DC has to stay connected, so
  // that it sees that all nodes have loaded the change.
  const { coordinator } = rig.daemons.get(activeNode)!.node.snapshot(rig.now);
  const [one, other] = others[0] === coordinator ? others.toReversed() : others;
  const file = { ...config, ...SLOW };
  cluster.reload(file, one!, other!);
  const repairs = [activeNode, other!].map((name) => rig.network.cut(name, one!));
  rig.reload(activeNode, file);
  rig.run(100);
  rig.reload(one!, config);
  for (const repair of repairs) repair();
  rig.run(20_000);
  assertEquals([cluster.wasStopped, cluster.splitBrains], [false, []]);
  assert(cluster.isActiveOn(file, activeNode, other!));
  cluster.reload(config, activeNode, other!);
  rig.run(2000);
  assert(cluster.isActiveOn(config, ...rig.names));
});

Deno.test("after two nodes add an arbiter and change its etcd key, a network partition causes no split brain", () => {
  const cluster = new ReconfigurationRig({ nodes: 2, ...WEB });
  for (const key of ["/hb/one", "/hb/two"]) {
    const file = { ...cluster.config, arbiter: { ...ARBITER, key } };
    cluster.reload(file, ...cluster.rig.names);
    assert(cluster.isActiveOn(file, ...cluster.rig.names));
  }
  cluster.isolateActiveNode();
  cluster.rig.run(20_000);
  assertEquals(cluster.splitBrains, []);
  assert(cluster.rig.names.some((name) => cluster.rig.runsOn(name).length > 0));
});

Deno.test("two nodes that start with different deadtimes run no resources and log the mismatch", () => {
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }));
  const [n1, n2] = rig.names as [NodeName, NodeName];
  rig.host(n2).file = { ...rig.config, ...SLOW };
  for (const name of rig.names) rig.start(name);
  rig.run(20_000);
  assertEquals([n1, n2].flatMap((name) => rig.runsOn(name)), []);
  for (const name of rig.names) {
    assertEquals(rig.reports(name).filter(({ kind }) => kind === "termsDiffer").length, 1);
  }
  rig.reload(n2, rig.config);
  rig.run(20_000);
  assertEquals([n1, n2].flatMap((name) => rig.runsOn(name)), ["vip"]);
});

Deno.test("during a rolling reload of quorum settings, the DC's status names the node that has not reloaded yet", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig } = cluster;
  const file = { ...cluster.config, ...SLOW, initdead: 30_000 };
  const viewOf = (name: NodeName) => rig.daemons.get(name)!.node.snapshot(rig.now);
  const [n1, n2, n3] = rig.names as [NodeName, NodeName, NodeName];
  const leader = viewOf(n1).coordinator;
  cluster.reload(file, n1, n2);
  const changes = ["deadtime", "initdead"];
  const awaited = [{
    node: n3,
    why: "the node has not loaded the new configuration. Run there: systemctl reload hb",
  }];
  for (const name of [n1, n2]) {
    const next = { changes, awaited: name === leader ? awaited : [] };
    assertEquals(viewOf(name).config, { outdated: false, next, keyless: [] });
  }
  assertEquals(viewOf(n3).config, { outdated: false, next: null, keyless: [] });
  cluster.reload(file, n3);
  rig.run(2000);
  for (const name of rig.names) {
    assertEquals(viewOf(name).config, { outdated: false, next: null, keyless: [] });
    assertEquals(viewOf(name).nodes.map(({ sameTerms }) => sameTerms), [true, true, true]);
    const logged = rig.reports(name).map(({ kind }) => kind);
    assertEquals(logged.filter((kind) => /Differ|Agree/.test(kind)), [], name);
  }
});

Deno.test("if a node missed a change of the quorum settings, its status shows an outdated configuration until it installs the new cluster.toml", () => {
  const cluster = new ReconfigurationRig({ nodes: 3, ...WEB });
  const { rig, others: [away, stays], activeNode } = cluster;
  rig.sendInput(away!, { kind: "leave" });
  rig.run(1000);
  const file = { ...cluster.config, ...SLOW };
  cluster.reload(file, activeNode, stays!);
  rig.run(10_000);
  assert(cluster.isActiveOn(file, activeNode, stays!));
  rig.host(away!).file = cluster.config;
  rig.host(away!).rejectsConfig = true;
  rig.start(away!);
  rig.run(10_000);
  const { config, nodes } = rig.daemons.get(away!)!.node.snapshot(rig.now);
  assertEquals(config, { outdated: true, next: null, keyless: [] });
  assertEquals(nodes.filter(({ sameTerms }) => sameTerms === false).length, 2);
  rig.host(away!).rejectsConfig = false;
  rig.run(10_000);
  assert(cluster.isActiveOn(rig.host(away!).file!, away!));
  const after = rig.daemons.get(away!)!.node.snapshot(rig.now);
  assertEquals([after.config.outdated, after.quorum.votes], [false, 3]);
});
