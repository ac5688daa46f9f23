/**
 * Runtime settings (stop, unmanage, maintenance): which commands are accepted and which are
 * refused.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName, asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { type DecodedPeerMessage, MessageCodec } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { CURRENT_RELEASE, TEST_KEYS, TEST_LINK } from "../../../sim/cluster/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];

const CLONES = [
  "[[clone]]",
  'name = "pings"',
  'of = "ping"',
  "[[clone]]",
  'name = "dbs"',
  'of = "db"',
  "promotable = true",
];

const settled = () => Rig.settled({ nodes: 2, ...WEB, alone: ["ping", "db", "app"], more: CLONES });

const stop = (name: string): AdminOrAgentRequest => ({ kind: "target", name, role: "stopped" });
const start = (name: string): AdminOrAgentRequest => ({ kind: "target", name, role: "started" });
const manage = (name: string, on: boolean): AdminOrAgentRequest => ({ kind: "manage", name, on });
const restart = (name: string): AdminOrAgentRequest => ({ kind: "restart", name });
const maintenance = (on: boolean, node: string | null = null): AdminOrAgentRequest => ({
  kind: "maintenance",
  on,
  node: node === null ? null : asNodeName(node),
});

const overridesOn = (rig: Rig, name: NodeName) =>
  rig.daemons.get(name)?.node.snapshot(rig.now).wishes;

Deno.test("a stopped group stays stopped after all daemons restart", () => {
  const rig = settled();
  assertEquals(rig.sendRequest(N2, stop("web")), null);
  rig.run(1000);
  assertEquals(rig.runsOn(N1).includes("vip"), false);
  for (const name of [N1, N2]) rig.kill(name);
  for (const name of [N1, N2]) rig.start(name);
  rig.run(5000);
  assertEquals(overridesOn(rig, N1)?.targetRoles, { web: "stopped" });
  assertEquals([N1, N2].flatMap((name) => rig.runsOn(name)).includes("vip"), false);
  assertEquals(rig.sendRequest(N1, start("web")), null);
  rig.run(1000);
  assertEquals(overridesOn(rig, N2)?.targetRoles, {});
  assertEquals(rig.runsOn(N1).includes("nginx"), true);
});

Deno.test("hb start and hb manage are refused for a member of a disabled or unmanaged group, but work on the group", () => {
  const rig = settled();
  rig.sendRequest(N1, stop("nginx"));
  rig.sendRequest(N1, stop("web"));
  assertEquals(
    rig.sendRequest(N1, start("nginx")),
    "it belongs to web, which is disabled; run: hb start web",
  );
  assertEquals(rig.sendRequest(N1, start("web")), null);
  assertEquals(overridesOn(rig, N1)?.targetRoles, {});
  rig.sendRequest(N1, manage("web", false));
  assertEquals(
    rig.sendRequest(N1, manage("vip", true)),
    "it belongs to web, which is unmanaged; run: hb manage web",
  );
  assertEquals(rig.sendRequest(N1, manage("web", true)), null);
  assertEquals(overridesOn(rig, N1)?.managed, {});
});

Deno.test("hb start and hb manage take precedence over target_role and managed in cluster.toml", () => {
  const more = ["[[group]]", 'name = "idle"', 'members = ["one"]', 'target_role = "stopped"'];
  const rig = Rig.settled({
    nodes: 2,
    alone: ["one"],
    resource: { one: ['agent = "ocf:heartbeat:Dummy"', "managed = false"] },
    more,
  });
  assertEquals(rig.sendRequest(N1, start("idle")), null);
  assertEquals(rig.sendRequest(N1, manage("one", true)), null);
  assertEquals(overridesOn(rig, N1)?.targetRoles, { idle: "started" });
  assertEquals(overridesOn(rig, N1)?.managed, { one: true });
  rig.run(1000);
  assertEquals([N1, N2].flatMap((name) => rig.runsOn(name)), ["one"]);
  assertEquals(rig.sendRequest(N1, stop("idle")), null);
  assertEquals(overridesOn(rig, N1)?.targetRoles, { idle: "stopped" });
});

Deno.test("if a command names an unknown resource or node, hb refuses the command and suggests valid names", () => {
  const rig = settled();
  assertEquals(
    rig.sendRequest(N1, stop("nginy")),
    "There is no resource, group or clone nginy; did you mean nginx?",
  );
  assertEquals(
    rig.sendRequest(N1, maintenance(true, "n9")),
    "There is no node n9; the nodes are n1, n2",
  );
});

Deno.test("a restart is refused for a resource that is disabled, unmanaged or in maintenance", () => {
  const rig = settled();
  rig.sendRequest(N1, stop("web"));
  assertEquals(rig.sendRequest(N1, restart("web")), "it is disabled; run: hb start web");
  rig.sendRequest(N1, start("web"));
  rig.run(1000);
  rig.sendRequest(N1, manage("web", false));
  assertEquals(rig.sendRequest(N1, restart("vip")), "it is unmanaged; first run: hb manage vip");
  rig.sendRequest(N1, manage("web", true));
  rig.sendRequest(N1, maintenance(true, "n1"));
  assertEquals(
    rig.sendRequest(N1, restart("web")),
    "it runs on n1, which is in maintenance; first run: hb maintenance off n1",
  );
  rig.sendRequest(N1, maintenance(true));
  assertEquals(
    rig.sendRequest(N1, restart("web")),
    "the cluster is in maintenance; first run: hb maintenance off",
  );
});

Deno.test("maintenance mode cancels a restart in progress", () => {
  const rig = settled();
  rig.sendRequest(N1, restart("web"));
  assertEquals(overridesOn(rig, N1)?.restarting, ["web"]);
  rig.sendRequest(N1, maintenance(true));
  assertEquals(overridesOn(rig, N1)?.restarting, []);
});

Deno.test("a move is refused for a clone, an unmanaged or disabled resource, or a target in maintenance", () => {
  const rig = settled();
  const move = (unit: string) =>
    rig.sendRequest(N1, { kind: "move", unit: asUnitName(unit), to: null });
  assertEquals(
    move("pings"),
    "Cannot move pings: it is a clone and already runs on every eligible node. To stop it " +
      "on one node, run: hb standby NODE",
  );
  rig.sendRequest(N1, manage("web", false));
  assertEquals(move("web"), "Cannot move web: it is unmanaged; first run: hb manage web");
  rig.sendRequest(N1, stop("app"));
  assertEquals(move("app"), "Cannot move app: it is disabled; first run: hb start app");
  rig.sendRequest(N1, maintenance(true, "n2"));
  assertEquals(
    rig.sendRequest(N1, { kind: "move", unit: asUnitName("dbs"), to: N2 }),
    "Cannot move dbs: n2 is in maintenance; first run: hb maintenance off n2",
  );
});

Deno.test("a move is refused while the resource's node is in maintenance", () => {
  const rig = settled();
  rig.sendRequest(N1, maintenance(true, "n1"));
  assertEquals(
    rig.sendRequest(N1, { kind: "move", unit: asUnitName("web"), to: N2 }),
    "Cannot move web: it runs on n1, which is in maintenance; first run: hb maintenance off n1",
  );
});

Deno.test("the status shows the effective target role and managed flag of every group, clone and resource", () => {
  const rig = settled();
  rig.sendRequest(N1, stop("web"));
  rig.sendRequest(N1, manage("pings", false));
  rig.sendRequest(N1, maintenance(true, "n2"));
  rig.run(500);
  const { units, nodes, maintenance: all } = rig.daemons.get(N2)!.node.snapshot(rig.now);
  const wanted: unknown[][] = units.flatMap(({ name, targetRole, managed, resources }) => [
    [name, targetRole, managed],
    ...resources.map((one) => [one.id, one.targetRole, one.managed]),
  ]);
  assertEquals(wanted.slice(0, 3), [
    ["web", "stopped", true],
    ["vip", "stopped", true],
    ["nginx", "stopped", true],
  ]);
  assertEquals(wanted.filter(([name]) => name === "pings" || name === "ping"), [
    ["pings", null, false],
    ["ping", null, false],
  ]);
  assertEquals(nodes.map(({ standing }) => standing), ["online", "maintenance"]);
  assertEquals(all, false);
  const [pings] = units.filter(({ name }) => name === asUnitName("pings"));
  assertEquals(pings?.clone, {
    of: asUnitName("ping"),
    promotable: false,
    unique: false,
    max: 2,
    promotedMax: 0,
    notify: false,
  });
});

for (
  const [what, name] of [
    ["an unmanaged group, which no other node starts", "web"],
    ["the dependencies of an unmanaged resource", "nginx"],
  ] as const
) {
  Deno.test(`a node that shuts down does not stop ${what}`, () => {
    const rig = settled();
    rig.sendRequest(N1, manage(name, false));
    rig.run(100);
    rig.sendInput(N1, { kind: "leave" });
    rig.run(5000);
    assertEquals(rig.effects(N1, "exit"), [{ kind: "exit", code: 0 }]);
    assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
    assertEquals(rig.runsOn(N2).includes("vip"), false);
  });
}

Deno.test("in maintenance mode no monitor runs, and an isolated node keeps its resources", () => {
  const rig = new Rig(clusterConfig({ nodes: 3, ...WEB }));
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.sendRequest(N1, maintenance(true));
  rig.run(200);
  rig.steps.length = 0;
  for (const other of rig.names.slice(1)) {
    rig.network.cut(N1, other);
    rig.network.cut(other, N1);
  }
  rig.run(10_000);
  assertEquals(rig.effects(N1, "runAgent"), []);
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  assertEquals(rig.runsOn(N2), []);
});

Deno.test("if the active node shuts down in maintenance mode, its peer still shows the resources as started on that node", () => {
  const rig = settled();
  const [activeNode, other] = rig.runsOn(N1).includes("vip") ? [N1, N2] : [N2, N1];
  rig.sendRequest(N1, maintenance(true));
  rig.run(200);
  rig.sendInput(activeNode, { kind: "leave" });
  rig.run(10_000);
  const { nodes, units } = rig.daemons.get(other)!.node.snapshot(rig.now);
  const { standing, because } = nodes.find(({ name }) => name === activeNode)!;
  assertEquals([standing, because], ["offline", "left"]);
  const vip = units.flatMap(({ resources }) => resources).find(({ id }) => id === "vip")!;
  assertEquals(vip.on.find(({ node }) => node === activeNode)?.state, "started");
});

Deno.test("every node logs each command and its user exactly once, even across a daemon restart", () => {
  const rig = settled();
  rig.sendRequest(N1, stop("web"), "alice (uid 1001)");
  rig.run(100);
  rig.sendRequest(N1, stop("web"), "bob (uid 1002)");
  rig.run(100);
  rig.sendRequest(N2, maintenance(true, N2), "bob (uid 1002)");
  rig.sendRequest(N1, { kind: "move", unit: asUnitName("app"), to: null });
  rig.run(1000);
  const logged = (name: NodeName) =>
    rig.reports(name).flatMap((event) => event.kind === "setting" ? [event] : [])
      .filter(({ user }) => user !== null);
  const expected = [
    {
      kind: "setting" as const,
      what: "web is disabled",
      by: N1,
      user: "alice (uid 1001)",
    },
    {
      kind: "setting" as const,
      what: "web is disabled",
      by: N1,
      user: "bob (uid 1002)",
    },
    { kind: "setting" as const, what: "n2 is in maintenance", by: N2, user: "bob (uid 1002)" },
  ];
  for (const name of [N1, N2]) assertEquals(logged(name), expected);
  rig.kill(N2);
  rig.start(N2);
  rig.steps.length = 0;
  rig.sendRequest(N2, start("web"), "carol (uid 1003)");
  rig.run(1000);
  assertEquals(logged(N1).map(({ user }) => user), ["carol (uid 1003)"]);
});

Deno.test("hb logs who changed a transient node attribute, and logs nothing if the same value is set again", () => {
  const rig = settled();
  const setAttribute = (value: string | null) =>
    rig.sendRequest(
      N1,
      { kind: "attribute", node: N1, name: "note", value, scope: "reboot" },
      "bob",
    );
  for (const value of ["1", "1", null]) setAttribute(value);
  const logged = rig.reports(N1).flatMap((event) => event.kind === "setting" ? [event] : []);
  assertEquals(logged, [
    { kind: "setting", what: "attribute note of n1 is 1", by: N1, user: "bob" },
    { kind: "setting", what: "attribute note of n1 is no longer set", by: N1, user: "bob" },
  ]);
});

Deno.test("if cluster properties reach their size limit, hb refuses new properties but still accepts commands such as hb standby", () => {
  const rig = settled();
  const keep = (at: number, value: string | null) =>
    rig.sendRequest(N1, { kind: "property", name: `p${at}`, value });
  const answers = Array.from({ length: 100 }, (_, at) => keep(at, "v".repeat(4000)));
  const refused = answers.findIndex((answer) => answer !== null);
  assert(refused > 14 && refused < 17, `${refused}`);
  assertMatch(answers[refused] ?? "", /^Permanent attributes .* are limited to 65536 bytes/);
  assertEquals(keep(0, null), null);
  assertEquals(rig.sendRequest(N1, { kind: "standby", node: N1, on: true }), null);
  rig.run(2000);
  const { properties } = rig.daemons.get(N2)!.node.snapshot(rig.now);
  assertEquals(properties["p1"]?.length, 4000);
});

Deno.test("a node rejects oversized runtime settings from a peer, and logs the rejection only once", () => {
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB }));
  for (const name of [N1, N2]) rig.start(name);
  rig.run(3000);
  const report = rig.messagesSentBy(N2).findLast(({ kind }) => kind === "report");
  assert(report?.kind === "report");
  const codec = new MessageCodec(
    "test",
    N2,
    report.report.generation,
    TEST_KEYS,
    new Set([N1]),
    CURRENT_RELEASE,
  );
  // Raise the sequence number for the forged messages above any that the real n2 has sent.
  const addressed = (message: DecodedPeerMessage) => ({ to: null, at: rig.now, message });
  while (codec.lastSeq < 5000) codec.write(addressed({ kind: "want", lost: [] }));
  const settings = Object.fromEntries(
    Array.from({ length: 1100 }, (_, at) => [
      `forged/${at}`,
      { value: "v".repeat(4096), stamp: { counter: 5, by: N2 } },
    ]),
  );
  for (let time = 0; time < 3; time++) {
    for (const bytes of codec.write(addressed({ ...report, settings })) ?? []) {
      rig.sendInput(N1, { kind: "datagram", link: TEST_LINK, bytes });
    }
  }
  const events = rig.reports(N1).filter(({ kind }) => kind === "excess");
  assertEquals(events.length, 1);
  assertEquals(Object.keys(rig.host(N1).disk.saved?.settings ?? {}), []);
});
