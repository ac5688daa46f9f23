/** Tests that a failing health check moves a service, but never leaves it stopped on all nodes. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { ResourceAgentOperation } from "../../../../src/engine/executor/mod.ts";
import {
  asResourceId,
  asUnitName,
  type HealthCheckResult,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { initialScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { explainPlacement, simulateHbCluster } from "../../../../src/views/simulation/mod.ts";
import { statusHeadlineOf } from "../../../../src/views/status/headline.ts";
import { evaluateNodeHealthEndpoint } from "../../../../src/views/status/http/health_endpoints.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { exitOutcome } from "../../cluster/host.ts";
import { MINUTE, n1, n2, n3, ServiceRig } from "../../../unit/engine/node/service_rig.ts";

const BAD_GATEWAY: HealthCheckResult = {
  verdict: "failed",
  cause: "status",
  detail: "HTTP status 502",
};
const WARMING_UP: HealthCheckResult = {
  ...BAD_GATEWAY,
  detail: "HTTP status 503",
  isTemporary: true,
};
const FROZEN: HealthCheckResult = { verdict: "failed", cause: "timeout", detail: "no response" };
const EXPIRED: HealthCheckResult = {
  verdict: "failed",
  cause: "tls",
  detail: "certificate expired",
};
const AGENT = 'agent = "ocf:heartbeat:Dummy"';
const CHECK = 'check = { http = "http://127.0.0.1/", interval = "1s", fall = 2 }';
const TIMEOUT = 'timeouts = { start = "30s", promote = "30s" }';
const SHAPE: ClusterShape = {
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  defaults: [TIMEOUT],
  resource: { nginx: [AGENT, CHECK] },
};
const nginx = asResourceId("nginx");
const move = (from: NodeName, to: NodeName) => [
  `stop nginx ${from}`,
  `stop vip ${from}`,
  `start vip ${to}`,
  `start nginx ${to}`,
];
const cluster = (shape: Partial<ClusterShape> = {}) =>
  new ServiceRig({ ...SHAPE, ...shape }).boot();
const failOn = (rig: ServiceRig, nodes: readonly NodeName[], result = BAD_GATEWAY) => {
  rig.check = (node) => nodes.includes(node) ? result : null;
};

Deno.test("if a health check fails on the active node, hb moves the service within three check intervals", () => {
  for (const result of [BAD_GATEWAY, FROZEN]) {
    const rig = cluster({ cluster: ["auto_failback = true"] });
    failOn(rig, [n1], result);
    assertEquals(rig.during(3000), move(n1, n2));
    assertEquals(rig.during(11 * MINUTE), [], "no failback to the node that failed");
    assertMatch(rig.nagios(), /^CLUSTER WARN.*check of nginx on n1 failed.* hb cleanup nginx/);
    failOn(rig, []);
    rig.sendRequest(n1, { kind: "cleanup", resource: null, node: null });
    assertEquals(rig.during(3000), move(n2, n1));
  }
});

Deno.test("if a health check fails on the active node, hb moves the service even to a node where the check failed earlier", () => {
  const rig = cluster();
  failOn(rig, [n1]);
  rig.during(5000);
  failOn(rig, [n2]);
  assertEquals(rig.during(3000), move(n2, n1));
});

Deno.test("if a health check fails on all nodes, hb tries each node once and leaves the service running on the last node", () => {
  for (const limits of [[], ["migration_threshold = 1", 'failure_timeout = "5s"']]) {
    const rig = cluster({ nodes: 3, defaults: [TIMEOUT, ...limits] });
    failOn(rig, rig.names);
    assertEquals(rig.during(4 * MINUTE), [...move(n1, n2), ...move(n2, n3)]);
    assertEquals(rig.runsOn(n3), ["vip", "nginx"]);
    assertMatch(rig.nagios(), /CRIT: Health check failed: .* 502\. .* attempt at 00:05:0\d UTC/);
    failOn(rig, []);
    assertEquals(rig.during(10_000), []);
    assertMatch(rig.nagios(), /^CLUSTER OK/);
  }
});

Deno.test("/health and the status headline report a service that runs but fails its health check", () => {
  const rig = cluster();
  failOn(rig, rig.names);
  rig.during(10_000);
  const problems = (node: NodeName) =>
    evaluateNodeHealthEndpoint(rig.status(node)).flatMap(({ problem }) => problem ?? []);
  assertEquals([problems(n1), problems(n2)], [[], ["nginx failed on this node"]]);
  const { state, clauses } = statusHeadlineOf(rig.status());
  assertEquals([state, clauses[0]], ["critical", "web fails its health check on n2"]);
});

Deno.test("if a health check failed on the preferred node, hb explain gives that failure as the reason for not choosing it", () => {
  const rig = cluster({ cluster: ["auto_failback = true"] });
  failOn(rig, [n1]);
  rig.during(5000);
  const simulation = simulateHbCluster(
    initialScheduleInput(rig.daemons.get(n1)!.node.clusterState(rig.now)),
  );
  const place = explainPlacement(simulation, "vip")[0]?.places.find(({ node }) => node === n1);
  assertEquals(
    [place?.against, place?.takes],
    [
      ["n1 is a last resort: the last health check of nginx on n1 failed"],
      ["a better rank (fix the cause, then run: hb cleanup nginx --node n1)"],
    ],
  );
});

Deno.test("if a health check fails on all nodes but passes again during the failover, the status returns to OK", () => {
  const rig = cluster();
  failOn(rig, rig.names, WARMING_UP);
  assertEquals(rig.during(15_000), move(n1, n2));
  failOn(rig, []);
  assertEquals(rig.during(3000), []);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
});

Deno.test("if a health check repeatedly fails and recovers on all nodes, hb moves the service less and less often", () => {
  const rig = cluster();
  const movesPerMinute = [0, 1, 2, 3].map(() => {
    let moves = 0;
    for (let flap = 0; flap < 6; flap++) {
      for (const failing of [rig.names, []]) {
        failOn(rig, failing);
        moves += rig.during(5000).filter((action) => action.startsWith("start vip")).length;
      }
    }
    return moves;
  });
  assert(movesPerMinute[0]! > 2 && movesPerMinute[3]! <= 2, movesPerMinute.join());
});

Deno.test("with retry_failed, if a health check failed on all nodes, hb moves the service to a standby that has since recovered", () => {
  for (const retries of [true, false]) {
    const rig = cluster({ cluster: [`retry_failed = ${retries}`] });
    failOn(rig, rig.names);
    rig.during(MINUTE);
    failOn(rig, [n2]);
    assertEquals(rig.during(10 * MINUTE), retries ? move(n2, n1) : []);
  }
});

Deno.test("if the health check fails on the active node, hb tries a standby once more even though a start failed there earlier", () => {
  for (const isRepaired of [true, false]) {
    const rig = new ServiceRig(SHAPE);
    const isBroken = (node: NodeName, { action, resource }: ResourceAgentOperation) =>
      node === n1 && action === "start" && resource.id === nginx;
    rig.agent = (node, operation) => isBroken(node, operation) ? exitOutcome(1) : null;
    rig.boot().during(5000);
    if (isRepaired) rig.agent = () => null;
    failOn(rig, [n2]);
    assertEquals(rig.during(MINUTE), [...move(n2, n1), ...isRepaired ? [] : move(n1, n2)]);
  }
});

Deno.test("if a health check fails on all nodes, hb retries the service only rarely, and dependent resources stay available", () => {
  const rig = cluster({ groups: ["web: nginx vip prefer n1"] });
  failOn(rig, rig.names);
  rig.during(MINUTE);
  let [starts, secondsDown] = [0, 0];
  for (let second = 0; second < 30 * 60; second++) {
    starts += rig.during(1000).filter((action) => action.startsWith("start nginx")).length;
    if (rig.nodesRunning("vip").length === 0) secondsDown++;
  }
  assertEquals(starts, 4);
  assert(secondsDown <= starts, `the virtual IP was down for ${secondsDown} s`);
});

Deno.test("if a service's health check fails because a certificate has expired, its dependent resources start without delay", () => {
  const rig = cluster({ groups: ["web: nginx vip prefer n1"] });
  failOn(rig, rig.names, EXPIRED);
  rig.during(3000);
  assertEquals(rig.runsOn(n2), ["nginx", "vip"]);
});

Deno.test("if a health check fails and no other node is available, hb restarts the service only if it is frozen, and only once", () => {
  for (const result of [BAD_GATEWAY, FROZEN]) {
    const rig = cluster();
    rig.sendRequest(n1, { kind: "standby", node: n2, on: true });
    failOn(rig, [n1], result);
    const expected = result === FROZEN ? ["stop nginx n1", "start nginx n1"] : [];
    assertEquals(rig.during(2 * MINUTE), expected);
    rig.kill(n1);
    rig.start(n1);
    assertEquals(rig.during(MINUTE), [], "a daemon restart repeats nothing");
    rig.sendRequest(n1, { kind: "standby", node: n2, on: false });
    assertEquals(rig.during(3000), move(n1, n2));
  }
});

Deno.test("if the standby is known to be unable to start a service, a failed health check does not move the service there", () => {
  const rig = cluster();
  rig.readiness.breakOn(n2, "nginx");
  rig.readiness.enable();
  rig.during(1000);
  failOn(rig, [n1]);
  assertEquals(rig.during(MINUTE), []);
});

Deno.test("a slow service gets its full start timeout to become healthy, even on a node where it failed before", () => {
  for (const result of [WARMING_UP, FROZEN]) {
    const rig = cluster();
    failOn(rig, [n1], result);
    rig.during(5000);
    assertEquals(rig.sendRequest(n1, { kind: "move", unit: asUnitName("web"), to: n1 }), null);
    assertEquals(rig.during(25_000), move(n2, n1));
    failOn(rig, []);
    assertEquals(rig.during(MINUTE), []);
  }
});

Deno.test("if a service that usually starts quickly fails its health check after a start, hb moves it within seconds", () => {
  const restarted = cluster();
  failOn(restarted, [n1]);
  restarted.host(n1).running.delete(nginx);
  restarted.sendInput(n1, { kind: "processEnded", resource: nginx });
  assertEquals(restarted.during(5000), ["stop nginx n1", "start nginx n1", ...move(n1, n2)]);
  const moved = cluster();
  failOn(moved, [n2]);
  moved.sendRequest(n1, { kind: "move", unit: asUnitName("web"), to: n2 });
  assertEquals(moved.during(5000), [...move(n1, n2), ...move(n2, n1)]);
});

Deno.test("if a service was slow to become healthy on one node, hb allows it more time on the next node too", () => {
  const rig = waitingOnN1();
  assertEquals(rig.during(15_000), []);
  failOn(rig, [n2]);
  rig.during(2000);
  rig.sendRequest(n1, { kind: "move", unit: asUnitName("web"), to: n2 });
  assertEquals(rig.during(25_000), move(n1, n2));
});

function waitingOnN1(shape: Partial<ClusterShape> = {}): ServiceRig {
  const rig = new ServiceRig({ ...SHAPE, ...shape });
  failOn(rig, [n1]);
  assertEquals(rig.boot().runsOn(n1), ["vip", "nginx"]);
  return rig;
}

Deno.test("if a starting service has not yet passed its health check, a move, standby, ban or shutdown still takes effect immediately", () => {
  const ban = { name: "web", id: null, nodes: [n1], except: false, promoted: false };
  const requests: readonly (AdminOrAgentRequest | null)[] = [
    { kind: "move", unit: asUnitName("web"), to: n2 },
    { kind: "move", unit: asUnitName("web"), to: null },
    { kind: "standby", node: n1, on: true },
    { kind: "ban", ...ban },
    null,
  ];
  for (const request of requests) {
    const rig = waitingOnN1();
    if (request === null) rig.sendInput(n1, { kind: "leave" });
    else assertEquals(rig.sendRequest(n2, request), null);
    assertEquals(rig.during(1000), move(n1, n2), JSON.stringify(request));
  }
});

Deno.test("if a service exits while its start waits for the health check, hb stops waiting and moves the service", () => {
  for (const isNoticed of [true, false]) {
    const rig = waitingOnN1();
    rig.host(n1).running.delete(nginx);
    if (isNoticed) rig.sendInput(n1, { kind: "processEnded", resource: nginx });
    assertEquals(rig.during(isNoticed ? 500 : 10_000), move(n1, n2));
  }
});

Deno.test("if a health check is changed in cluster.toml, hb clears the failures that the old check caused", () => {
  const rig = cluster();
  failOn(rig, rig.names);
  rig.during(MINUTE);
  failOn(rig, []);
  const corrected = { nginx: [AGENT, CHECK.replace("1/", "1:81/")] };
  for (const name of rig.names) rig.reload(name, clusterConfig({ ...SHAPE, resource: corrected }));
  assertEquals(rig.during(5000), []);
  assertMatch(rig.nagios(), /^CLUSTER OK: [^;]* \| /);
});

Deno.test("a colocated virtual IP moves with a failing service only if the colocation has influence = true", () => {
  for (const critical of [true, false]) {
    const rig = cluster({
      groups: ["front: vip prefer n1", "web: nginx"],
      more: [
        `[[colocation]]\nresource = "web"\nwith = "front"\nscore = "INFINITY"\ninfluence = ${critical}`,
      ],
    });
    failOn(rig, [n1]);
    rig.during(3000);
    assertEquals(new Set(rig.runsOn(critical ? n2 : n1)), new Set(["vip", "nginx"]));
  }
});

Deno.test("if an unmanaged service fails its health check, the virtual IP stays on the service's node", () => {
  const colocation = '[[colocation]]\nresource = "web"\nwith = "front"\nscore = "INFINITY"';
  for (
    const shape of [{}, { groups: ["front: vip prefer n1", "web: nginx"], more: [colocation] }]
  ) {
    const rig = cluster(shape);
    assertEquals(rig.sendRequest(n1, { kind: "manage", name: "nginx", on: false }), null);
    rig.during(1000);
    failOn(rig, [n1]);
    assertEquals(rig.during(10_000), []);
    assertNotMatch(rig.nagios(), /blocked/);
  }
});

const CLONE = '[[clone]]\nname = "all"\nof = "nginx"';

Deno.test("if a clone instance fails its health check, a colocated virtual IP moves to a node with a healthy instance", () => {
  const rig = cluster({
    groups: ["front: vip prefer n1"],
    alone: ["nginx"],
    more: [CLONE, '[[colocation]]\nresource = "front"\nwith = "all"\nscore = "INFINITY"'],
  });
  failOn(rig, [n1]);
  assertEquals(rig.during(3000), ["stop vip n1", "start vip n2"]);
  assertEquals(rig.nodesRunning("nginx"), [n1, n2]);
  assertMatch(rig.nagios(), /^CLUSTER WARN: Health check failed/);
});

Deno.test("if the promoted instance fails its health check, hb promotes the peer's instance unless its promotion score is negative", () => {
  for (const score of ["5", "-1"]) {
    const rig = cluster({ groups: [], alone: ["nginx"], more: [`${CLONE}\npromotable = true`] });
    for (const [node, value] of [[n1, "10"], [n2, score]] as const) {
      rig.sendRequest(node, {
        kind: "attribute",
        node,
        name: "master-nginx",
        value,
        scope: "reboot",
      });
      assertEquals(rig.during(1000), node === n1 ? ["promote nginx n1"] : []);
    }
    failOn(rig, [n1]);
    rig.during(MINUTE);
    const promoted = rig.names.filter((name) => rig.host(name).promoted.has(nginx));
    assertEquals(promoted, score === "5" ? [n2] : [n1]);
  }
});

Deno.test("a frozen primary that is still frozen after its demotion restarts once", () => {
  const rig = cluster({ groups: [], alone: ["nginx"], more: [`${CLONE}\npromotable = true`] });
  for (const node of rig.names) {
    rig.sendRequest(node, {
      kind: "attribute",
      node,
      name: "master-nginx",
      value: "5",
      scope: "reboot",
    });
    rig.during(1000);
  }
  failOn(rig, [n1], FROZEN);
  assertEquals(rig.during(5000), ["demote nginx n1", "promote nginx n2"]);
  assertEquals(rig.during(2 * MINUTE), ["stop nginx n1", "start nginx n1"]);
});
