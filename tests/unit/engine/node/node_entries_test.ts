/**
 * The cluster records whether an offline node shut down, was fenced or was confirmed to be off.
 * These tests check that hb no longer relies on that record once the node has rejoined.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { hashOfConfigText } from "../../../../src/config/mod.ts";
import { instantAfter, type NodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { configOf, FENCING, FULL, n1, n2, n3, RecordRig } from "./record_rig.ts";

const MANUAL = ['[[fence]]\nname = "admin"\nagent = "manual"'];

const RESTARTS: Record<string, (rig: RecordRig, names: readonly NodeName[]) => void> = {
  "a rolling restart": (rig, names) => {
    for (const name of names) {
      rig.kill(name);
      rig.startAll(name);
    }
  },
  "a stop and a start": (rig, names) => {
    rig.shutDown(...names);
    rig.startAll(...names);
  },
  "a power loss": (rig, names) => rig.powerCycle(...names),
};

for (const nodes of [2, 3]) {
  for (const [how, restart] of Object.entries(RESTARTS)) {
    if (nodes === 2 && how === "a power loss") continue;

    Deno.test(`with ${nodes} nodes, a node that shut down cleanly is not fenced after its peers go through ${how}`, () => {
      const rig = RecordRig.of({ nodes, more: FENCING });
      rig.shutDown(n1);
      restart(rig, rig.names.slice(1));
      assertEquals([rig.fenced, rig.active.length], [[], 1]);
      assertEquals(rig.snapshot(n2).nodes[0]?.because, "left");
    });

    Deno.test(`in a cluster of ${nodes} nodes, a fenced node is not fenced again after ${how}`, () => {
      const rig = RecordRig.of({ nodes, more: FENCING });
      rig.crash(n1);
      rig.settle();
      restart(rig, rig.names.slice(1));
      assertEquals([rig.fenced, rig.active.length], [[n1], 1]);
    });

    Deno.test(`with ${nodes} nodes, a node that hb fence confirm declared off stays offline after its peers go through ${how}`, () => {
      const rig = RecordRig.of({ nodes, more: MANUAL });
      rig.crashPermanently(n1);
      rig.settle();
      assertEquals(rig.command(n2, { kind: "fenceConfirm", node: n1 }).problem, null);
      rig.run(1000);
      restart(rig, rig.names.slice(1));
      assertEquals(rig.snapshot(n2).nodes[0]?.standing, "offline");
      assertEquals(rig.active.length, 1);
    });
  }
}

Deno.test("after a daemon restart, a peer that had shut down cleanly is not declared dead when initdead expires", () => {
  for (
    const [end, expected] of [["shutDown", "peerLeft"], ["crashPermanently", "peerDead"]] as const
  ) {
    const rig = RecordRig.of({ nodes: 3, more: FENCING });
    rig[end](n1);
    rig.settle();
    rig.kill(n2);
    const before = rig.reports(n2).length;
    rig.startAll(n2);
    rig.run(rig.config.initdead);
    const kinds = rig.reports(n2).slice(before).map(({ kind }) => kind);
    assertEquals(kinds.filter((kind) => kind === "peerDead" || kind === "peerLeft"), [expected]);
  }
});

Deno.test("if a node shuts down in maintenance mode with its resources running, it is not fenced and no other node starts them", () => {
  const rig = RecordRig.of({ nodes: 3, more: FENCING });
  rig.command(n1, { kind: "maintenance", node: n1, on: true });
  rig.shutDown(n1);
  rig.powerCycle(n2, n3);
  assertEquals([rig.fenced, rig.active], [[], [n1]]);
});

/** Restarts n1 and moves the resource to it. */
function rejoin(rig: RecordRig): void {
  rig.startAll(n1);
  rig.place("db", n1);
  assertEquals(rig.active, [n1]);
}

/**
 * Hangs n1 while it runs the resource, power-cycles the other hosts, and asserts that n1 is fenced.
 */
function assertFencedAfterHang(rig: RecordRig, others: readonly NodeName[]): void {
  const doubles = rig.splitBrainsDuring(() => {
    rig.pause(n1);
    rig.powerCycle(...others);
  });
  assertEquals([doubles, rig.fenced.includes(n1), rig.active.length], [[], true, 1]);
}

Deno.test("if a node rejoins and then hangs, hb fences it even if one peer still records its earlier clean shutdown", () => {
  const rig = RecordRig.of({ nodes: 3, more: FENCING });
  rig.shutDown(n1, n2);
  rejoin(rig);
  rig.host(n3).disk.saved = null;
  assertFencedAfterHang(rig, [n2, n3]);
});

Deno.test("if a node rejoins after a shutdown while its peers' disks are full, it is still fenced when it later hangs", () => {
  const rig = RecordRig.of({ nodes: 3, more: FENCING });
  rig.shutDown(n1);
  for (const name of [n2, n3]) rig.host(name).disk.writeError = FULL;
  rejoin(rig);
  assertFencedAfterHang(rig, [n2, n3]);
});

Deno.test("a node that rejoins the cluster starts no resources until a peer has saved the rejoin to disk", () => {
  const rig = RecordRig.of({ nodes: 3, more: FENCING });
  rig.shutDown(n1);
  rig.host(n2).disk.busyUntil = instantAfter(rig.now, 60_000);
  rig.host(n3).disk.busyUntil = instantAfter(rig.now, 20_000);
  rig.startAll(n1);
  for (const node of [n2, n3]) rig.sendRequest(node, { kind: "standby", node, on: true });
  rig.run(5000);
  assertEquals(rig.runsOn(n1), []);
  rig.settle();
  assertEquals(rig.active, [n1]);
});

Deno.test("if fencing a node makes the cluster lose quorum, hb does not falsely warn that the fenced node is still running", () => {
  const rig = RecordRig.of({ nodes: 3, more: FENCING });
  rig.shutDown(n3);
  rig.sendRequest(n1, { kind: "fence", node: n2, action: "off" });
  rig.settle();
  const alarms = rig.reports(n1).filter(({ kind }) => kind === "stillThere");
  assertEquals([rig.fenced, alarms], [[n2], []]);
});

Deno.test("in a two-node cluster, a node that starts alone fences its missing peer, even if that peer had shut down cleanly", () => {
  const rig = RecordRig.of({ nodes: 2, cluster: ["wait_for_all = false"], more: FENCING });
  rig.shutDown(n1, n2);
  rig.startAll(n1);
  assertEquals([rig.fenced, rig.active], [[n2], [n1]]);
  rig.host(n2).powered = true;
  assertFencedAfterHang(rig, [n2]);
});

Deno.test("a node fences a hung peer even if that peer was added to the cluster while the node was offline", () => {
  const [two, three] = [2, 3].map((nodes) => configOf({ nodes, more: FENCING }));
  const rig = new RecordRig(three!);
  for (const name of [n1, n2]) rig.host(name).file = two!;
  rig.startAll(n1, n2);
  rig.shutDown(n1);
  rig.start(n3);
  const refusal = rig.sendRequest(n2, {
    kind: "changeConfig",
    id: "add",
    text: configTextOf(three!),
    base: hashOfConfigText(configTextOf(two!)),
    what: "add n3",
    login: null,
    force: false,
    withoutQuorum: false,
  });
  rig.settle();
  rig.place("db", n3);
  assertEquals([refusal, rig.active], [null, [n3]]);
  const doubles = rig.splitBrainsDuring(() => {
    rig.pause(n3);
    rig.run(5000);
    rig.startAll(n1);
  });
  assertEquals([doubles, rig.fenced, rig.active.length], [[], [n3], 1]);
});

Deno.test("an added node that has never started is not fenced, even after restarts", () => {
  const [two, three] = [2, 3].map((nodes) => configOf({ nodes, more: FENCING }));
  const rig = new RecordRig(three!);
  for (const name of [n1, n2]) rig.host(name).file = two!;
  rig.startAll(n1, n2);
  for (const name of [n1, n2]) rig.reload(name, three!);
  rig.settle();
  rig.powerCycle(n1, n2);
  assertEquals([rig.snapshot(n1).nodes.length, rig.fenced, rig.active], [3, [], [n1]]);
});

Deno.test("with wait_for_all, hb fence confirm of the peer stays valid across a daemon restart, but not across a reboot", () => {
  const rig = RecordRig.of({ nodes: 2, cluster: ["wait_for_all = true"], more: MANUAL });
  rig.crashPermanently(n1);
  rig.settle();
  rig.command(n2, { kind: "fenceConfirm", node: n1 });
  rig.shutDown(n2);
  rig.startAll(n2);
  assertEquals(rig.active, [n2]);
  rig.powerCycle(n2);
  assertEquals(rig.active, []);
});
