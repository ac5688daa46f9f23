/**
 * Checks that the status of an hb cluster is rendered with the same lines as the equivalent
 * Pacemaker CIB in the crm_simulate golden files.
 */
import { assertEquals } from "@std/assert";
import {
  type CloneRow,
  formatResourceLines,
  type ResourceRow,
} from "../../../../src/views/crm_mon/mod.ts";
import { withoutColour } from "../../../../src/base/mod.ts";
import { asNodeName, asUnitName } from "../../../../src/model/mod.ts";
import type {
  ResourceStatusOnNode,
  ResourceView,
  UnitView,
} from "../../../../src/engine/node/mod.ts";
import { crmMonNodeAndUnitRowsOf } from "../../../../src/views/status/mod.ts";
import {
  localNodeView,
  peerView,
  reportOnNode,
  resourceViewOf,
  snapshotOf,
  unitViewOf,
} from "../status/documents.ts";

const LAYOUT = { depth: 2, paint: withoutColour, inactive: true, columns: null };

const node1 = asNodeName("node1");
const node2 = asNodeName("node2");

const dummy = (
  id: string,
  place: ResourceStatusOnNode,
  changes: Partial<ResourceView> = {},
): ResourceView => ({
  ...resourceViewOf(id, "ocf:pacemaker:Dummy", [place, reportOnNode(node2, "stopped")]),
  ...changes,
});

const alone = (one: ResourceView, changes: Partial<UnitView> = {}): UnitView =>
  unitViewOf([one], { name: asUnitName(one.id), isGroup: false, ...changes });

Deno.test("failed, blocked, unmanaged and disabled resources are rendered as in crm_simulate", async () => {
  const golden = new URL("../../../golden/simulation/odd_states.txt", import.meta.url);
  const [, list = ""] = /Full List of Resources:\n([\s\S]*?)\n\n/
    .exec(await Deno.readTextFile(golden)) ?? [];
  const left = { managed: false, targetRole: "stopped" } as const;
  const { units } = crmMonNodeAndUnitRowsOf(snapshotOf({
    node: node1,
    nodes: [localNodeView({ name: node1 }), peerView({ name: node2 })],
    units: [
      alone(dummy("a", reportOnNode(node1, "failed"))),
      alone(dummy("b", reportOnNode(node1, "failed")), {
        blocked: "it has failed, and on_fail is block",
      }),
      alone(dummy("c", reportOnNode(node1, "stopped"), { managed: false })),
      alone(dummy("d", reportOnNode(node1, "started"), { targetRole: "stopped" })),
      unitViewOf([dummy("g1", reportOnNode(node1, "started"), left)], {
        name: asUnitName("g"),
        ...left,
      }),
    ],
  }));
  // Drop Pacemaker's "failure ignored" lines from the expected output, because hb's status has no
  // such state.
  const expected = list.split("\n").filter((line) => !line.includes("failure ignored"));
  assertEquals(formatResourceLines(units, LAYOUT), expected);
});

const instance = (nodes: readonly string[], changes: Partial<ResourceRow> = {}): ResourceRow => ({
  kind: "resource",
  id: "db",
  agent: "ocf:heartbeat:pgsql",
  role: "unpromoted",
  active: nodes.length > 0,
  nodes,
  pending: null,
  failed: false,
  blocked: false,
  unmanaged: null,
  targetRole: null,
  ...changes,
});

const DBS: CloneRow = {
  kind: "clone",
  id: "dbs",
  of: "db",
  promotable: true,
  unique: false,
  unmanaged: null,
  disabled: false,
  limited: false,
  max: 3,
  instances: [instance(["n10"]), instance(["n9"]), instance(["n2"], { role: "promoted" })],
  without: [{ kind: "nodes", word: "Stopped", names: ["n4"], condition: "off" }],
  idle: ["db:3"],
};

const listed = (changes: Partial<CloneRow>): readonly string[] =>
  formatResourceLines([{ ...DBS, ...changes }], LAYOUT).slice(1).map((line) => line.trim());

Deno.test("a clone set lists nodes by role, and gives a failed instance its own line", () => {
  const [first, second, third] = DBS.instances as readonly ResourceRow[];
  const both = ["* Promoted: [ n2 ]", "* Unpromoted: [ n9 n10 ]"];
  assertEquals(listed({}), [...both, "* Stopped: [ db:3 ]"]);
  assertEquals(listed({ max: 4 }), [...both, "* Stopped: [ n4 ]"]);
  const failed = { ...first, failed: true, blocked: true } as ResourceRow;
  assertEquals(listed({ instances: [failed, second, third] as CloneRow["instances"] }), [
    "* db\t(ocf:heartbeat:pgsql):\t FAILED n10 (blocked)",
    "* Promoted: [ n2 ]",
    "* Unpromoted: [ n9 ]",
    "* Stopped: [ n4 ]",
  ]);
});
