/** Tests that a failed health check moves or restarts a service only if that can help. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  asResourceId,
  asUnitName,
  type HealthCheckResult,
  instantAfter,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import { FailoverTracker } from "../../../../src/engine/failover/mod.ts";
import {
  failoverReadinessMetricSamples,
  isReadyToTakeOver,
} from "../../../../src/views/status/warnings/failover.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { MINUTE, n1, n2, n3, ServiceRig } from "./service_rig.ts";

const ERROR: HealthCheckResult = { verdict: "failed", cause: "status", detail: "HTTP status 502" };
const SILENT: HealthCheckResult = { verdict: "failed", cause: "timeout", detail: "no response" };
const SLOW: HealthCheckResult = { ...SILENT, sign: "slow" };
const REFUSED: HealthCheckResult = { verdict: "failed", cause: "refused", detail: "refused" };
const CLOSED: HealthCheckResult = { ...REFUSED, hasProcess: true };
const ADDRESS_MOVE = ["stop vip n1", "start vip n2"];
const FULL_MOVE = ["stop nginx n1", ...ADDRESS_MOVE, "start nginx n2"];

const resource = (more = "") => ({
  nginx: [
    'agent = "ocf:heartbeat:Dummy"',
    `check = { http = "http://127.0.0.1/", interval = "500ms", timeout = "750ms"${more} }`,
  ],
});
const single = (more = ""): ServiceRig =>
  new ServiceRig({ nodes: 2, groups: ["web: vip nginx prefer n1"], resource: resource(more) })
    .boot();
const stateless = (nodes = 2): ServiceRig =>
  new ServiceRig({
    nodes,
    groups: ["web: vip nginx prefer n1"],
    resource: { nginx: [...resource().nginx, "stateless = true"] },
  });

/** Fails the check on `nodes` for `millis`, and returns hb's actions. */
function fail(
  rig: ServiceRig,
  nodes: readonly NodeName[],
  millis: number,
  result: HealthCheckResult = ERROR,
): readonly string[] {
  rig.check = (node) => nodes.includes(node) ? result : null;
  return rig.during(millis);
}

Deno.test("a fault of all instances causes no action, even if the active node fails first and recovers last", () => {
  for (const [result, millis] of [[ERROR, 2000], [SLOW, 25_000], [ERROR, 4 * MINUTE]] as const) {
    const rig = stateless().boot();
    assertEquals(fail(rig, [n1], 480, result), []);
    assertEquals(fail(rig, rig.names, millis, result), []);
    assertMatch(rig.nagios(), /^CLUSTER CRIT/);
    assertEquals(fail(rig, [n1], 3000, result), []);
    assertEquals(fail(rig, [], 10_000), []);
    assertMatch(rig.nagios(), /^CLUSTER OK/);
  }
});

Deno.test("a fault of the active instance moves only the address, after two attempts", () => {
  for (const result of [ERROR, SLOW]) {
    const rig = stateless().boot();
    assertEquals(fail(rig, [n1], 1200, result), ADDRESS_MOVE);
    assertEquals(rig.during(MINUTE), []);
  }
});

Deno.test("a burst of errors moves nothing, even if four requests in a row fail", () => {
  for (const [inRow, actions] of [[2, []], [4, []], [5, ADDRESS_MOVE]] as const) {
    const rig = stateless().boot();
    let requests = 0;
    rig.check = (node) => node === n1 && requests++ < inRow ? ERROR : null;
    assertEquals(rig.during(MINUTE), actions, `${inRow} errors in a row`);
  }
});

Deno.test("a node that fails one request in four loses the address, unless its peer does too", () => {
  const quarter = (rig: ServiceRig, nodes: readonly NodeName[]) => {
    const random = new Random(1);
    rig.check = (node) => nodes.includes(node) && random.chance(0.25) ? ERROR : null;
    return [rig.during(1.5 * MINUTE), /^CLUSTER (\w+)/.exec(rig.nagios())?.[1]];
  };
  const rig = stateless().boot();
  assertEquals(quarter(rig, [n1]), [ADDRESS_MOVE, "WARN"]);
  assertEquals(quarter(rig, []), [[], "OK"]);
  assertEquals(quarter(rig, [n1, n2]), [[], "WARN"]);
  assertMatch(rig.nagios(), /for many requests\. No node does better/);
  assertEquals(quarter(rig, []), [[], "OK"]);
  assertEquals(quarter(single(), [n1]), [[], "WARN"]);
});

Deno.test("the address moves once the other instance has recovered steadily", () => {
  const rig = stateless().boot();
  for (let flap = 0; flap < 5; flap++) {
    assertEquals([...fail(rig, rig.names, 500), ...fail(rig, [n1], 2000)], []);
  }
  assertEquals(rig.during(4000), ADDRESS_MOVE);
});

Deno.test("the address leaves a frozen instance immediately, even for one that failed recently", () => {
  const rig = stateless().boot();
  fail(rig, rig.names, 2000);
  assertEquals(fail(rig, [n1], 1700, SILENT), ADDRESS_MOVE);
  assertEquals(rig.during(7500), []);
  assertEquals(rig.during(2000), ["stop nginx n1", "start nginx n1"]);
});

Deno.test("the address waits for the start of its own node's instance, and of no other", () => {
  const rig = stateless(3);
  rig.check = () => SILENT;
  assertEquals(rig.boot().nodesRunning("vip"), []);
  assert(fail(rig, [], 8000).includes("start vip n1"));
  assertEquals(fail(rig, [n3], 2000, REFUSED), ["stop nginx n3", "start nginx n3"]);
  assertEquals(fail(rig, [n1, n3], 1200, SLOW), ADDRESS_MOVE);
});

Deno.test("if all instances freeze, a standby restarts first, and then all recover", () => {
  for (const nodes of [2, 3]) {
    const rig = stateless(nodes).boot();
    for (const name of rig.names) rig.host(name).frozenServices.add(asResourceId("nginx"));
    const restarts = rig.during(20_000).filter((action) => action.includes("nginx"));
    assertMatch(restarts.join(), /^stop nginx (n[23]),start nginx \1/);
    assertEquals(restarts.length, 2 * nodes);
    assertMatch(rig.nagios(), /^CLUSTER OK/);
  }
});

Deno.test("if the standby's instance cannot be tested, the address moves like a single instance", () => {
  const rig = stateless().boot();
  const untested = {
    verdict: "passed",
    cause: null,
    detail: "listening",
    isUntested: true,
  } as const;
  const serve = (result: HealthCheckResult | null, millis: number): readonly string[] => {
    rig.check = (node) => rig.runsOn(node).includes("vip") ? result : untested;
    return rig.during(millis);
  };
  assertEquals([serve(null, 1000), serve(ERROR, 4000), serve(null, 1000)].flat(), []);
  assertEquals([serve(SLOW, 25_000), serve(null, 1000)].flat(), []);
  assertEquals(serve(ERROR, 4 * MINUTE), ADDRESS_MOVE);
  assertEquals(serve(null, 10_000), []);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
  assertEquals(serve(ERROR, MINUTE), ["stop vip n2", "start vip n1"]);
});

Deno.test("a single instance rides out a slow page and a backend restart, but moves if they last", () => {
  for (const [result, brief, lasting] of [[ERROR, 4000, 6500], [SLOW, 25_000, 31_500]] as const) {
    const rig = single();
    assertEquals(fail(rig, [n1], brief, result), []);
    assertMatch(rig.nagios(), /^CLUSTER WARN: Health check failed/);
    assertEquals(fail(rig, [], 1000), []);
    assertEquals(fail(rig, [n1], lasting, result), FULL_MOVE);
  }
});

Deno.test("a single instance moves after two attempts if its port refuses, or `fall` is set", () => {
  const rig = single();
  assertEquals([...fail(rig, [n1], 3000, SLOW), ...fail(rig, [n1], 500, REFUSED)], []);
  assertEquals(rig.during(800), FULL_MOVE);
  assertEquals(fail(single(", fall = 2"), [n1], 1300), FULL_MOVE);
});

Deno.test("the address leaves a closed port immediately, but a living process restarts only after 10 s", () => {
  for (const result of [CLOSED, { ...CLOSED, cause: "exit" }] as const) {
    const rig = stateless().boot();
    assertEquals(fail(rig, [n1], 1200, result), ADDRESS_MOVE);
    assertEquals(rig.during(8500), []);
    assertEquals(rig.during(1500), ["stop nginx n1", "start nginx n1"]);
  }
});

Deno.test("a reload that closes the port on all nodes stops no instance, even after errors", () => {
  for (const errors of [0, MINUTE]) {
    const rig = stateless().boot();
    const actions = [
      ...fail(rig, rig.names, errors),
      ...fail(rig, rig.names, 3000, CLOSED),
      ...fail(rig, [], 15_000),
    ];
    assertEquals(actions.filter((action) => action.includes("nginx")), []);
    assertMatch(rig.nagios(), /^CLUSTER OK/);
  }
});

Deno.test("a living single instance rides out a closed port, unless it lasts or `fall` is set", () => {
  const rig = single();
  assertEquals([...fail(rig, [n1], 8000, CLOSED), ...fail(rig, [], 5000)], []);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
  assertEquals(fail(rig, [n1], 11_500, CLOSED), FULL_MOVE);
  assertEquals(fail(single(", fall = 2"), [n1], 1300, CLOSED), FULL_MOVE);
  assertEquals(fail(single(), [n1], 1300, { ...CLOSED, cause: "exit" }), FULL_MOVE);
});

Deno.test("a single instance that keeps moving waits longer each time", () => {
  const rig = single();
  assertEquals([n1, n2, n1].map((node) => fail(rig, [node], 8000).length), [4, 4, 0]);
  assertEquals(rig.during(4000), FULL_MOVE);
});

const NOT_READY = /^CLUSTER WARN: Failover at risk: .* health check of nginx on n1 failed/;

Deno.test("a standby whose check failed is not ready, but takes over as a last resort", () => {
  const rig = single();
  fail(rig, [n1], 10_000);
  assertEquals(fail(rig, [], 2 * MINUTE), []);
  for (const name of rig.names) assertMatch(rig.nagios(name), NOT_READY);
  const status = rig.status();
  assertEquals(failoverReadinessMetricSamples(status), [[{ unit: "web" }, false]]);
  assertEquals(isReadyToTakeOver(status.snapshot.nodes[0]!, status), false);
  fail(rig, [n2], 1500, REFUSED);
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
});

Deno.test("a standby whose check failed is ready again once the check has passed there", () => {
  const rig = single();
  fail(rig, [n1], 10_000);
  fail(rig, [], 10_000);
  for (const on of [true, false]) {
    assertEquals(rig.sendRequest(n2, { kind: "standby", node: n2, on }), null);
    rig.during(3000);
  }
  assertEquals(rig.nodesRunning("nginx"), [n1]);
  assertMatch(rig.nagios(), /^CLUSTER OK/);
});

Deno.test("the move that the warning suggests ends it only if the node was repaired", () => {
  for (const isRepaired of [true, false]) {
    const rig = single();
    fail(rig, [n1], 10_000);
    fail(rig, isRepaired ? [] : [n1], MINUTE);
    assertMatch(rig.nagios(), /test the repair with: hb move web n1/);
    assertEquals(rig.sendRequest(n2, { kind: "move", unit: asUnitName("web"), to: n1 }), null);
    rig.during(30_000);
    assertEquals(rig.nodesRunning("nginx"), [isRepaired ? n1 : n2]);
    assertMatch(rig.nagios(), isRepaired ? /^CLUSTER OK/ : NOT_READY);
  }
});

Deno.test("time alone ends neither the warning nor the alert for a failed check", () => {
  const rig = single();
  fail(rig, [n1], 20_000);
  const input = rig.daemons.get(n2)!.node.failoverInput(rig.now);
  const tracker = new FailoverTracker();
  const after = (hours: number) => {
    const now = instantAfter(rig.now, hours * 60 * MINUTE);
    const cluster = { ...input.cluster, now: input.cluster.now + hours * 3600 };
    while (tracker.advance({ ...input, cluster }, now));
    tracker.takeEvent(now);
    return [tracker.view?.units[0]?.state, tracker.takeEvent(instantAfter(now, 10_000))?.kind];
  };
  assertEquals([0, 13, 1000].map(after), [
    ["unready", "failoverImpossible"],
    ["unready", undefined],
    ["unready", undefined],
  ]);
});

Deno.test("a backend that fails on all nodes leaves no warning", () => {
  for (const millis of [4000, 6500, 7000, 9000, 20_000, 2 * MINUTE]) {
    const rig = single();
    fail(rig, rig.names, millis);
    fail(rig, [], 10_000);
    assertMatch(rig.nagios(), /^CLUSTER OK/, `after ${millis} ms`);
  }
});

Deno.test("a failing service returns as soon as readiness shows that its former node was repaired", () => {
  const rig = single();
  rig.readiness.enable();
  assertEquals(fail(rig, rig.names, MINUTE).slice(0, 4), FULL_MOVE);
  const repair = rig.readiness.breakOn(n1, "nginx");
  rig.readiness.enable();
  assertEquals(fail(rig, rig.names, 10_000), []);
  repair();
  rig.readiness.enable();
  fail(rig, [n2], 10_000);
  assertEquals(rig.nodesRunning("nginx"), [n1]);
});

Deno.test("an error that is part of every start does not excuse the node that failed", () => {
  const rig = new ServiceRig({
    nodes: 2,
    groups: ["web: vip nginx prefer n1"],
    resource: resource(),
  });
  const startedAt = new Map<NodeName, number>();
  rig.agent = (node, { action }) => {
    if (action === "start") startedAt.set(node, rig.now);
    return null;
  };
  const warmUp = (node: NodeName) => rig.now < startedAt.get(node)! + 500 ? ERROR : null;
  rig.check = warmUp;
  rig.boot().check = (node) => node === n1 ? ERROR : warmUp(node);
  assertEquals(rig.during(20_000), FULL_MOVE);
  assertMatch(rig.nagios(), NOT_READY);
});

Deno.test("a move refuses a standby whose check has only just begun to fail", async () => {
  for (const millis of [1000, 1500, 2500]) {
    const rig = stateless().boot();
    fail(rig, [n2], millis);
    assertMatch(await hb(rig, n1, "move web n2 --no-wait"), /^\[1\].*health check of nginx/);
    assertEquals(rig.during(3000), []);
    fail(rig, [], 10_000);
    assertMatch(await hb(rig, n1, "move web n2"), /^\[0\]/);
  }
});

Deno.test("a server that waits for its backend keeps the symptom of hb 0.6.0", () => {
  for (
    const [result, symptom] of [[SLOW, "slow"], [{ ...SLOW, isWaiting: true }, "waiting"]] as const
  ) {
    const rig = stateless().boot();
    assertEquals(fail(rig, [n1], 3000, result), ADDRESS_MOVE);
    const { units } = rig.daemons.get(n2)!.node.snapshot(rig.now);
    const instances = units.flatMap(({ resources }) => resources).flatMap(({ on }) => on);
    assertEquals(instances.flatMap(({ check }) => check?.symptom ?? []), [symptom]);
  }
});
