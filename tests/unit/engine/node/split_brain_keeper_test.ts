/** Tests that the node which keeps a group after a split brain does not restart it. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

for (const [loser, keeper] of [[n1, n2], [n2, n1]] as const) {
  Deno.test(`${keeper} keeps its service running if ${loser} is still starting a second copy`, () => {
    const rig = new ServiceRig({ nodes: 2, groups: [`web: vip nginx prefer ${keeper}`] }).boot();
    let isStarting = false;
    rig.host(loser).duration = ({ resource, action }) => {
      if (resource.id !== "nginx" || action !== "start") return 10;
      isStarting = true;
      return 5000;
    };
    const repairs = [rig.network.cut(n1, n2), rig.network.cut(n2, n1)];
    assertEquals(rig.until(() => isStarting, MINUTE) !== null, true);
    repairs.forEach((repair) => repair());
    assertEquals(rig.during(MINUTE).filter((action) => action.endsWith(keeper)), []);
    assertEquals([rig.runsOn(keeper).length, rig.runsOn(loser)], [2, []]);
  });
}

/** Returns a cluster in which n1 runs the group, and the functions that end a network partition. */
function partitioned(prepare: (rig: ServiceRig) => void = () => {}) {
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx prefer n1"],
    resource: { vip: ['agent = "hb:vip"', 'params = { address = "192.0.2.10/24" }'] },
  }).boot();
  prepare(rig);
  const [healToN2, healToN1] = [rig.network.cut(n1, n2), rig.network.cut(n2, n1)];
  rig.run(5000);
  return { rig, healToN2, healToN1 };
}

/** Returns a cluster in which n2 could start the group, but has just heard from n1 again. */
function waitingForPeer() {
  const { rig, healToN2, healToN1 } = partitioned((rig) => {
    rig.agent = (node, { action }) => node === n2 && action === "start" ? exitOutcome(1) : null;
  });
  assertEquals(rig.runsOn(n2), []);
  rig.agent = () => null;
  healToN2();
  rig.run(rig.config.keepalive * 1.5);
  rig.sendRequest(n2, { kind: "cleanup", resource: null, node: null });
  return { rig, healToN1 };
}

const startsIn = (actions: readonly string[]) => actions.filter((one) => one.startsWith("start"));

Deno.test("a node that assumed its peer to be dead starts nothing once the peer's heartbeats return", () => {
  const { rig, healToN1 } = waitingForPeer();
  const actions = rig.during(300);
  healToN1();
  assertEquals(startsIn([...actions, ...rig.during(MINUTE)]), []);
});

Deno.test("the wait for a returning peer ends if the peer's heartbeats stop", () => {
  const { rig } = waitingForPeer();
  assertEquals(startsIn(rig.during(300)), []);
  rig.network.cut(n1, n2);
  assertEquals(startsIn(rig.during(MINUTE)), ["start vip n2", "start nginx n2"]);
});

Deno.test("a node stops its copy in a one-way partition, and takes over if the peer goes silent", () => {
  const { rig, healToN2 } = partitioned();
  healToN2();
  rig.run(MINUTE);
  assertEquals(rig.runsOn(n2), []);
  rig.network.cut(n1, n2);
  rig.run(MINUTE);
  assertEquals(rig.runsOn(n2).length, 2);
});

Deno.test("a node that assumed its peer to be dead promotes nothing once the peer's heartbeats return", () => {
  const rig = new ServiceRig({
    nodes: 2,
    alone: ["db"],
    more: ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'],
  });
  rig.boot();
  for (const node of rig.names) {
    const score = { name: "master-db", value: "10", scope: "reboot" } as const;
    rig.sendRequest(node, { kind: "attribute", node, ...score });
  }
  rig.run(3000);
  const [primary, replica] = rig.host(n1).promoted.size > 0 ? [n1, n2] : [n2, n1];
  rig.agent = (_, { action }) => action === "promote" ? exitOutcome(1) : null;
  const [healToReplica, healToPrimary] = [
    rig.network.cut(primary, replica),
    rig.network.cut(replica, primary),
  ];
  assert(rig.during(5000).includes(`promote db ${replica}`));
  rig.agent = () => null;
  healToReplica();
  rig.run(rig.config.keepalive * 1.5);
  rig.sendRequest(replica, { kind: "cleanup", resource: null, node: null });
  const actions = rig.during(300);
  healToPrimary();
  assertEquals([...actions, ...rig.during(MINUTE)].filter((one) => one.startsWith("promote")), []);
  assertEquals([rig.host(primary).promoted.size, rig.host(replica).promoted.size], [1, 0]);
});

Deno.test("the active node sends gratuitous ARP after a split brain that ended before the nodes rejoined", () => {
  const { rig, healToN2, healToN1 } = partitioned();
  assertEquals(rig.runsOn(n2).length, 2);
  healToN2();
  rig.run(MINUTE);
  assertEquals([rig.runsOn(n1).length, rig.runsOn(n2)], [2, []]);
  const announcements = () =>
    rig.effects(n1, "runAgent").filter(({ operation }) => operation.action === "announce");
  assertEquals(announcements().length, 0);
  healToN1();
  rig.run(MINUTE);
  assertEquals(announcements().length, 1);
});
