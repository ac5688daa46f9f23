/**
 * Tests the ban that DRBD's fence-peer handler places on an outdated replica. The ban must last
 * until the replica is up to date.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { promotedNodesOf } from "../../../../src/views/status/queries.ts";
import { engineOf, hb, isolateNode } from "../../cli/simulated_cluster.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [PRIMARY, SECONDARY] = nodes(2) as [NodeName, NodeName];
const FENCING = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "4s"';

const shapeOf = (clone: string, more: readonly string[] = [], volume = "r0"): ClusterShape => ({
  nodes: 3,
  alone: ["drbd"],
  resource: { drbd: ['agent = "ocf:linbit:drbd"', `params = { drbd_resource = "${volume}" }`] },
  more: [`[[clone]]\nname = "${clone}"\nof = "drbd"\npromotable = true`, ...more],
});

const idOf = (clone: string): string => `drbd-fence-by-handler-r0-${clone}`;
const query = (rig: Rig, node: NodeName): Promise<string> =>
  hb(rig, node, "tool cibadmin -Ql -o constraints");
const banCounts = (rig: Rig): readonly number[] =>
  rig.names.map((node) => engineOf(rig, node).snapshot(rig.now).bans?.length ?? 0);

/**
 * Imitates DRBD's crm-fence-peer.sh, which bans promotion on all nodes except `node`. Like that
 * script, the primary skips this if its CIB already has the constraint.
 */
async function fencePeer(rig: Rig, node = PRIMARY, clone = "disk"): Promise<string> {
  if (node === PRIMARY && (await query(rig, node)).includes(idOf(clone))) return "[0] ";
  const xml = `<rsc_location rsc="${clone}" id="${idOf(clone)}">` +
    '<rule role="Master" score="-INFINITY">' +
    `<expression attribute="#uname" operation="ne" value="${node}"/></rule></rsc_location>`;
  return await hb(rig, node, `tool cibadmin -C -X ${xml.replaceAll(" ", "\t")}`);
}

const unfencePeer = (rig: Rig, clone = "disk"): Promise<string> =>
  hb(rig, SECONDARY, `tool cibadmin -D -t 8 -X <rsc_location\tid="${idOf(clone)}"/>`);

/**
 * Gives the DRBD secondary a promotion score, and returns whether hb then promotes it. The real
 * DRBD agent also sets that score when the data is outdated.
 */
function promotesSecondary(rig: Rig): boolean {
  const score = { name: "master-drbd", value: "1000", scope: "reboot" } as const;
  assertEquals(rig.sendRequest(SECONDARY, { kind: "attribute", node: SECONDARY, ...score }), null);
  rig.run(20_000);
  const snapshot = engineOf(rig, SECONDARY).snapshot(rig.now);
  return snapshot.units.some((unit) => promotedNodesOf(unit, snapshot).includes(SECONDARY));
}

function load(rig: Rig, shape: ClusterShape): void {
  for (const node of rig.names) rig.reload(node, clusterConfig(shape));
  rig.run(1500);
}

Deno.test("a DRBD secondary that was banned while offline is not promoted if it boots alone", async () => {
  for (const more of [[FENCING], [FENCING, ARBITER]]) {
    for (const waits of [false, true]) {
      const cluster = [`wait_for_all = ${waits}`];
      const rig = Rig.settled({ ...shapeOf("disk", more), nodes: 2, cluster });
      rig.run(8000);
      rig.restorePower = () => {};
      rig.crash(SECONDARY);
      assertMatch(await fencePeer(rig), waits ? /^\[0\] $/ : /^\[0\] ($|Warning: n2 is offline)/);
      assert(!rig.daemons.has(SECONDARY));
      rig.crash(PRIMARY);
      rig.start(SECONDARY);
      rig.run(1000);
      assertEquals(promotesSecondary(rig), false, [...cluster, ...more].join("\n"));
      if (!waits) continue;
      rig.start(PRIMARY);
      assertEquals([promotesSecondary(rig), banCounts(rig)], [false, [1, 1]]);
    }
  }
});

Deno.test("the ban on an outdated DRBD secondary still prevents its promotion after the clone is renamed", async () => {
  const rig = Rig.settled(shapeOf("disk"));
  assertEquals(await fencePeer(rig), "[0] ");
  load(rig, shapeOf("store"));
  assertEquals(promotesSecondary(rig), false);
  load(rig, shapeOf("other", [], "r1"));
  assertStringIncludes(await query(rig, SECONDARY), 'rsc="disk"');
  load(rig, shapeOf("data"));
  assertEquals(promotesSecondary(rig), false);
  assertMatch(await fencePeer(rig, SECONDARY, "data"), /^\[108\]/);
  assertEquals(await unfencePeer(rig, "data"), "[0] ");
  assertEquals([promotesSecondary(rig), banCounts(rig)], [true, [0, 0, 0]]);
});

Deno.test("if an isolated node removes a DRBD ban, the removal does not cancel a newer ban after the partition ends", async () => {
  // Removing the ban takes two replicated updates. `lost` selects the update that is lost: the test
  // isolates the secondary just before it sends that update.
  for (const lost of [1, 2]) {
    const rig = Rig.settled(shapeOf("disk"));
    assertEquals(await fencePeer(rig), "[0] ");
    const engine = engineOf(rig, SECONDARY);
    const step = engine.step.bind(engine);
    const versions = new Set<string>();
    engine.step = (input, now) => {
      versions.add(JSON.stringify(engine.clusterState(now).bans));
      const effects = step(input, now);
      const version = JSON.stringify(engine.clusterState(now).bans);
      if (!versions.has(version) && versions.size === lost) isolateNode(rig, SECONDARY);
      return effects;
    };
    // The secondary removes the old ban, and then a new ban is created. Set the secondary's clock
    // far ahead, so that the removal has the later timestamp. The new ban must still apply.
    const sendInput = rig.sendInput.bind(rig);
    rig.sendInput = (node, input) =>
      sendInput(
        node,
        node === SECONDARY && input.kind === "request" ? { ...input, wall: 2e12 } : input,
      );
    assertMatch(await unfencePeer(rig), /^\[124\]/);
    engine.step = step;
    assertEquals(await fencePeer(rig), "[0] ");
    rig.network.heal();
    assertEquals([promotesSecondary(rig), banCounts(rig)], [false, [1, 1, 1]], `change ${lost}`);
    assertStringIncludes(await query(rig, SECONDARY), idOf("disk"));
    assertEquals([await unfencePeer(rig), promotesSecondary(rig)], ["[0] ", true]);
  }
});

Deno.test("while the DRBD primary is unreachable, only hb clear can remove the secondary's ban, not DRBD's unfence handler", async () => {
  const rig = Rig.settled(shapeOf("disk"));
  assertEquals(await fencePeer(rig), "[0] ");
  isolateNode(rig, PRIMARY);
  assertMatch(await unfencePeer(rig), /^\[124\].*n1 has not acknowledged.*hb clear/);
  assertEquals(promotesSecondary(rig), false);
  assertMatch(await hb(rig, SECONDARY, `clear disk --id ${idOf("disk")}`), /^\[0\]/);
  assertEquals(promotesSecondary(rig), true);
});
