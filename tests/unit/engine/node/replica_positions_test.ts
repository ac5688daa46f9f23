/** Tests that the databases' own facts decide which replica has the data. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { awaitReplicas } from "../../../../src/daemon/databases/redis/await_replicas.ts";
import type { NodeName, ResourceId } from "../../../../src/model/mod.ts";
import { copy, files } from "../../../support/data_copies.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { CLONE, Pair, PGSQL, REDIS } from "./database_pair.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

Deno.test("a synchronous standby is current once it has caught up, but not by its mark alone", () => {
  for (const proof of [{ synchronized: ["n2"] }, { problem: "no psql" }]) {
    const pair = new Pair(PGSQL);
    pair.tell(n1, { isPrimary: true, synchronized: [] });
    assertMatch(pair.nagios(), /Replication not verified: .* on n2.* upgrade its hb/);
    pair.tell(n2, {});
    for (const mark of ["DISCONNECT", "STREAMING|SYNC"]) pair.mark(mark);
    pair.during(15_000);
    assertEquals(pair.outdated, [n2]);
    pair.tell(n1, proof);
    assertEquals(pair.nagios().includes("Replication not verified"), "problem" in proof);
    pair.tell(n1, {});
    assertEquals(
      pair.outdated,
      "problem" in proof ? [n2] : [],
      "a silent primary excludes no standby",
    );
    const verified = () => pair.status().snapshot.verifiedReplicas?.map(({ node }) => node);
    assertEquals(verified(), "problem" in proof ? undefined : [n2]);
    pair.tell(n1, { problem: "no psql" });
    for (const mark of ["DISCONNECT", "STREAMING|SYNC"]) pair.mark(mark);
    assertEquals(verified(), undefined, "a standby that was away needs a new proof");
  }
});

Deno.test("a former primary that ran by hand is unlocked, and one that did not is rewound", async () => {
  for (const [startedAt, data, duty] of [[200, "a90", "unlock"], [100, "a30", "rejoin"]] as const) {
    const pair = new Pair(PGSQL);
    pair.tell(n1, { isPrimary: true, synchronized: ["n2"], isLocked: true, startedAt: 100 });
    pair.mark("STREAMING|SYNC");
    await hb(pair, n1, "stop data");
    pair.lockPrimary();
    pair.tell(n1, { isLocked: true, startedAt, copy: copy(data) });
    pair.tell(n2, { copy: copy("a30") });
    await hb(pair, n1, "start data --no-wait");
    pair.during(1500);
    assertEquals(pair.duties, [duty]);
    if (duty === "unlock") continue;
    pair.tell(n1, { isLocked: true, startedAt: 300 });
    assertEquals(pair.duties, []);
    assertMatch(pair.nagios(), /has newer data: n1/);
  }
});

Deno.test("after a Redis primary's crash, the better of its dump and a lagging replica wins", () => {
  const restart = ["start db n1", "promote db n1"];
  const failover = ["promote db n2", "start db n1"];
  for (
    const [saved, actions] of [[900, restart], [100, failover], [undefined, failover]] as const
  ) {
    const pair = new Pair(REDIS);
    pair.tell(n2, { isPrimary: false, history: "a", position: 500, isLinked: false });
    pair.tell(n1, { isPrimary: true, history: "a", position: 900, required: 500, saved });
    assertEquals(pair.outdated, []);
    pair.tell(n1, { isPrimary: true, history: "a", position: 900, required: 501, saved });
    assertEquals(pair.outdated, [n2]);
    assertEquals(pair.killPrimary(), actions);
  }
});

Deno.test("a reset Redis primary starts only after the promotion of its replica", () => {
  const pair = new Pair(REDIS);
  pair.host(n2).duration = ({ action }) => action === "promote" ? 2000 : 0;
  pair.crash(n1);
  pair.start(n1);
  pair.until(() => pair.nodesRunning("db").includes(n1), 20_000);
  assertEquals([pair.nodesRunning("db"), pair.host(n2).promoted.size], [[n1, n2], 1]);
});

Deno.test("a node has joined a Redis clone once it has been current, even if it is outdated later", async () => {
  const rig = new ServiceRig({ nodes: 2, alone: ["db"], resource: { db: REDIS }, more: [CLONE] });
  const unjoined = () => [n1, n2].filter((node) => rig.status(node).snapshot.unjoinedClones);
  for (const node of [n1, n2]) rig.host(node).scoreAfter = () => null;
  rig.boot().during(1000);
  assertEquals(unjoined(), [n1, n2]);
  const score = { name: "master-db", value: "100", scope: "reboot", fromAgent: true } as const;
  await hb(rig, n1, "standby n2");
  rig.sendRequest(n1, { kind: "attribute", node: n1, ...score });
  rig.during(1000);
  assertEquals(unjoined(), [n2]);
  rig.host(n2).scoreAfter = ({ action }) => action === "start" ? "90" : null;
  await hb(rig, n1, "online n2");
  rig.during(15_000);
  await hb(rig, n1, "standby n2");
  assertEquals(unjoined(), []);
});

Deno.test("the status shows a replica's lag and broken replication", async () => {
  const pair = new Pair(PGSQL);
  pair.tell(n1, { isPrimary: true, position: 900 });
  pair.tell(n2, { isPrimary: false, position: 500 });
  assertMatch(await hb(pair, n1, "status -A"), /lag of db\s+: 400 bytes/);
  assertNotMatch(pair.nagios(), /Replication broken/);
  pair.tell(n2, { isPrimary: false, position: 500, isBroken: true });
  assertMatch(pair.nagios(), /Replication broken: db on n2 .* hb rejoin db --base-backup/);
});

Deno.test("hb restart refuses a limit that is lowered on every node", async () => {
  const pair = new Pair(PGSQL);
  for (const node of [n1, n2]) pair.tell(node, { lowered: ["max_connections"] });
  assertMatch(await hb(pair, n1, "restart data"), /^\[1\].*lower max_connections/);
  pair.tell(n2, { lowered: [] });
  assertMatch(await hb(pair, n1, "restart data"), /^\[0\]/);
});

Deno.test("work in single-user mode outdates the standby", async () => {
  for (const [data, outdated] of [["a30", []], ["a90", [n2]]] as const) {
    const pair = new Pair(PGSQL);
    const locked = { isLocked: true, startedAt: 100 };
    pair.tell(n1, { isPrimary: true, synchronized: ["n2"], ...locked });
    pair.mark("STREAMING|SYNC");
    await hb(pair, n1, "stop data");
    pair.tell(n2, { copy: copy("a30") });
    pair.tell(n1, { ...locked, copy: copy(data) });
    assertEquals(pair.outdated, outdated);
  }
});

Deno.test("the best Redis dump is promoted, even if it loads last, unless it cannot start", async () => {
  for (
    const [first, second, starts, winner] of [
      [100, 900, true, n2],
      [900, 900, true, n1],
      [100, 900, false, n1],
      [undefined, 900, true, n1],
    ] as const
  ) {
    const pair = new Pair(REDIS);
    await hb(pair, n1, "stop data");
    pair.tell(n1, { isRestored: true, saved: first });
    pair.tell(n2, { isRestored: true, saved: second });
    pair.host(n2).duration = ({ action }) => action === "start" ? 3000 : 0;
    pair.agent = (node, { action }) =>
      !starts && node === n2 && action === "start"
        ? { kind: "exited", status: 1, output: "", notes: [] }
        : null;
    await hb(pair, n1, "start data --no-wait");
    const promoted = () => [n1, n2].filter((node) => pair.host(node).promoted.size > 0);
    pair.until(() => promoted().length > 0, 10_000);
    assertEquals(promoted(), [winner]);
  }
});

Deno.test("among a Redis primary's dump and two current replicas, the highest position wins", () => {
  for (const [saved, third, winner] of [[0, 500, n2], [0, 600, n3], [700, 600, n1]] as const) {
    const trio = new Pair(REDIS, 3);
    trio.tell(n1, { history: "a", position: 700, saved, isRestored: true });
    for (const [node, position] of [[n2, 500], [n3, third]] as const) {
      trio.tell(node, { isPrimary: false, history: "a", position, isLinked: false });
    }
    assertEquals(trio.killPrimary().find((one) => /^promote/.test(one)), `promote db ${winner}`);
  }
});

Deno.test("a Redis replica that is behind its new primary's fork is outdated until it has copied it", () => {
  const pair = new Pair(REDIS);
  const fork = { history: "a", position: 600 };
  pair.tell(n1, { isPrimary: true, history: "b", position: 700, fork });
  for (
    const [history, position, outdated] of [
      ["a", 600, []],
      ["a", 500, [n2]],
      ["b", 700, []],
    ] as const
  ) {
    pair.tell(n2, { isPrimary: false, history, position, isLinked: history === "b" });
    assertEquals(pair.outdated, outdated);
  }
});

Deno.test("the status suggests no data loss while a current standby awaits its election", () => {
  const trio = new Pair(PGSQL, 3);
  const set = (node: NodeName, name: string, value: string) =>
    trio.sendRequest(node, {
      kind: "attribute",
      node,
      name,
      value,
      scope: "reboot",
      fromAgent: true,
    });
  trio.mark("STREAMING|SYNC");
  set(n3, "db-data-status", "STREAMING|ASYNC");
  set(n2, "master-db", "-INFINITY");
  trio.during(500);
  trio.lockPrimary();
  trio.killPrimary();
  trio.during(20_000);
  assertEquals(trio.outdated, [n3]);
  assertMatch(trio.nagios(), /^CLUSTER CRIT/);
  assertNotMatch(trio.nagios(), /accept-data-loss/);
});

Deno.test("after a daemon's restart, nothing starts beside a former primary before its probe", () => {
  const tie = '[[colocation]]\nresource = "app"\nwith = "data:promoted"\n' +
    '[[order]]\nfirst = "data:promote"\nthen = "app:start"';
  const rig = new ServiceRig({
    nodes: 2,
    alone: ["db", "app"],
    more: [`${CLONE}promote_outdated = true`, tie],
  });
  const host = rig.host(n1);
  host.scoreAfter = () => "100";
  rig.boot().during(1000);
  assertEquals(rig.nodesRunning("app"), [n1]);
  rig.kill(n1);
  host.running.clear();
  host.promoted.clear();
  host.duration = ({ action, resource }) => action === "probe" && resource.id === "db" ? 3000 : 0;
  rig.start(n1);
  assertEquals(rig.during(10_000), ["start db n1", "promote db n1", "start app n1"]);
});

Deno.test("the status suggests data loss only after the current replica's third failed promotion", () => {
  const pair = new Pair(REDIS);
  let attempts = 0;
  pair.agent = (_, { action }) =>
    action === "promote" && ++attempts > 0
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  pair.killPrimary();
  for (let second = 0; second < 120 && !pair.nagios().includes("accept-data-loss"); second++) {
    pair.run(1000);
  }
  assertMatch(pair.nagios(), /accept-data-loss data n1/);
  assertEquals(attempts, 3);
});

Deno.test("a Redis replica that lost power first wins only if its dump is newer than the primary's", () => {
  for (const [saved, winner] of [[300, n2], [100, n1]] as const) {
    const pair = new Pair(REDIS);
    pair.tell(n1, { isPrimary: true, history: "a", position: 900, saved: 100 });
    pair.crash(n2);
    pair.run(10_000);
    assertEquals(pair.outdated, [n2]);
    pair.crash(n1);
    for (const node of [n1, n2]) {
      pair.host(node).duration = ({ action }) => action === "start" ? 2000 : 0;
      pair.start(node);
    }
    pair.tell(n1, files("a100"));
    pair.tell(n2, files(`a${saved}`));
    assertEquals(pair.during(15_000).find((one) => /^promote/.test(one)), `promote db ${winner}`);
  }
});

Deno.test("a Redis replica's files of unknown position lose to the primary's, unless it has none", async () => {
  for (const [saved, winner] of [[900, n1], [0, n2]] as const) {
    const pair = new Pair(REDIS);
    await hb(pair, n1, "stop data");
    pair.tell(n1, { isRestored: true, saved });
    pair.tell(n2, { isRestored: true });
    pair.host(n2).scoreAfter = () => "5000";
    await hb(pair, n1, "start data --no-wait");
    const promoted = () => [n1, n2].filter((node) => pair.host(node).promoted.size > 0);
    pair.until(() => promoted().length > 0, 10_000);
    assertEquals(promoted(), [winner]);
  }
});

Deno.test("a Redis demotion waits a limited time for a current replica, and only with quorum", async () => {
  for (
    const [step, required, hasQuorum, expected] of [
      [200, 500, true, { pauses: 2, warnings: 0 }],
      [0, 500, true, { pauses: 40, warnings: 1 }],
      [0, 501, true, { pauses: 0, warnings: 1 }],
      [0, 500, false, { pauses: 0, warnings: 0 }],
    ] as const
  ) {
    const pair = new Pair(REDIS);
    const seen = { pauses: 0, warnings: 0 };
    const primary = { isPrimary: true, history: "a", position: 900, required };
    const reach = (position: number) =>
      pair.tell(n2, { isPrimary: false, history: "a", position, isLinked: true });
    reach(500);
    pair.tell(n1, primary);
    const snapshot = () => {
      const { snapshot } = pair.status();
      return { ...snapshot, quorum: { ...snapshot.quorum, held: hasQuorum } };
    };
    await awaitReplicas(
      "db" as ResourceId,
      primary,
      { snapshot, warn: () => seen.warnings++ },
      () => Promise.resolve(reach(500 + step * ++seen.pauses)),
    );
    assertEquals(seen, expected);
  }
});
