import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import type { NodeView } from "../../../src/engine/node/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import {
  FAILED_MONITOR,
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  web,
  webResourcesOn,
} from "../views/status/documents.ts";
import { asResourceId } from "../../../src/model/mod.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";

async function order(typed: string, scene: FakeIoSetup) {
  const io = fakeIo(scene);
  const code = await main(typed.split(" "), io);
  return { code, printed: io.printed, complaints: io.complaints, requests: io.requests };
}

const set: Partial<NodeView> = { standing: "standby", standby: true };

const onN1 = statusDocumentOf();
const moving = statusDocumentOf({
  units: [
    unitViewOf(
      webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped", { busy: "start" })),
      { holder: null },
    ),
  ],
});
const onN2 = statusDocumentOf({
  units: [
    unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")), {
      holder: n2,
    }),
  ],
});
const withNodes = (document: StatusDocument, nodes: readonly NodeView[]): StatusDocument => ({
  ...document,
  snapshot: { ...document.snapshot, nodes },
});

Deno.test("hb standby defaults to the local node and waits until its resources have moved", async () => {
  const nodes = [localNodeView(set), peerView()];
  const documents = [
    onN1,
    onN1,
    withNodes(onN1, nodes),
    withNodes(moving, nodes),
    withNodes(onN2, nodes),
  ];
  const { code, printed, requests } = await order("standby", { documents });
  assertEquals(code, 0);
  assertEquals(printed, ["n1 is in standby after 0.1 s; web now runs on n2 (vip, nginx)"]);
  assertEquals(requests, [{ kind: "standby", node: n1, on: true, keepServices: true }]);
});

const strandedBeside = (peer: Partial<NodeView>) =>
  statusDocumentOf({
    nodes: [localNodeView(set), peerView(peer)],
    units: [
      unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), {
        holder: null,
        blocked: "no node may run it",
      }),
    ],
  });

Deno.test("hb standby reports the resources that can no longer run on any node", async () => {
  const { code, printed } = await order("standby n1 --force", {
    documents: [onN1, strandedBeside(set)],
  });
  assertEquals(code, 0);
  assertEquals(printed, [
    "n1 is in standby after 0 ms; web is not running: no node may run it; " +
    "SERVICE DOWN: no node takes over web. To undo that, run: hb online n1",
  ]);
});

Deno.test("hb standby fails and ends the standby if the successor is lost meanwhile", async () => {
  const documents = [onN1, strandedBeside({ standing: "offline", because: "silent" }), onN1];
  const { code, requests } = await order("standby n1", { documents });
  assertEquals(code, 1);
  assertEquals(requests, [
    { kind: "standby", node: n1, on: true, keepServices: true },
    { kind: "standby", node: n1, on: false },
  ]);
});

Deno.test("hb online waits until the node has left standby", async () => {
  const documents = [withNodes(onN2, [localNodeView(set), peerView()]), onN2];
  const { code, printed, requests } = await order("online n1", { documents });
  assertEquals([code, printed], [0, ["n1 is online and may run resources again after 0 ms"]]);
  assertEquals(requests, [{ kind: "standby", node: n1, on: false }]);
});

Deno.test("hb move of a resource moves its group and prints the new node", async () => {
  const { code, printed, requests } = await order("move nginx n2", {
    documents: [onN1, onN1, moving, onN2],
  });
  assertEquals(code, 0);
  assertEquals(printed, ["web now runs on n2 (vip, nginx) after 0.1 s"]);
  assertEquals(requests, [{ kind: "move", unit: web, to: n2 }]);
});

Deno.test("if a resource fails to stop and fencing is unavailable, hb move fails immediately", async () => {
  const stuck = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopFailed")), { holder: null })],
  });
  const { code, complaints } = await order("move web n2", { documents: [onN1, stuck] });
  assertEquals(code, 1);
  assertMatch(complaints.join(), /^Cannot move web to n2: Stop failed: vip .* hb cleanup vip$/);
});

Deno.test("hb move succeeds without a request if the resource already runs on the target", async () => {
  const { code, printed, requests } = await order("move web n1", { documents: [onN1] });
  assertEquals([code, printed, requests], [0, ["web already runs on n1 (vip, nginx)"], []]);
});

Deno.test("if a resource fails on the target node and moves back, hb move fails and prints the cause", async () => {
  const failed = reportOnNode(n2, "stopped", { failcount: 1, lastFailure: FAILED_MONITOR });
  const back = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started"), failed))],
  });
  const { code, complaints } = await order("move web", { documents: [onN1, moving, back] });
  assertEquals(code, 1);
  assertEquals(complaints, [
    "Cannot move web: it moved back to n1; monitor of vip on n2 returned 'not running'" +
    " (no process matches /run/nginx.pid)",
  ]);
});

Deno.test("hb move succeeds even if a stop from an earlier move is still in progress", async () => {
  const late = statusDocumentOf({
    units: [
      unitViewOf(
        webResourcesOn(reportOnNode(n1, "started"), reportOnNode(n2, "started", { busy: "stop" })),
      ),
    ],
  });
  const documents = [late, late, onN1, moving, onN2];
  const { code, printed } = await order("move web n2", { documents });
  assertEquals([code, printed], [0, ["web now runs on n2 (vip, nginx) after 0.1 s"]]);
});

Deno.test("hb move prints the reason if the engine refuses the request", async () => {
  const { code, complaints } = await order("move web n2", {
    documents: [onN1],
    refusal: "auto_failback would bring it straight back",
  });
  assertEquals(
    [code, complaints],
    [1, ["Cannot move web to n2: auto_failback would bring it straight back"]],
  );
});

Deno.test("hb move does not repeat the prefix 'Cannot move' if the daemon's refusal already has it", async () => {
  const refusal = "Cannot move web: n2 is in standby; first run: hb online n2";
  const { complaints } = await order("move web n2", { documents: [onN1], refusal });
  assertEquals(complaints, [refusal]);
});

Deno.test("hb standby reports an unknown node and lists the known nodes", async () => {
  const refusal = "There is no node n9; the nodes are n1, n2";
  assertEquals((await order("standby n9", { documents: [onN1], refusal })).complaints, [
    "Cannot set n9 to standby: there is no node n9; the nodes are n1, n2",
  ]);
});

Deno.test("if hb move times out, it prints why the resource is blocked", async () => {
  const blocked = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started")), { blocked: "n2 is late" })],
  });
  const { code, complaints } = await order("move web --timeout 500ms", { documents: [blocked] });
  assertEquals(code, 1);
  assertEquals(complaints, [
    "Cannot move web within 0.5 s: n2 is late\nThe request remains in effect; check its progress with hb status",
  ]);
});

Deno.test("hb move --no-wait returns immediately", async () => {
  const { code, printed } = await order("move web --no-wait", { documents: [onN1] });
  assertEquals([code, printed], [0, ["move requested for web"]]);
});

Deno.test("hb cleanup waits until the failures are cleared, then prints the resource and the node", async () => {
  const failed = reportOnNode(n2, "stopped", { failcount: 1, lastFailure: FAILED_MONITOR });
  const before = statusDocumentOf({
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started"), failed))],
  });
  const { code, printed, requests } = await order("cleanup nginx --node n2", {
    documents: [before, before, onN1],
  });
  assertEquals(code, 0);
  assertEquals(printed, ["cleared the failures of nginx on n2 after 50 ms"]);
  assertEquals(requests, [{ kind: "cleanup", resource: asResourceId("nginx"), node: n2 }]);
});

Deno.test("if the daemon stops while hb move waits for the result, the command exits with 69", async () => {
  const io = fakeIo({ documents: [onN1] });
  let asked = 0;
  const request: typeof io.request = (...args) =>
    ++asked < 3
      ? io.request(...args)
      : Promise.resolve({ ok: false, problem: { kind: "noDaemon", why: "Cannot talk to it" } });
  assertEquals(await main(["move", "web"], { ...io, request }), 69);
  assertMatch(io.complaints.join(), /Cannot talk to it/);
});

Deno.test("without a resource name, hb takeover moves all resources from other nodes to the local node", async () => {
  const all = await order("takeover --no-wait", { documents: [onN2] });
  assertEquals([all.code, all.requests], [0, [{ kind: "move", unit: web, to: n1 }]]);
  const named = await order("takeover nosuch --no-wait", { documents: [onN2], refusal: "no such" });
  assertEquals(named.code, 1);
  const none = await order("takeover", { documents: [onN1] });
  assertEquals([none.code, none.requests], [0, []]);
  assertMatch(none.printed.join(), /No resources on other nodes/);
});
