/** Tests `crm_mon -s` against a simulated cluster. */
import { assertEquals, assertMatch } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { Rig, WEB } from "../../engine/node/rig.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

async function checkAfter(rig: Rig, ...commands: readonly string[]): Promise<string> {
  for (const command of commands) assertMatch(await hb(rig, n1, command), /^\[0\]/);
  rig.run(5000);
  return await hb(rig, n1, "tool crm_mon -s");
}

Deno.test("crm_mon -s prints Pacemaker's OK line while a standby leaves a successor", async () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const line = "[0] CLUSTER OK: 2 nodes online, 1 standby node, 2 resource instances configured";
  assertEquals(await checkAfter(rig, "standby n2"), line);
  assertEquals(await checkAfter(rig, "stop web"), line);
});

Deno.test("crm_mon -s warns of an offline node like Pacemaker, unless the service is down", async () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.crash(n2);
  assertEquals(await checkAfter(rig), "[1] CLUSTER WARN: offline node: n2");
  assertMatch(
    await checkAfter(rig, "standby n1 --force"),
    /^\[2\] CLUSTER CRIT: .*web.*; offline node: n2 \| nodes_up=1;.* units_held=0;/,
  );
});

Deno.test("crm_mon -s warns of a fault that Pacemaker does not check, until it is fixed", async () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.reload(n1, { ...rig.config, autoFailback: !rig.config.autoFailback });
  assertMatch(await checkAfter(rig), /^\[1\] CLUSTER WARN: .*Configuration/);
  rig.reload(n1, rig.config);
  assertMatch(await checkAfter(rig), /^\[0\] CLUSTER OK/);
});
