/** Tests the successor of a hung daemon. To its peers, a hung daemon looks like a killed one. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const TIMEOUT = 10_000;
const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
const ADDRESS = { web: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'] };

/** Returns a cluster whose resource has run on n1 until the daemons of `hung` hung for `TIMEOUT`. */
function afterHang(shape: ClusterShape, hung: "all" | "n1"): LossyRig {
  const rig = LossyRig.started(clusterConfig({ groups: ["site: web prefer n1"], ...shape }), 4000);
  assertEquals(rig.activeNodesOf("web"), [n1]);
  for (const name of hung === "all" ? rig.names : [n1]) rig.kill(name);
  rig.run(TIMEOUT);
  rig.steps.length = 0;
  return rig;
}

const stopsOn = (rig: LossyRig, name: NodeName): number =>
  rig.effects(name, "runAgent").filter(({ operation }) => operation.action === "stop").length;

const FENCE = ['[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"'];
const SHAPES: readonly ClusterShape[] = [
  { nodes: 2 },
  { nodes: 3, resource: ADDRESS },
  { nodes: 3, more: FENCE },
];

for (const shape of SHAPES) {
  Deno.test(`if all ${shape.nodes} daemons hang${shape.more ? " with fencing" : ""}, their successors adopt the service, in any order`, () => {
    for (const delay of [0, 300, 4000]) {
      for (const isActiveFirst of [true, false]) {
        const rig = afterHang(shape, "all");
        for (const name of isActiveFirst ? rig.names : rig.names.toReversed()) {
          rig.replaceHung(name, TIMEOUT);
          rig.run(delay / (shape.nodes - 1));
        }
        rig.run(3 * TIMEOUT);
        assertEquals([stopsOn(rig, n1), rig.activeNodesOf("web")], [0, [n1]], `${delay} ms`);
      }
    }
  });
}

Deno.test("daemons that keep hanging in turn, and never meet, leave the service running", () => {
  const rig = afterHang({ nodes: 2 }, "all");
  for (const name of [n1, n2, n1, n2, n1, n2]) {
    rig.replaceHung(name, TIMEOUT);
    rig.run(2000);
    rig.kill(name);
    rig.run(TIMEOUT / 2);
  }
  assertEquals([stopsOn(rig, n1), rig.activeNodesOf("web")], [0, [n1]]);
});

Deno.test("a node of a pair keeps the service through a long initdead, if its peer stays hung", () => {
  const config = clusterConfig({ nodes: 2, groups: ["site: web prefer n1"] });
  const rig = LossyRig.started({ ...config, initdead: 6 * TIMEOUT }, 4000);
  for (const name of rig.names) rig.kill(name);
  rig.run(TIMEOUT);
  rig.steps.length = 0;
  rig.replaceHung(n1, TIMEOUT);
  rig.run(9 * TIMEOUT);
  assertEquals([stopsOn(rig, n1), rig.activeNodesOf("web")], [0, [n1]]);
});

for (const nodes of [2, 3]) {
  Deno.test(`one of ${nodes} nodes gives up what a peer took during its hang, and the peer's copy keeps running`, () => {
    const settings = [
      {},
      { defaults: ['multiple_active = "stop_start"'] },
      { cluster: ['no_quorum = "ignore"'] },
    ];
    for (const setting of settings) {
      const rig = afterHang({ nodes, ...setting }, "n1");
      assertEquals(rig.activeNodesOf("web"), [n1, n2]);
      rig.replaceHung(n1, TIMEOUT);
      rig.run(5000);
      assertEquals(
        [stopsOn(rig, n2), rig.activeNodesOf("web")],
        [0, [n2]],
        JSON.stringify(setting),
      );
      assertEquals(rig.reports(n1).filter(({ kind }) => kind === "releasing").length, 1);
    }
  });
}

Deno.test("a successor that is cut off from the majority stops data at once, and an address after the wait", () => {
  for (const [resource, wait] of [[{}, 0], [ADDRESS, 1.5 * TIMEOUT]] as const) {
    const rig = afterHang({ nodes: 3, resource }, "n1");
    for (const peer of ["n2", "n3"]) rig.partition(n1, peer);
    rig.replaceHung(n1, TIMEOUT);
    rig.run(wait);
    assertEquals(rig.activeNodesOf("web"), [n1, n2]);
    rig.run(500);
    assertEquals(rig.activeNodesOf("web"), [n2]);
  }
});

Deno.test('with no_quorum = "freeze", a peer without quorum has taken nothing over', () => {
  const shape = { nodes: 4, groups: ["site: web prefer n1"], cluster: ['no_quorum = "freeze"'] };
  const rig = LossyRig.started(clusterConfig(shape), 4000);
  for (const name of [...rig.names.slice(2), n1]) rig.kill(name);
  rig.run(TIMEOUT);
  rig.replaceHung(n1, TIMEOUT);
  rig.run(3 * TIMEOUT);
  assertEquals([stopsOn(rig, n1), rig.activeNodesOf("web")], [0, [n1]]);
});

Deno.test("a successor that reaches no ping node stops its resources without waiting", () => {
  const more = ['[[ping]]\naddress = "10.0.0.1"'];
  const rig = afterHang({ nodes: 2, more }, "n1");
  rig.partition(n1, "n2");
  rig.external.unreachablePings.add("10.0.0.1<n1");
  rig.replaceHung(n1, TIMEOUT);
  rig.run(TIMEOUT / 2);
  assertEquals(stopsOn(rig, n1), 1);
});
