/** Commands that move a service whose disk cannot be unmounted. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { NOTHING_OBSERVED } from "../../../src/engine/node/mod.ts";
import { asNodeName, asResourceId, type Disk, type NodeName } from "../../../src/model/mod.ts";
import { maintain } from "../engine/node/maintenance_rig.ts";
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

for (const unit of [DISK.unit, null]) {
  const kind = unit === null ? "managed" : "unmanaged";

  Deno.test(`a command fails and restores the service if its ${kind} disk is busy`, async () => {
    for (const command of ["standby n1", "ban data n1", "move data n2"]) {
      for (const node of [n1, n2]) {
        const rig = pairWith({ unit, atStop: "busy" }, { unit });
        assertMatch(await hb(rig, node, command), FAILS_WITH_REMEDY, command);
        assertEquals(placesIn(rig), [n1], command);
        assertMatch(await hb(rig, node, command), FAILS_WITH_REMEDY, command);
        assertMatch(await hb(rig, n2, "status"), /Disk busy: .*fuser\s+-vm\s+\/srv/s);
      }
    }
  });

  Deno.test(`hb stop fails if its ${kind} disk stays busy`, async () => {
    const rig = pairWith({ unit, atStop: "busy" }, { unit });
    assertMatch(await hb(rig, n1, "stop data"), FAILS_WITH_REMEDY);
  });

  Deno.test(`a stranger on the ${kind} disk refuses a move before anything stops`, async () => {
    for (const command of ["standby n1", "ban data n1", "move data n2"]) {
      const rig = pairWith({ unit, isMounted: false }, { unit, shellPid: 77 });
      assertMatch(await hb(rig, n2, command), /^\[1\].*PID\s+77.*Nothing\s+was\s+changed/s);
      assertEquals(placesIn(rig), [n1]);
      assertMatch(await hb(rig, n2, `${command} --force`), /^\[0\]/);
      assertEquals(placesIn(rig), [n2]);
    }
  });
}

Deno.test("only a stop after which the service can return may leave its disk busy", async () => {
  const purposeOf = async (
    play: (rig: Rig) => unknown,
    threshold = 1,
    first = "sim:redis",
  ): Promise<unknown> => {
    const defaults = ['monitor = "1s"', `migration_threshold = ${threshold}`];
    const rig = Rig.settled({
      nodes: 2,
      groups: ["data: files ledger prefer n1"],
      defaults,
      resource: { files: [`agent = "ocf:${first}"`] },
    });
    await play(rig);
    rig.run(5000);
    const stops = rig.steps.flatMap(({ name, effects }) => name === n1 ? effects : [])
      .flatMap((one) => one.kind === "runAgent" ? one.operation : [])
      .filter(({ action }) => action === "stop");
    assert(stops.length > 0);
    return stops.map(({ purpose }) => purpose).join();
  };
  for (const command of ["move data n2", "standby n1", "ban data n1", "stop data"]) {
    assertEquals(await purposeOf((rig) => hb(rig, n2, command)), "planned,planned", command);
  }
  const crash = (rig: Rig) => rig.host(n1).running.delete(asResourceId("ledger"));
  const restart = (rig: Rig) => hb(rig, n2, "restart data");
  assertEquals(await purposeOf(restart), "restart,restart");
  for (const volume of ["heartbeat:LVM-activate", "heartbeat:vdo-vol", "acme:store"]) {
    assertEquals(await purposeOf(restart, 1, volume), "planned,restart", volume);
  }
  assertEquals(await purposeOf(restart, 1, "heartbeat:portblock"), "restart,restart");
  assertEquals(await purposeOf(crash, 3), "restart");
  assertEquals(await purposeOf(crash), "final,final");
  assertEquals(await purposeOf((rig) => rig.sendInput(n1, { kind: "leave" })), "final,final");
});

Deno.test("a busy disk does not undo a standby that is meant to stop the service", async () => {
  for (const first of ["standby n2", "maintenance on n2", "ban data n2"]) {
    const rig = pairWith({ atStop: "busy" });
    assertMatch(await hb(rig, n1, first), /^\[0\]/);
    assertMatch(await hb(rig, n1, "standby n1 --force"), /^\[0\]/, first);
    assertEquals(placesIn(rig), []);
  }
  for (const resource of ["data", "ledger"]) {
    const location = `[[location]]\nresource = "${resource}"\nnode = "n2"\nscore = "-INFINITY"`;
    const rig = pairWith({ atStop: "busy" }, {}, [location]);
    assertMatch(await hb(rig, n1, "standby n1 --force"), /^\[0\]/, resource);
    assertEquals(placesIn(rig), []);
  }
});

Deno.test("a busy disk does not undo a concurrent standby of all nodes", async () => {
  const rig = pairWith({ atStop: "busy" });
  await Promise.all([n2, n1].map((name) => hb(rig, name, `standby ${name} --force`)));
  assertEquals(placesIn(rig), []);
});

Deno.test("after maintenance, a service starts only when its disk has been probed", () => {
  const rig = Rig.settled({ nodes: 2, groups: ["data: files ledger prefer n1"] });
  const host = rig.host(n1);
  maintain(rig, true, null);
  host.running.clear();
  host.duration = ({ action, resource }) =>
    action === "probe" && resource.id === "files" ? 1000 : 10;
  rig.steps.length = 0;
  maintain(rig, false, null);
  const starts = rig.effects(n1, "runAgent").filter(({ operation }) =>
    operation.action === "start"
  );
  assertEquals(starts.map(({ operation }) => operation.resource.id).join(), "files,ledger");
});

Deno.test("a move waits for a slow search for the disk's users, but not for a preflight", async () => {
  for (
    const [users, status] of [[{ shellPid: 77 }, /^\[1\].*PID\s+77/s], [{}, /^\[0\]/]] as const
  ) {
    const rig = pairWith({ isMounted: false });
    rig.readiness.enable();
    rig.run(1000);
    rig.readiness.duration = 600_000;
    rig.readiness.searchDuration = 12_000;
    const facts = { ...NOTHING_OBSERVED, disks: [{ ...DISK, ...users }] };
    rig.onHost(n1, 10_000, () => rig.sendInput(n1, { kind: "hostObserved", facts }));
    assertMatch(await hb(rig, n2, "move data n2"), status);
    assertEquals(placesIn(rig), ["shellPid" in users ? n1 : n2]);
  }
});

Deno.test("a move needs --force if the disk's users are unknown", async () => {
  const rig = pairWith({ isMounted: false }, { searchProblem: "systemctl show failed" });
  assertMatch(await hb(rig, n2, "move data n2"), /^\[1\].*systemctl\s+show\s+failed/s);
  assertEquals(placesIn(rig), [n1]);
  assertMatch(await hb(rig, n2, "move data n2 --force"), /^\[0\]/);
});
