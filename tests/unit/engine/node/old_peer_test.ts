/** A peer of the last release, and one that is too old (`model/old_peers.ts`). */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ok, refuse } from "../../../../src/base/mod.ts";
import { NO_SUCH_FILE_MESSAGE } from "../../../../src/host/mod.ts";
import { asNodeName } from "../../../../src/model/mod.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { Rig } from "./rig.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
const TOO_OLD = /n2 runs (hb 0\.9\.0|an old hb)\. Upgrade it to 0\.10\.0 first/;

/** n2 has this version and is active when n1 boots, so it still writes level 1. */
function bootBeside(version: string | null): Rig {
  const resource = { app: ['agent = "ocf:heartbeat:Dummy"', 'compare = ["/srv"]'] };
  const rig = new Rig(clusterConfig({ nodes: 2, groups: ["web: vip app"], resource }));
  const featureSet = version === "0.10.0" ? 4 : 3;
  rig.host(n2).release = { version, lowest: 1, highest: 3, featureSet };
  rig.start(n2);
  rig.run(20_000);
  rig.start(n1);
  rig.run(10_000);
  return rig;
}

const holdersIn = (rig: Rig) => rig.names.filter((name) => rig.runsOn(name).includes("vip"));
const REFUSED = ["set cluster.retry_failed false", "ban web n1", "restart app", "deploy app"];

for (const version of ["0.10.0", "0.9.0", null]) {
  Deno.test(`a peer of version ${version} is a full member`, async () => {
    const rig = bootBeside(version);
    assertEquals(holdersIn(rig), [n2]);
    for (const [line, holder] of [["move web n1", n1], ["standby n1", n2]] as const) {
      assertMatch(await hb(rig, n1, line), /^\[0\]/, line);
      assertEquals(holdersIn(rig), [holder]);
    }
  });
}

for (const version of ["0.9.0", null]) {
  Deno.test(`beside a peer of version ${version}, hb names the upgrade and refuses changes`, async () => {
    const rig = bootBeside(version);
    assertMatch(await hb(rig, n1, "status --nagios"), /^\[2\]/);
    const readFile = (path: string) =>
      Promise.resolve(
        path.endsWith(".toml") ? ok(configTextOf(rig.config)) : refuse(NO_SUCH_FILE_MESSAGE),
      );
    assertMatch(await hb(rig, n1, "status"), TOO_OLD);
    for (const line of [...REFUSED, "check --node n1"]) {
      const output = await hb(rig, n1, line, { readFile });
      assertMatch(output, TOO_OLD, line);
      assertNotMatch(output, /^\[0\]/, line);
    }
    rig.crashPermanently(n2);
    rig.run(10_000);
    assertMatch(await hb(rig, n1, REFUSED[0]!), /^\[0\]/);
  });
}

Deno.test("beside a peer of the last release, hb refuses nothing", async () => {
  const rig = bootBeside("0.10.0");
  for (const line of REFUSED.slice(0, 3)) assertMatch(await hb(rig, n1, line), /^\[0\]/, line);
  assertNotMatch(await hb(rig, n1, "status"), /Incompatible/);
});
