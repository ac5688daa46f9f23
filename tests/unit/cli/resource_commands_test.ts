/** `hb start`, `stop`, `restart`, `manage`, `unmanage`, `maintenance` and `failcount`. */
import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { NO_RUNTIME_RESOURCE_OVERRIDES } from "../../../src/model/mod.ts";
import type { ResourceStatusOnNode, ResourceView, UnitView } from "../../../src/engine/node/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { PROMOTABLE_CLONE_VIEW, THREE_NODE_VIEWS } from "../views/status/clones.ts";
import {
  FAILED_MONITOR,
  FIXTURE_TIME,
  localNodeView,
  n1,
  n2,
  n3,
  operationEntry,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "../views/status/documents.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";

async function order(typed: string, scene: FakeIoSetup) {
  const io = fakeIo(scene);
  const code = await main(typed.split(" "), io);
  return { code, printed: io.printed, complaints: io.complaints, requests: io.requests };
}

/**
 * Builds the status of the group `web`. If `changes` sets `targetRole`, `managed` or `maintenance`,
 * every member gets the same value.
 */
function web(
  places: readonly ResourceStatusOnNode[],
  changes: Partial<UnitView> = {},
): UnitView {
  const { targetRole = null, managed = true, maintenance = false } = changes;
  const wanted = { targetRole, managed, maintenance };
  return unitViewOf(webResourcesOn(...places).map((one) => ({ ...one, ...wanted })), {
    holder: null,
    ...changes,
  });
}

const STOPPED = { targetRole: "stopped" } as const;
const running = statusDocumentOf({
  units: [web([reportOnNode(n1, "started"), reportOnNode(n2, "stopped")])],
});
const stopping = statusDocumentOf({
  units: [
    web([reportOnNode(n1, "started", { busy: "stop" }), reportOnNode(n2, "stopped")], STOPPED),
  ],
});
const stopped = statusDocumentOf({
  units: [web([reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")], STOPPED)],
});
const idle = statusDocumentOf({
  units: [web([reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")])],
});

Deno.test("hb stop waits until all members of the group have stopped", async () => {
  const { code, printed, requests } = await order("stop web", {
    documents: [running, running, running, stopping, stopped],
  });
  assertEquals([code, printed], [0, ["web is stopped (vip, nginx) after 0.1 s"]]);
  assertEquals(requests, [{ kind: "target", name: "web", role: "stopped" }]);
});

Deno.test("hb stop reports a failed stop immediately", async () => {
  const stuck = reportOnNode(n1, "stopFailed", {
    lastFailure: operationEntry({ action: "stop", status: 1, meaning: "error", reason: "" }),
  });
  const failed = statusDocumentOf({ units: [web([stuck], STOPPED)] });
  const { code, complaints } = await order("stop web", { documents: [running, failed] });
  assertEquals(code, 1);
  assertMatch(
    complaints.join(),
    /^Cannot stop web: Stop failed: vip could not be stopped on n1 \(error\)\. Stop/,
  );
});

Deno.test("hb stop returns immediately, with the reason, if the resource is unmanaged or in maintenance", async () => {
  const places: readonly ResourceStatusOnNode[] = [reportOnNode(n1, "started")];
  const alone = statusDocumentOf({ units: [web(places, { ...STOPPED, managed: false })] });
  assertEquals((await order("stop web", { documents: [running, alone] })).printed, [
    "stop requested for web after 0 ms; it is not managed (hb manage web)",
  ]);
  const all = statusDocumentOf({
    maintenance: true,
    units: [web(places, { ...STOPPED, managed: false, maintenance: true })],
  });
  assertEquals((await order("stop web", { documents: [running, all] })).printed, [
    "stop requested for web after 0 ms; the cluster is in maintenance (hb maintenance off)",
  ]);
});

Deno.test("hb start waits until the resource runs, and prints the node", async () => {
  const { code, printed, requests } = await order("start web", {
    documents: [stopped, stopped, idle, running],
  });
  assertEquals([code, printed], [0, ["web runs on n1 (vip, nginx) after 0.1 s"]]);
  assertEquals(requests, [{ kind: "target", name: "web", role: "started" }]);
});

Deno.test("hb start sends no request if the resource is already running", async () => {
  const { code, printed, requests } = await order("start nginx", { documents: [running] });
  assertEquals([code, printed, requests], [0, ["nginx runs on n1 already"], []]);
});

Deno.test("hb start prints the promoted node of a promotable clone", async () => {
  const off = [{ ...PROMOTABLE_CLONE_VIEW.resources[0] as ResourceView, on: [], ...STOPPED }];
  const before = statusDocumentOf({
    nodes: THREE_NODE_VIEWS,
    units: [{ ...PROMOTABLE_CLONE_VIEW, ...STOPPED, resources: off }],
  });
  const busy = [{
    ...PROMOTABLE_CLONE_VIEW.resources[0] as ResourceView,
    on: [
      reportOnNode(n1, "started"),
      reportOnNode(n2, "started", { busy: "promote" }),
      reportOnNode(n3, "stopped"),
    ],
  }];
  const promoting = statusDocumentOf({
    nodes: THREE_NODE_VIEWS,
    units: [{ ...PROMOTABLE_CLONE_VIEW, resources: busy }],
  });
  const after = statusDocumentOf({ nodes: THREE_NODE_VIEWS, units: [PROMOTABLE_CLONE_VIEW] });
  const { printed } = await order("start dbs", { documents: [before, promoting, after] });
  assertEquals(printed, ["dbs runs on n1, n2, promoted on n2 (db) after 50 ms"]);
});

Deno.test("hb restart waits for the stop and the start", async () => {
  const under = statusDocumentOf({
    wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, restarting: ["web"] },
    units: [web([reportOnNode(n1, "started", { busy: "stop" })], STOPPED)],
  });
  const again = statusDocumentOf({
    units: [
      web([
        reportOnNode(n1, "started", { history: [operationEntry({ wall: FIXTURE_TIME })] }),
        reportOnNode(n2, "stopped"),
      ]),
    ],
  });
  const { code, printed, requests } = await order("restart web", {
    documents: [running, under, running, idle, again],
  });
  assertEquals(code, 0);
  assertEquals(printed, ["web has restarted after 0.1 s; web runs on n1 (vip, nginx)"]);
  assertEquals(requests, [{ kind: "restart", name: "web" }]);
});

/** It is n1's turn in a rolling restart, and `node` is draining. */
function restartTurn(node: typeof n1, own: ResourceStatusOnNode): StatusDocument {
  const unit = web([own]);
  const draining = [{ node, connections: 1 }];
  return statusDocumentOf({
    wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, turns: { web: n1 } },
    units: [{ ...unit, resources: unit.resources.map((one) => ({ ...one, draining })) }],
  });
}

Deno.test("the timeout of hb restart excludes only the drain that it waits for", async () => {
  const history = [operationEntry({ wall: FIXTURE_TIME })];
  const again = statusDocumentOf({ units: [web([reportOnNode(n1, "started", { history })])] });
  const cases = [
    [restartTurn(n1, reportOnNode(n1, "started")), 0],
    [restartTurn(n2, reportOnNode(n1, "started")), 1],
    [restartTurn(n1, reportOnNode(n1, "stopped", { busy: "start" })), 1],
  ] as const;
  for (const [turn, expected] of cases) {
    const { code, complaints } = await order("restart web --timeout 1s", {
      documents: [running, ...Array<StatusDocument>(60).fill(turn), again],
    });
    assertEquals(code, expected, complaints.join());
    if (code !== 0) assertMatch(complaints.join(), /Cannot restart web within 1/);
  }
});

Deno.test("hb restart fails if the resource is not running", async () => {
  const { code, complaints } = await order("restart web", { documents: [idle] });
  assertEquals([code, complaints], [1, ["Cannot restart web: it is not running"]]);
});

Deno.test("hb unmanage waits for running operations to finish, but hb manage returns as soon as the resource is managed again", async () => {
  const unmanaged = (busy: "start" | null) =>
    statusDocumentOf({ units: [web([reportOnNode(n1, "started", { busy })], { managed: false })] });
  const off = await order("unmanage web", {
    documents: [running, unmanaged("start"), unmanaged(null)],
  });
  assertEquals(
    [off.code, off.printed],
    [0, [
      "web is unmanaged after 0.1 s; its monitors keep running",
    ]],
  );
  assertEquals(off.requests, [{ kind: "manage", name: "web", on: false }]);
  const again = await order("manage web", { documents: [unmanaged(null), running] });
  assertEquals([again.code, again.printed], [0, ["web is managed again after 50 ms"]]);
});

Deno.test("hb maintenance on applies to the whole cluster, and hb maintenance off waits until the resources have been probed", async () => {
  const all = statusDocumentOf({ maintenance: true });
  const start = await order("maintenance on", { documents: [running, all] });
  assertEquals(start.printed, [
    "the cluster is in maintenance after 50 ms; hb will not start, stop or monitor its resources",
  ]);
  assertEquals(start.requests, [{ kind: "maintenance", on: true, node: null }]);
  const looking = statusDocumentOf({
    units: [web([reportOnNode(n1, "started", { busy: "probe" })])],
  });
  const end = await order("maintenance off", { documents: [all, looking, running] });
  assertEquals(end.printed, ["the cluster is no longer in maintenance after 0.1 s"]);
});

Deno.test("hb maintenance on NODE puts one node in maintenance", async () => {
  const set = statusDocumentOf({
    nodes: [localNodeView(), peerView({ standing: "maintenance", maintenance: true })],
  });
  const { printed, requests } = await order("maintenance on n2", {
    documents: [running, running, set],
  });
  assertEquals(printed, [
    "n2 is in maintenance after 50 ms; hb will not start, stop or monitor its resources",
  ]);
  assertEquals(requests, [{ kind: "maintenance", on: true, node: n2 }]);
});

Deno.test("hb standby and hb maintenance on accept a time limit with --for, and reject an invalid duration", async () => {
  const set = statusDocumentOf({
    maintenance: true,
    nodes: [localNodeView(), peerView({ standby: true })],
  });
  const documents = [running, set];
  const { printed, requests } = await order("maintenance on --for 1.5h", { documents });
  assertEquals(printed, [
    "the cluster is in maintenance after 50 ms; hb will not start, stop or monitor its resources; this setting expires in 90m",
  ]);
  assertEquals(requests, [{ kind: "maintenance", on: true, node: null, lasts: 5_400_000 }]);
  const standby = await order("standby n2 --for 30m", { documents: [running, set] });
  assertEquals(standby.printed, ["n2 is in standby after 0 ms; this setting expires in 30m"]);
  assertEquals(standby.requests, [{
    kind: "standby",
    on: true,
    node: n2,
    lasts: 1_800_000,
    keepServices: true,
  }]);
  for (const typed of ["maintenance off --for 1h", "standby n2 --for soon", "standby --for 0s"]) {
    assertEquals((await order(typed, { documents: [running] })).code, 64, typed);
  }
});

Deno.test("hb maintenance rejects an argument other than on or off", async () => {
  const { code, complaints } = await order("maintenance yes", { documents: [running] });
  assertEquals(code, 64);
  assertMatch(complaints.join(), /expected on or off, not yes/);
});

Deno.test("resource commands print the reason if the engine refuses the request", async () => {
  const refusal = "There is no resource, group or clone wbe; did you mean web?";
  for (const name of ["start", "stop", "restart", "manage", "unmanage"]) {
    const { code, complaints } = await order(`${name} wbe`, { documents: [running], refusal });
    assertEquals(
      [code, complaints],
      [1, [
        `Cannot ${name} wbe: there is no resource, group or clone wbe; did you mean web?`,
      ]],
    );
  }
});

const failures = (count: number) => [
  { action: "monitor" as const, interval: 10_000, role: null, count, wall: FIXTURE_TIME },
];
const failed = statusDocumentOf({
  units: [
    unitViewOf([
      resourceViewOf("vip", "hb:vip", [reportOnNode(n1, "started")]),
      resourceViewOf("nginx", "lsb:nginx", [
        reportOnNode(n1, "started", { failcount: 2, failures: failures(2) }),
        reportOnNode(n2, "stopped", {
          failcount: 1_000_000,
          lastFailure: FAILED_MONITOR,
          failures: [
            ...failures(1),
            { action: "start", interval: 0, role: null, count: 1_000_000, wall: FIXTURE_TIME },
          ],
        }),
      ]),
    ]),
  ],
});

Deno.test("hb failcount lists the count, limit and expiry of each failed operation", async () => {
  const { code, printed } = await order("failcount", { documents: [failed] });
  assertEquals(code, 0);
  const rows = printed.map((line) => line.split(/\s{2,}/).slice(0, 5).join(" | "));
  assertEquals(rows, [
    "RESOURCE | NODE | OPERATION | COUNT | LIMIT",
    "nginx | n1 | 10s-interval monitor | 2 | INFINITY",
    "nginx | n2 | 10s-interval monitor | 1 | INFINITY",
    "nginx | n2 | start | INFINITY | INFINITY",
  ]);
  assertMatch(printed.at(-1) ?? "", / never$/);
  const soon = structuredClone(failed);
  for (const { resources } of soon.snapshot.units) {
    for (const each of resources) Object.assign(each, { failureTimeout: 600_000 });
  }
  const [, first = ""] = (await order("failcount", { documents: [soon] })).printed;
  const [last, forgotten] = first.split(/\s{2,}/).slice(-2).map((moment) => Date.parse(moment));
  assertEquals(forgotten! - last!, 600_000);
});

Deno.test("hb failcount filters by resource, group and node, and rejects an unknown name", async () => {
  const { printed } = await order("failcount web --node n1", { documents: [failed] });
  assertEquals(printed.length, 2);
  const json = JSON.parse(
    (await order("failcount web --node n1 --json", { documents: [failed] })).printed.join("\n"),
  );
  assertEquals(json.map((one: Record<string, unknown>) => [one["resource"], one["count"]]), [[
    "nginx",
    2,
  ]]);
  assertEquals((await order("failcount vip", { documents: [failed] })).printed, [
    "there are no failures",
  ]);
  const unknown = await order("failcount nginy", { documents: [failed] });
  assertEquals(
    [unknown.code, unknown.complaints],
    [1, [
      "Cannot show fail counts: there is no resource, group or clone nginy; did you mean nginx?",
    ]],
  );
});

Deno.test("hb start fails immediately if a dependency is disabled", async () => {
  const lacking = statusDocumentOf({
    units: [web([reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")], { lacks: "dbs" })],
  });
  const { code, complaints } = await order("start web", { documents: [lacking] });
  assertEquals(
    [code, complaints],
    [1, [
      "Cannot start web: it depends on dbs, which is disabled; first run: hb start dbs",
    ]],
  );
});
