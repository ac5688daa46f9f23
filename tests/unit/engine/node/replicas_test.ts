/** Tests that a replica which was away needs consent to be promoted, and that no other does. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { ResourceAgentOperation } from "../../../../src/engine/executor/mod.ts";
import { nextRecord } from "../../../../src/engine/node/replicas/next_record.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { hb, isolateNode } from "../../cli/simulated_cluster.ts";
import { automaticDuties } from "./database_pair.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const FENCING = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "4s"';
const ADVICE = /n2 may lack the writes since 1970-.* from n1\. .*hb accept-data-loss data n2/;
const ACCEPT = "accept-data-loss data n2 --yes";

const shapeOf = (nodes: number, more = "", clone = "data", of = "db"): ClusterShape => ({
  nodes,
  alone: [of],
  resource: { [of]: ['agent = "ocf:heartbeat:redis"'] },
  more: [`[[clone]]\nname = "${clone}"\nof = "${of}"\npromotable = true\n${more}`],
});

/** A primary on n1. Like Redis's, the agent gives every started replica a score. */
function cluster(shape = shapeOf(2)): ServiceRig {
  const rig = new ServiceRig(shape);
  rig.restorePower = () => {};
  rig.names.forEach((node, at) => score(rig, node, 100 - 10 * at));
  assertEquals(primaries(rig.boot(), 1000), [n1]);
  return rig;
}

function score(rig: ServiceRig, node: NodeName, value: number): void {
  rig.host(node).scoreAfter = ({ action }) => action === "start" ? String(value) : null;
}

function primaries(rig: ServiceRig, after = 15_000): readonly NodeName[] {
  rig.during(after);
  return rig.names.filter((node) => rig.host(node).promoted.size > 0);
}

function failStarts(rig: ServiceRig, on: NodeName | null, output = ""): void {
  rig.agent = (node, { action }) =>
    node === on && action === "start" ? { kind: "exited", status: 1, output, notes: [] } : null;
}

/** n1 runs without n2 and crashes. Then n2 boots. */
function inTurn(rig: ServiceRig): ServiceRig {
  rig.crash(n2);
  rig.during(8000);
  rig.crash(n1);
  rig.start(n2);
  return rig;
}

for (
  const [name, more] of Object.entries({
    "no third vote": "",
    fencing: FENCING,
    "an arbiter": ARBITER,
  })
) {
  Deno.test(`with ${name}, a current replica takes over, but one that boots alone needs consent`, async () => {
    const ordinary = cluster(shapeOf(2, more));
    ordinary.crash(n1);
    assertEquals(primaries(ordinary), [n2]);
    const rig = inTurn(cluster({ ...shapeOf(2, more), cluster: ["wait_for_all = false"] }));
    assertEquals(primaries(rig, 25_000), []);
    assertMatch(rig.nagios(n2), ADVICE);
    assertMatch(await hb(rig, n2, ACCEPT), /^\[0\] data is promoted on n2/);
  });
}

Deno.test("confirming that the primary is off does not accept the loss of its writes", async () => {
  const rig = inTurn(cluster({ ...shapeOf(2, FENCING), cluster: ["wait_for_all = true"] }));
  rig.during(3000);
  assertMatch(await hb(rig, n2, "fence confirm n1"), ADVICE);
  assertMatch(await hb(rig, n2, "fence confirm n1 --yes"), ADVICE);
  assertMatch(await hb(rig, n2, "accept-data-loss db n2"), /^\[64\].*--yes is required/);
  rig.kill(n2);
  rig.start(n2);
  assertEquals(primaries(rig), []);
  rig.start(n1);
  assertEquals(primaries(rig, 5000), [n1]);
});

Deno.test("a quorum override does not promote a replica that was partitioned", async () => {
  const rig = cluster(shapeOf(3));
  isolateNode(rig, n2);
  rig.during(15_000);
  for (const node of [n1, n3]) rig.crash(node);
  assertMatch(await hb(rig, n2, "fence confirm n1 n3 --override-quorum --yes"), ADVICE);
  assertEquals(primaries(rig, 5000), []);
  assertMatch(await hb(rig, n2, ACCEPT), /^\[0\]/);
});

Deno.test("a majority promotes the current replica, not a returning one with a higher score", () => {
  const actions = inTurn(cluster(shapeOf(3))).during(25_000);
  assertEquals(actions.find((one) => one.startsWith("promote")), "promote db n3");
});

Deno.test("a failed replica is not retried in place of the primary without consent", async () => {
  const rig = cluster();
  failStarts(rig, n2);
  rig.host(n2).running.clear();
  rig.during(12_000);
  rig.crash(n1);
  rig.during(3000);
  failStarts(rig, null);
  assertEquals(rig.during(40_000), []);
  assertMatch(rig.nagios(n2), ADVICE);
  assertMatch(await hb(rig, n2, ACCEPT), /^\[0\]/);
});

Deno.test("a replica is current again once it has run beside the primary for 10 s with a score", async () => {
  for (
    const [value, time, expected] of [[10, 11_000, [n2]], [10, 8000, []], [-1, 11_000, []]] as const
  ) {
    const rig = cluster();
    score(rig, n2, value);
    for (const command of ["standby n2", "online n2"]) await hb(rig, n1, command);
    rig.during(time);
    rig.crash(n1);
    const attribute = { name: "master-db", value: "10", scope: "reboot" } as const;
    rig.sendRequest(n2, { kind: "attribute", node: n2, ...attribute });
    assertEquals(primaries(rig, 8000), expected);
  }
});

Deno.test("after a cluster restart, an outdated replica gets time to catch up despite its score", async () => {
  const rig = cluster();
  score(rig, n2, 1000);
  inTurn(rig).start(n1);
  assertEquals(primaries(rig, 5000), [n1]);
  assertMatch(
    await hb(rig, n1, "move data n2 --timeout 1s"),
    /^\[1\].*wait until it has caught up/,
  );
  assertEquals(primaries(rig, 10_000), [n2]);
});

const INTERRUPTIONS: Record<string, (rig: ServiceRig) => unknown> = {
  "a power loss": (rig) => {
    for (const node of rig.names) rig.crash(node);
    rig.boot();
  },
  "a loss of quorum": (rig) => {
    for (const node of rig.names) isolateNode(rig, node);
    rig.during(10_000);
    rig.network.heal();
  },
  "hb stop and hb start": async (rig) => {
    for (const command of ["stop data", "start data"]) await hb(rig, n1, command);
  },
};

for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
  Deno.test(`after ${name}, a replica replaces a primary that cannot start`, async () => {
    const rig = cluster(shapeOf(3));
    failStarts(rig, n1);
    await interrupt(rig);
    assertEquals(primaries(rig, 8000), [n2]);
  });
}

Deno.test("a replica takes over although its daemon restarts during the failover", () => {
  const rig = cluster();
  rig.crash(n1);
  rig.kill(n2);
  rig.start(n2);
  assertEquals(primaries(rig, 25_000), [n2]);
});

Deno.test("a daemon restart on either node leaves all replicas current", () => {
  const rig = cluster();
  for (const node of rig.names) {
    rig.kill(node);
    rig.start(node);
    rig.during(2000);
    assertEquals(rig.status().snapshot.outdatedReplicas, undefined);
  }
});

Deno.test("the status does not advise overwriting a PostgreSQL primary whose commits were given up", async () => {
  const rig = inTurn(
    cluster({ ...shapeOf(2), resource: { db: ['agent = "ocf:heartbeat:pgsql"'] } }),
  );
  rig.during(25_000);
  await hb(rig, n2, ACCEPT);
  failStarts(rig, n1, "ocf-exit-reason:You have to remove PGSQL.lock");
  rig.start(n1);
  rig.during(4000);
  assertMatch(rig.nagios(), /Former primary has newer data: n1/);
  assertNotMatch(rig.nagios(), /Resynchronize|hb rejoin/);
});

Deno.test("a primary that ran alone needs no consent after its reboot", () => {
  const rig = inTurn(cluster());
  rig.crash(n2);
  rig.start(n1);
  assertEquals(primaries(rig, 25_000), [n1]);
});

Deno.test("consent covers one promotion, after which the former primary is outdated", async () => {
  const rig = inTurn(cluster());
  rig.during(25_000);
  await hb(rig, n2, ACCEPT);
  rig.during(1000);
  rig.crash(n2);
  assertEquals(primaries(rig.boot(), 2000), [n2]);
  assertEquals(rig.status().snapshot.outdatedReplicas?.map(({ cause }) => cause), ["diverged"]);
  assertEquals(primaries(rig), [n1]);
  assertEquals(primaries(inTurn(rig), 25_000), []);
});

Deno.test("consent is refused while a primary runs, and for wrong names", async () => {
  const rig = cluster();
  assertMatch(await hb(rig, n1, ACCEPT), /^\[1\].*is promoted on n1/);
  assertMatch(await hb(rig, n1, "accept-data-loss web n2 --yes"), /not a promotable clone/);
  assertMatch(await hb(rig, n1, "accept-data-loss data n9 --yes"), /no node n9/);
  await hb(rig, n1, "stop data");
  assertMatch(await hb(rig, n1, ACCEPT), /^\[1\].*not marked as outdated/);
});

Deno.test("a replica stays outdated if its clone or resource is renamed", async () => {
  const rig = cluster();
  for (const command of ["standby n2", "standby n1 --force", "online n2"]) {
    await hb(rig, n1, command);
  }
  for (const [clone, of] of [["store", "db"], ["data", "kv"], ["store", "kv"]]) {
    for (const node of rig.names) rig.reload(node, clusterConfig(shapeOf(2, "", clone, of)));
    assertEquals(primaries(rig, 3000), []);
    assertMatch(rig.nagios(), new RegExp(`hb accept-data-loss ${clone} n2`));
  }
});

Deno.test("undoing a rename does not restore the earlier record of the replicas", async () => {
  const rig = cluster();
  for (const node of rig.names) rig.reload(node, clusterConfig(shapeOf(2, "", "store", "kv")));
  assertEquals(primaries(rig, 3000), [n1]);
  for (const command of ["standby n2", "standby n1 --force", "online n2"]) {
    await hb(rig, n1, command);
  }
  for (const node of rig.names) rig.reload(node, clusterConfig(shapeOf(2)));
  assertEquals(primaries(rig, 3000), []);
  assertMatch(rig.nagios(), ADVICE);
});

Deno.test("promote_outdated and conntrackd need no consent", () => {
  const resource = { db: ['agent = "ocf:heartbeat:conntrackd"'] };
  for (const shape of [shapeOf(2, "promote_outdated = true"), { ...shapeOf(2), resource }]) {
    const rig = inTurn(cluster(shape));
    assertEquals(primaries(rig, 25_000), [n2]);
    assertNotMatch(rig.nagios(n2), ADVICE);
  }
});

/** Restarts the cluster with an outdated n2 that has the best score and synchronizes slowly. */
function resynchronizing(): ServiceRig {
  const rig = cluster(shapeOf(2, "notify = true"));
  score(rig, n2, 1000);
  rig.host(n2).duration = (operation) => isPostPromote(operation) ? 18_000 : 10;
  inTurn(rig).during(25_000);
  rig.start(n1);
  assertEquals(primaries(rig, 5000), [n1]);
  return rig;
}

/** Redis's agent waits in this notification until the replica has synchronized. */
const isPostPromote = ({ meta }: ResourceAgentOperation): boolean =>
  meta["notify_type"] === "post" && meta["notify_operation"] === "promote";

Deno.test("a replica is outdated while its agent synchronizes it in a notification", () => {
  for (const [crashAfter, expected] of [[9000, []], [30_000, [n2]]] as const) {
    const rig = resynchronizing();
    rig.during(crashAfter);
    rig.crash(n1);
    assertEquals(primaries(rig, 25_000), expected);
  }
});

Deno.test("a replica whose synchronization timed out is outdated until it restarts", async () => {
  const rig = resynchronizing();
  rig.agent = (node, operation) =>
    node === n2 && isPostPromote(operation)
      ? { kind: "timedOut", after: 18_000, output: "" }
      : null;
  assertEquals(primaries(rig, 40_000), [n1]);
  for (const command of ["standby n2", "online n2"]) await hb(rig, n1, command);
  assertEquals(primaries(rig), [n2]);
});

Deno.test("an unreadable record leaves only its primary current, until a primary replaces it", async () => {
  for (const ending of ["online n1", ACCEPT]) {
    const rig = cluster();
    for (const command of ["standby n2", "standby n1 --force", "online n2"]) {
      await hb(rig, n1, command);
    }
    for (const node of rig.names) {
      rig.crash(node);
      const { disk } = rig.host(node);
      const [key, { settings }] = ["replicas/data/n1", disk.saved!];
      const unreadable = { ...settings[key]!, value: "{}" };
      disk.saved = { ...disk.saved!, settings: { ...settings, [key]: unreadable } };
    }
    assertEquals(primaries(rig.boot(), 3000), []);
    assertMatch(rig.nagios(), /hb accept-data-loss data n2/);
    await hb(rig, n1, ending);
    assertEquals(primaries(rig, 3000), [ending === ACCEPT ? n2 : n1]);
    await hb(rig, n1, "online n1");
    rig.during(12_000);
    assertEquals(rig.status().snapshot.outdatedReplicas, undefined);
  }
});

function killPrimary(rig: ServiceRig): void {
  for (const set of [rig.host(n1).running, rig.host(n1).promoted]) set.clear();
}

/** n1 has the best score, as the redis agent gives it to the last primary. */
const monitored = (nodes = 2): ServiceRig =>
  cluster({ ...shapeOf(nodes), defaults: ['monitor = "1s"'] });

Deno.test("a primary that fails or reboots beside a running replica is not promoted again", () => {
  const reboot = (rig: ServiceRig) => [rig.crash(n1), rig.start(n1)];
  for (const fault of [killPrimary, reboot]) {
    const rig = monitored();
    fault(rig);
    assertEquals(rig.during(5000).filter((one) => one.startsWith("promote")), ["promote db n2"]);
  }
});

Deno.test("a failed primary stays outdated after the surviving replica has stopped", async () => {
  const rig = monitored();
  await hb(rig, n1, "ban data n2 --promoted");
  killPrimary(rig);
  assertEquals(primaries(rig, 5000), []);
  assertMatch(rig.nagios(), /n1 may lack the writes .* from n2.*hb accept-data-loss data n1/);
  await hb(rig, n1, "standby n2 --force");
  assertEquals(primaries(rig, 5000), []);
  assertMatch(await hb(rig, n1, "accept-data-loss data n1 --yes"), /^\[0\]/);
});

Deno.test("a primary returns by itself if it was alone, stopped in order, or failed with all others", async () => {
  const alone = monitored();
  await hb(alone, n1, "standby n2");
  killPrimary(alone);
  const orderly = monitored();
  for (const command of ["ban data n2 --promoted", "standby n1 --force", "online n1"]) {
    await hb(orderly, n1, command);
  }
  const site = monitored();
  for (const node of site.names) site.crash(node);
  for (const rig of [alone, orderly, site.boot()]) assertEquals(primaries(rig, 5000), [n1]);
});

Deno.test("a replica that restarts during a failover yields to one that kept running", () => {
  const rig = monitored(3);
  rig.crash(n1);
  rig.host(n2).running.clear();
  assertEquals(rig.during(8000).find((one) => one.startsWith("promote")), "promote db n3");
});

Deno.test("no agent starts before its node has the cluster's settings", () => {
  for (let delay = 0; delay < 4; delay++) {
    const rig = cluster(shapeOf(3));
    const node = rig.names.findLast((one) => one !== rig.status().snapshot.coordinator)!;
    rig.crash(node);
    const at = rig.names.find((one) => one !== node)!;
    const mark = { name: "mark", value: "stale", scope: "forever", fromAgent: true } as const;
    rig.sendRequest(at, { kind: "attribute", node, ...mark });
    rig.during(5000 + 70 * delay);
    const seen: unknown[] = [];
    rig.host(node).duration = ({ action }) => {
      const own = () => rig.status(node).snapshot.nodes.find(({ name }) => name === node);
      if (action === "start") seen.push(own()?.attributes.permanent["mark"]);
      return 0;
    };
    rig.start(node);
    rig.during(2000);
    assertEquals(seen, ["stale"]);
  }
});

Deno.test("hb restart of a promotable clone succeeds only once there is a primary", async () => {
  const rig = cluster();
  for (const node of rig.names) score(rig, node, -1);
  assertMatch(await hb(rig, n1, "restart data --timeout 5s"), /^\[1\]/);
  assertMatch(await hb(cluster(), n1, "restart data"), /^\[0\] data has restarted/);
});

Deno.test("no replica is promoted while another may have been promoted on a node that left in maintenance", async () => {
  for (const isSwitched of [true, false]) {
    const rig = cluster(shapeOf(3, FENCING));
    await hb(rig, n1, "maintenance on");
    rig.sendInput(n3, { kind: "leave" });
    rig.during(1000);
    if (isSwitched) {
      rig.host(n3).promoted.add([...rig.host(n1).promoted][0]!);
      rig.host(n1).promoted.clear();
    }
    await hb(rig, n1, "maintenance off --no-wait");
    assertEquals(primaries(rig, 5000), [isSwitched ? n3 : n1]);
    rig.host(n3).scoreAfter = () => "1000";
    if (isSwitched) rig.start(n3);
    else await hb(rig, n1, "ban data n1 --promoted");
    assertEquals(primaries(rig, 5000), [isSwitched ? n3 : n2]);
  }
});

Deno.test("a primary without a lease marks no replica as outdated", () => {
  const rig = cluster({ ...shapeOf(3), cluster: ['no_quorum = "freeze"'] });
  isolateNode(rig, n1);
  assertEquals(primaries(rig, 5000).includes(n1), true);
  const outdated = rig.status().snapshot.outdatedReplicas ?? [];
  assertEquals(outdated.filter(({ cause }) => cause !== "unknown"), []);
});

Deno.test("the later of two primaries that did not know of each other has the higher term", () => {
  const termOf = (primary: NodeName, writtenAt: number) =>
    nextRecord(null, { primary, resource: "db", definition: "", writtenAt }, [], false).term;
  assertEquals(termOf(n2, 60_000) > termOf(n1, 30_000), true);
});

const SYNC = { db: ['agent = "ocf:heartbeat:pgsql"', 'params = { rep_mode = "sync" }'] };

function mark(rig: ServiceRig, at: NodeName, node: NodeName, value: string): void {
  const attribute = { name: "db-data-status", scope: "forever", fromAgent: true } as const;
  assertEquals(rig.sendRequest(at, { kind: "attribute", node, value, ...attribute }), null);
  rig.during(100);
}

Deno.test("a former primary is rewound automatically unless it committed alone in a partition", () => {
  for (const [ranAlone, isOn] of [[false, true], [true, true], [false, false]]) {
    const rig = cluster({ ...shapeOf(2, `auto_rejoin = ${isOn}\n${FENCING}`), resource: SYNC });
    mark(rig, n1, n2, "STREAMING|SYNC");
    isolateNode(rig, n1);
    if (ranAlone) mark(rig, n1, n2, "DISCONNECT");
    rig.crash(n1);
    rig.network.heal();
    assertEquals(primaries(rig, 8000), [n2]);
    mark(rig, n2, n1, "DISCONNECT");
    failStarts(rig, n1, "ocf-exit-reason:You have to remove PGSQL.lock");
    rig.start(n1);
    rig.during(1500);
    assertEquals(automaticDuties(rig, n1), isOn && !ranAlone ? ["rejoin"] : []);
    assertMatch(rig.nagios(), ranAlone ? /has newer data: n1/ : /not rejoined/);
  }
});

Deno.test("accepting the loss deletes the mark that keeps pgsql from setting a score", async () => {
  const rig = cluster({ ...shapeOf(2), resource: SYNC });
  mark(rig, n1, n2, "DISCONNECT");
  rig.crash(n1);
  assertEquals(primaries(rig, 5000), []);
  assertMatch(await hb(rig, n2, ACCEPT), /^\[0\]/);
  assertEquals(rig.status(n2).snapshot.nodes[1]?.attributes.permanent, {});
});
