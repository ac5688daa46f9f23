/**
 * Tests the checks of whether a standby node could start a resource. Covers their warnings and
 * their effect on planned moves, failover and failback in a simulated cluster.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  asUnitName,
  carrierLossAttributeName,
  NO_PREFLIGHT_RESULT,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { PREFLIGHT_TIMED_OUT } from "../../../../src/daemon/checks/probe/preflight_unit.ts";
import type {
  AdminOrAgentRequest,
  ResourceReadinessProblem,
} from "../../../../src/engine/node/mod.ts";
import { renderMetrics } from "../../../../src/views/status/metrics/metrics.ts";
import {
  alertForEvent,
  nagiosResultOf,
  type StatusDocument,
} from "../../../../src/views/status/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { n1, n2, statusDocumentOf, web } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";

const n3 = asNodeName("n3");
const ALL = ["vip", "nginx"];
const FAILBACK = { cluster: ["auto_failback = true"] };
const STANDBY = { kind: "standby", node: n1, on: true } as const;
const MOVE = { kind: "move", unit: web, to: n2 } as const;
const BAN = {
  kind: "ban",
  name: "web",
  id: null,
  nodes: [n1],
  except: false,
  promoted: false,
} as const;
const DUMMY = 'agent = "ocf:heartbeat:Dummy"';
const ONE_CPU = "utilization = { cpu = 1 }";
const REFUSAL = /^n2 is not ready to run nginx: syntax error\. .* --force$/;
const LATE = "the readiness check of n1, n2 took more than 3 s, so hb used the previous result";

function verify(rig: Rig): Rig {
  rig.readiness.enable();
  rig.run(1000);
  return rig;
}

function cluster(shape: Partial<ClusterShape>, ...broken: readonly NodeName[]): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, ...shape });
  for (const node of broken) rig.readiness.breakOn(node, "nginx");
  return verify(rig);
}

function command(rig: Rig, request: AdminOrAgentRequest, node: NodeName = n1): string {
  rig.steps.length = 0;
  rig.sendInput(node, { kind: "request", id: 7, request, confirm: true, wall: rig.now });
  rig.run(5000);
  const [reply] = rig.effects(node, "reply");
  assert(reply !== undefined);
  return reply.problem ?? "accepted";
}

const status = (rig: Rig): StatusDocument =>
  statusDocumentOf(rig.daemons.get(n1)!.node.snapshot(rig.now));
const stops = (rig: Rig, node: NodeName): number =>
  rig.effects(node, "runAgent").filter(({ operation }) => operation.action === "stop").length;
const alerts = (rig: Rig): readonly (string | undefined)[] =>
  rig.reports(n2).filter(({ kind }) => kind === "readiness")
    .map((event) => alertForEvent(event, status(rig).snapshot)?.facts["desc"]);

Deno.test("while a standby would fail to start a resource, the status, the metrics and an alert report it as not ready", () => {
  const rig = cluster({});
  const repair = rig.readiness.breakOn(n2, "nginx");
  verify(verify(rig));
  assertMatch(
    nagiosResultOf(status(rig)).line,
    /WARN: Node not ready: n2 would fail to start nginx: syn/,
  );
  assertMatch(renderMetrics(status(rig)), /^hb_node_ready\{node="n2"\} 0$/m);
  repair();
  assertEquals(nagiosResultOf(status(verify(rig))).code, 0);
  assertMatch(renderMetrics(status(rig)), /^hb_node_ready\{node="n2"\} 1$/m);
  assertEquals(alerts(rig), ["not ready (syntax error)", "ok"]);
});

Deno.test("a node sends no new report if a repeated check of its start prerequisites gives the same result", () => {
  const rig = cluster({}, n2);
  rig.steps.length = 0;
  assertEquals(verify(rig).effects(n2, "verifyReadiness").length, 1);
  assertEquals(rig.effects(n2, "send").filter(({ messageKind }) => messageKind === "report"), []);
});

Deno.test("a running service hides unknown readiness, unless its preflight has no result", () => {
  for (const stateless of [true, false]) {
    for (const reason of [`${NO_PREFLIGHT_RESULT}cms owns a module`, "/run/env does not exist"]) {
      const rig = cluster({ resource: { nginx: [DUMMY, `stateless = ${stateless}`] } });
      rig.sendInput(n1, { kind: "readinessDue" });
      rig.sendInput(n1, {
        kind: "readinessVerified",
        findings: [{ kind: "inconclusive", resource: asResourceId("nginx"), reason }],
      });
      const { code, line } = nagiosResultOf(status(rig));
      const isShown = line.includes("Readiness unknown: n1");
      assertEquals([code, isShown], [0, reason.endsWith("a module")], line);
    }
  }
});

const TIMED_OUT = `${NO_PREFLIGHT_RESULT}nginx ${PREFLIGHT_TIMED_OUT}`;

Deno.test("a test that could not finish is a warning, unless it needs the shared disk", () => {
  const disk = ['agent = "ocf:heartbeat:Filesystem"', 'params = { directory = "/srv" }'];
  const resource = asResourceId("nginx");
  const lineAfter = (...findings: readonly ResourceReadinessProblem[]): string => {
    const rig = Rig.settled({
      nodes: 2,
      groups: ["web: disk nginx prefer n1"],
      resource: { disk },
    });
    rig.sendInput(n2, { kind: "readinessDue" });
    rig.sendInput(n2, { kind: "readinessVerified", findings });
    rig.run(1000);
    return nagiosResultOf(status(rig)).line;
  };
  const unfinished = /^CLUSTER WARN: Test not finished: n2 cannot verify nginx: /;
  for (const reason of ["a file system does not respond", "preflight nginx did not run: busy"]) {
    assertMatch(lineAfter({ kind: "inconclusive", resource, reason }), unfinished);
  }
  const unknown = /^CLUSTER OK.*Readiness unknown: n2 cannot verify nginx: disk is not active/;
  assertMatch(lineAfter({ kind: "preflight", resource, reason: "preflight failed" }), unknown);
  assertMatch(lineAfter({ kind: "timeout", resource, reason: TIMED_OUT }), unknown);
});

function finishTest(rig: Rig, node: NodeName, hangs: boolean): void {
  rig.sendInput(node, { kind: "readinessDue" });
  rig.sendInput(node, {
    kind: "readinessVerified",
    findings: hangs
      ? [{ kind: "timeout", resource: asResourceId("nginx"), reason: TIMED_OUT }]
      : [],
  });
  rig.run(1000);
}

Deno.test("a preflight that times out is a failure, unless it does on the active node too", () => {
  for (const stateless of [false, true]) {
    const resource = { nginx: [DUMMY, `stateless = ${stateless}`] };
    const rig = Rig.settled({ nodes: 2, ...WEB, resource });
    const failed = () => status(rig).snapshot.nodes.map((one) => one.readiness?.failed.length);
    finishTest(rig, n1, false);
    finishTest(rig, n2, true);
    assertEquals(failed(), [0, 1]);
    finishTest(rig, n1, true);
    assertEquals(failed(), [0, 0]);
    assertMatch(nagiosResultOf(status(rig)).line, /^CLUSTER WARN: Test not finished: n[12]/);
    finishTest(rig, n2, false);
    assertEquals(failed(), [stateless ? 1 : 0, 0]);
  }
});

Deno.test("a command requests every preflight on every node, and the timer does not", () => {
  const rig = cluster({});
  const requests = () =>
    [n1, n2].map((node) => rig.effects(node, "verifyReadiness").map((one) => one.isRequested));
  command(rig, MOVE);
  assertEquals(requests(), [[true], [true]]);
  rig.steps.length = 0;
  verify(rig);
  assertEquals(requests(), [[false], [false]]);
});

Deno.test("a deployment's report tests only the node whose files have changed", () => {
  const rig = cluster({}, n1);
  const deployment = {
    ...{ resource: asResourceId("nginx"), by: n2, isUndo: false },
    ...{ count: 1, paths: ["/etc/a"], failed: null },
  };
  assertEquals(command(rig, { kind: "verifyReadiness", deployment }), "accepted");
  assertEquals([n1, n2].map((node) => rig.effects(node, "verifyReadiness").length), [1, 0]);
  const order = rig.steps.flatMap(({ effects }) => effects).map(({ kind }) => kind);
  assert(order.indexOf("verifyReadiness") < order.indexOf("reply"));
});

for (const request of [MOVE, { ...MOVE, to: null }, STANDBY, BAN]) {
  for (const node of [n1, n2]) {
    Deno.test(`if the target node would fail to start the resource, ${node} accepts ${JSON.stringify(request)} only with force`, () => {
      const rig = cluster({});
      rig.readiness.breakOn(n2, "nginx");
      assertMatch(command(rig, request, node), REFUSAL);
      assertEquals(stops(rig, n1), 0);
      assertEquals(command(rig, { ...request, force: true }, node), "accepted");
      assertEquals(rig.runsOn(n2), ALL);
    });
  }
}

Deno.test("once the cause of a predicted start failure on the target node is fixed, hb immediately accepts a move", () => {
  const rig = cluster({});
  const repair = rig.readiness.breakOn(n2, "nginx");
  verify(rig).readiness.enable();
  rig.run(10);
  repair();
  assertEquals([command(rig, MOVE), rig.runsOn(n2)], ["accepted", ALL]);
});

Deno.test("if it is unknown whether the peer could start the resources, hb does not warn and still accepts hb standby", () => {
  for (const verifying of [[n1], [n1, n2]]) {
    const rig = Rig.settled({ nodes: 2, ...WEB });
    rig.readiness.duration = 60_000;
    for (const node of verifying) rig.sendInput(node, { kind: "readinessDue" });
    assertEquals([command(rig, STANDBY), rig.runsOn(n2)], ["accepted", ALL]);
    assertEquals(nagiosResultOf(status(rig)).code, 0);
  }
});

Deno.test("a command that proceeds without a node's new readiness result names that node", () => {
  for (const [duration, warning] of [[2500, undefined], [60_000, LATE]] as const) {
    const rig = cluster({});
    rig.readiness.duration = duration;
    assertEquals(command(rig, MOVE), "accepted");
    assertEquals(rig.effects(n1, "reply")[0]?.warning, warning);
  }
});

Deno.test("hb accepts a ban from DRBD's fence-peer handler even if the only remaining node would fail to start the resource", () => {
  assertEquals(command(cluster({}, n2), { ...BAN, id: "drbd-fence" }), "accepted");
});

const COLOCATED = {
  groups: ["front: vip prefer n1", "web: nginx"],
  more: ['[[colocation]]\nresource = "web"\nwith = "front"\nscore = "INFINITY"'],
};

Deno.test("a move is refused if the target node would fail to start a colocated resource", () => {
  assertMatch(command(cluster(COLOCATED, n2), { ...MOVE, unit: asUnitName("front") }), REFUSAL);
});

Deno.test("a failover chooses a node that is predicted to fail the start only if no other node remains", () => {
  for (const shape of [{ groups: ["web: vip nginx prefer n1 n2"] }, COLOCATED]) {
    for (const [broken, expected] of [[[n2], n3], [[n2, n3], n2]] as const) {
      const rig = cluster({ nodes: 3, ...shape }, ...broken);
      rig.crash(n1);
      rig.run(6000);
      assertEquals(new Set(rig.runsOn(expected)), new Set(ALL));
    }
  }
});

Deno.test("if the only healthy standby has no spare capacity, a resource fails over to a node that is predicted to fail the start", () => {
  const rig = cluster({
    nodes: 3,
    groups: [],
    alone: ["nginx", "job"],
    node: { n1: [ONE_CPU], n2: [ONE_CPU], n3: [ONE_CPU] },
    resource: {
      nginx: [DUMMY, ONE_CPU, "priority = 10", 'prefer = ["n1", "n2"]'],
      job: [DUMMY, ONE_CPU, 'prefer = ["n3"]'],
    },
    cluster: ['placement_strategy = "utilization"'],
  }, n2);
  rig.crash(n1);
  rig.run(6000);
  assertEquals([rig.runsOn(n2), rig.runsOn(n3)], [["nginx"], ["job"]]);
});

Deno.test("a move without a target node avoids a node that is predicted to fail the start", () => {
  for (const request of [{ ...MOVE, to: null }, STANDBY]) {
    const rig = cluster({ nodes: 3, groups: ["web: vip nginx prefer n1 n2"] }, n2);
    assertEquals([command(rig, request), rig.runsOn(n3)], ["accepted", ALL]);
  }
});

Deno.test("a running resource stays on its node even if a check predicts that a new start would fail there", () => {
  const rig = cluster(FAILBACK, n1);
  assertEquals([rig.runsOn(n1), stops(rig, n1)], [ALL, 0]);
});

Deno.test("resources fail back to a rebooted node only after a check shows that the node could start them", () => {
  const rig = cluster({ nodes: 3, ...FAILBACK });
  rig.crash(n1);
  rig.run(6000);
  const repair = rig.readiness.breakOn(n1, "nginx");
  rig.readiness.duration = 4000;
  rig.start(n1);
  rig.run(8000);
  assertEquals([rig.runsOn(n2), stops(rig, n2)], [ALL, 0]);
  repair();
  verify(rig).run(5000);
  assertEquals(rig.runsOn(n1), ALL);
});

function unplug(rig: Rig, node: NodeName): Rig {
  const name = carrierLossAttributeName(asResourceId("vip"));
  command(rig, { kind: "attribute", node, name, value: "out", scope: "reboot" }, node);
  return rig;
}

Deno.test("if a standby's interface has no carrier, the Nagios check reports that it is unknown whether the standby could take over", () => {
  assertMatch(
    nagiosResultOf(status(unplug(cluster({}), n2))).line,
    /Readiness unknown: n2 .*no carrier/,
  );
});

Deno.test("if the active node's interface loses its carrier, resources fail over even to a node that is predicted to fail the start", () => {
  assertEquals(unplug(cluster({}, n2), n1).runsOn(n2), ALL);
});

const banned = (name: string): string =>
  `[[location]]\nresource = "${name}"\nnode = "n2"\nscore = "-INFINITY"`;
const NO_ALARM: Readonly<Record<string, Partial<ClusterShape>>> = {
  "a witness": { nodes: 3, node: { n2: ["witness = true"] } },
  "a banned node": { more: [banned("web")] },
  "a ban through a colocation": { ...COLOCATED, more: [...COLOCATED.more, banned("front")] },
  "a disabled resource": {
    resource: { nginx: ['agent = "lsb:nginx"', 'target_role = "stopped"'] },
  },
  "unmounted shared storage": { resource: { vip: ['agent = "ocf:heartbeat:Filesystem"'] } },
};

for (const [name, shape] of Object.entries(NO_ALARM)) {
  Deno.test(`if a standby would fail a start, hb raises no Nagios warning or alert in this case: ${name}`, () => {
    const rig = cluster(shape, n2);
    assertEquals([nagiosResultOf(status(rig)).code, alerts(rig)], [0, []]);
  });
}

Deno.test("if the node that has the shared storage mounted would fail to start a resource, the Nagios check warns", () => {
  assertEquals(nagiosResultOf(status(cluster(NO_ALARM["unmounted shared storage"]!, n1))).code, 1);
});
