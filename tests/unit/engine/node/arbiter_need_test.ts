/**
 * Tests which node requests the arbiter's vote, when it requests the vote, and when it releases it.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const DEADTIME = 2000;
const TTL = 4000;
const ARBITER = [
  `[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "${TTL}ms"`,
];

/**
 * Returns an idle two-node cluster in which n1 runs all resources. Both nodes already know that no
 * node owns the arbiter's vote.
 */
function settled(): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, more: ARBITER });
  rig.run(2 * TTL);
  assert(rig.runsOn(N1).length > 0);
  rig.steps.length = 0;
  return rig;
}

const arbiterRequests = (
  rig: Rig,
  name: NodeName,
) => [...new Set(rig.effects(name, "askArbiter").map(({ request }) => request.kind))];
const voters = (rig: Rig) =>
  rig.names.filter((name) => rig.daemons.get(name)?.node.snapshot(rig.now).arbiter?.held);

/** Whether `name` runs resources without interruption for `length` milliseconds. */
const keepsRunning = (rig: Rig, name: NodeName, length: number) =>
  rig.until(() => rig.runsOn(name).length === 0, length) === null;

function partition(rig: Rig): () => void {
  const repairs = [rig.network.cut(N1, N2), rig.network.cut(N2, N1)];
  return () => repairs.forEach((repair) => repair());
}

Deno.test("in a healthy cluster, nodes poll the arbiter infrequently and do not acquire its vote", () => {
  const rig = settled();
  rig.run(10 * TTL);
  assertEquals(
    [arbiterRequests(rig, N1), arbiterRequests(rig, N2), voters(rig)],
    [["read"], ["read"], []],
  );
  assert(rig.effects(N1, "askArbiter").length <= 21);
});

Deno.test("the active node gets the arbiter's vote without downtime if the standby crashes", () => {
  const rig = settled();
  rig.crash(N2);
  assert(keepsRunning(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [N1]);
});

Deno.test("the active node gets the arbiter's vote without downtime if the standby shuts down", () => {
  const rig = settled();
  rig.sendInput(N2, { kind: "leave" });
  assert(keepsRunning(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [N1]);
});

Deno.test("the standby gets the arbiter's vote and takes over after deadtime if the active node crashes", () => {
  const rig = settled();
  rig.crash(N1);
  const after = rig.until(() => rig.runsOn(N2).length > 0, 2 * DEADTIME);
  assert(after !== null && after >= DEADTIME - 200 && after <= DEADTIME + 200, `${after}`);
  assertEquals(voters(rig), [N2]);
});

Deno.test("the active node keeps its resources during a network partition by acquiring the arbiter's vote, which it frees after the partition", () => {
  const rig = settled();
  const repair = partition(rig);
  assert(keepsRunning(rig, N1, 5 * TTL));
  assertEquals([rig.runsOn(N2), voters(rig)], [[], [N1]]);
  repair();
  assert(keepsRunning(rig, N1, 5 * TTL));
  assertEquals(voters(rig), [], "the vote is released");
});

Deno.test("a node that reaches neither its peer nor the arbiter stops its resources before the peer takes over", () => {
  const rig = settled();
  rig.external.arbiter.unreachableFrom.add(N1);
  partition(rig);
  const released = rig.until(() => rig.runsOn(N1).length === 0, DEADTIME);
  const taken = rig.until(() => rig.runsOn(N2).length > 0, DEADTIME);
  assert(released !== null && taken !== null && taken > 0, `${released} ${taken}`);
});

Deno.test("while the arbiter is down, two connected nodes keep quorum but a single node does not", () => {
  const rig = settled();
  rig.external.arbiter.isUp = false;
  assert(keepsRunning(rig, N1, 5 * TTL));
  rig.crash(N2);
  assert(rig.until(() => rig.runsOn(N1).length === 0, DEADTIME) !== null);
  rig.external.arbiter.isUp = true;
  assert(rig.until(() => rig.runsOn(N1).length > 0, 2 * TTL) !== null);
});

Deno.test("if the active node cannot reach the arbiter and receives no heartbeats from the standby, the standby takes over", () => {
  const rig = settled();
  rig.external.arbiter.unreachableFrom.add(N1);
  rig.network.cut(N2, N1);
  assert(rig.until(() => rig.runsOn(N2).length > 0, 2 * DEADTIME) !== null);
  assertEquals([rig.runsOn(N1), voters(rig)], [[], [N2]]);
});

Deno.test("if two of four nodes crash and only one survivor reaches the arbiter, that survivor becomes the DC", () => {
  const rig = Rig.settled({ nodes: 4, ...WEB, more: ARBITER });
  rig.run(2 * TTL);
  const [, , N3, N4] = rig.names as [NodeName, NodeName, NodeName, NodeName];
  rig.external.arbiter.unreachableFrom.add(N1);
  rig.crash(N3);
  rig.crash(N4);
  rig.run(4 * DEADTIME);
  assertEquals([voters(rig), rig.daemons.get(N1)?.node.snapshot(rig.now).coordinator], [[N2], N2]);
  assert(keepsRunning(rig, N1, 5 * TTL) || keepsRunning(rig, N2, 5 * TTL));
});

for (const policy of ["freeze", "ignore"]) {
  Deno.test(`with no_quorum = ${policy}, the surviving node acquires the arbiter's vote once the arbiter is reachable again`, () => {
    const cluster = [`no_quorum = "${policy}"`];
    const rig = Rig.settled({ nodes: 2, ...WEB, more: ARBITER, cluster });
    rig.external.arbiter.isUp = false;
    rig.crash(N2);
    rig.run(4 * DEADTIME);
    rig.external.arbiter.isUp = true;
    assert(rig.until(() => voters(rig).includes(N1), 2 * TTL) !== null);
  });
}
