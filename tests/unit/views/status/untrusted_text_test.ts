/**
 * Untrusted text from agents, operators or peers must not inject control codes, markup or lines
 * into any view.
 */
import { assertEquals, assertNotMatch } from "@std/assert";
import fc from "fast-check";
import {
  asFenceDeviceName,
  asLinkName,
  asNodeName,
  asResourceId,
  asUnitName,
} from "../../../../src/model/mod.ts";
import {
  createStatusHttpApp,
  nagiosResultOf,
  renderFencingStatusSections,
  renderStatusPageHtml,
} from "../../../../src/views/status/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import { CONTROL_CHARACTERS, hostileText } from "../../model/hostile_text.ts";
import {
  FAILED_MONITOR,
  FIXTURE_TIME,
  localNodeView,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  statusTextOf,
  unitViewOf,
} from "./documents.ts";
import { fenceAttemptOf } from "./fencing.ts";

/** Builds a status document in which every free-text field is `text`. */
function documentWithText(text: string): StatusDocument {
  const node = asNodeName(text);
  const lastFailure = { ...FAILED_MONITOR, meaning: text, reason: text };
  const failed = reportOnNode(node, "failed", {
    failcount: 1,
    lastFailure,
    history: [lastFailure],
  });
  const attributes = {
    transient: { [text]: text, plain: text },
    permanent: { site: text },
    utilization: { cpu: text },
  };
  return statusDocumentOf({
    cluster: text,
    properties: { [text]: text },
    warnings: [text],
    links: [{ link: asLinkName(text), up: false, why: text }],
    nodes: [
      localNodeView({ attributes, watchdog: { armed: false, timeout: 5000, problem: text } }),
      peerView({
        name: node,
        attributes,
        standing: "unclean",
        unclean: text,
        hb: { version: text, lowest: 1, highest: 1, understood: true },
      }),
    ],
    units: [unitViewOf([resourceViewOf(asResourceId(text), "lsb:nginx", [failed])], {
      name: asUnitName(text),
      blocked: text,
    })],
    fencing: {
      enabled: true,
      devices: [{
        name: asFenceDeviceName(text),
        agent: { kind: "command", command: [text] },
        level: 1,
        targets: [node],
        on: [{ node, state: "failed", why: text }],
      }],
      history: [fenceAttemptOf(1, { state: "failed", why: text, because: text, target: node })],
      pending: [{ node, action: "off", because: text, problem: text }],
    },
  }, {
    version: text,
    events: [{ wall: FIXTURE_TIME, event: { kind: "releasing", why: text, resources: [] } }],
  });
}

const ALL = {
  attributes: true,
  failcounts: true,
  inactive: true,
  operations: true,
  timing: true,
  fencing: true,
};

/** Asserts that `text` has no control codes, and as many lines as `harmless`. */
function assertPlain(text: string, harmless: string): void {
  for (const line of text.split("\n")) assertNotMatch(line, CONTROL_CHARACTERS);
  assertEquals(text.split("\n").length, harmless.split("\n").length);
}

Deno.test("untrusted text adds no control codes or lines to the text status", async () => {
  await fc.assert(fc.property(hostileText, (text) => {
    for (const flags of [ALL, { ...ALL, byNode: true }]) {
      assertPlain(
        statusTextOf(documentWithText(text), flags),
        statusTextOf(documentWithText("x"), flags),
      );
      const coloured = statusTextOf(documentWithText(text), flags, { colour: true });
      assertPlain(
        // deno-lint-ignore no-control-regex -- hb itself adds these colour codes.
        coloured.replaceAll(/\x1b\[(0|1|2|31|32|33)m/g, ""),
        statusTextOf(documentWithText("x"), flags),
      );
      // A colour code in the untrusted text must not reach the output, so the number of escape
      // sequences must stay the same.
      const codes = (screen: string) => screen.split("\x1b").length;
      assertEquals(
        codes(coloured),
        codes(statusTextOf(documentWithText("x"), flags, { colour: true })),
      );
    }
    const devices = (input: string) =>
      renderFencingStatusSections(documentWithText(input), null).join("\n");
    assertPlain(devices(text), devices("x"));
  }));
});

Deno.test("untrusted text adds no control codes or elements to the status page", async () => {
  const tags = (page: string) => page.match(/<\w+/g)?.length;
  await fc.assert(fc.property(hostileText, (text) => {
    const page = renderStatusPageHtml(documentWithText(text), "UTC");
    for (const line of page.split("\n")) assertNotMatch(line, CONTROL_CHARACTERS);
    assertEquals(tags(page), tags(renderStatusPageHtml(documentWithText("x"), "UTC")));
  }));
});

Deno.test("untrusted text adds no control codes or performance data to the Nagios line", async () => {
  await fc.assert(fc.property(hostileText, (text) => {
    const { line } = nagiosResultOf(documentWithText(text));
    assertNotMatch(line, CONTROL_CHARACTERS);
    assertEquals(line.split("|").length, 2);
  }));
});

Deno.test("untrusted text adds no lines to the metrics and cannot break out of a label", () => {
  return fc.assert(fc.property(hostileText, async (text) => {
    const metrics = async (input: string) =>
      await (await createStatusHttpApp(() => documentWithText(input)).request("/metrics")).text();
    const output = await metrics(text);
    assertPlain(output, await metrics("x"));
    for (const line of output.trimEnd().split("\n").filter((each) => !each.startsWith("#"))) {
      assertEquals(
        line.replace(/\{(\w+="([^"\\]|\\[\\"n])*",?)+\}/, "").split(" ").length,
        2,
        line,
      );
    }
  }));
});

Deno.test("the status port escapes untrusted text in text responses, and JSON preserves its value", () => {
  const paths = ["/", "/readyz?verbose", "/health", "/cluster", "/active", "/standby", "/nowhere"];
  const data = ["/api/v1/status", "/api/v1/events", "/api/v1/version"];
  return fc.assert(
    fc.property(hostileText, async (text) => {
      const body = async (input: string, path: string) =>
        await (await createStatusHttpApp(() => documentWithText(input)).request(path)).text();
      for (const path of paths) assertPlain(await body(text, path), await body("x", path));
      const named = `/active/${encodeURIComponent(text.toWellFormed())}`;
      assertPlain(await body(text, `${named}?`), await body("x", "/active/x"));
      assertPlain(await body("y", `${named}?`), await body("y", "/active/x"));
      for (const path of data) assertNotMatch(await body(text, path), CONTROL_CHARACTERS);
      const status = JSON.parse(await body(text, "/api/v1/status"));
      assertEquals(status.snapshot, JSON.parse(JSON.stringify(documentWithText(text).snapshot)));
    }),
    { numRuns: 30 },
  );
});
