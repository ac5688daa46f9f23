/** A planned stop succeeds with a busy disk, but a node must not leave cleanly with it. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import { asNodeName, asResourceId, type Disk } from "../../../../src/model/mod.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];
const DISK = {
  ...{ resource: asResourceId("ledger"), path: "/srv", unit: null },
  ...{ uuid: "a", wwn: null, seemsShared: true },
};

/** n1 leaves in standby, and n2 then forgets its last report. */
function leaveWith(atStop: Disk["atStop"], stopFails: boolean) {
  const rig = Rig.settled({ nodes: 2, groups: ["data: ledger prefer n1"], needsProof: true });
  const observe = (name: typeof N1, isMounted: boolean, atStop: Disk["atStop"]) =>
    rig.sendInput(name, {
      kind: "hostObserved",
      facts: { ...NOTHING_OBSERVED, disks: [{ ...DISK, isMounted, atStop }] },
    });
  observe(N1, atStop === "busy", atStop);
  observe(N2, false, "unmounted");
  rig.sendRequest(N1, { kind: "standby", node: N1, on: true });
  rig.run(3000);
  assertEquals(rig.runsOn(N1), []);
  if (atStop === "busy") rig.host(N1).running.add(DISK.resource);
  if (stopFails) rig.host(N1).agentFaults.set("stop ledger", "fails");
  rig.sendInput(N1, { kind: "leave" });
  rig.run(5000);
  rig.kill(N2);
  rig.start(N2);
  observe(N2, false, "unmounted");
  rig.run(30_000);
  return rig.runsOn(N2);
}

Deno.test("a node that leaves with a busy disk blocks its resource until a stop frees it", () => {
  assertEquals(leaveWith("busy", true), []);
  assertEquals(leaveWith("busy", false), ["ledger"]);
  assertEquals(leaveWith("unmounted", true), ["ledger"]);
});
