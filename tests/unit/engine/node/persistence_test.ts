/** Tests how a node saves its state if the disk is temporarily full. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { Rig, WEB } from "./rig.ts";

const n2 = asNodeName("n2");

function withFailedWrite() {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  rig.host(n2).disk.writeError = "No space left on device";
  assertEquals(rig.sendRequest(n2, { kind: "standby", node: n2, on: true }), null);
  rig.run(3000);
  return rig;
}

const saveEvents = (rig: Rig) =>
  rig.reports(n2).map(({ kind }) => kind).filter((kind) => /^state(Not)?Saved$/.test(kind));

Deno.test("a failed write of the saved state is retried even if the state does not change again", () => {
  const rig = withFailedWrite();
  const { disk, runtime } = rig.host(n2);
  assert(disk.saved!.settings !== runtime.saved!.settings);
  disk.writeError = null;
  rig.run(6000);
  assertEquals(disk.saved, runtime.saved);
  assertEquals(saveEvents(rig), ["stateNotSaved", "stateSaved"]);
  const writes = rig.effects(n2, "persist").length;
  rig.run(60_000);
  assertEquals(rig.effects(n2, "persist").length, writes);
});

Deno.test("while the disk is full, the daemon retries saving its state every five seconds and logs the failure only once", () => {
  const rig = withFailedWrite();
  const before = rig.effects(n2, "persist").length;
  rig.run(60_000);
  const writes = rig.effects(n2, "persist").length - before;
  assert(writes >= 10 && writes <= 12, `${writes} writes`);
  assertEquals(saveEvents(rig), ["stateNotSaved"]);
});

Deno.test("if a node's disk is full, its peer shows a warning until that disk has free space again", () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  const n1 = asNodeName("n1");
  const warnings = () => rig.daemons.get(n1)!.node.snapshot(rig.now).warnings;
  rig.host(n2).disk.writeError = "No space left on device";
  assertEquals(rig.sendRequest(n1, { kind: "standby", node: n1, on: true }), null);
  rig.run(3000);
  assertEquals(warnings(), [
    "Cannot save the state on n2: No space left on device",
  ]);
  rig.host(n2).disk.writeError = null;
  rig.run(6000);
  assertEquals(warnings(), []);
});
