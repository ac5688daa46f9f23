/**
 * With default settings and no fence device, no single fault runs a resource twice that must run
 * once. Each case also checks that the cluster recovers without an administrator after the repair.
 */
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { SimulatedCluster } from "../../cluster/cluster.ts";
import { describeFault, type Fault } from "../../faults/fault.ts";
import { injectFault, submitRequest } from "../../faults/inject.ts";

const LENGTH = 14_000;
const WITNESS = { nodes: 3, node: { n3: ["witness = true"] } };

const CLUSTERS: Record<string, ClusterShape> = {
  "two nodes": { nodes: 2 },
  "two nodes and a ping node": { nodes: 2, more: ['[[ping]]\naddress = "10.0.0.1"'] },
  "a witness": WITNESS,
  "a witness and a watchdog": { ...WITNESS, more: ['[watchdog]\ntimeout = "1s"'] },
  "an arbiter": {
    nodes: 2,
    more: [
      '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "2s"\ntimeout = "400ms"',
    ],
  },
  "three nodes": { nodes: 3 },
};

function faultsOn(node: NodeName, all: readonly NodeName[], hasWatchdog: boolean): Fault[] {
  const others = all.filter((one) => one !== node);
  const [out, back] = [
    others.map((to) => ({ from: node, to })),
    others.map((from) => ({ from, to: node })),
  ];
  const pair = [...out.slice(0, 1), ...back.slice(0, 1)];
  const lasting = { node, for: LENGTH };
  return [
    ...(["crash", "kill", "stop", "leave", "disk", "slowDisk"] as const)
      .map((kind) => ({ kind, ...lasting })),
    { kind: "crash", node, for: 500 },
    { kind: "busy", stall: 1500, ...lasting },
    { kind: "wipe", what: "all", ...lasting },
    // A watchdog that pauses with its virtual machine does not count as armed.
    ...(hasWatchdog ? [] : ["stands", "goes on"] as const)
      .map((clock) => ({ kind: "freeze", clock, ...lasting }) as const),
    ...[[...out, ...back], out, back, pair].map((ways) =>
      ({ kind: "cut", ways, for: LENGTH }) as const
    ),
  ];
}

/** The database stops more slowly than a lease allows. */
function boot(shape: ClusterShape, seed: number): SimulatedCluster {
  const config = clusterConfig({
    groups: ["main: vip db prefer n1"],
    resource: { vip: ['agent = "hb:vip"', 'params = { address = "192.0.2.1" }'] },
    needsProof: true,
    ...shape,
  });
  const agents = { slowestStart: 50, slowestStop: 3000, startFails: 0 };
  const cluster = new SimulatedCluster(config, new Random(seed), {
    loss: 0,
    doubling: 0,
    slowest: 1,
  }, agents);
  cluster.afterStep = () => {
    for (const id of ["db", "vip"]) {
      assert(hostsOf(cluster, id).length < 2, `${id} runs on ${hostsOf(cluster, id)}`);
    }
  };
  return cluster;
}

const hostsOf = (cluster: SimulatedCluster, id: string) =>
  cluster.names.filter((name) => cluster.host(name).running.has(asResourceId(id)));

/** The moments of a fault: in a settled cluster, before the first start, and in a move. */
const MOMENTS: Record<string, (cluster: SimulatedCluster) => void> = {
  "at rest": (cluster) => cluster.run(8000),
  "at the first start": () => {},
  "in a move": (cluster) => {
    cluster.run(8000);
    const [node] = hostsOf(cluster, "db");
    submitRequest(cluster, node!, { kind: "move", unit: cluster.config.groups[0]!.name, to: null });
    cluster.run(20);
  },
};

for (const [name, shape] of Object.entries(CLUSTERS)) {
  Deno.test(`with ${name}, no single fault runs a database twice`, () => {
    const { names, config } = boot(shape, 0);
    const faults = names.flatMap((node) => faultsOn(node, names, config.watchdog !== null));
    for (const [seed, fault] of faults.entries()) {
      for (const [moment, prepare] of Object.entries(MOMENTS)) {
        const cluster = boot(shape, seed);
        try {
          for (const node of names) cluster.start(node);
          prepare(cluster);
          injectFault(cluster, fault);
          cluster.run(2 * LENGTH);
          assertEquals(hostsOf(cluster, "db").length, 1, "it has not recovered");
        } catch (cause) {
          throw new Error(`${moment}: ${describeFault(fault)}`, { cause });
        }
      }
    }
  });
}
