/** A command is acknowledged when a quorum has saved it. */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { instantAfter } from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { FENCING, FULL, n1, n2, n3, RecordRig } from "./record_rig.ts";

const BAN: AdminOrAgentRequest = {
  kind: "ban",
  name: "db",
  id: null,
  nodes: [n2],
  except: false,
  promoted: false,
};
const MAINTENANCE: AdminOrAgentRequest = { kind: "maintenance", node: null, on: true };
const UNMANAGE: AdminOrAgentRequest = { kind: "manage", name: "db", on: false };
const DISABLE: AdminOrAgentRequest = { kind: "target", name: "db", role: "stopped" };
const WITNESS = { nodes: 3, node: { n3: ["witness = true"] } };

for (const request of [BAN, MAINTENANCE, UNMANAGE, DISABLE]) {
  Deno.test(`a "${request.kind}" command fails until a quorum of nodes can save the setting to disk`, () => {
    const rig = RecordRig.of(WITNESS);
    rig.shutDown(n2);
    rig.host(n3).disk.writeError = FULL;
    for (let attempt = 0; attempt < 2; attempt++) {
      const start = rig.now;
      assertStringIncludes(rig.command(n1, request).problem ?? "", `has not saved it`);
      assertEquals(rig.now - start < 1000, true, "a known failure needs no timeout");
    }
    assertStringIncludes(rig.command(n1, request).problem ?? "", `n3: ${FULL}`);
    rig.host(n3).disk.writeError = null;
    assertEquals(rig.command(n1, request).problem ?? "", "");
  });
}

Deno.test("a command succeeds if one of three nodes has a full disk, even if it is run on that node", () => {
  const rig = RecordRig.of({ nodes: 3 });
  rig.host(n1).disk.writeError = FULL;
  const { problem, warning } = rig.command(n1, BAN);
  assertEquals([problem, warning], [null, undefined]);
});

Deno.test("a ban survives a power loss on all nodes, even if the node that accepted the ban never returns", () => {
  const rig = RecordRig.of({ ...WITNESS, more: FENCING });
  rig.shutDown(n2);
  assertEquals(rig.command(n1, BAN).problem, null);
  rig.crashPermanently(n1);
  // Of the surviving nodes, only the witness (n3) has saved the ban. Drop n3's reports for now, so
  // that n2 does not learn of the ban.
  rig.loses = (from, _to, message) => from === n3 && message?.kind === "report";
  rig.powerCycle(n2, n3);
  assertEquals(rig.active, []);
  rig.loses = () => false;
  rig.settle();
  assertEquals([rig.active, rig.fenced], [[], [n1]]);
});

Deno.test("a service can be moved off a node whose disk is full", () => {
  for (const nodes of [2, 3]) {
    const rig = RecordRig.of({ nodes, more: FENCING });
    rig.host(n1).disk.writeError = FULL;
    const { problem, warning } = rig.command(n2, { kind: "standby", node: n1, on: true });
    rig.run(1000);
    assertEquals([problem, rig.active], [null, [n2]]);
    assertEquals(warning?.includes(`n1: ${FULL}`) ?? false, nodes === 2);
  }
});

Deno.test("if a full disk prevents a quorum from saving the runtime setting, hb standby of the local node succeeds with a warning", () => {
  const rig = RecordRig.of({ nodes: 2 });
  rig.host(n1).disk.writeError = FULL;
  const { problem, warning } = rig.command(n1, { kind: "standby", node: n1, on: true });
  rig.run(1000);
  assertEquals([problem, warning?.includes(`n1: ${FULL}`), rig.active], [null, true, [n2]]);
});

Deno.test("if maintenance mode was not saved on any peer, a node that becomes isolated still stops its resources", () => {
  const rig = RecordRig.of({ nodes: 3 });
  for (const name of [n2, n3]) rig.host(name).disk.writeError = FULL;
  rig.command(n1, MAINTENANCE);
  const doubles = rig.splitBrainsDuring(() => {
    for (const name of [n2, n3]) rig.partition(n1, name);
    rig.powerCycle(n2, n3);
  });
  assertEquals([doubles, rig.active], [[], [n2]]);
});

Deno.test("if quorum needs a node whose disk is slow, a command returns only after that node has saved the setting", () => {
  const rig = RecordRig.of({ nodes: 2 });
  const until = rig.host(n2).disk.busyUntil = instantAfter(rig.now, 3000);
  assertEquals([rig.command(n1, MAINTENANCE).problem, rig.now >= until], [null, true]);
});

Deno.test("if one of two nodes is offline, a command that changes a runtime setting warns that the offline node lacks the change", () => {
  const warningOf = (request: AdminOrAgentRequest, shape = {}) => {
    const rig = RecordRig.of({ nodes: 2, ...shape });
    rig.shutDown(n2);
    const { problem, warning = "" } = rig.command(n1, request);
    assertEquals(problem, null);
    return warning;
  };
  for (const request of [MAINTENANCE, UNMANAGE]) {
    assertStringIncludes(warningOf(request), "split brain");
  }
  assertStringIncludes(warningOf(BAN), "n2 is offline and does not have this change");
  const fenced = { cluster: ["wait_for_all = false"], more: FENCING };
  assertStringIncludes(warningOf(MAINTENANCE, fenced), "it ignores the change");
  assertEquals(warningOf(MAINTENANCE, { cluster: ["wait_for_all = true"] }), "");
  assertEquals(warningOf(MAINTENANCE, WITNESS), "");
});
