/**
 * Tests the prediction of whether a failover would succeed, by comparing it with what happens when
 * a simulated cluster loses its active node.
 */
import { assert, assertEquals, assertMatch, assertNotMatch, assertStrictEquals } from "@std/assert";
import { main } from "../../../../src/cli/mod.ts";
import {
  asResourceId,
  asUnitName,
  carrierLossAttributeName,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest, Event } from "../../../../src/engine/node/mod.ts";
import { statusHeadlineOf } from "../../../../src/views/status/headline.ts";
import { renderMetrics } from "../../../../src/views/status/metrics/metrics.ts";
import {
  alertForEvent,
  nagiosResultOf,
  type StatusDocument,
} from "../../../../src/views/status/mod.ts";
import { engineOf } from "../../cli/simulated_cluster.ts";
import { fakeIo } from "../../cli/fake_io.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { n1, n2, n3, statusDocumentOf, web } from "../../views/status/documents.ts";
import { Rig, WEB } from "./rig.ts";
import { FailoverTracker } from "../../../../src/engine/failover/mod.ts";

const FENCING = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "4s"';
const PING = '[[ping]]\naddress = "10.0.0.1"';
const DATABASE: Partial<ClusterShape> = {
  groups: [],
  alone: ["pg", "vip"],
  more: [
    '[[clone]]\nname = "db"\nof = "pg"\npromotable = true',
    '[[colocation]]\nresource = "vip"\nwith = "db:promoted"',
    '[[order]]\nfirst = "db:promote"\nthen = "vip:start"',
  ],
};

function cluster(shape: Partial<ClusterShape> = {}): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, ...shape });
  rig.readiness.enable();
  rig.run(1000);
  return rig;
}

function request(rig: Rig, what: AdminOrAgentRequest, node: NodeName = n1): void {
  assertEquals(rig.sendRequest(node, what), null);
  rig.run(1500);
}

const setAttribute = (rig: Rig, node: NodeName, name: string, value: string | null): void =>
  request(rig, { kind: "attribute", node, name, value, scope: "reboot" }, node);

function database(): Rig {
  const rig = cluster(DATABASE);
  setAttribute(rig, n1, "master-pg", "1000");
  setAttribute(rig, n2, "master-pg", "100");
  return rig;
}

function failStartOn(rig: Rig, node: NodeName): void {
  rig.host(node).agentFaults.set("start nginx", "fails");
  request(rig, { kind: "move", unit: web, to: node });
  rig.host(node).agentFaults.clear();
  assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
}

function status(rig: Rig, node = n1, tracker = new FailoverTracker()): StatusDocument {
  const engine = engineOf(rig, node);
  while (tracker.advance(engine.failoverInput(rig.now), rig.now));
  return statusDocumentOf(engine.snapshot(rig.now), { failover: tracker.view, madeBy: node });
}

const headline = (document: StatusDocument): string =>
  statusHeadlineOf(document).clauses.join("; ");
const states = ({ failover }: StatusDocument): readonly string[] =>
  failover?.units.map(({ unit, state, to }) => `${unit} ${state} ${to}`) ?? [];

interface Case {
  readonly name: string;
  readonly make: () => Rig;
  readonly fault?: (rig: Rig) => void;
  /** The expected warning. Absent if the failover is expected to succeed. */
  readonly warning?: RegExp;
}

const CASES: readonly Case[] = [
  { name: "failover succeeds in a cluster of two healthy nodes", make: cluster },
  {
    name: "failover succeeds in a two-node cluster with fencing",
    make: () => cluster({ more: [FENCING] }),
  },
  {
    name: "failover succeeds in a two-node cluster with an arbiter",
    make: () => cluster({ more: [ARBITER] }),
  },
  {
    name: "failover succeeds if a promotable clone has a running unpromoted instance",
    make: database,
  },
  {
    name: "failover succeeds if a resource failed to start on only one of two standby nodes",
    make: () => cluster({ nodes: 3 }),
    fault: (rig) => failStartOn(rig, n2),
  },
  {
    name: "failover is impossible if a resource failed to start on the only standby node",
    make: () => cluster({ cluster: ["retry_failed = false"] }),
    fault: (rig) => failStartOn(rig, n2),
    warning:
      /web would be down if n1 failed, because nginx cannot run on n2: .*hb cleanup nginx --node n2/,
  },
  {
    name: "failover is impossible if the only other node is in standby",
    make: cluster,
    fault: (rig) => request(rig, { kind: "standby", node: n2, on: true }),
    warning: /because n2 is in standby; run: hb online n2/,
  },
  {
    name: "failover is impossible if the only other node is in maintenance mode",
    make: cluster,
    fault: (rig) => request(rig, { kind: "maintenance", node: n2, on: true }),
    warning: /hb maintenance off n2/,
  },
  {
    name: "failover is impossible if the only other node has shut down cleanly",
    make: cluster,
    fault: (rig) => rig.sendInput(n2, { kind: "leave" }),
    warning: /because n2 is offline; .*systemctl status hb/,
  },
  {
    name: "failover is impossible if the only other node has crashed and was not fenced",
    make: cluster,
    fault: (rig) => rig.crash(n2),
    warning: /Node unreachable: n2 .*because n2 is unreachable/,
  },
  {
    name: "failover is impossible if the resource is banned from the only other node",
    make: cluster,
    fault: (rig) =>
      request(rig, {
        kind: "ban",
        name: "nginx",
        id: null,
        nodes: [n2],
        except: false,
        promoted: false,
      }),
    warning: /because nginx is banned from n2; run: hb clear nginx n2/,
  },
  {
    name: "failover is impossible if the witness has shut down, because quorum would be lost",
    make: () => cluster({ nodes: 3, node: { n3: ["witness = true"] } }),
    fault: (rig) => rig.sendInput(n3, { kind: "leave" }),
    warning: /no quorum \(1 of 3 votes\); bring n3 back online/,
  },
  {
    name: "failover is impossible if the arbiter is unreachable, because quorum would be lost",
    make: () => cluster({ more: [ARBITER] }),
    fault: (rig) => void (rig.external.arbiter.isUp = false),
    warning: /no quorum \(1 of 3 votes\); bring the arbiter back online/,
  },
  {
    name:
      "failover is impossible if the standby of a two-node cluster cannot reach the ping node, but the active node can",
    make: () => cluster({ more: [PING] }),
    fault: (rig) => void rig.external.unreachablePings.add("10.0.0.1<n2"),
    warning: /the remaining node reaches no ping node/,
  },
  {
    name:
      "failover is impossible if a location rule on a transient attribute excludes the only other node",
    make: () =>
      cluster({
        more: ['[[location]]\nresource = "web"\nscore = "-INFINITY"\nrule = "disk eq full"'],
      }),
    fault: (rig) => setAttribute(rig, n2, "disk", "full"),
    warning: /because vip is banned from n2 .*hb simulate running --node-down n1/,
  },
  {
    name: "failover is impossible if the only unpromoted instance of a promotable clone has failed",
    make: database,
    fault: (rig) => {
      rig.host(n2).agentFaults.set("start pg", "fails");
      rig.host(n2).running.delete(asResourceId("pg"));
    },
    warning:
      /WARN: [^;]* (db and vip|vip and db) would be down if n1 failed, because pg .* on n2.*hb cleanup pg --node n2/,
  },
  {
    name:
      "failover is impossible if the only unpromoted instance has a promotion score of -INFINITY",
    make: database,
    fault: (rig) => setAttribute(rig, n2, "master-pg", "-INFINITY"),
    warning:
      /(db and vip|vip and db) would be down if n1 failed, because db cannot be promoted on n2/,
  },
];

for (const { name, make, fault, warning } of CASES) {
  Deno.test(`the status predicts what happens when the active node crashes: ${name}`, () => {
    const rig = make();
    fault?.(rig);
    rig.run(15_000);
    assert(rig.runsOn(n1).includes("vip"));
    const document = status(rig);
    for (const node of rig.daemons.keys()) {
      assertEquals(status(rig, node).failover, document.failover, node);
    }
    const { code, line } = nagiosResultOf(document);
    assertEquals(code, warning ? 1 : 0, line);
    if (warning) assertMatch(line, warning);
    assertMatch(headline(document), warning ? /no node is ready to take over$/ : /n\d is ready/);
    assertMatch(renderMetrics(document), RegExp(`^hb_failover_ready.* ${warning ? 0 : 1}$`, "m"));
    const resources = rig.runsOn(n1);
    rig.crashPermanently(n1);
    rig.run(30_000);
    const successors = rig.names.filter((node) =>
      node !== n1 && resources.every((id) => rig.runsOn(node).includes(id))
    );
    assertEquals(successors, warning ? [] : [document.failover?.units[0]?.to]);
  });
}

Deno.test("if a resource failed to start on a standby, the status reports that failover is impossible until hb cleanup", async () => {
  const rig = cluster();
  failStartOn(rig, n2);
  const tracker = new FailoverTracker();
  const document = status(rig, n1, tracker);
  assertEquals(states(document), ["web impossible null"]);
  assertMatch(renderMetrics(document), /^hb_node_ready\{node="n2"\} 0$/m);
  const io = fakeIo({ documents: [document] });
  assertEquals(await main(["status", "--nagios"], io), 1);
  assertEquals(await main(["tool", "crm_mon", "-s"], io), 1);
  request(rig, { kind: "cleanup", resource: asResourceId("nginx"), node: n2 });
  assertEquals(nagiosResultOf(status(rig, n1, tracker)).code, 0);
  assertMatch(renderMetrics(status(rig, n1, tracker)), /^hb_node_ready\{node="n2"\} 1$/m);
});

Deno.test("the hb_node_ready metric is 0 only for the node on which a resource failed to start", () => {
  const rig = cluster({ nodes: 3 });
  failStartOn(rig, n2);
  assertEquals(renderMetrics(status(rig)).match(/^hb_node_ready.*/gm), [
    'hb_node_ready{node="n1"} 1',
    'hb_node_ready{node="n2"} 0',
    'hb_node_ready{node="n3"} 1',
  ]);
});

Deno.test("if a standby would fail to start a resource or has no carrier, the status shows it as not ready to take over", () => {
  const broken = cluster();
  broken.readiness.breakOn(n2, "nginx");
  broken.readiness.enable();
  broken.run(1000);
  const unplugged = cluster();
  setAttribute(unplugged, n2, carrierLossAttributeName(asResourceId("vip")), "out");
  for (const [rig, cause] of [[broken, ""], [unplugged, "n2 has lost connectivity; "]] as const) {
    const document = status(rig);
    assertEquals(states(document), ["web unready n2"]);
    assertEquals(headline(document), `web runs on n1; ${cause}n2 is NOT ready to take over`);
    assertMatch(nagiosResultOf(document).line, /^CLUSTER WARN: .*Failover at risk: web/);
  }
});

Deno.test("a ping node that both nodes have lost does not prevent a failover", () => {
  const rig = cluster({ more: [PING] });
  for (const node of rig.names) rig.external.unreachablePings.add(`10.0.0.1<${node}`);
  rig.run(15_000);
  assertEquals(states(status(rig)), ["web ready n2"]);
  rig.crashPermanently(n1);
  rig.run(10_000);
  assertEquals(rig.runsOn(n2), ["vip", "nginx"]);
});

const location = (where: string): string => `[[location]]\nresource = "web"\n${where}`;
const QUIET: readonly (readonly [string, Partial<ClusterShape>, AdminOrAgentRequest?])[] = [
  ["a cluster of one node", { nodes: 1 }],
  ["a pinned resource", { more: [location('node = "n2"\nscore = "-INFINITY"')] }],
  [
    "a pinned resource whose peer is in standby",
    { more: [location('node = "n2"\nscore = "-INFINITY"')] },
    { kind: "standby", node: n2, on: true },
  ],
  ["a resource that is pinned by a permanent attribute", {
    node: { n1: ['attributes = { site = "a" }'] },
    more: [location('score = "-INFINITY"\nrule = "site ne a"')],
  }],
  ["a disabled resource", {}, { kind: "target", name: "web", role: "stopped" }],
  ["a clone on all nodes", { more: ['[[clone]]\nname = "all"\nof = "web"'], groups: ["web: vip"] }],
];

for (const [name, shape, command] of QUIET) {
  Deno.test(`for ${name}, the status shows no failover warning`, () => {
    const rig = cluster(shape);
    if (command) request(rig, command);
    const document = status(rig);
    assertEquals(nagiosResultOf(document).code, 0, nagiosResultOf(document).line);
    assertNotMatch(headline(document), /ready|readiness/);
    assertNotMatch(renderMetrics(document), /hb_failover_ready/);
  });
}

Deno.test("an unmanaged resource or maintenance suspends the failover, and has no prediction", () => {
  const commands: readonly AdminOrAgentRequest[] = [
    { kind: "manage", name: "web", on: false },
    { kind: "maintenance", node: null, on: true },
  ];
  for (const command of commands) {
    const rig = cluster();
    request(rig, command);
    const document = status(rig);
    assertMatch(nagiosResultOf(document).line, /^CLUSTER WARN: Failover suspended[^;]* \|/);
    assertNotMatch(headline(document), /ready|readiness/);
    assertNotMatch(renderMetrics(document), /hb_failover_ready/);
  }
});

Deno.test("during a planned move, no node warns that failover is impossible", () => {
  const rig = cluster();
  const trackers = rig.names.map((node) => [node, new FailoverTracker()] as const);
  for (const [node, tracker] of trackers) status(rig, node, tracker);
  const before = trackers[0]![1].view;
  rig.sendRequest(n1, { kind: "move", unit: web, to: n2 });
  for (let time = 0; time < 500; time++) {
    for (const [node, tracker] of trackers) {
      assertNotMatch(nagiosResultOf(status(rig, node, tracker)).line, /Failover/);
    }
    if (rig.runsOn(n2).length < 2) assertStrictEquals(trackers[0]![1].view, before);
    rig.run(1);
  }
  assertEquals(states(status(rig, n1, trackers[0]![1])), ["web ready n1"]);
});

Deno.test("while the cluster state does not change, the status reuses its prediction of whether a failover would succeed", () => {
  const rig = cluster();
  const tracker = new FailoverTracker();
  const { failover } = status(rig, n1, tracker);
  rig.run(130_000);
  assertStrictEquals(status(rig, n1, tracker).failover, failover);
});

Deno.test("if failover stays impossible for more than a few seconds, hb sends one alert, and another when failover is possible again", () => {
  const rig = cluster();
  const tracker = new FailoverTracker();
  const alerts = (on: boolean, seconds: number): readonly string[] => {
    rig.sendRequest(n1, { kind: "standby", node: n2, on });
    const events: Event[] = [];
    for (let second = 0; second < seconds; second++) {
      rig.run(1000);
      status(rig, n1, tracker);
      events.push(...[tracker.takeEvent(rig.now) ?? []].flat());
    }
    return events.map((event) => {
      const { rsc, task, rc } = alertForEvent(event, status(rig).snapshot)?.facts ?? {};
      return `${rsc} ${task} ${rc}`;
    });
  };
  assertEquals([...alerts(true, 5), ...alerts(false, 30)], []);
  assertEquals(alerts(true, 30), ["web failover 1"]);
  assertEquals(alerts(false, 30), ["web failover 0"]);
});

for (const nodes of [2, 3]) {
  Deno.test(`if a standby's configuration lacks a running resource, the status is critical (${nodes} nodes)`, () => {
    const rig = cluster({ nodes, alone: ["db"] });
    const dc = engineOf(rig, n1).snapshot(rig.now).coordinator!;
    const stale = rig.names.find((name) => name !== dc)!;
    if (!rig.runsOn(dc).includes("db")) {
      request(rig, { kind: "move", unit: asUnitName("db"), to: dc });
    }
    const { config } = rig;
    rig.reload(stale, { ...config, resources: config.resources.filter(({ id }) => id !== "db") });
    rig.run(5000);
    const { code, line } = nagiosResultOf(status(rig, dc));
    assertEquals(code, 2, line);
    assertMatch(
      line,
      RegExp(`db would be down if ${dc} failed, because ${stale} has a different conf`),
    );
  });
}

function followingLeader(warn: boolean): Rig {
  const rig = cluster({
    more: [
      `[[resource]]\nname = "leader"\nagent = "ocf:hb:check"\nparams = { command = "x", warn = "${warn}" }`,
      '[[clone]]\nname = "leaders"\nof = "leader"',
      '[[location]]\nresource = "web"\nrule = "not_defined leader or leader lt 1"\nscore = "-INFINITY"',
    ],
  });
  setAttribute(rig, n2, "leader", "0");
  setAttribute(rig, n1, "leader", "1");
  return rig;
}

Deno.test("a check that is expected to fail on the standby is no obstacle, and hides no other", () => {
  assertEquals(states(status(followingLeader(true))), ["web impossible null"]);
  const rig = followingLeader(false);
  assertEquals(states(status(rig)), ["web unverified n2"]);
  assertNotMatch(headline(status(rig)), /no node is ready/);
  setAttribute(rig, n2, "leader", null);
  assertEquals(states(status(rig)), ["web impossible null"]);
  setAttribute(rig, n2, "leader", "0");
  rig.crash(n2);
  rig.run(5000);
  assert(states(status(rig)).includes("web impossible null"));
});

Deno.test("a move tries its target once, even if the stop there outlasts the back-off", () => {
  const rig = Rig.settled({ nodes: 2, groups: ["web: vip nginx prefer n1"] });
  rig.host(n2).agentFaults.set("start nginx", "fails");
  rig.host(n2).duration = ({ action }) => action === "stop" ? 10_000 : 10;
  rig.steps.length = 0;
  assertEquals(rig.sendRequest(n1, { kind: "move", unit: web, to: n2 }), null);
  rig.run(120_000);
  const tries = rig.effects(n2, "runAgent")
    .filter(({ operation: { action, resource } }) => action === "start" && resource.id === "nginx");
  assertEquals([tries.length, rig.runsOn(n1)], [1, ["vip", "nginx"]]);
});
