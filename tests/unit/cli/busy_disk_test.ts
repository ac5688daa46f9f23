/** Commands that move a service whose disk cannot be unmounted. */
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
function pairWith(afterStop: Partial<Disk>, before: Partial<Disk> = {}, more: string[] = []): Rig {
  const rig = Rig.settled({ nodes: 2, groups: ["data: ledger prefer n1"], more });
  const report = (name: NodeName, change: Partial<Disk>) => {
    const facts = { ...NOTHING_OBSERVED, disks: [{ ...DISK, ...change }] };
    rig.sendInput(name, { kind: "hostObserved", facts });
  };
  report(n1, before);
  report(n2, { unit: "unit" in before ? before.unit : DISK.unit, isMounted: false });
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

const FAILS_WITH_REMEDY = /^\[1\].*fuser\s+-vm\s+\/srv.*hb\s+cleanup\s+ledger/s;

const placesIn = (rig: Rig) => rig.names.filter((name) => rig.runsOn(name).includes("ledger"));

Deno.test("a standby moves the service if its disk unmounts", async () => {
  const rig = pairWith({ isMounted: false });
  assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/);
  assertEquals(placesIn(rig), [n2]);
});

Deno.test("a standby fails and restores the service if its disk is busy", async () => {
  const rig = pairWith({ atStop: "busy" });
  assertMatch(await hb(rig, n1, "standby n1"), FAILS_WITH_REMEDY);
  assertEquals(placesIn(rig), [n1]);
  assertMatch(await hb(rig, n1, "standby n1"), FAILS_WITH_REMEDY);
  assertMatch(await hb(rig, n2, "status"), /fuser\s+-vm\s+\/srv/);
});

Deno.test("a ban fails if a busy disk keeps the service from its successor", async () => {
  for (const node of [n1, n2]) {
    assertMatch(await hb(pairWith({ atStop: "busy" }), node, "ban data n1"), FAILS_WITH_REMEDY);
  }
});

Deno.test("a shell in the disk refuses a move before anything stops", async () => {
  for (const unit of [DISK.unit, null]) {
    for (const command of ["standby n1", "ban data n1", "move data n2"]) {
      const rig = pairWith({ unit, isMounted: false }, { unit, shellPid: 77 });
      assertMatch(await hb(rig, n2, command), /^\[1\].*PID\s+77.*Nothing\s+was\s+changed/s);
      assertEquals(placesIn(rig), [n1]);
      assertMatch(await hb(rig, n2, `${command} --force`), /^\[0\]/);
      assertEquals(placesIn(rig), [n2]);
    }
  }
});

Deno.test("a busy disk does not undo a standby that is meant to stop the service", async () => {
  for (const first of ["standby n2", "maintenance on n2", "ban data n2"]) {
    const rig = pairWith({ atStop: "busy" }, { shellPid: 77 });
    assertMatch(await hb(rig, n1, first), /^\[0\]/);
    assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/, first);
    assertEquals(placesIn(rig), []);
  }
  for (const resource of ["data", "ledger"]) {
    const location = `[[location]]\nresource = "${resource}"\nnode = "n2"\nscore = "-INFINITY"`;
    const rig = pairWith({ atStop: "busy" }, {}, [location]);
    assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/, resource);
    assertEquals(placesIn(rig), []);
  }
});

Deno.test("a busy disk does not undo a concurrent standby of all nodes", async () => {
  const rig = pairWith({ atStop: "busy" });
  await Promise.all([n2, n1].map((name) => hb(rig, name, `standby ${name}`)));
  assertEquals(placesIn(rig), []);
});
