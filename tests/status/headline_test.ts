/** The first sentence of the page, and the state that it shows by word, shape and colour. */
import "../pure.ts";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { NO_WISHES, resourceId } from "../../src/model/mod.ts";
import type { NodeView, Snapshot } from "../../src/node/mod.ts";
import { renderHtml, type StatusDocument } from "../../src/status/mod.ts";
import { documentOf, n1, n2, on, ownView, peerView, unit, web, webOn } from "./documents.ts";

const silent = peerView({
  standing: "offline",
  state: "offline",
  because: "silent",
  heardAgo: 99_000,
});

const READY = { verified: true, failed: [], inconclusive: [], excluded: [] };
const PROBLEMS = [{ unit: web, resource: resourceId("vip"), reason: "eth1 is missing" }];
const withStandby = (changes: Partial<NodeView["readiness"]> = {}): Pick<Snapshot, "nodes"> => ({
  nodes: [ownView(), peerView({ readiness: { ...READY, ...changes } })],
});
const UNVERIFIED = "web runs on n1; the readiness of n2 is not verified";

const CASES: readonly (readonly [string, StatusDocument, string, string])[] = [
  ["a standby with an older hb", documentOf(), "ok", UNVERIFIED],
  ["a pending verification", documentOf(withStandby({ verified: false })), "ok", UNVERIFIED],
  [
    "an inconclusive verification",
    documentOf(withStandby({ inconclusive: PROBLEMS })),
    "ok",
    UNVERIFIED,
  ],
  [
    "a failed verification",
    documentOf(withStandby({ failed: PROBLEMS })),
    "warning",
    "web runs on n1; n2 is NOT ready to take over",
  ],
  [
    "a banned standby",
    documentOf(withStandby({ excluded: [web] })),
    "ok",
    "web runs on n1; no node is ready to take over",
  ],
  ["all is well", documentOf(withStandby()), "ok", "web runs on n1; n2 is ready to take over"],
  [
    "degraded: the spare is gone",
    documentOf({
      nodes: [ownView(), silent],
      quorum: { held: true, votes: 1, of: 2, waitsFor: [] },
    }),
    "warning",
    "n2 is dead; web runs on n1; no node is ready to take over",
  ],
  [
    "a split, not healed yet",
    documentOf({ units: [unit(webOn(on(n1, "started"), on(n2, "started")))] }),
    "critical",
    "SPLIT BRAIN: web runs on n1 and n2",
  ],
  [
    "a healed split",
    documentOf(withStandby(), {
      events: [{
        wall: 0,
        event: { kind: "oneHolder", unit: unit([]).name, kept: n1, together: 2100 },
      }],
    }),
    "ok",
    "web runs on n1; n2 is ready to take over",
  ],
  [
    "no quorum",
    documentOf({
      nodes: [ownView(), silent],
      quorum: { held: false, votes: 1, of: 3, waitsFor: [] },
      units: [unit(webOn(on(n1, "stopped")), { holder: null })],
    }),
    "critical",
    "n1 has NO quorum, only 1 of 3 votes; the state of web is unknown; n2 is dead",
  ],
  [
    "blocked",
    documentOf({
      units: [unit(webOn(on(n1, "stopped"), on(n2, "stopped")), {
        holder: null,
        blocked: "vip failed; run: hb cleanup vip",
      })],
    }),
    "critical",
    "web is not running: vip failed",
  ],
  [
    "maintenance",
    documentOf({ maintenance: true, wishes: { ...NO_WISHES, maintenance: true } }),
    "maintenance",
    "maintenance mode: resource management is disabled; web runs on n1",
  ],
];

for (const [name, document, state, sentence] of CASES) {
  Deno.test(`the page says it in a sentence: ${name}`, () => {
    const page = renderHtml(document, "UTC");
    const heading = /<h1>(.*?)<\/h1>/.exec(page)?.[1]?.replace(/<[^>]+>/g, "");
    assertEquals(heading, sentence);
    assertStringIncludes(page, `<body class="${state}"`);
    assertMatch(page, new RegExp(`<title>${state.toUpperCase()}: shop: `));
  });
}
