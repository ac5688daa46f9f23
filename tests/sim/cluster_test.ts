/**
 * Tests the simulator itself: replayed datagrams, link failures, hosts that are rolled back or
 * cloned, and the helper `quorateCoreOf`.
 */
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../src/base/mod.ts";
import { asLinkName } from "../../src/model/mod.ts";
import { clusterConfig } from "../support/cluster_config.ts";
import { SimulatedCluster } from "./cluster/cluster.ts";
import { quorateCoreOf } from "./faults/permanent_faults.ts";
import { scheduleRollback, startClonedHost } from "./faults/identity_faults.ts";

const RELIABLE_NETWORK = { loss: 0, doubling: 0, slowest: 1 };
const AGENT_PROFILE = { slowestStart: 20, slowestStop: 20, startFails: 0 };

function settled(shape: Partial<Parameters<typeof clusterConfig>[0]> = {}): SimulatedCluster {
  const config = clusterConfig({ nodes: 3, groups: ["web: vip prefer n1"], ...shape });
  const cluster = new SimulatedCluster(config, new Random(1), RELIABLE_NETWORK, AGENT_PROFILE);
  cluster.transport.startRecording();
  cluster.recordsInputs = true;
  for (const name of cluster.names) cluster.start(name);
  cluster.run(5000);
  return cluster;
}

const activeNodes = ({ hosts }: SimulatedCluster) =>
  [...hosts].filter(([, { running }]) => running.size > 0).map(([name]) => name);

const [N1, N2, N3] = settled().names as [
  SimulatedCluster["names"][number],
  SimulatedCluster["names"][number],
  SimulatedCluster["names"][number],
];

Deno.test("simulator: the network labels each datagram with its message kind, and can replay a shutdown message", () => {
  const cluster = settled();
  const kinds = new Set<string>();
  cluster.transport.onArrival = ({ kind }) => kinds.add(kind);
  const daemon = cluster.daemons.get(N1);
  assert(daemon !== undefined);
  cluster.deliver(N1, daemon, { kind: "leave" });
  cluster.run(2000);
  for (const kind of ["keepalive", "report", "instruct", "farewell"]) assert(kinds.has(kind), kind);
  assertEquals(cluster.transport.replay(N2, "farewell", 0)?.from, N1);
});

Deno.test("simulator: no node is declared dead if one of two links fails", () => {
  const cluster = settled({ interfaces: ["eth0", "eth1"] });
  cluster.network.cut(N1, N2, asLinkName("bcast:eth1"));
  cluster.run(10_000);
  const eventKinds = cluster.log.flatMap(({ what }) => typeof what === "string" ? [] : [what.kind]);
  assert(!eventKinds.includes("peerDead"));
  assert(eventKinds.includes("link"));
});

Deno.test("simulator: a snapshot rollback restores the host's resources and daemon generation", () => {
  const cluster = settled();
  assertEquals(activeNodes(cluster), [N1]);
  const before = cluster.daemons.get(N1)?.node.snapshot(cluster.now).generation;
  scheduleRollback(cluster, N1, 6000);
  cluster.run(5999);
  cluster.crash(N1);
  cluster.run(1);
  assert(activeNodes(cluster).includes(N1));
  assertEquals(cluster.daemons.get(N1)?.node.snapshot(cluster.now).generation, before);
});

Deno.test("simulator: startClonedHost adds a copy of a host, and removes it after the given time", () => {
  const cluster = settled();
  startClonedHost(cluster, N2, 1000);
  assertEquals(cluster.hosts.size, 4);
  cluster.run(1001);
  assertEquals([...cluster.hosts.keys()], [N1, N2, N3]);
});

Deno.test("simulator: quorateCoreOf returns a fully connected majority, or null if there is none", () => {
  const { config } = settled();
  const none = { ways: [], dead: [], withoutArbiter: [] };
  assertEquals(quorateCoreOf(config, none), [N1, N2, N3]);
  assertEquals(quorateCoreOf(config, { ...none, ways: [{ from: N1, to: N2 }] }), [N1, N3]);
  assertEquals(quorateCoreOf(config, { ...none, dead: [N1] }), [N2, N3]);
  assertEquals(quorateCoreOf(config, { ...none, dead: [N1], ways: [{ from: N2, to: N3 }] }), null);
  const two = settled({ nodes: 2 }).config;
  assertEquals(quorateCoreOf(two, { ...none, ways: [{ from: N1, to: N2 }] }), [N2]);
});
