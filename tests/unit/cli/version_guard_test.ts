/** Changes of the configuration while a node has an older hb. */
import { assertMatch, assertNotMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { PROTOCOL_LEVELS } from "../../../src/engine/wire/levels.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { configTextOf } from "../../sim/cluster/config_distribution.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { markKeyAsNew } from "../../support/new_key.ts";
import { Rig } from "../engine/node/rig.ts";
import { hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

/** Returns a cluster whose n2 has this version. */
function pairWith(version: string | null): Rig {
  const resource = { app: ['agent = "ocf:heartbeat:Dummy"'] };
  const rig = new Rig(clusterConfig({ nodes: 2, groups: ["web: vip app prefer n1"], resource }));
  rig.host(n1).release = { ...PROTOCOL_LEVELS, version: "0.11.0" };
  rig.host(n2).release = { ...PROTOCOL_LEVELS, version };
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  return rig;
}

function afterCrashOf(version: string | null): Rig {
  const rig = pairWith(version);
  rig.crashPermanently(n2);
  rig.run(5000);
  return rig;
}

const SET = "set fencing.allow_vm_watchdog true";
const REFUSED =
  /^\[1\].*n2 is offline and last ran hb 0\.10\.0\. It needs hb 0\.11\.0 for .*--force/s;

Deno.test("every command refuses a key that an offline node does not know, unless it is forced", async () => {
  using _ = markKeyAsNew();
  for (const line of [SET, `${SET} --dry-run`, "apply /new.toml"]) {
    const rig = afterCrashOf("0.10.0");
    const text = configTextOf(rig.config).replace(/allow_vm_watchdog = false\n/, "")
      .replace("[fencing]\n", "$&allow_vm_watchdog = true\n");
    const run = (words: string): Promise<string> =>
      hb(rig, n1, words, { readFile: () => Promise.resolve(ok(text)) });
    assertMatch(await run(line), REFUSED, line);
    const forced = await run(`${line} --force`);
    assertMatch(forced, /^\[0\].*Warning: n2 is offline and last ran hb 0\.10\.0/s);
    assertNotMatch(forced, /no effect/);
  }
});

Deno.test("a restarted daemon remembers the version of an offline node", async () => {
  using _ = markKeyAsNew();
  const rig = afterCrashOf("0.10.0");
  rig.kill(n1);
  rig.start(n1);
  rig.run(5000);
  assertMatch(await hb(rig, n1, SET), REFUSED);
});

Deno.test("a change needs no --force if the offline node knows the keys that it adds", async () => {
  using _ = markKeyAsNew();
  const ACCEPTED = /^\[0\](?!.*It needs hb)/s;
  assertMatch(await hb(afterCrashOf("0.11.0"), n1, SET), ACCEPTED);
  const rig = afterCrashOf("0.10.0");
  assertMatch(await hb(rig, n1, "set cluster.retry_failed false"), ACCEPTED);
  await hb(rig, n1, `${SET} --force`);
  assertMatch(await hb(rig, n1, "set resource.app.monitor 7s"), ACCEPTED);
});

Deno.test("a new key causes a warning if the version of an offline node is unknown", async () => {
  using _ = markKeyAsNew();
  const output = await hb(afterCrashOf(null), n1, SET);
  assertMatch(output, /^\[0\].*Warning: n2 .* version is unknown/s);
});

Deno.test("a rejection recommends an upgrade only if an online node lacks a key", async () => {
  using _ = markKeyAsNew();
  const rejectionBy = (version: string): Promise<string> => {
    const rig = pairWith(version);
    rig.host(n2).rejectsConfig = true;
    return hb(rig, n1, SET);
  };
  assertMatch(await rejectionBy("0.10.0"), /^\[1\].*upgrade n2 first: .*hb 0\.11\.0 for allow_vm/s);
  assertMatch(await rejectionBy("0.11.0"), /^\[1\](?!.*upgrade)/s);
});
