/**
 * Tests that a node does not plan resource actions as DC if it cannot install the latest
 * cluster.toml.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { hashOfConfigText } from "../../../../src/config/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { configOf, n1, n2, n3, RecordRig } from "./record_rig.ts";

function commit(rig: RecordRig, text: string): void {
  const base = hashOfConfigText(configTextOf(rig.config));
  const change = { id: "test", text, base, what: "test", login: null, force: false };
  assertEquals(
    rig.sendRequest(n2, { kind: "changeConfig", ...change, withoutQuorum: false }),
    null,
  );
  rig.settle();
}

/**
 * Returns a cluster in which n1 has an outdated configuration. The resource was disabled while n1
 * was offline. That revision fails the validation on n1.
 */
function withOutdatedN1(nodes: number): RecordRig {
  const rig = RecordRig.of({ nodes });
  rig.shutDown(n1);
  rig.host(n1).rejectsConfig = true;
  const disabled = configOf({
    nodes,
    resource: { postgres: ['agent = "ocf:heartbeat:Dummy"', 'target_role = "stopped"'] },
  });
  commit(rig, configTextOf(disabled));
  assertEquals(rig.active, []);
  return rig;
}

const starts = (rig: RecordRig, name: NodeName): number =>
  rig.effects(name, "runAgent").filter(({ operation }) => operation.action === "start").length;

Deno.test("a node with an outdated cluster.toml loses the DC election", () => {
  const rig = withOutdatedN1(3);
  rig.startAll(n1);
  rig.steps.length = 0;
  rig.crash(n2);
  rig.settle();
  assertEquals([rig.snapshot(n1).coordinator, starts(rig, n1)], [n3, 0]);
  assertEquals(rig.reports(n1).some((one) => one.kind === "coordinator" && one.node === n1), false);
});

Deno.test("a node that cannot install the latest cluster.toml neither becomes DC nor starts resources", () => {
  const rig = withOutdatedN1(3);
  rig.steps.length = 0;
  rig.powerCycle(n1, n2, n3);
  // n2 and n3 both have the latest configuration, so either may be elected DC.
  assertEquals([[n2, n3].includes(rig.snapshot(n1).coordinator!), starts(rig, n1)], [true, 0]);
});

Deno.test("if a node failed to install a cluster.toml change that only adds a comment, it still takes over when its peer crashes", () => {
  const rig = RecordRig.of({ nodes: 2 });
  rig.shutDown(n1);
  rig.host(n1).isConfigReadOnly = true;
  commit(rig, `# A comment\n${configTextOf(rig.config)}`);
  rig.startAll(n1);
  assertEquals(rig.snapshot(n1).revisions?.installs[0]?.state, "failed");
  rig.crash(n2);
  rig.settle();
  assertEquals(rig.active, [n1]);
});

Deno.test("if a node cannot install the latest cluster.toml, it starts no resources when its peer crashes, and its status shows the reason", () => {
  const rig = withOutdatedN1(2);
  rig.startAll(n1);
  rig.crash(n2);
  rig.settle();
  assertEquals(rig.active, []);
  assertStringIncludes(rig.snapshot(n1).units[0]?.blocked ?? "", "cannot install");
  rig.host(n1).rejectsConfig = false;
  rig.settle();
  const { units: [db] } = rig.snapshot(n1);
  assertEquals([db?.blocked, db?.resources[0]?.targetRole], [null, "stopped"]);
});

const WITNESS = { nodes: 3, node: { n1: ["witness = true"] }, groups: ["db: postgres prefer n2"] };
const WITH_MAIL = configOf({ ...WITNESS, groups: [...WITNESS.groups, "mail: postfix prefer n2"] });

Deno.test("a resource starts and fails over although the file of the witness, which was DC, lacks it", () => {
  const rig = RecordRig.of(WITNESS);
  assertEquals(rig.snapshot(n2).coordinator, n1);
  for (const name of [n2, n3]) rig.reload(name, WITH_MAIL);
  rig.settle();
  assertEquals(rig.activeNodesOf("postfix"), [n2]);
  rig.crash(n2);
  rig.settle();
  assertEquals([rig.active, rig.activeNodesOf("postfix")], [[n3], [n3]]);
  rig.powerCycle(n1, n3);
  assertEquals([rig.active, rig.activeNodesOf("postfix")], [[n3], [n3]]);
});

Deno.test("a witness remains DC during a change that reaches all nodes", () => {
  const rig = RecordRig.of(WITNESS);
  commit(rig, configTextOf(WITH_MAIL));
  assertEquals([rig.snapshot(n2).coordinator, rig.activeNodesOf("postfix")], [n1, [n2]]);
});
