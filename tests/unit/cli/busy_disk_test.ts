/** A standby whose stop finds the service's unmanaged disk busy, as with a shell in its directory. */
import { assertEquals, assertMatch } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../src/engine/node/mod.ts";
import { asNodeName, asResourceId, type Disk, type NodeName } from "../../../src/model/mod.ts";
import { Rig } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
const DISK: Disk = {
  resource: asResourceId("ledger"),
  path: "/srv",
  unit: "srv.mount",
  uuid: "a",
  wwn: null,
  seemsShared: true,
  isMounted: true,
  atStop: "unmounted",
};

/** n1 reports `afterStop` as soon as the service has stopped there. */
function pairWith(afterStop: Partial<Disk>): Rig {
  const rig = Rig.settled({ nodes: 2, groups: ["data: ledger prefer n1"] });
  const report = (name: NodeName, change: Partial<Disk>) => {
    const facts = { ...NOTHING_OBSERVED, disks: [{ ...DISK, ...change }] };
    rig.sendInput(name, { kind: "hostObserved", facts });
  };
  report(n1, {});
  report(n2, { isMounted: false });
  rig.run(1000);
  const deliver = rig.deliver.bind(rig);
  rig.deliver = (...input) => {
    if (rig.runsOn(n1).length === 0) {
      rig.deliver = deliver;
      report(n1, afterStop);
    }
    deliver(...input);
  };
  return rig;
}

const placesIn = (rig: Rig) => rig.names.filter((name) => rig.runsOn(name).includes("ledger"));

Deno.test("a standby moves the service if its disk unmounts", async () => {
  const rig = pairWith({ isMounted: false });
  assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/);
  assertEquals(placesIn(rig), [n2]);
});

Deno.test("a standby fails and restores the service if its disk is busy", async () => {
  const rig = pairWith({ atStop: "held" });
  assertMatch(await hb(rig, n1, "standby n1"), /^\[1\].*hb resource add /s);
  assertEquals(placesIn(rig), [n1]);
});

Deno.test("a busy disk does not undo a standby that is meant to stop the service", async () => {
  for (const first of ["standby n2", "maintenance on n2", "ban data n2"]) {
    const rig = pairWith({ atStop: "held" });
    assertMatch(await hb(rig, n1, first), /^\[0\]/);
    assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/, first);
    assertEquals(placesIn(rig), []);
  }
});

Deno.test("a busy disk does not undo a concurrent standby of all nodes", async () => {
  const rig = pairWith({ atStop: "held" });
  await Promise.all([n2, n1].map((name) => hb(rig, name, `standby ${name}`)));
  assertEquals(placesIn(rig), []);
});
