/** Tests `hb fence confirm --override-quorum` on a simulated cluster. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { activeOn, hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
const COMMAND = "fence confirm n2 n3 --override-quorum";

function alone(uptime: number, shape: Partial<ClusterShape> = {}): Rig {
  const rig = new Rig(clusterConfig({ nodes: 3, ...WEB, ...shape }));
  rig.start(n1);
  rig.run(uptime);
  return rig;
}

Deno.test("hb fence confirm --override-quorum starts the resources on a lone node, and hb status warns until a peer returns", async () => {
  for (const cluster of [[], ["wait_for_all = true"]]) {
    const rig = alone(6000, { cluster, more: ['[[fence]]\nname = "admin"\nagent = "manual"'] });
    const status = await hb(rig, n1, "status");
    assertStringIncludes(status, `run: hb ${COMMAND}`);
    assertStringIncludes(status, "1 of 3 votes");
    const explanation = await hb(rig, n1, "explain web");
    assertStringIncludes(explanation, "the partition has no quorum");
    assertNotMatch(explanation, /monitor_0|bringing n1 online/);
    assertMatch(await hb(rig, n1, COMMAND), /^\[64\].*--yes is required/);
    assertEquals(activeOn(rig, "nginx"), []);

    const output = await hb(rig, n1, `${COMMAND} --yes`);
    assertMatch(output, /^\[0\] n2, n3 are confirmed off.*web runs on n1/);
    assertMatch(output, /only if they can reach n1.*do not fence it.*may lack configuration/s);
    assertEquals(activeOn(rig, "nginx"), [n1]);
    assertMatch(await hb(rig, n1, "status --nagios"), /^\[1\].*Quorum overridden/);

    rig.start(n2);
    rig.run(3000);
    assertNotMatch(await hb(rig, n1, "status"), /overrid/);
  }
});

Deno.test("if the daemon has just started, hb fence confirm --override-quorum waits and then starts the resources", async () => {
  const output = await hb(alone(10), n1, `${COMMAND} --yes`);
  assertMatch(output, /^\[0\] hb has just started.*web runs on n1/s);
});

Deno.test("if a resource cannot start, hb fence confirm --override-quorum fails and prints that quorum is still overridden", async () => {
  const rig = alone(6000);
  await hb(rig, n1, "standby n1 --force --no-wait");
  const output = await hb(rig, n1, `${COMMAND} --yes`);
  assertMatch(output, /^\[1\].*has quorum, but web is not running.*quorum is overridden/s);
});

Deno.test("without --override-quorum, hb fence confirm marks several nodes as off but does not give the remaining node quorum", async () => {
  const rig = alone(6000);
  const output = await hb(rig, n1, "fence confirm n2 n3 --yes");
  assertMatch(output, /^\[0\] n2, n3 are confirmed off.*n1 has no quorum/);
  rig.run(10_000);
  assertEquals(activeOn(rig, "nginx"), []);
  assertMatch(await hb(rig, n1, "fence n2 --override-quorum"), /^\[64\].*applies only to/);
  assertMatch(await hb(rig, n1, "fence list n2 n3"), /^\[64\].*too many arguments/);
  assertMatch(await hb(rig, n1, "fence confirm n2 n9 --override-quorum --yes"), /no node n9/);
});
