import { assertEquals, assertMatch } from "@std/assert";
import { nagiosResultOf } from "../../../../src/views/status/mod.ts";
import {
  localNodeView,
  n1,
  n2,
  operationEntry,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";

Deno.test("Nagios reports OK with performance data for a healthy cluster", () => {
  assertEquals(nagiosResultOf(statusDocumentOf()), {
    code: 0,
    line: "CLUSTER OK: 2 nodes online, 2 resource instances configured" +
      " | nodes_up=2;;;0;2 units_held=1;;;0;1",
  });
});

Deno.test("if a node is in standby, the Nagios check lists it as a standby node and still reports OK", () => {
  const set = statusDocumentOf({
    nodes: [localNodeView(), peerView({ standing: "standby", standby: true })],
  });
  assertMatch(
    nagiosResultOf(set).line,
    /^CLUSTER OK: 1 node online, 1 standby node, 2 resource instances/,
  );
});

Deno.test("Nagios reports a warning for an unreachable peer while the service runs", () => {
  const { code, line } = nagiosResultOf(statusDocumentOf({
    nodes: [
      localNodeView(),
      peerView({ standing: "offline", because: "silent", heardAgo: 12_000 }),
    ],
  }));
  assertEquals(code, 1);
  assertMatch(
    line,
    /^CLUSTER WARN: Node unreachable: n2 \(no heartbeat for 12s\)\. .* \| nodes_up=1/,
  );
});

Deno.test("the Nagios check reports split brain for a resource that failed on two nodes only if both nodes tried to start it", () => {
  const outputFor = (...actions: readonly ("start" | "probe" | "stop")[]) => {
    const history = actions.map((action) =>
      operationEntry({ action, status: 1, meaning: "error" })
    );
    const failed = [n1, n2].map((node) => reportOnNode(node, "failed", { history }));
    return /same time/.test(
      nagiosResultOf(statusDocumentOf({ units: [unitViewOf(webResourcesOn(...failed))] })).line,
    );
  };
  assertEquals([outputFor("probe"), outputFor("probe", "stop")], [false, false]);
  assertEquals([outputFor("probe", "start"), outputFor("start", "stop")], [true, true]);
});

Deno.test("Nagios reports CRITICAL for split brain, a stopped service, lost quorum or a stalled daemon", () => {
  const cases = [
    statusDocumentOf({
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started"), reportOnNode(n2, "started")))],
    }),
    statusDocumentOf({
      units: [
        unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")), {
          holder: null,
        }),
      ],
    }),
    statusDocumentOf({ quorum: { held: false, votes: 1, of: 3, waitsFor: [] } }),
    statusDocumentOf({}, { loopTurnedAgo: 20_000 }),
  ];
  for (const document of cases) {
    const { code, line } = nagiosResultOf(document);
    assertEquals(code, 2);
    assertMatch(line, /^CLUSTER CRIT: .+ \| nodes_up=2/);
  }
});

Deno.test("while a start waits for its health check, the Nagios check shows the last result", () => {
  const check = { name: "http://127.0.0.1/", state: "pending", detail: "HTTP status 404" } as const;
  const starting = webResourcesOn(reportOnNode(n1, "stopped", { busy: "start", check })).slice(1);
  const { code, line } = nagiosResultOf(
    statusDocumentOf({ units: [unitViewOf(starting, { holder: null })] }),
  );
  assertEquals(code, 2);
  assertMatch(line, /any node \(nginx on n1 waits for its health check \S+: HTTP status 404\)/);
});
