/** A failover that waits for an administrator is not OK, until the administrator accepts that. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { guaranteesOf } from "../../../../src/config/mod.ts";
import { withoutColour } from "../../../../src/base/mod.ts";
import { renderSplitBrainProtectionSection } from "../../../../src/views/status/text/screen_safeguards.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { WEB } from "../../engine/node/rig.ts";
import { n1, n2, ServiceRig } from "../../engine/node/service_rig.ts";

const device = (agent: string, level: number): string =>
  `[[fence]]\nname = "${agent}"\nagent = "${agent}"\nlevel = ${level}`;

const pairWith = (...more: readonly string[]): ServiceRig =>
  new ServiceRig({ nodes: 2, ...WEB, more }).boot();

Deno.test("manual fencing is a warning, and the warning's command ends it on every node", async () => {
  const rig = pairWith(device("manual", 9));
  const line = rig.nagios();
  assertMatch(line, /^CLUSTER WARN: Manual fencing only: a failover from n1 or n2 waits [^;]* \|/);
  assertMatch(await hb(rig, n1, /run: hb (.*) \|/.exec(line)?.[1] ?? ""), /^\[0\]/);
  for (const node of [n1, n2]) assertMatch(rig.nagios(node), /^CLUSTER OK/);
});

Deno.test("a manual device is a warning only if no level precedes it", () => {
  assertMatch(pairWith(device("fence_gce", 1), device("manual", 2)).nagios(), /^CLUSTER OK/);
  assertMatch(pairWith(device("manual", 1), device("fence_gce", 2)).nagios(), /Manual fencing/);
});

Deno.test("even accepted manual fencing guarantees no failover", () => {
  const rig = pairWith("[fencing]\nallow_manual = true", device("manual", 9));
  const promises = guaranteesOf(rig.config);
  assertEquals(promises.filter(({ atMostOne, atLeastOne }) => !atMostOne || atLeastOne), []);
  const document = { ...rig.status(), promises };
  const { lines } = renderSplitBrainProtectionSection({ document, paint: withoutColour });
  assertMatch(lines.join("\n"), /Failover after a crash: not automatic/);
});

Deno.test("moves, standbys and drills work with manual fencing", async () => {
  const rig = pairWith(device("manual", 9));
  const drill = await hb(rig, n1, "drill --yes");
  assertMatch(drill, /^\[0\].*Drill passed.*Warning: Manual fencing only/s);
  for (const command of ["move web n2", "standby n2", "online n2"]) {
    assertNotMatch(await hb(rig, n1, command), /^\[[^0]/, command);
  }
});
