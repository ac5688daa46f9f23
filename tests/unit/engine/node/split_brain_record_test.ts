/** A split brain remains a warning on every node until it is acknowledged. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import type { EngineInput } from "../../../../src/engine/node/mod.ts";
import { renderMetrics } from "../../../../src/views/status/metrics/metrics.ts";
import { nagiosResultOf } from "../../../../src/views/status/mod.ts";
import { activeOn, engineOf, hb, isolateNode } from "../../cli/simulated_cluster.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import type { SimulatedDaemon } from "../../../sim/cluster/cluster.ts";
import { n1, n2, statusDocumentOf, web } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

/**
 * A simulated cluster that adds the wall-clock time to every agent result. The simulated agents
 * omit that time, which would reset the engine's wall clock.
 */
class RigWithWallClock extends Rig {
  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    super.deliver(
      name,
      daemon,
      input.kind === "agentFinished" ? { ...input, wall: this.now } : input,
    );
  }
}

function settled(shape: ClusterShape): Rig {
  const rig = new RigWithWallClock(clusterConfig(shape));
  for (const node of rig.names) rig.start(node);
  rig.run(3000);
  return rig;
}

const assertNear = (actual: number, expected: number, tolerance: number): void =>
  assert(Math.abs(actual - expected) <= tolerance, `${actual} is not near ${expected}`);

const snapshotOn = (rig: Rig, node: NodeName) => engineOf(rig, node).snapshot(rig.now);
const recordsOn = (rig: Rig, node: NodeName) => snapshotOn(rig, node).splitBrains ?? [];
const warningOn = (rig: Rig, node: NodeName): string | undefined =>
  /Split brain occurred[^;|]*/.exec(nagiosResultOf(statusDocumentOf(snapshotOn(rig, node))).line)
    ?.[0].trim();

/**
 * Partitions the cluster for 15 s. Two nodes are then both active for about 13 s, because
 * `deadtime` is 2 s.
 */
function partition(rig: Rig): Rig {
  isolateNode(rig, n1);
  rig.run(15_000);
  rig.network.heal();
  rig.run(5000);
  return rig;
}

const database = (promotedMax: number): ClusterShape => ({
  nodes: 2,
  alone: ["pg"],
  more: [`[[clone]]\nname = "db"\nof = "pg"\npromotable = true\npromoted_max = ${promotedMax}`],
});

function promoted(shape: ClusterShape): Rig {
  const rig = settled(shape);
  for (const node of rig.names) {
    rig.sendRequest(node, {
      kind: "attribute",
      node,
      name: "master-pg",
      value: "10",
      scope: "reboot",
    });
  }
  rig.run(2000);
  return rig;
}

Deno.test("after a split brain ends, the nodes keep a warning that shows the affected nodes, the start time and the duration", () => {
  const rig = settled({ nodes: 2, ...WEB });
  const cutAt = rig.now;
  partition(rig);
  assertEquals(activeOn(rig, "vip").length, 1);
  assertEquals(recordsOn(rig, n1), recordsOn(rig, n2));
  const [record] = recordsOn(rig, n1);
  assert(record !== undefined);
  assertNear(record.duration, 13_000, 1000);
  const logged = rig.names.flatMap((node) => rig.reports(node))
    .flatMap((event) => event.kind === "oneHolder" ? event.together : []);
  assertNear(record.duration, logged[0] ?? 0, 1);
  assertNear(record.began, cutAt + 2000, 2000);
  assertMatch(
    warningOn(rig, n2) ?? "",
    /web ran on n1 and n2 at the same time for 1\d.*s, from 1970-.* UTC\. .*hb acknowledge web$/,
  );
  assertMatch(
    renderMetrics(statusDocumentOf(snapshotOn(rig, n2))),
    /^hb_split_brains_unack\w+ 1$/m,
  );
});

Deno.test("a split brain warning survives the restart of all nodes, and ends only with hb acknowledge", async () => {
  const rig = partition(settled({ nodes: 2, ...WEB }));
  const text = warningOn(rig, n1);
  assert(text !== undefined);
  for (const node of rig.names) rig.crash(node);
  for (const node of rig.names) rig.start(node);
  rig.run(8000);
  await hb(rig, n1, "cleanup");
  assertEquals(rig.names.map((node) => warningOn(rig, node)), [text, text]);
  assertMatch(await hb(rig, n2, "tool crm_mon -s"), /^\[1\] CLUSTER WARN: Split brain occurred/);
  assertMatch(await hb(rig, n2, "acknowledge wbe"), /^\[1\] .*no split brain of wbe/);
  assertMatch(await hb(rig, n2, "acknowledge web"), /^\[0\] acknowledged the split brain of web/);
  assertEquals(rig.names.map((node) => warningOn(rig, node)), [undefined, undefined]);
});

Deno.test("a node that was offline during hb acknowledge does not bring the split brain warning back", async () => {
  const rig = partition(settled({ nodes: 2, ...WEB }));
  rig.crash(n2);
  rig.run(5000);
  assertMatch(await hb(rig, n1, "acknowledge"), /^\[0\] acknowledged/);
  rig.start(n2);
  rig.run(5000);
  assertEquals(rig.names.flatMap((node) => recordsOn(rig, node)), []);
});

Deno.test("the split brain warning counts repeated occurrences", () => {
  const rig = partition(partition(settled({ nodes: 2, ...WEB })));
  assertMatch(warningOn(rig, n1) ?? "", /the last of 2 times/);
});

Deno.test("if too many instances of a clone are promoted during a network partition, hb records a split brain", () => {
  const rig = partition(promoted(database(1)));
  assertMatch(warningOn(rig, n1) ?? "", /db was promoted on n1 and n2/);
  assertNear(recordsOn(rig, n1)[0]?.duration ?? 0, 13_000, 1500);
});

Deno.test("hb limits the number of split brain records if many resources are affected, and hb acknowledge clears all records", async () => {
  const alone = Array.from({ length: 30 }, (_, at) => `r${at}`);
  const rig = partition(settled({ nodes: 2, alone }));
  const units = recordsOn(rig, n2).map(({ unit }) => unit);
  assertEquals([units.length, units.includes(null)], [17, true]);
  await hb(rig, n1, "acknowledge");
  assertEquals(recordsOn(rig, n2), []);
});

Deno.test("no split brain is recorded for a move, a failover, a partition of three nodes, or a reduction of promoted_max", () => {
  const three = partition(settled({ nodes: 3, ...WEB }));
  const two = settled({ nodes: 2, ...WEB });
  two.sendRequest(n1, { kind: "move", unit: web, to: n2 });
  two.run(2000);
  two.crash(n2);
  two.run(5000);
  two.start(n2);
  const lowered = promoted(database(2));
  for (const node of lowered.names) lowered.reload(node, clusterConfig(database(1)));
  for (const rig of [three, two, lowered]) {
    rig.run(5000);
    assertEquals(recordsOn(rig, n1), []);
  }
  assertEquals(lowered.names.filter((node) => lowered.host(node).promoted.size > 0).length, 1);
});
