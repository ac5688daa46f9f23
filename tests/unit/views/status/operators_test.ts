/**
 * Tests how the status shows clones, and how it shows resources that are disabled, unmanaged or in
 * maintenance mode.
 */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { asUnitName, NO_RUNTIME_RESOURCE_OVERRIDES } from "../../../../src/model/mod.ts";
import {
  createStatusHttpApp,
  nagiosResultOf,
  renderStatusPageHtml,
  type StatusDocument,
  statusWarningsOf,
} from "../../../../src/views/status/mod.ts";
import {
  CLONE_VIEWS,
  PROMOTABLE_CLONE_VIEW,
  STATUS_WITH_OVERRIDES,
  THREE_NODE_VIEWS,
} from "./clones.ts";
import {
  localNodeView,
  n1,
  n2,
  n3,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  statusTextOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";

async function probe(document: StatusDocument, path: string): Promise<string> {
  const response = await createStatusHttpApp(() => document).request(path);
  const [, why = ""] = (await response.text()).split("\n");
  return response.status === 200 ? "200" : `${response.status} ${why}`;
}

const withClones = statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS });
/** Returns the document as n2 would generate it. */
const onN2 = (document: StatusDocument): StatusDocument => ({
  ...document,
  snapshot: {
    ...document.snapshot,
    node: n2,
    nodes: document.snapshot.nodes.map((node) =>
      node.name === n2
        ? { ...localNodeView({ ...node, name: n2 }), because: "self" as const }
        : { ...node, because: "heard" as const }
    ),
  },
});

Deno.test("for a promotable clone, GET /active succeeds on the promoted node and GET /standby on the others", async () => {
  const document = statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: [PROMOTABLE_CLONE_VIEW] });
  assertEquals(
    await probe(document, "/active/dbs"),
    "503 dbs is not active on n1; it is active on n2",
  );
  assertEquals(await probe(onN2(document), "/active/dbs"), "200");
  assertEquals(await probe(document, "/standby/dbs"), "200");
  assertEquals(await probe(onN2(document), "/standby/dbs"), "503 n2 is the active node for dbs");
  assertEquals(await probe(document, "/cluster"), "200");
});

Deno.test("for a clone, GET /active succeeds on each node that runs a complete instance", async () => {
  assertEquals(await probe(withClones, "/active/pings"), "200");
  assertEquals(
    await probe(onN2(withClones), "/active/pings"),
    "503 pings is not active on n2; it is active on n1",
  );
  assertEquals(
    await probe(onN2(withClones), "/active/webs"),
    "503 webs is not active on n2; it is active on n1",
  );
  assertEquals(await probe(withClones, "/active/ips"), "200");
});

Deno.test("a clone that runs on several nodes is reported as a split brain only if too many instances are promoted", () => {
  const several = statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: [CLONE_VIEWS[2]!] });
  assertNotMatch(nagiosResultOf(several).line, /same time/);
  const promoted = (node: typeof n1) => reportOnNode(node, "started", { promoted: true });
  const db = resourceViewOf("db", "ocf:heartbeat:pgsql", [promoted(n1), promoted(n2)]);
  const split = statusDocumentOf({ units: [{ ...PROMOTABLE_CLONE_VIEW, resources: [db] }] });
  assertMatch(
    nagiosResultOf(split).line,
    /CRIT: Split brain detected: dbs is promoted on n1 and n2 at the same time/,
  );
});

Deno.test("Nagios warns of unmanaged resources and maintenance, but not of a disabled resource", () => {
  assertEquals(nagiosResultOf(STATUS_WITH_OVERRIDES), {
    code: 1,
    line: "CLUSTER WARN: Failover suspended: hb does not recover pings and app. When the work is " +
      "done, run: hb manage pings && hb maintenance off n3 | nodes_up=3;;;0;3 units_held=2;;;0;3",
  });
});

Deno.test("if a group's last member is disabled, the Nagios check reports OK only if the rest of the group is running", () => {
  const vip = (state: "started" | "stopped") =>
    resourceViewOf("vip", "hb:vip", [reportOnNode(n1, state)]);
  const nginx = {
    ...resourceViewOf("nginx", "lsb:nginx", [reportOnNode(n1, "stopped")]),
    targetRole: "stopped" as const,
  };
  const group = (state: "started" | "stopped") =>
    statusDocumentOf({ units: [unitViewOf([vip(state), nginx], { holder: null })] });
  assertEquals(nagiosResultOf(group("started")).code, 0);
  assertEquals(nagiosResultOf(group("stopped")).code, 2);
});

Deno.test("Nagios reports CRITICAL for a failed unmanaged resource", () => {
  const places = [reportOnNode(n1, "failed"), reportOnNode(n2, "stopped")];
  const resources = webResourcesOn(...places).map((one) => ({ ...one, managed: false }));
  const { code } = nagiosResultOf(
    statusDocumentOf({ units: [unitViewOf(resources, { managed: false })] }),
  );
  assertEquals(code, 2);
});

Deno.test("the HTTP health endpoints return 503 and the reason if a group is disabled, unmanaged or in maintenance", async () => {
  const stopped = unitViewOf(
    webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")).map((one) => ({
      ...one,
      targetRole: "stopped" as const,
    })),
    { holder: null, targetRole: "stopped" },
  );
  const document = statusDocumentOf({ units: [stopped] });
  assertEquals(
    await probe(document, "/active/web"),
    "503 web is not active on n1 because it is disabled",
  );
  assertEquals(await probe(document, "/standby/web"), "503 web is disabled");
  const elsewhere = unitViewOf(
    webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")),
    {
      holder: n2,
    },
  );
  const unmanaged = statusDocumentOf({ units: [{ ...elsewhere, managed: false }] });
  assertEquals(
    await probe(unmanaged, "/standby/web"),
    "503 web is unmanaged and does not fail over",
  );
  const inMaintenance = statusDocumentOf({
    nodes: [localNodeView({ standing: "maintenance", maintenance: true }), peerView()],
    units: [elsewhere],
  });
  assertEquals(
    await probe(inMaintenance, "/standby/web"),
    "503 this node is in maintenance and cannot take over",
  );
  assertEquals(await probe(inMaintenance, "/readyz"), "503 this node is in maintenance");
  const all = statusDocumentOf({
    maintenance: true,
    wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, maintenance: true },
    units: [elsewhere],
  });
  assertEquals(
    await probe(all, "/standby/web"),
    "503 the cluster is in maintenance, so failover is disabled",
  );
});

Deno.test("if maintenance or standby has a time limit, the status warning shows the remaining time", () => {
  const document = statusDocumentOf({
    maintenance: true,
    wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, maintenance: true },
    nodes: [localNodeView(), peerView({ maintenance: true })],
    limited: [
      { wish: "maintenance", node: null, left: 90_000 },
      { wish: "standby", node: n1, left: 7_200_000 },
    ],
  });
  assertEquals(statusWarningsOf(document).map(({ text }) => text), [
    "Cluster in maintenance for another 1m 30s: hb does not start, stop or monitor " +
    "resources (hb maintenance off)",
    "Node in maintenance: n2 (hb maintenance off n2)",
    "Node in standby: n1 for another 2h 0m (hb online n1)",
  ]);
});

Deno.test("a time-limited runtime setting is shown as expired until the cluster removes it", () => {
  const document = statusDocumentOf({
    nodes: [localNodeView({ maintenance: true }), peerView()],
    limited: [{ wish: "maintenance", node: n1, left: 0 }],
  });
  assertEquals(statusWarningsOf(document).map(({ text }) => text), [
    "Failover suspended: hb does not recover web. When the work is done, run: hb maintenance off n1",
    "Node in maintenance: n1, time limit expired, waiting for the cluster to end it " +
    "(hb maintenance off n1)",
  ]);
});

Deno.test("the HTML status page shows clones and disabled groups in the words of the text status, and maintenance mode", () => {
  const page = renderStatusPageHtml(
    statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: CLONE_VIEWS, maintenance: true }),
    "UTC",
  );
  assertStringIncludes(page, "<h3>Clone Set: dbs [db] (promotable)</h3>");
  assertMatch(page, / Promoted <span class="good">n2<\/span>/);
  assertMatch(page, / Unpromoted <span class="good">n1<\/span>/);
  assertStringIncludes(page, '<span class="bad">FAILED n2</span>');
  assertStringIncludes(page, "maintenance mode: resource management is disabled");
  assertStringIncludes(
    renderStatusPageHtml(STATUS_WITH_OVERRIDES, "UTC"),
    "Resource Group: web (disabled)",
  );
});

Deno.test("the metrics show disabled and unmanaged resources and node maintenance", async () => {
  const response = await createStatusHttpApp(() => STATUS_WITH_OVERRIDES).request("/metrics");
  const text = await response.text();
  assertStringIncludes(text, 'hb_resource_disabled{resource="vip"} 1');
  assertStringIncludes(text, 'hb_resource_managed{resource="ping"} 0');
  assertStringIncludes(text, 'hb_node_maintenance{node="n3"} 1');
  assertStringIncludes(text, "hb_maintenance 0");
  assertStringIncludes(text, "hb_warnings 1");
});

Deno.test("the JSON status includes target roles, runtime settings and node maintenance", async () => {
  const response = await createStatusHttpApp(() => STATUS_WITH_OVERRIDES).request("/api/v1/status");
  const { snapshot, warnings } = await response.json();
  assertEquals(snapshot.units.map((one: { targetRole: string }) => one.targetRole), [
    "stopped",
    null,
    null,
  ]);
  assertEquals(snapshot.wishes.managed, { pings: false });
  assertEquals(warnings.length, 4);
  assertEquals(snapshot.nodes[2].standing, "maintenance");
  assertEquals(snapshot.units[2].name, asUnitName("app"));
  assertEquals(snapshot.nodes[2].name, n3);
});

Deno.test("Nagios reports OK for a resource that is stopped because it depends on a disabled group, and names both", async () => {
  const app = unitViewOf([resourceViewOf("app", "lsb:app", [reportOnNode(n1, "stopped")])], {
    name: asUnitName("app"),
    isGroup: false,
    holder: null,
    lacks: "web",
  });
  const [web] = STATUS_WITH_OVERRIDES.snapshot.units;
  const { wishes } = STATUS_WITH_OVERRIDES.snapshot;
  const document = statusDocumentOf({ units: [web!, app], wishes });
  const { code, line } = nagiosResultOf(document);
  assertEquals(code, 0);
  assertMatch(line, /an administrator stopped web, which also stops app \(hb start web\)/);
  assertEquals(
    await probe(document, "/active/app"),
    "503 app is not active on n1 because it depends on web",
  );
  assertEquals(
    await probe(document, "/standby/app"),
    "503 app depends on web, which is disabled",
  );
});

Deno.test("if a resource is blocked because its state on a node is unknown, the status shows how to unblock it", () => {
  const why = "the state of nginx on n2 is not known yet";
  const blockedWarnings = (node: Parameters<typeof peerView>[0]) =>
    statusWarningsOf(statusDocumentOf({
      nodes: [localNodeView(), peerView(node)],
      units: [
        unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), {
          holder: null,
          blocked: why,
          unsureOf: n2,
        }),
      ],
    })).flatMap(({ text }) => text.startsWith("Resource blocked: web") ? text : []);
  assertEquals(blockedWarnings({ standing: "offline", because: "silent", heardAgo: 60_000 }), [
    `Resource blocked: web: ${why}; restore the links to n2 or start hb there. If you are ` +
    "sure that the node is powered off, run: hb fence confirm n2",
  ]);
  assertEquals(blockedWarnings({ standing: "pending" }), [
    `Resource blocked: web: ${why}; n2 sends heartbeats but has not joined. Check hb ` +
    "status on that node, or run there: systemctl restart hb",
  ]);
});

Deno.test("a failed resource with on_fail = block is shown and counted as blocked, with the remedy", () => {
  const why = 'db failed on n2 and automatic recovery is disabled (on_fail = "block"); fix the ' +
    "resource on that node, then run: hb cleanup db";
  const db = resourceViewOf("db", "hb:vip", [
    reportOnNode(n1, "stopped"),
    reportOnNode(n2, "failed", { failcount: 1 }),
  ]);
  const text = statusTextOf(
    statusDocumentOf({ units: [unitViewOf([db], { holder: null, blocked: why })] }),
    {},
  );
  assertStringIncludes(text, "FAILED n2 (blocked)");
  assertStringIncludes(text, "(1 BLOCKED from further action)");
  assertStringIncludes(text, `Resource blocked: web: ${why}`);
});

Deno.test("if a node shuts down and leaves a resource running, the status shows that resource as started on the node", () => {
  const gone = peerView({ standing: "offline", because: "left" });
  const vip = (state: "started" | "stopped") =>
    resourceViewOf("vip", "hb:vip", [
      reportOnNode(n1, "stopped"),
      ...state === "started" ? [reportOnNode(n2, state)] : [],
    ]);
  const shown = (state: "started" | "stopped") =>
    statusTextOf(
      statusDocumentOf({ nodes: [localNodeView(), gone], units: [unitViewOf([vip(state)])] }),
      {
        inactive: true,
      },
    );
  assertMatch(shown("started"), /vip .*Started n2/);
  assertMatch(shown("stopped"), /vip .*Stopped/);
});

Deno.test("the status awaits no report on a clone from a witness", () => {
  const resources = PROMOTABLE_CLONE_VIEW.resources.map((resource) => ({
    ...resource,
    on: resource.on.filter(({ node }) => node !== n3),
  }));
  const shown = (witness: boolean) =>
    statusTextOf(
      statusDocumentOf({
        nodes: [localNodeView(), peerView(), peerView({ name: n3, witness })],
        units: [{ ...PROMOTABLE_CLONE_VIEW, resources }],
      }),
      { inactive: true },
    );
  assertStringIncludes(shown(false), "not known yet: [ n3 ]");
  assertNotMatch(shown(true), /not known yet/);
});

Deno.test("the status counts no harmless fault as a risk, unless another fault is one", () => {
  const { promises } = statusDocumentOf();
  const harmless = promises.map((one) => one.atMostOne ? one : { ...one, harmless: true as const });
  const shown = (promises: StatusDocument["promises"]) =>
    statusTextOf(statusDocumentOf({}, { promises }), {});
  assertStringIncludes(shown(harmless), "protection: sufficient for stateless services");
  assertStringIncludes(shown([...harmless, ...promises]), "not guaranteed in 2 of 4");
});
