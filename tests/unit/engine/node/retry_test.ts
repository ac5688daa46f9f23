/**
 * Tests that resources recover automatically once the cause of a failure is gone. Failures are
 * cleared by:
 * - retries with back-off;
 * - a change to the resource's definition;
 * - a check of the start prerequisites that passes again.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { RawAgentRunResult } from "../../../../src/engine/executor/mod.ts";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../../sim/cluster/host.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const AGENT = 'agent = "ocf:heartbeat:Dummy"';
const WEB: ClusterShape = {
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  resource: { vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'] },
};
const LONE: ClusterShape = { nodes: 2, groups: ["web: nginx prefer n1"] };
const MISSING: RawAgentRunResult = { kind: "notSpawned", why: "the agent does not exist" };

function failOn(
  rig: ServiceRig,
  nodes: readonly NodeName[],
  action = "start",
  outcome = exitOutcome(1),
) {
  rig.agent = (node, operation) =>
    nodes.includes(node) && operation.resource.id === "nginx" && operation.action === action
      ? outcome
      : null;
  return rig;
}

const failing = (shape: ClusterShape) => failOn(new ServiceRig(shape), [n1, n2]).boot();
const starts = (actions: readonly string[]) => actions.filter((one) => /^start nginx/.test(one));

Deno.test("if a resource has failed to start on every node, it starts on the first node that is repaired", () => {
  for (const [repaired, broken] of [[n1, n2], [n2, n1]] as const) {
    const rig = failing(WEB);
    rig.during(10 * MINUTE);
    assertMatch(rig.nagios(), /CRIT: .*cannot run on n1: .*next attempt at 00:1[01]:\d\d UTC/);
    failOn(rig, [broken]).during(MINUTE + 1000);
    assertEquals(rig.runsOn(repaired), ["vip", "nginx"]);
    assertEquals(rig.during(10 * MINUTE), []);
  }
});

Deno.test("the delay between retries of a failed start doubles from 2 s to one minute", () => {
  const rig = failOn(new ServiceRig({ ...LONE, nodes: 1 }), [n1]);
  rig.start(n1);
  const seconds = [];
  for (let second = 0; second < 200; second++) {
    if (starts(rig.during(1000)).length > 0) seconds.push(second);
  }
  assertEquals(seconds, [0, 2, 6, 14, 30, 62, 122, 182]);
});

Deno.test("if a start failed on one node, hb retries there only when no other node can run the resource", () => {
  const rig = failOn(new ServiceRig({ ...WEB, cluster: ["auto_failback = true"] }), [n1]).boot();
  assertEquals(failOn(rig, []).during(10 * MINUTE), []);
  rig.crash(n2);
  rig.during(5000);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("if a group must move to retry a member's failed start, hb waits several minutes before the retry", () => {
  const rig = failing({ nodes: 2, groups: ["web: db nginx prefer n1"] });
  assertEquals(new Set(rig.during(4 * MINUTE)), new Set(["start nginx n2", "stop nginx n2"]));
  failOn(rig, [n2]).during(2 * MINUTE);
  assertEquals(rig.runsOn(n1), ["db", "nginx"]);
});

Deno.test("hb does not retry a failed start if retry_failed = false, if on_fail = stop, or if the resource is banned", () => {
  const onFail = [AGENT, '[[resource.operation]]\nname = "start"\non_fail = "stop"'];
  const banned = failing(LONE);
  const scope = { nodes: [n1, n2], except: false, promoted: false };
  assertEquals(banned.sendRequest(n1, { kind: "ban", name: "web", id: "both", ...scope }), null);
  banned.during(500);
  for (
    const rig of [
      failing({ ...LONE, cluster: ["retry_failed = false"] }),
      failing({ ...LONE, resource: { nginx: onFail } }),
      banned,
    ]
  ) {
    assertEquals(failOn(rig, []).during(6 * MINUTE), []);
    assert(!rig.nagios().includes("next attempt"), rig.nagios());
  }
});

Deno.test("a resource whose stop failed stays blocked, even after failure_timeout expires or its definition changes", () => {
  const shape = { ...LONE, defaults: ['failure_timeout = "5s"'] };
  const rig = failOn(new ServiceRig(shape).boot(), [n1], "stop", MISSING);
  rig.sendRequest(n1, { kind: "standby", node: n1, on: true });
  rig.during(1000);
  const changed = { ...shape, resource: { nginx: [AGENT, 'params = { fake = "1" }'] } };
  for (const name of rig.names) rig.reload(name, clusterConfig(changed));
  assertEquals(rig.during(2 * MINUTE), []);
  assertMatch(rig.nagios(), /Stop failed: nginx .*the agent does not exist/);
});

Deno.test("if a resource's parameters change, hb clears its failures, even if the daemons were stopped during the change", () => {
  const shape = { ...LONE, cluster: ["retry_failed = false"] };
  for (const restarts of [false, true]) {
    const rig = failOn(failing(shape), []);
    const load = (lines: readonly string[]) => {
      const config = clusterConfig({ ...shape, resource: { nginx: [AGENT, ...lines] } });
      for (const name of rig.names) {
        if (restarts) {
          rig.kill(name);
          rig.host(name).file = config;
          rig.start(name);
        } else rig.reload(name, config);
      }
      return rig.during(5000);
    };
    assertEquals(load(['monitor = "3s"']), []);
    assertEquals(starts(load(['params = { fake = "1" }'])).length, 1);
  }
});

Deno.test("after a failed probe, hb retries the probe instead of starting the resource, until the agent works", () => {
  const rig = failOn(new ServiceRig(LONE), [n1, n2], "probe", exitOutcome(5)).boot();
  assertEquals(rig.during(5 * MINUTE), []);
  assertMatch(rig.nagios(), /probe returned "not installed", next attempt at/);
  assertEquals(failOn(rig, [n1], "probe", exitOutcome(5)).during(MINUTE + 1000), [
    "start nginx n2",
  ]);
});

Deno.test("if a start failed because a prerequisite was missing, hb clears the failure as soon as the prerequisite is met", () => {
  const rig = new ServiceRig(LONE).boot();
  rig.readiness.enable();
  rig.during(1000);
  const repair = rig.readiness.breakOn(n1, "nginx");
  failOn(rig, [n1]).host(n1).running.clear();
  rig.during(15_000);
  assertMatch(rig.nagios(), /n1 would fail to start nginx: syntax error/);
  repair();
  failOn(rig, []).readiness.enable();
  rig.during(1000);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
});

Deno.test("if a probe failed on the standby, hb clears the failure once the standby meets the resource's start prerequisites", () => {
  const shape = { ...LONE, cluster: ["retry_failed = false"] };
  const rig = failOn(new ServiceRig(shape), [n2], "probe", MISSING).boot();
  const repair = rig.readiness.breakOn(n2, "nginx");
  rig.readiness.enable();
  rig.during(1000);
  repair();
  failOn(rig, []).readiness.enable();
  rig.during(1000);
  rig.crash(n1);
  assertEquals(rig.during(5000), ["start nginx n2"]);
});

Deno.test("a service that failed to start while the network cable was out starts as soon as the carrier returns", () => {
  const rig = failing(WEB);
  const setCarrier = (node: NodeName, value: string | null) =>
    rig.sendRequest(node, { kind: "attribute", node, name: "cable-vip", value, scope: "reboot" });
  for (const node of [n1, n2]) setCarrier(node, "out");
  // Wait until the next automatic retry is half a minute away. A start in the next second can then
  // only be caused by the network carrier returning.
  rig.during(1.5 * MINUTE);
  failOn(rig, []);
  for (const node of [n1, n2]) setCarrier(node, null);
  assertEquals(starts(rig.during(1000)).length, 1);
  assertMatch(rig.nagios(), /OK/);
});

Deno.test("a returning carrier clears the failed health check of a stopped service, and moves nothing", () => {
  const nginx = [AGENT, 'check = { http = "http://127.0.0.1/" }'];
  const rig = new ServiceRig({ ...WEB, resource: { ...WEB.resource, nginx } }).boot();
  const setCarrier = (value: string | null) =>
    rig.sendRequest(n1, { kind: "attribute", node: n1, name: "cable-vip", value, scope: "reboot" });
  const hasFailure = () =>
    rig.daemons.get(n1)!.node.clusterState(rig.now).nodes[0]!.resources![asResourceId("nginx")]!
      .lastFailure !== null;
  rig.check = (node) => node === n1 ? { verdict: "failed", cause: "refused", detail: "" } : null;
  rig.until(() => rig.runsOn(n2).includes("nginx"), MINUTE);
  assertEquals([rig.nodesRunning("nginx"), hasFailure()], [[n2], true]);
  setCarrier("out");
  rig.during(1000);
  assert(hasFailure());
  setCarrier(null);
  assertEquals([rig.during(1000), hasFailure()], [[], false]);
});
