import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { conditionOf } from "../../../../src/model/mod.ts";
import { createStatusHttpApp } from "../../../../src/views/status/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import {
  eth0,
  eth1,
  FAILED_MONITOR,
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";

interface Init {
  readonly method?: string;
  readonly headers?: Record<string, string>;
}

const ask = (document: StatusDocument, path: string, init: Init = {}) =>
  createStatusHttpApp(() => document).request(path, init);

async function statusOf(document: StatusDocument, path: string): Promise<number> {
  const response = await ask(document, path);
  await response.body?.cancel();
  return response.status;
}

const healthyCluster = statusDocumentOf();
const activeOnPeer = statusDocumentOf({
  units: [
    unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")), {
      holder: n2,
    }),
  ],
});

Deno.test("/ returns the text of hb status -1Afr to a client that does not ask for HTML", async () => {
  const response = await ask(healthyCluster, "/", { headers: { accept: "*/*" } });
  assertEquals(response.status, 200);
  assertMatch(response.headers.get("content-type") ?? "", /^text\/plain/);
  const text = await response.text();
  for (const title of ["Cluster Summary", "Full List of Resources", "Node Attributes"]) {
    assertStringIncludes(text, `${title}:`);
  }
});

Deno.test("/status returns the same response as /", async () => {
  for (const accept of ["*/*", "text/html"]) {
    const init = { headers: { accept } };
    const [root, alias] = [
      await ask(healthyCluster, "/", init),
      await ask(healthyCluster, "/status", init),
    ];
    assertEquals([alias.status, await alias.text()], [200, await root.text()]);
  }
});

Deno.test("/ returns the HTML page to a browser", async () => {
  const response = await ask(healthyCluster, "/", { headers: { accept: "text/html,*/*;q=0.8" } });
  assertMatch(response.headers.get("content-type") ?? "", /^text\/html/);
  assertMatch(await response.text(), /^<!DOCTYPE html>/);
});

Deno.test("every HTTP response states the time and node of its origin, and forbids caching and embedding in frames", async () => {
  const paths = [
    "/",
    "/livez",
    "/active",
    "/active/none",
    "/nowhere",
    "/api/v1/status",
    "/metrics",
  ];
  for (const path of paths) {
    const { headers, body } = await ask(healthyCluster, path);
    await body?.cancel();
    assertEquals(headers.get("cache-control"), "no-store", path);
    assertEquals(headers.get("x-hb-made-at"), "2026-11-22T08:52:13.000Z", path);
    assertEquals(headers.get("x-hb-made-by"), "n1", path);
    assertEquals(headers.get("x-frame-options"), "DENY", path);
    assertMatch(headers.get("content-security-policy") ?? "", /frame-ancestors 'none'/, path);
    assertEquals(headers.get("x-content-type-options"), "nosniff", path);
    const cors = [...headers.keys()].filter((name) => name.startsWith("access-control-"));
    assertEquals(cors, [], path);
  }
});

Deno.test("the health endpoints return 200 on a healthy active node", async () => {
  for (const path of ["/livez", "/readyz", "/health", "/active", "/active/web", "/cluster"]) {
    const response = await ask(healthyCluster, path);
    assertEquals(response.status, 200, path);
    assertEquals(await response.text(), "ok\ngenerated 2026-11-22T08:52:13.000Z by n1\n", path);
  }
});

Deno.test("/livez returns 503 if the main loop has not run within deadtime", async () => {
  const stuck = statusDocumentOf({}, { loopTurnedAgo: 10_000 });
  const response = await ask(stuck, "/livez");
  assertEquals(response.status, 503);
  assertStringIncludes(await response.text(), "last ran 10s ago (deadtime 10s)");
});

Deno.test("/readyz returns 503 if the node has not joined the cluster, has no working link, or is in standby", async () => {
  const cases = [
    statusDocumentOf({ phase: "starting", coordinator: null }),
    statusDocumentOf({
      links: [{ link: eth0, up: false, why: "no carrier" }, { link: eth1, up: false, why: "" }],
    }),
    statusDocumentOf({
      nodes: [localNodeView({ standing: "standby", standby: true }), peerView()],
    }),
  ];
  for (const document of cases) assertEquals(await statusOf(document, "/readyz"), 503);
});

Deno.test("/readyz?verbose lists passed and failed checks", async () => {
  const alone = statusDocumentOf({ links: [{ link: eth0, up: false, why: "no carrier" }] });
  const text = await (await ask(alone, "/readyz?verbose")).text();
  assertStringIncludes(text, "[+] membership: ok\n[-] links: no link is up on this node\n");
});

Deno.test("/health returns 503 while a resource has failed on this node", async () => {
  const failed = reportOnNode(n1, "failed", { lastFailure: FAILED_MONITOR });
  const document = statusDocumentOf({ units: [unitViewOf(webResourcesOn(failed))] });
  const response = await ask(document, "/health");
  assertEquals(response.status, 503);
  assertStringIncludes(await response.text(), "vip and nginx failed on this node");
});

Deno.test("/active returns 503 on the passive node and names the active node", async () => {
  const response = await ask(activeOnPeer, "/active/web");
  assertEquals(response.status, 503);
  assertStringIncludes(await response.text(), "web is not active on n1; it is active on n2");
  assertEquals(await statusOf(activeOnPeer, "/active"), 503);
});

Deno.test("/active returns 503 as soon as a group member is stopping", async () => {
  const stopping = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started", { busy: "stop" })))],
  });
  assertEquals(await statusOf(stopping, "/active/web"), 503);
});

Deno.test("the HTTP endpoint /active returns 503 while only some members of the group are started", async () => {
  const half = statusDocumentOf({
    units: [
      unitViewOf([
        resourceViewOf("vip", "hb:vip", [reportOnNode(n1, "started")]),
        resourceViewOf("nginx", "lsb:nginx", [reportOnNode(n1, "stopped")]),
      ]),
    ],
  });
  assertEquals(await statusOf(half, "/active/web"), 503);
});

Deno.test("the HTTP endpoint /standby returns 200 only on a healthy node that is not running the group", async () => {
  assertEquals(await statusOf(activeOnPeer, "/standby"), 200);
  assertEquals(await statusOf(activeOnPeer, "/standby/web"), 200);
  assertEquals(await statusOf(healthyCluster, "/standby/web"), 503);
});

Deno.test("/standby returns 503 if the fail count has reached the migration threshold, or if the node is in standby mode", async () => {
  const banned = statusDocumentOf({
    units: [unitViewOf(
      webResourcesOn(
        reportOnNode(n1, "stopped", { failcount: 1_000_000 }),
        reportOnNode(n2, "started"),
      ),
      { holder: n2 },
    )],
  });
  assertEquals(await statusOf(banned, "/standby/web"), 503);
  const set = statusDocumentOf({
    nodes: [localNodeView({ standing: "standby", standby: true }), peerView()],
    units: activeOnPeer.snapshot.units,
  });
  assertEquals(await statusOf(set, "/standby/web"), 503);
});

Deno.test("the HTTP endpoint /cluster returns 503 if there is no quorum or a group runs on no node", async () => {
  const lost = statusDocumentOf({ quorum: { held: false, votes: 1, of: 3, waitsFor: [] } });
  assertEquals(await statusOf(lost, "/cluster"), 503);
  const idle = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), { holder: null })],
  });
  assertEquals(await statusOf(idle, "/cluster"), 503);
});

Deno.test("an unknown group returns 404 with the configured names", async () => {
  for (const path of ["/active/wbe", "/standby/wbe"]) {
    const response = await ask(healthyCluster, path);
    assertEquals(response.status, 404);
    assertStringIncludes(
      await response.text(),
      "Unknown group or resource: wbe. Configured names: web\n",
    );
  }
});

Deno.test("an unknown path returns 404 with the available paths", async () => {
  const response = await ask(healthyCluster, "/nowhere");
  assertEquals(response.status, 404);
  const text = await response.text();
  assertStringIncludes(text, "/livez");
  assertNotMatch(text, /\*/);
});

Deno.test("HEAD returns no body, and OPTIONS returns the allowed methods", async () => {
  const head = await ask(healthyCluster, "/active/web", { method: "HEAD" });
  assertEquals([head.status, await head.text()], [200, ""]);
  const options = await ask(healthyCluster, "/active/web", { method: "OPTIONS" });
  assertEquals([options.status, options.headers.get("allow")], [204, "GET, HEAD, OPTIONS"]);
});

Deno.test("the status port rejects POST, PUT, DELETE and PATCH with 405", async () => {
  for (const method of ["POST", "PUT", "DELETE", "PATCH"]) {
    for (const path of ["/", "/control/standby", "/api/v1/status"]) {
      const response = await ask(healthyCluster, path, { method });
      await response.body?.cancel();
      assertEquals(response.status, 405, `${method} ${path}`);
      assertEquals(response.headers.get("allow"), "GET, HEAD, OPTIONS");
    }
  }
});

Deno.test("/api/v1/status returns the status document with its warnings", async () => {
  const body = await (await ask(
    statusDocumentOf({ conditions: [conditionOf("state_not_saved", "look here")] }),
    "/api/v1/status",
  ))
    .json();
  assertEquals(body.made, { at: "2026-11-22T08:52:13.000Z", by: "n1" });
  assertEquals(body.warnings, [{
    code: "state_not_saved",
    severity: "warning",
    node: null,
    resource: null,
    text: "look here",
    remedy: conditionOf("state_not_saved", "").remedy,
  }]);
  assertEquals(body.snapshot.units[0].resources[1].id, "nginx");
  assertEquals(body.nagios.code, 1);
});

Deno.test("/api/v1/events returns each event both as structured fields and as log text", async () => {
  const body = await (await ask(healthyCluster, "/api/v1/events")).json();
  assertEquals(body.events[0], {
    at: "2026-11-22T08:51:12.000Z",
    level: "info",
    text: "hb started: generation 4",
    event: { kind: "started", generation: 4 },
  });
});

Deno.test("/metrics uses the Prometheus text format", async () => {
  const text = await (await ask(healthyCluster, "/metrics")).text();
  assertStringIncludes(text, '\nhb_resource_started{resource="nginx",node="n1"} 1\n');
  assertStringIncludes(text, '\nhb_resource_started{resource="nginx",node="n2"} 0\n');
  assertStringIncludes(text, '\nhb_events_total{kind="junk.badSignature"} 2\n');
  for (const line of text.trimEnd().split("\n")) {
    assertMatch(line, /^(# (HELP|TYPE) hb_\w+ .+|hb_\w+(\{(\w+="[^"]*",?)+\})? -?[\d.e+]+)$/);
  }
});
