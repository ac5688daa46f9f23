import { assertEquals, assertMatch } from "@std/assert";
import { nagios } from "../../../../src/views/status/mod.ts";
import { documentOf, entry, n1, n2, on, ownView, peerView, unit, webOn } from "./documents.ts";

Deno.test("Nagios reports OK with performance data for a healthy cluster", () => {
  assertEquals(nagios(documentOf()), {
    code: 0,
    line: "CLUSTER OK: 2 nodes online, 2 resource instances configured" +
      " | nodes_up=2;;;0;2 units_held=1;;;0;1",
  });
});

Deno.test("Nagios counts a standby node and still reports OK", () => {
  const set = documentOf({
    nodes: [ownView(), peerView({ standing: "standby", standby: true })],
  });
  assertMatch(nagios(set).line, /^CLUSTER OK: 1 node online, 1 standby node, 2 resource instances/);
});

Deno.test("Nagios reports a warning for an unreachable peer while the service runs", () => {
  const { code, line } = nagios(documentOf({
    nodes: [ownView(), peerView({ standing: "offline", because: "silent", heardAgo: 12_000 })],
  }));
  assertEquals(code, 1);
  assertMatch(
    line,
    /^CLUSTER WARN: Node unreachable: n2 \(no heartbeat for 12s\)\. .* \| nodes_up=1/,
  );
});

Deno.test("failures on two nodes count as split brain only after a start, not after failed probes", () => {
  const says = (...actions: readonly ("start" | "probe" | "stop")[]) => {
    const history = actions.map((action) => entry({ action, status: 1, meaning: "error" }));
    const failed = [n1, n2].map((node) => on(node, "failed", { history }));
    return /same time/.test(nagios(documentOf({ units: [unit(webOn(...failed))] })).line);
  };
  assertEquals([says("probe"), says("probe", "stop")], [false, false]);
  assertEquals([says("probe", "start"), says("start", "stop")], [true, true]);
});

Deno.test("Nagios reports CRITICAL for split brain, a stopped service, lost quorum or a stalled daemon", () => {
  const cases = [
    documentOf({ units: [unit(webOn(on(n1, "started"), on(n2, "started")))] }),
    documentOf({ units: [unit(webOn(on(n1, "stopped"), on(n2, "stopped")), { holder: null })] }),
    documentOf({ quorum: { held: false, votes: 1, of: 3, waitsFor: [] } }),
    documentOf({}, { loopTurnedAgo: 20_000 }),
  ];
  for (const document of cases) {
    const { code, line } = nagios(document);
    assertEquals(code, 2);
    assertMatch(line, /^CLUSTER CRIT: .+ \| nodes_up=2/);
  }
});
