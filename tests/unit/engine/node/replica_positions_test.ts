/** Tests that the databases' own facts decide which replica has the data. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { LostWrites } from "../../../../src/daemon/databases/redis/lost_writes.ts";
import type { DatabaseReport, NodeName, ResourceId } from "../../../../src/model/mod.ts";
import { pgsqlDutiesOf } from "../../../../src/views/status/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const REDIS = ['agent = "ocf:heartbeat:redis"', 'monitor = "1s"'];
const PGSQL = ['agent = "ocf:heartbeat:pgsql"', 'params = { rep_mode = "sync" }'];
const CLONE = '[[clone]]\nname = "data"\nof = "db"\npromotable = true\n';

class Pair extends ServiceRig {
  constructor(db: string[], nodes = 2) {
    const more = [CLONE + (db === PGSQL ? "auto_rejoin = true" : "")];
    super({ nodes, alone: ["db"], resource: { db }, more });
    for (const [node, score] of ([[n1, "100"], [n2, "90"], [n3, "80"]] as const).slice(0, nodes)) {
      this.host(node).scoreAfter = ({ action }) => action === "start" ? score : null;
    }
    this.boot().during(1000);
  }

  tell(node: NodeName, db: DatabaseReport): void {
    this.sendInput(node, { kind: "databases", facts: { db } });
    this.during(200);
  }

  mark(value: string): void {
    const attribute = { name: "db-data-status", scope: "forever", fromAgent: true } as const;
    this.sendRequest(n1, { kind: "attribute", node: n2, value, ...attribute });
    this.during(200);
  }

  get outdated(): readonly NodeName[] {
    return this.status().snapshot.outdatedReplicas?.map(({ node }) => node) ?? [];
  }

  get duties(): readonly string[] {
    return pgsqlDutiesOf(this.status().snapshot, this.config).map(({ kind }) => kind);
  }

  killPrimary(): readonly string[] {
    this.host(n1).running.clear();
    this.host(n1).promoted.clear();
    return this.during(6000).filter((one) => /^(start|promote)/.test(one));
  }

  lockPrimary(): void {
    const output = "ocf-exit-reason:You have to remove PGSQL.lock";
    this.agent = (node, { action }) =>
      node === n1 && action === "start" ? { kind: "exited", status: 1, output, notes: [] } : null;
  }
}

Deno.test("a synchronous standby is current once it has caught up, or by its mark if the probe is broken", () => {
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
    assertEquals(pair.outdated, [], "a silent primary excludes no standby");
    const verified = () => pair.status().snapshot.verifiedReplicas?.map(({ node }) => node);
    assertEquals(verified(), "problem" in proof ? undefined : [n2]);
    pair.tell(n1, { problem: "no psql" });
    for (const mark of ["DISCONNECT", "STREAMING|SYNC"]) pair.mark(mark);
    assertEquals(verified(), undefined, "a standby that was away needs a new proof");
  }
});

Deno.test("a former primary that ran by hand is unlocked, and one that did not is rewound", async () => {
  for (const [startedAt, duty] of [[200, "unlock"], [100, "rejoin"]] as const) {
    const pair = new Pair(PGSQL);
    pair.tell(n1, { isPrimary: true, synchronized: ["n2"], isLocked: true, startedAt: 100 });
    pair.mark("STREAMING|SYNC");
    await hb(pair, n1, "stop data");
    pair.lockPrimary();
    pair.tell(n1, { isLocked: true, startedAt });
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

Deno.test("work in single-user mode moves the checkpoint, and outdates the standby", async () => {
  for (const [checkpoint, outdated] of [["1 0/30", []], ["1 0/90", [n2]]] as const) {
    const pair = new Pair(PGSQL);
    const files = { isLocked: true, startedAt: 100 };
    pair.tell(n1, { isPrimary: true, synchronized: ["n2"], ...files });
    pair.mark("STREAMING|SYNC");
    await hb(pair, n1, "stop data");
    for (const one of ["1 0/30", checkpoint]) pair.tell(n1, { ...files, checkpoint: one });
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
    const [history, position, outdated] of [["a", 600, []], ["a", 500, [n2]], [
      "b",
      700,
      [],
    ]] as const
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
    pair.tell(n1, { isRestored: true, saved: 100 });
    pair.tell(n2, { isRestored: true, saved });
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
      [0, 500, true, { pauses: 30, warnings: 1 }],
      [0, 501, true, { pauses: 0, warnings: 0 }],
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
    await new LostWrites(snapshot, () => seen.warnings++)
      .drain("db" as ResourceId, primary, () => Promise.resolve(reach(500 + step * ++seen.pauses)));
    assertEquals(seen, expected);
  }
});

Deno.test("PostgreSQL's election counts once no running, unmarked peer can have more data", async () => {
  const [low, high] = ["0000000003000000", "00000000030000A0"];
  for (const end of ["ahead", "equal", "marked", "standby"]) {
    const rig = new ServiceRig({ nodes: 2, alone: ["db"], resource: { db: PGSQL }, more: [CLONE] });
    for (const node of [n1, n2]) rig.host(node).scoreAfter = () => null;
    rig.boot().during(1000);
    const set = (node: NodeName, name: string, value: string): void => {
      const scope = name === "db-data-status" ? "forever" : "reboot";
      rig.sendRequest(node, { kind: "attribute", node, name, value, scope, fromAgent: true });
      rig.during(1000);
    };
    const primaries = () => [n1, n2].filter((node) => rig.host(node).promoted.size > 0);
    set(n2, "db-xlog-loc", low);
    set(n2, "master-db", "1000");
    assertEquals(primaries(), []);
    assertMatch(await hb(rig, n1, "explain data"), /n1 may have more data/);
    if (end === "standby") await hb(rig, n1, "standby n1");
    else if (end === "marked") set(n1, "db-data-status", "DISCONNECT");
    else set(n1, "db-xlog-loc", end === "equal" ? low : high);
    if (end === "ahead") {
      // The loser's agent keeps its score.
      set(n2, "db-data-status", "DISCONNECT");
      assertEquals(primaries(), []);
      set(n1, "master-db", "1000");
    }
    rig.during(1000);
    assertEquals(primaries(), [end === "ahead" ? n1 : n2], end);
  }
});
