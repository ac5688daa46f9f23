/** Tests that the watchdog of a virtual machine proves no stop, because it pauses with the host. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  asFenceDeviceName,
  asNodeName,
  asResourceId,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { assessFailoverReadiness } from "../../../../src/engine/failover/assess.ts";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import { warnOfSplitBrainProtectionFaults } from "../../../../src/views/status/warnings/safeguards.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { isolateNode } from "../../cli/simulated_cluster.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];
const SBD = '[[fence]]\nname = "pill"\nagent = "fence_sbd"\nparams = { devices = "/dev/a" }';
const WATCHDOG = '[watchdog]\ntimeout = "1s"';
const POWER = '[[fence]]\nname = "power"\nagent = "fence_virsh"';
const DOG = '[[fence]]\nname = "dog"\nagent = "watchdog"';
const FALLBACK = [WATCHDOG, `${POWER}\nlevel = 1`, `${DOG}\nlevel = 2`];
const LEDGER = { groups: ["data: ledger prefer n1"] };

const PROOFS: Readonly<Record<string, ClusterShape & { readonly more: readonly string[] }>> = {
  "SBD": { nodes: 2, more: [SBD] },
  "a watchdog and quorum": { nodes: 3, more: [WATCHDOG] },
  "watchdog fencing": { nodes: 3, more: [WATCHDOG, DOG] },
};

/** Returns a cluster whose nodes report a working sbd and an armed watchdog. */
function settled(shape: ClusterShape, isVirtual = true): Rig {
  const rig = Rig.settled({ ...LEDGER, ...shape, needsProof: true });
  for (const slot of rig.names) {
    const device = asFenceDeviceName("pill");
    const reports = [{ device, disks: ["/dev/a"], slot, problem: null, isVirtual }];
    const state = { armed: true, timeout: 1000, problem: null, isVirtual };
    rig.sendInput(
      slot,
      rig.config.watchdog ? { kind: "watchdog", state } : { kind: "sbd", reports },
    );
  }
  rig.run(500);
  return rig;
}

const elsewhere = (rig: Rig): readonly string[] =>
  rig.names.slice(1).flatMap((name: NodeName) => rig.runsOn(name));

function predictionOf(rig: Rig) {
  const steps = assessFailoverReadiness(rig.daemons.get(N2)!.node.failoverInput(rig.now));
  let step = steps.next();
  while (!step.done) step = steps.next();
  return step.value.units;
}

function takenOver(rig: Rig): readonly string[] {
  rig.crash(N1);
  rig.run(12_000);
  return elsewhere(rig);
}

for (const [proof, shape] of Object.entries(PROOFS)) {
  const withMore = (...more: string[]): Rig =>
    settled({ ...shape, more: [...shape.more, ...more] });

  Deno.test(`with ${proof}, a resource that must run once waits for an administrator only in a virtual machine`, () => {
    assertEquals(takenOver(settled(shape, false)), ["ledger"]);
    const rig = settled(shape);
    assertEquals(takenOver(rig), []);
    assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
    rig.run(2000);
    assertEquals(elsewhere(rig), ["ledger"]);
  });

  Deno.test(`with ${proof}, a web server leaves a virtual machine, and the status predicts that`, () => {
    const groups = [...LEDGER.groups, "web: nginx prefer n1"];
    const rig = settled({ ...shape, groups, resource: { nginx: ['agent = "lsb:nginx"'] } });
    const [data, web] = predictionOf(rig);
    assertEquals([data?.state, web?.state === "impossible"], ["impossible", false]);
    assertMatch(data?.obstacles[0]?.remedy ?? "", /allow_vm_watchdog/);
    assertEquals(takenOver(rig), ["nginx"]);
  });

  Deno.test(`with ${proof}, a virtual machine fails over if the file accepts the risk`, () => {
    assertEquals(takenOver(withMore("[fencing]\nallow_vm_watchdog = true")), ["ledger"]);
  });

  Deno.test(`with ${proof}, a virtual machine fails over if its resources may overlap`, () => {
    const resource = { ledger: ['agent = "ocf:heartbeat:Dummy"', "overlap = true"] };
    assertEquals(takenOver(settled({ ...shape, resource })), ["ledger"]);
  });
}

for (const level of [1, 2]) {
  Deno.test(`a virtual machine with SBD fails over through a power device on level ${level}`, () => {
    const rig = settled({ nodes: 2, more: [SBD, `${POWER}\nlevel = ${level}`] });
    assertEquals(takenOver(rig), ["ledger"]);
    const called = rig.effects(N2, "runFence").map(({ operation }) => operation)
      .filter(({ action }) => action === "off" || action === "reboot");
    assertEquals(
      called.map(({ device }) => device.name).includes(asFenceDeviceName("power")),
      true,
    );
  });
}

Deno.test("the status shows that SBD cannot fence a virtual machine, with the remedy", () => {
  const rig = settled({ nodes: 2, more: [SBD] });
  const [first] = warnOfSplitBrainProtectionFaults(rig.daemons.get(N2)!.node.snapshot(rig.now));
  assertMatch(first?.text ?? "", /^SBD not ready: pill cannot fence n1: .*allow_vm_watchdog true$/);
});

Deno.test("a node that has stopped its resources before its watchdog fired is not called fenced", () => {
  const rig = settled({ nodes: 3, more: [WATCHDOG] }, false);
  isolateNode(rig, N1);
  rig.run(12_000);
  assertEquals(elsewhere(rig), ["ledger"]);
  rig.network.heal();
  rig.run(5000);
  assertEquals(rig.reports(N2).filter(({ kind }) => kind === "stillThere"), []);
});

const DISK = {
  ...{ resource: asResourceId("ledger"), path: "/srv", unit: "srv.mount" },
  ...{ uuid: "a", wwn: null, seemsShared: true },
  atStop: "unmounted",
} as const;

function withDiskOn(mounters: readonly NodeName[], more: readonly string[]): Rig {
  const rig = settled({ nodes: 3, more }, false);
  for (const name of rig.names) {
    const disks = [{ ...DISK, isMounted: mounters.includes(name) }];
    rig.sendInput(name, { kind: "hostObserved", facts: { ...NOTHING_OBSERVED, disks } });
  }
  rig.run(2000);
  return rig;
}

for (const proof of ["a watchdog and quorum", "watchdog fencing"]) {
  const { more } = PROOFS[proof]!;

  Deno.test(`${proof} ends no unmanaged mount, because a busy one causes no reset`, () => {
    for (const [lost, other] of [[N1, N2], [N2, N1]] as const) {
      const rig = withDiskOn([lost], more);
      isolateNode(rig, lost);
      rig.run(12_000);
      assertEquals(rig.daemons.get(other)!.node.disksOf(lost, rig.now)[0]?.isMounted, true, lost);
      assertEquals(elsewhere(rig), []);
    }
  });

  Deno.test(`with ${proof}, a lost standby that has not mounted the disk prevents no move`, () => {
    const rig = withDiskOn([], more);
    rig.crash(asNodeName("n3"));
    rig.run(12_000);
    assertEquals(rig.sendRequest(N1, { kind: "standby", node: N1, on: true }), null);
    rig.run(3000);
    assertEquals(rig.runsOn(N2), ["ledger"]);
  });

  Deno.test(`with ${proof}, the status predicts that an unmanaged mount needs a confirmation`, () => {
    const rig = withDiskOn([N1], more);
    const [data] = predictionOf(rig);
    assertEquals(data?.state, "impossible");
    assertMatch(JSON.stringify(data?.obstacles), /hb resource add /);
    assertEquals(takenOver(rig), []);
    assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
    rig.run(2000);
    assertEquals(elsewhere(rig), ["ledger"]);
  });
}

Deno.test("an unmanaged mount fails over after a power fencing or a reset for lost quorum", () => {
  for (const more of [[`${WATCHDOG}\nrequire_quorum = true`, DOG], [POWER], FALLBACK]) {
    const rig = withDiskOn([N1], [...more, '[fencing]\naction = "off"']);
    if (more !== FALLBACK) assertEquals(predictionOf(rig)[0]?.obstacles, [], more.join());
    assertEquals(takenOver(rig), ["ledger"], more.join());
    // Only the node that has fenced n1 knows how.
    for (const name of rig.names.slice(1)) {
      assertEquals(rig.daemons.get(name)!.node.disksOf(N1, rig.now)[0]?.isMounted, false, name);
    }
  }
});

Deno.test("a fallback from a failed power device to the watchdog ends no unmanaged mount", () => {
  for (const [lost, other] of [[N1, N2], [N2, N1]] as const) {
    const rig = withDiskOn([lost], FALLBACK);
    rig.external.devices.behaviours.set(asFenceDeviceName("power"), "fails");
    isolateNode(rig, lost);
    rig.run(12_000);
    assert(rig.names.some((name) => rig.reports(name).some(({ kind }) => kind === "fenced")));
    assertEquals(rig.daemons.get(other)!.node.disksOf(lost, rig.now)[0]?.isMounted, true, lost);
    assertEquals(elsewhere(rig), []);
    assertEquals(rig.sendRequest(other, { kind: "fenceConfirm", node: lost }), null);
    rig.run(2000);
    assertEquals(rig.runsOn(other), ["ledger"]);
  }
});

Deno.test("the status names the remedy before a fallback to the watchdog needs a confirmation", () => {
  const [data] = predictionOf(withDiskOn([N1], FALLBACK));
  assertEquals(data?.state, "impossible");
  assertMatch(JSON.stringify(data?.obstacles), /hb resource add /);
});
