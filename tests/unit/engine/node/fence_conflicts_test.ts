/**
 * Tests a running cluster whose fence devices are misconfigured so that they would power off the
 * wrong node.
 */
import "../../../support/pure.ts";
import { assertEquals, assertMatch } from "@std/assert";
import { nagiosResultOf } from "../../../../src/views/status/mod.ts";
import { n1, n2, statusDocumentOf } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

const device = (name: string, plug: string, more = ""): string =>
  `[[fence]]\nname = "${name}"\nagent = "fence_gce"\n` +
  `nodes = { n1 = "${plug}", n2 = "${plug}" }\n${more}`;

function afterCrashOfN2(...devices: readonly string[]): Rig {
  const more = ['[fencing]\naction = "off"', ...devices];
  const rig = Rig.settled({ nodes: 2, ...WEB, groups: ["web: vip nginx prefer n2"], more });
  rig.crash(n2);
  rig.run(20_000);
  return rig;
}

const plugsSwitched = (rig: Rig): readonly (string | undefined)[] =>
  rig.effects(n1, "runFence").filter(({ operation }) => operation.action === "off")
    .map(({ operation }) => operation.device.targets[n2]);

Deno.test("the DC skips a device that would fence the wrong node, and uses the next level", () => {
  const rig = afterCrashOfN2(device("a", "n1"), device("b", "n2", "level = 2"));
  assertEquals([plugsSwitched(rig), rig.runsOn(n1)], [["n2"], ["vip", "nginx"]]);
});

Deno.test("if the only fence device would power off the wrong node, fencing fails and no resource fails over", () => {
  const rig = afterCrashOfN2(device("a", "7"));
  assertEquals([plugsSwitched(rig), rig.runsOn(n1)], [[], []]);
  const failures = rig.reports(n1).flatMap((one) => one.kind === "fencingFailed" ? one.why : []);
  assertMatch(failures.join(), /^a: Wrong fence target: .* n2 with a.* Correct the plug/);
  const { line } = nagiosResultOf(statusDocumentOf(rig.daemons.get(n1)?.node.snapshot(rig.now)));
  assertMatch(line, /^CLUSTER CRIT: .*; Wrong fence target: hb refuses to fence n1 with a/);
});

Deno.test("allow_shared_plug lets the DC use a device whose plug is shared by two nodes", () => {
  const rig = afterCrashOfN2(device("a", "7", "allow_shared_plug = true"));
  assertEquals([plugsSwitched(rig), rig.runsOn(n1)], [["7"], ["vip", "nginx"]]);
});

Deno.test("if only some nodes have a fence device, the status warns about each node that must be fenced manually", () => {
  const more = [
    '[[fence]]\nname = "a"\nagent = "fence_gce"\nnodes = ["n1"]',
    '[[fence]]\nname = "operator"\nagent = "manual"\nlevel = 9',
  ];
  const rig = Rig.settled({ nodes: 2, ...WEB, more });
  const { line } = nagiosResultOf(statusDocumentOf(rig.daemons.get(n1)?.node.snapshot(rig.now)));
  assertMatch(line, /^CLUSTER WARN/);
  assertEquals(line.match(/Manual fencing only: a failover from \w+/g), [
    "Manual fencing only: a failover from n2",
  ]);
});

Deno.test("a witness with only a manual fence device is healthy", () => {
  const more = [
    '[[fence]]\nname = "a"\nagent = "fence_gce"\nnodes = ["n1", "n2"]',
    '[[fence]]\nname = "operator"\nagent = "manual"\nlevel = 9',
  ];
  const rig = Rig.settled({ nodes: 3, node: { n3: ["witness = true"] }, ...WEB, more });
  const { line } = nagiosResultOf(statusDocumentOf(rig.daemons.get(n1)?.node.snapshot(rig.now)));
  assertMatch(line, /^CLUSTER OK/);
});
