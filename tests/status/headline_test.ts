/** The first sentence of the page, and the state that it shows by word, shape and colour. */
import "../pure.ts";
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { NO_WISHES } from "../../src/model/mod.ts";
import { renderHtml, type StatusDocument } from "../../src/status/mod.ts";
import { documentOf, n1, n2, on, ownView, peerView, unit, webOn } from "./documents.ts";

const silent = peerView({
  standing: "offline",
  state: "offline",
  because: "silent",
  heardAgo: 99_000,
});

const CASES: readonly (readonly [string, StatusDocument, string, string])[] = [
  ["all is well", documentOf(), "ok", "web runs on n1; n2 is ready to take over"],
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
    documentOf({}, {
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
