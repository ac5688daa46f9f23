/** A command stops waiting as soon as its outcome is known, instead of running into its timeout. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import type { ClusterShape } from "../../support/cluster_config.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { ServiceRig } from "../engine/node/service_rig.ts";
import { activeOn, hb } from "./simulated_cluster.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

/** Runs the command on n2, which is not the DC. It must return within two seconds. */
async function promptly(rig: Rig, line: string): Promise<string> {
  const start = rig.now;
  const output = await hb(rig, n2, line);
  assert(rig.now - start < 2000, `hb ${line} took ${rig.now - start} ms: ${output}`);
  return output;
}

const ON_N1 = ['agent = "ocf:heartbeat:Dummy"', 'prefer = ["n1"]'];
const ORDERED: ClusterShape = {
  nodes: 2,
  alone: ["web", "job"],
  resource: { web: ON_N1, job: ON_N1 },
  more: ['[[order]]\nfirst = "web"\nthen = "job"'],
};

Deno.test("hb standby reports a failed stop immediately", async () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.host(n1).agentFaults.set("stop nginx", "fails");
  const output = await promptly(rig, "standby n1");
  assertMatch(output, /^\[1\] Cannot set n1 to standby: .*nginx could not be stopped on n1/);
  assertMatch(output, /The request remains in effect/);
});

Deno.test("if a dependent resource fails to stop, hb stop, restart, move, takeover and ban fail without waiting for their timeout", async () => {
  for (const line of ["stop web", "restart web", "move web n2", "takeover web", "ban web"]) {
    const rig = Rig.settled(ORDERED);
    rig.host(n1).agentFaults.set("stop job", "fails");
    assertMatch(await promptly(rig, line), /^\[1\] Cannot .*job could not be stopped on n1/s, line);
  }
});

Deno.test("hb start and hb restart report a start that fails on every node", async () => {
  for (const [before, line] of [["stop web", "start web"], ["status", "restart web"]] as const) {
    const rig = Rig.settled({ nodes: 2, ...WEB });
    await hb(rig, n2, before);
    for (const name of rig.names) rig.host(name).agentFaults.set("start nginx", "fails");
    assertMatch(await promptly(rig, line), /^\[1\] Cannot \w+ web: .*nginx.*next attempt at/, line);
  }
});

Deno.test("if no other instance of a clone can be promoted, hb move fails without waiting for its timeout", async () => {
  const more = ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'];
  const rig = Rig.settled({ nodes: 2, alone: ["db"], more });
  rig.sendRequest(n1, {
    kind: "attribute",
    node: n1,
    name: "master-db",
    value: "10",
    scope: "reboot",
  });
  rig.run(500);
  const output = await promptly(rig, "move dbs");
  assertMatch(output, /^\[1\] Cannot move dbs: it is promoted on n1.*hb explain dbs/s);
  assert(!output.includes("remains in effect"), output);
});

Deno.test("if a dependent resource is slow to stop, hb move keeps waiting and then succeeds", async () => {
  const rig = Rig.settled(ORDERED);
  rig.host(n1).duration = ({ action }) => action === "stop" ? 4000 : 10;
  assertMatch(await hb(rig, n2, "move web n2"), /^\[0\] web now runs on n2 after 8(\.\d)? s/);
  assertEquals(activeOn(rig, "web"), [n2]);
});

Deno.test("hb standby waits for the new promotion even if the agent sets the promotion score only in a later monitor", async () => {
  const more = ['[[clone]]\nname = "dbs"\nof = "db"\npromotable = true'];
  const rig = Rig.settled({
    nodes: 2,
    alone: ["db"],
    defaults: ['monitor = "5s"'],
    more,
    resource: { db: ['agent = "ocf:pacemaker:Stateful"'] },
  });
  const score = { kind: "attribute", name: "master-db", value: "10", scope: "reboot" } as const;
  rig.sendRequest(n1, { ...score, node: n1 });
  rig.run(500);
  const due = rig.now + 4000;
  const pause = (length: number): Promise<void> => {
    rig.run(length);
    if (rig.now >= due) rig.sendRequest(n2, { ...score, node: n2 });
    return Promise.resolve();
  };
  assertMatch(await hb(rig, n2, "standby n1", { pause }), /^\[0\].*dbs is now promoted on n2/);
});

Deno.test("hb start, move, restart and standby report it if the service fails its health check afterwards", async () => {
  const check = 'check = { http = "http://127.0.0.1/", interval = "1s" }';
  const nginx = ['agent = "ocf:heartbeat:Dummy"', check];
  const rig = new ServiceRig({
    nodes: 2,
    ...WEB,
    defaults: ['timeouts = { start = "2s" }'],
    resource: { nginx },
  }).boot();
  rig.check = () => ({ verdict: "failed", cause: "status", detail: "HTTP status 502" });
  rig.run(10_000);
  const failing = "the health check of nginx fails on n\\d .*HTTP status 502";
  const expect = async (line: string, pattern: string): Promise<void> =>
    assertMatch(await hb(rig, n2, line), new RegExp(`^${pattern}.*${failing}`, "s"), line);
  await expect("start web", "\\[1\\] web runs on .* already, but ");
  await expect("move web", "\\[1\\] web now runs on");
  await expect("restart web", "\\[1\\] web has restarted");
  await hb(rig, n2, "stop web");
  await expect("start web", "\\[1\\] web runs on");
  await expect(`standby ${activeOn(rig, "nginx")[0]}`, "\\[0\\] n\\d is in standby");
});

Deno.test("hb stop does not claim that a resource runs on a node that has not probed it yet", async () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.cutPower(n1, "the test");
  rig.run(5000);
  rig.host(n1).agentFaults.set("probe nginx", "hangs");
  rig.restorePower(n1);
  assert(rig.until(() => rig.daemons.has(n1), 120_000) !== null);
  rig.run(1000);
  assertMatch(await hb(rig, n2, "stop nginx --timeout 2s"), /^\[1\].*state on n1 is unknown/);
});
