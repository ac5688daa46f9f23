/** Tests that the data decides a promotion, whatever the record says about its node. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { type Candidate, objectionTo } from "../../../../src/engine/node/replicas/election.ts";
import { Floor } from "../../../../src/engine/node/replicas/floor.ts";
import type { DataCopy, Instant, NodeName } from "../../../../src/model/mod.ts";
import { copy, files } from "../../../support/data_copies.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { CLONE, live, Pair, PGSQL, REDIS, synchronousPair } from "./database_pair.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

function candidate(node: NodeName, text: string): Candidate {
  const [data = "", ...notes] = text.split(", ");
  return {
    node,
    holding: data === "pending" || data === "absent" || data === "unreported"
      ? { kind: data }
      : { kind: notes.includes("live") ? "live" : "cold", copy: copy(data) },
    isCurrent: !notes.includes("outdated"),
    ranByHand: notes.includes("by hand"),
  };
}

Deno.test("the election objects to every copy that may lack another's writes", () => {
  for (
    const [name, floor, one, other, expected] of [
      ["a blackout", "a10", "a50", "a50", "- -"],
      ["a restore", "a10", "a50", "a30", "- behind"],
      ["two restores", "a40", "a30", "a30", "behind behind"],
      ["a restore alone", "a40", "absent", "a30", "- behind"],
      ["an intact copy alone", "a40", "absent", "a40", "- -"],
      ["a missing volume", "a10", "empty", "a50", "empty -"],
      ["two missing volumes", "a10", "empty", "empty", "empty empty"],
      ["no persistence", "empty", "empty", "empty", "- -"],
      ["a reinstallation", "x:a10", "y:a90", "x:a50", "unrelated -"],
      ["a former primary's tail", "b0", "a55, outdated", "a50 b60", "diverged -"],
      ["a promotion by hand", "a10", "a55", "a50 b60", "diverged diverged"],
      ["an unreadable current copy", "a10", "unknown", "a50", "unknown unknown"],
      ["an unreadable outdated copy", "a10", "unknown, outdated", "a50", "unknown -"],
      ["a survivor", "a10", "a55", "a50, live", "- -"],
      ["a survivor and a slow probe", "a10", "pending", "a50, live", "pending -"],
      ["a survivor and offline work", "a10", "a55, by hand", "a50, live", "- behind"],
      ["a slow probe", "a10", "pending", "a50", "pending pending"],
      ["an older release", "a10", "unreported", "a50", "- -"],
      ["files without a stamp", undefined, "a0", "b0", "unknown unknown"],
      ["the only current files without a stamp", undefined, "a0", "b0, outdated", "- unknown"],
      [
        "unreadable files without a floor",
        undefined,
        "unknown",
        "a50, outdated",
        "unknown unknown",
      ],
      ["two new servers", null, "empty", "empty", "- -"],
      ["an adoption", null, "empty", "a0", "empty -"],
      ["two data sets", null, "a0", "b0", "unknown unknown"],
      ["a base backup", null, "a50", "a30", "- behind"],
      ["a base backup alone", null, "absent", "a30", "- absent"],
    ] as const
  ) {
    const candidates = [candidate(n1, one), candidate(n2, other)];
    const record = floor === null ? null : { floor: floor && copy(floor) };
    const findings = candidates.map((own) =>
      objectionTo(own, { candidates, record })?.finding ?? "-"
    );
    assertEquals(findings.join(" "), expected, name);
  }
});

Deno.test("the floor trails the oldest current disk by a minute", () => {
  const floor = new Floor();
  let last: DataCopy | undefined;
  for (
    const [second, primary, replica, expected] of [
      [0, "a20", "a10", "a0"],
      [59, "a30", "a30", "a0"],
      [60, "a40", "a40", "a10"],
      [120, "a40", "a40", "a10"],
      [121, "unknown", "a50", "a10"],
      [180, "a60", "a60", "a40"],
      [181, "a60 b70", "a60 b70", "b0"],
      [182, "a60 b70", "empty", "empty"],
    ] as const
  ) {
    const disks = { served: copy(primary), primary: copy(primary), replicas: [copy(replica)] };
    last = floor.update(last, disks, 1000 * second as Instant);
    assertEquals(last, copy(expected), `${second} s`);
  }
});

Deno.test("a standby that is restored beside its primary does not lower the floor, and needs consent without it", () => {
  for (const [files, finding] of [["a30", "behind"], ["a60", undefined]] as const) {
    const pair = synchronousPair();
    pair.tell(n2, { ...live("a60"), startedAt: 7 });
    pair.tell(n1, { ...live("a60"), isPrimary: true, synchronized: ["n2"], startedAt: 5 });
    pair.run(61_000);
    // The agent's mark still calls the standby current.
    pair.tell(n2, { copy: copy(files) });
    pair.crash(n1);
    pair.run(10_000);
    assertEquals(pair.primaries, [], files);
    assertEquals(pair.status(n2).snapshot.outdatedReplicas?.[0]?.objection?.finding, finding);
  }
});

Deno.test("a locked primary with more data is unlocked, also without auto_rejoin", async () => {
  for (
    const [standby, duties, primaries] of [["a30", ["unlock"], []], ["a50", [], [n2]]] as const
  ) {
    const pair = synchronousPair("");
    await hb(pair, n1, "stop data");
    pair.lockPrimary();
    pair.tell(n1, { copy: copy("a50"), isLocked: true, startedAt: 5 });
    pair.tell(n2, { copy: copy(standby) });
    await hb(pair, n1, "start data --no-wait");
    pair.during(1500);
    assertEquals([pair.duties, pair.primaries], [duties, primaries]);
  }
});

Deno.test("a lock file stays while the standby may take over, or the locked node may not", async () => {
  for (
    const [command, own, duties] of [
      [null, "a50", []],
      ["ban data n2", "a50", ["unlock"]],
      ["ban data n2", "a30", []],
    ] as const
  ) {
    const pair = synchronousPair();
    // The agent's election has yet to give the standby a score.
    pair.host(n2).scoreAfter = ({ action }) => action === "start" ? "-INFINITY" : null;
    await hb(pair, n1, "stop data");
    pair.lockPrimary();
    pair.tell(n1, { copy: copy("a50"), isLocked: true, startedAt: 5 });
    pair.tell(n2, { copy: copy("a50") });
    if (command !== null) await hb(pair, n1, command);
    await hb(pair, n1, "start data --no-wait");
    pair.during(1500);
    pair.tell(n1, { copy: copy(own), isLocked: true, startedAt: 5 });
    assertEquals([pair.duties, pair.primaries], [duties, []], `${command} ${own}`);
  }
});

Deno.test("the proof for a rewind ends if either server has started again, or the data is older", () => {
  const pair = synchronousPair();
  pair.lockPrimary();
  pair.killPrimary();
  for (
    const [own, startedAt, data, isProven] of [
      [5, 7, "a50 b60", true],
      [5, 8, "a50 b60", false],
      [6, 7, "a50 b60", false],
      [5, 7, "z10 b60", false],
    ] as const
  ) {
    pair.tell(n1, { copy: copy("a55"), startedAt: own });
    pair.tell(n2, { ...live(data), startedAt });
    assertEquals(pair.status().snapshot.verifiedReplicas !== undefined, isProven);
  }
});

Deno.test("a primary with asynchronous commits warns and verifies no standby, but fails over", () => {
  const pair = synchronousPair();
  assertNotMatch(pair.nagios(), /not protected/);
  pair.tell(n1, { isPrimary: true, synchronized: ["n2"], startedAt: 5, weakCommit: "local" });
  assertMatch(pair.nagios(), /Replication not protected: db on n1: synchronous_commit is local/);
  assertEquals(pair.status().snapshot.verifiedReplicas, undefined);
  pair.lockPrimary();
  pair.killPrimary();
  assertEquals(pair.primaries, [n2]);
});

Deno.test("a standby without the primary's database gets the advice to take a base backup", () => {
  const pair = synchronousPair();
  for (const [data, warns] of [["empty", true], ["x:a50", true], ["a10", false]] as const) {
    pair.tell(n2, { copy: copy(data) });
    assertEquals(/Database missing: .* on n2 .*--base-backup/.test(pair.nagios()), warns);
  }
});

Deno.test("a new clone promotes the data, and waits for consent between two data sets", async () => {
  for (
    const [db, first, keys, expected] of [
      [PGSQL, "a30", "", [n2]],
      [REDIS, "empty", "", [n2]],
      [REDIS, "empty", "promote_outdated = true", [n1]],
      [REDIS, "b90", "", []],
    ] as const
  ) {
    const rig = new ServiceRig({ nodes: 2, alone: ["db"], resource: { db }, more: [CLONE + keys] });
    for (const node of [n1, n2]) rig.host(node).scoreAfter = () => null;
    rig.boot().during(1000);
    for (const [node, data] of [[n1, first], [n2, "a50"]] as const) {
      rig.sendInput(node, { kind: "databases", facts: { db: files(data) } });
    }
    for (const [node, value] of [[n1, "100"], [n2, "90"]] as const) {
      rig.during(500);
      const score = { name: "master-db", value, scope: "reboot", fromAgent: true } as const;
      rig.sendRequest(node, { kind: "attribute", node, ...score });
    }
    rig.during(1000);
    assertEquals([n1, n2].filter((node) => rig.host(node).promoted.size > 0), [...expected]);
    if (expected.length > 0) continue;
    assertMatch(rig.nagios(), /^CLUSTER CRIT.*cannot be compared.*accept-data-loss data n2/);
    assertMatch(await hb(rig, n1, "accept-data-loss data n2 --yes"), /^\[0\].*promoted on n2/s);
  }
});

Deno.test("a primary without its volume waits for it, and does not yield to an outdated replica", async () => {
  const pair = new Pair(REDIS);
  await hb(pair, n1, "standby n2");
  pair.tell(n2, files("a30"));
  pair.tell(n1, { ...live("a50"), stored: copy("a50") });
  await hb(pair, n1, "standby n1 --force");
  pair.tell(n1, files("empty"));
  for (const node of [n1, n2]) await hb(pair, n1, `online ${node}`);
  pair.during(2000);
  assertEquals([pair.primaries, pair.nodesRunning("db")], [[], [n2]]);
  assertMatch(pair.nagios(), /on n1 is empty .* mount or recover the data on n1.*loss data n2/);
  pair.tell(n1, files("a50"));
  pair.during(2000);
  assertEquals(pair.primaries, [n1]);
});

Deno.test("a Redis replica that survived a partition wins over its rebooted primary's dump", () => {
  const pair = new Pair(REDIS);
  const primary = { isPrimary: true, history: "a", position: 90, required: 80, saved: 90 };
  pair.tell(n2, {
    ...live("a70"),
    stored: copy("a0"),
    isPrimary: false,
    history: "a",
    position: 70,
  });
  pair.tell(n1, { ...primary, ...live("a90"), stored: copy("a10") });
  assertEquals(pair.outdated, [n2]);
  assertEquals(pair.killPrimary(), ["promote db n2", "start db n1"]);
});

Deno.test("a Redis switchover by command waits for the replica, or changes nothing", async () => {
  for (const command of ["move data", "standby n1", "ban data n1"]) {
    const pair = new Pair(REDIS);
    const score = { name: "master-db", value: "100", scope: "reboot", fromAgent: true } as const;
    pair.sendRequest(n2, { kind: "attribute", node: n2, ...score });
    const replica = { isPrimary: false, history: "a", isLinked: true };
    pair.tell(n1, { isPrimary: true, history: "a", position: 900, required: 500 });
    pair.tell(n2, { ...replica, position: 899 });
    assertMatch(await hb(pair, n1, `${command} --timeout 7s`), /^\[1\].*n2 lacks writes from n1/s);
    assertEquals(pair.primaries, [n1]);
    pair.tell(n2, { ...replica, position: 900 });
    assertMatch(await hb(pair, n1, command), /^\[0\]/);
    assertEquals(pair.primaries, [n2]);
  }
});

Deno.test("a Redis replica that falls behind during the demotion is not promoted", async () => {
  const pair = new Pair(REDIS);
  const primary = { isPrimary: true, history: "a", position: 900 };
  pair.tell(n1, primary);
  pair.tell(n2, { ...primary, isPrimary: false, isLinked: true });
  pair.host(n1).duration = ({ action }) => action === "demote" ? 3000 : 0;
  await hb(pair, n1, "move data --no-wait");
  pair.during(1000);
  pair.tell(n1, { ...primary, position: 950, required: 950 });
  assertEquals(pair.during(5000).filter((one) => /^promote/.test(one)), ["promote db n1"]);
});

Deno.test("a Redis replica is outdated while hb cannot query it or its primary", () => {
  const primary = { isPrimary: true, history: "a", position: 900 };
  const reports = { [n1]: primary, [n2]: { ...primary, isPrimary: false, isLinked: true } };
  for (const node of [n1, n2]) {
    const pair = new Pair(REDIS);
    for (const one of [n1, n2]) pair.tell(one, reports[one]!);
    pair.tell(node, { problem: "denied" });
    pair.run(15_000);
    assertEquals(pair.outdated, [n2]);
    pair.tell(node, reports[node]!);
    assertEquals(pair.outdated, []);
  }
});

Deno.test("a restarted Redis that hb cannot query is not promoted, and neither is its peer", async () => {
  for (const [problem, primaries] of [["denied", []], [undefined, [n1]]] as const) {
    const pair = new Pair(REDIS);
    await hb(pair, n1, "stop data");
    pair.host(n2).duration = ({ action }) => action === "start" ? 2000 : 0;
    pair.tell(n1, { ...files("a50"), problem });
    pair.tell(n2, files("a50"));
    await hb(pair, n1, "start data --no-wait");
    pair.during(5000);
    assertEquals(pair.primaries, [...primaries]);
  }
});

Deno.test("a Redis replica's file beats the primary's only by more than its unlogged traffic", async () => {
  for (const [data, winner] of [["a520", n1], ["a601", n2]] as const) {
    const pair = new Pair(REDIS);
    await hb(pair, n1, "stop data");
    pair.tell(n1, { ...files("a500"), unlogged: 100 });
    pair.tell(n2, { ...files(data), unlogged: 100 });
    await hb(pair, n1, "start data --no-wait");
    pair.during(5000);
    assertEquals(pair.primaries, [winner]);
  }
});
