/** Tests the headline of the status page, which shows the overall cluster state. */
import "../../../support/pure.ts";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { NO_RUNTIME_RESOURCE_OVERRIDES } from "../../../../src/model/mod.ts";
import { renderStatusPageHtml, type StatusDocument } from "../../../../src/views/status/mod.ts";
import {
  localNodeView,
  n1,
  n2,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  web,
  webResourcesOn,
} from "./documents.ts";
import type { UnitFailoverPrediction } from "../../../../src/engine/failover/mod.ts";

const silent = peerView({
  standing: "offline",
  state: "offline",
  because: "silent",
  heardAgo: 99_000,
});

const STANDBY = { node: n2, reason: "n2 is in standby", remedy: "run: hb online n2" };
const failover = (
  state: UnitFailoverPrediction["state"],
  to: UnitFailoverPrediction["to"] = n2,
) => {
  const obstacles = state === "unready" || state === "impossible" ? [STANDBY] : [];
  return { failover: { units: [{ unit: web, from: n1, to, state, obstacles }] } };
};

const CASES: readonly (readonly [string, StatusDocument, string, string])[] = [
  ["a daemon that does not assess failover", statusDocumentOf(), "ok", "web runs on n1"],
  [
    "a pending assessment",
    statusDocumentOf({}, { failover: null }),
    "ok",
    "web runs on n1; failover readiness is not known yet",
  ],
  [
    "a pending or inconclusive verification",
    statusDocumentOf({}, failover("unverified")),
    "ok",
    "web runs on n1; the readiness of n2 is not verified",
  ],
  [
    "a failed verification",
    statusDocumentOf({}, failover("unready")),
    "warning",
    "web runs on n1; n2 is NOT ready to take over",
  ],
  [
    "a standby that cannot take over",
    statusDocumentOf({}, failover("impossible", null)),
    "warning",
    "web runs on n1; no node is ready to take over",
  ],
  ["a pinned group", statusDocumentOf({}, failover("pinned", null)), "ok", "web runs on n1"],
  [
    "a healthy cluster",
    statusDocumentOf({}, failover("ready")),
    "ok",
    "web runs on n1; n2 is ready to take over",
  ],
  [
    "an assessment from before the last move",
    statusDocumentOf({}, failover("ready", n1)),
    "ok",
    "web runs on n1",
  ],
  [
    "a fenced peer",
    statusDocumentOf({ nodes: [localNodeView(), { ...silent, stopEvidence: "fenced" }] }),
    "warning",
    "web runs on n1; n2 is offline",
  ],
  [
    "an unreachable standby",
    statusDocumentOf({
      nodes: [localNodeView(), silent],
      quorum: { held: true, votes: 1, of: 2, waitsFor: [] },
    }, failover("impossible", null)),
    "warning",
    "web runs on n1; n2 is unreachable; no node is ready to take over",
  ],
  [
    "an ongoing split brain",
    statusDocumentOf({
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started"), reportOnNode(n2, "started")))],
    }),
    "critical",
    "SPLIT BRAIN: web runs on n1 and n2",
  ],
  [
    "a resolved split brain",
    statusDocumentOf(
      {},
      {
        ...failover("ready"),
        events: [{
          wall: 0,
          event: { kind: "oneHolder", unit: unitViewOf([]).name, kept: n1, together: 2100 },
        }],
      },
    ),
    "ok",
    "web runs on n1; n2 is ready to take over",
  ],
  [
    "a partition without quorum",
    statusDocumentOf({
      nodes: [localNodeView(), silent],
      quorum: { held: false, votes: 1, of: 3, waitsFor: [] },
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")), { holder: null })],
    }),
    "critical",
    "the state of web is unknown; n1 has NO quorum, only 1 of 3 votes; n2 is unreachable",
  ],
  [
    "a blocked group",
    statusDocumentOf({
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "stopped")), {
        holder: null,
        blocked: "vip failed; run: hb cleanup vip",
      })],
    }),
    "critical",
    "web is not running: vip failed",
  ],
  [
    "maintenance",
    statusDocumentOf({
      maintenance: true,
      wishes: { ...NO_RUNTIME_RESOURCE_OVERRIDES, maintenance: true },
    }),
    "maintenance",
    "web runs on n1; maintenance mode: resource management is disabled",
  ],
];

for (const [name, document, state, sentence] of CASES) {
  Deno.test(`the status page's headline and overall state describe the cluster in this case: ${name}`, () => {
    const page = renderStatusPageHtml(document, "UTC");
    const heading = /<h1>(.*?)<\/h1>/.exec(page)?.[1]?.replace(/<[^>]+>/g, "");
    assertEquals(heading, sentence);
    assertStringIncludes(page, `<body class="is-${state}"`);
    assertMatch(page, new RegExp(`<title>${state.toUpperCase()}: shop: `));
  });
}
