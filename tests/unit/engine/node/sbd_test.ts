/**
 * Tests that an SBD poison pill counts as fencing only if the target node had reported a working
 * sbd daemon.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { asFenceDeviceName, asNodeName, type SbdDaemonReport } from "../../../../src/model/mod.ts";
import { warnOfSplitBrainProtectionFaults } from "../../../../src/views/status/warnings/safeguards.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const SBD = [
  '[fencing]\naction = "off"',
  '[[fence]]\nname = "pill"\nagent = "fence_sbd"\nparams = { devices = "/dev/a" }',
];
const READY = { device: asFenceDeviceName("pill"), disks: ["/dev/a"], slot: "n1", problem: null };
const STOPPED = { ...READY, problem: "sbd is not running" };

function pairAfter(
  states: readonly (readonly SbdDaemonReport[])[],
  more: readonly string[] = [],
): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, more: [...SBD, ...more] });
  rig.sendInput(N2, { kind: "sbd", reports: [{ ...READY, slot: "n2" }] });
  for (const reports of states) {
    rig.sendInput(N1, { kind: "sbd", reports });
    rig.run(500);
  }
  return rig;
}

function takenOver(rig: Rig): readonly string[] {
  rig.crash(N1);
  rig.run(10_000);
  return rig.runsOn(N2);
}

const warnings = (rig: Rig): string =>
  warnOfSplitBrainProtectionFaults(rig.daemons.get(N2)!.node.snapshot(rig.now)).map(({ text }) =>
    text
  ).join(
    "\n",
  );

Deno.test("if sbd stops and then recovers, hb logs each state change once and failover works again", () => {
  const rig = pairAfter([[STOPPED], [STOPPED], [READY]]);
  assertEquals(rig.reports(N1).filter(({ kind }) => kind === "sbd").length, 2);
  assertEquals(warnings(rig), "");
  assertEquals(takenOver(rig), ["vip", "nginx"]);
});

const UNTRUSTED: Record<string, readonly SbdDaemonReport[]> = {
  "has stopped": [STOPPED],
  "is not reported": [],
  "watches another disk": [{ ...READY, disks: ["/dev/b"] }],
  "reads another slot": [{ ...READY, slot: "other" }],
};
for (const [name, reports] of Object.entries(UNTRUSTED)) {
  Deno.test(`if the lost node's sbd ${name}, its peer takes over only after an administrator confirms the fencing`, () => {
    const rig = pairAfter([[READY], reports]);
    const before = warnings(rig);
    assertEquals(takenOver(rig), []);
    assertStringIncludes(before, "SBD not ready: pill cannot fence n1");
    assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
    rig.run(1000);
    assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
  });
}

Deno.test("if sbd has stopped on the node to be fenced, hb uses the next fencing level", () => {
  const power = '[[fence]]\nname = "power"\nagent = "fence_ipmilan"\nlevel = 2';
  assertEquals(takenOver(pairAfter([[STOPPED]], [power])), ["vip", "nginx"]);
});

Deno.test("SBD fencing allows no takeover from a node that has never reported a working sbd daemon", () => {
  const cluster = ["wait_for_all = false"];
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB, cluster, more: SBD }));
  rig.start(N2);
  rig.run(60_000);
  assertEquals(rig.runsOn(N2), []);
  assertStringIncludes(warnings(rig), "has not reported the state of its sbd");
});
