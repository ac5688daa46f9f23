/**
 * Untrusted text from agents, operators or peers must not inject control codes, markup or lines
 * into any view.
 */
import { assertEquals, assertNotMatch } from "@std/assert";
import fc from "fast-check";
import {
  fenceDeviceName,
  linkName,
  nodeName,
  resourceId,
  unitName,
} from "../../../../src/model/mod.ts";
import { nagios, renderFencing, renderHtml, statusApp } from "../../../../src/views/status/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import { CONTROL_CHARACTERS, hostileText } from "../../model/foreign_text.ts";
import {
  documentOf,
  FAILED_MONITOR,
  on,
  ownView,
  peerView,
  resource,
  textOf,
  unit,
  WALL,
} from "./documents.ts";
import { attempt } from "./fencing.ts";

/** Builds a status document in which every free-text field is `text`. */
function saying(text: string): StatusDocument {
  const node = nodeName(text);
  const lastFailure = { ...FAILED_MONITOR, meaning: text, reason: text };
  const failed = on(node, "failed", { failcount: 1, lastFailure, history: [lastFailure] });
  const attributes = {
    transient: { [text]: text, plain: text },
    permanent: { site: text },
    utilization: { cpu: text },
  };
  return documentOf({
    cluster: text,
    properties: { [text]: text },
    warnings: [text],
    links: [{ link: linkName(text), up: false, why: text }],
    nodes: [
      ownView({ attributes, watchdog: { armed: false, timeout: 5000, problem: text } }),
      peerView({
        name: node,
        attributes,
        standing: "unclean",
        unclean: text,
        hb: { version: text, lowest: 1, highest: 1, understood: true },
      }),
    ],
    units: [unit([resource(resourceId(text), "lsb:nginx", [failed])], {
      name: unitName(text),
      blocked: text,
    })],
    fencing: {
      enabled: true,
      devices: [{
        name: fenceDeviceName(text),
        agent: { kind: "command", command: [text] },
        level: 1,
        targets: [node],
        on: [{ node, state: "failed", why: text }],
      }],
      history: [attempt(1, { state: "failed", why: text, because: text, target: node })],
      pending: [{ node, action: "off", because: text, problem: text }],
    },
  }, {
    version: text,
    events: [{ wall: WALL, event: { kind: "releasing", why: text, resources: [] } }],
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

Deno.test("untrusted text adds no control codes or lines to the text status", () => {
  fc.assert(fc.property(hostileText, (text) => {
    for (const flags of [ALL, { ...ALL, byNode: true }]) {
      assertPlain(textOf(saying(text), flags), textOf(saying("x"), flags));
      const coloured = textOf(saying(text), flags, { colour: true });
      // deno-lint-ignore no-control-regex -- those are hb's own
      assertPlain(coloured.replaceAll(/\x1b\[(0|1|2|31|32|33)m/g, ""), textOf(saying("x"), flags));
      // An injected colour would increase the number of escape sequences.
      const codes = (screen: string) => screen.split("\x1b").length;
      assertEquals(codes(coloured), codes(textOf(saying("x"), flags, { colour: true })));
    }
    const devices = (said: string) => renderFencing(saying(said), null).join("\n");
    assertPlain(devices(text), devices("x"));
  }));
});

Deno.test("untrusted text adds no control codes or elements to the status page", () => {
  const tags = (page: string) => page.match(/<\w+/g)?.length;
  fc.assert(fc.property(hostileText, (text) => {
    const page = renderHtml(saying(text), "UTC");
    for (const line of page.split("\n")) assertNotMatch(line, CONTROL_CHARACTERS);
    assertEquals(tags(page), tags(renderHtml(saying("x"), "UTC")));
  }));
});

Deno.test("untrusted text adds no control codes or performance data to the Nagios line", () => {
  fc.assert(fc.property(hostileText, (text) => {
    const { line } = nagios(saying(text));
    assertNotMatch(line, CONTROL_CHARACTERS);
    assertEquals(line.split("|").length, 2);
  }));
});

Deno.test("untrusted text adds no lines to the metrics and cannot break out of a label", () => {
  return fc.assert(fc.asyncProperty(hostileText, async (text) => {
    const metrics = async (said: string) =>
      await (await statusApp(() => saying(said)).request("/metrics")).text();
    const told = await metrics(text);
    assertPlain(told, await metrics("x"));
    for (const line of told.trimEnd().split("\n").filter((each) => !each.startsWith("#"))) {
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
    fc.asyncProperty(hostileText, async (text) => {
      const body = async (said: string, path: string) =>
        await (await statusApp(() => saying(said)).request(path)).text();
      for (const path of paths) assertPlain(await body(text, path), await body("x", path));
      const named = `/active/${encodeURIComponent(text.toWellFormed())}`;
      assertPlain(await body(text, `${named}?`), await body("x", "/active/x"));
      assertPlain(await body("y", `${named}?`), await body("y", "/active/x"));
      for (const path of data) assertNotMatch(await body(text, path), CONTROL_CHARACTERS);
      const status = JSON.parse(await body(text, "/api/v1/status"));
      assertEquals(status.snapshot, JSON.parse(JSON.stringify(saying(text).snapshot)));
    }),
    { numRuns: 30 },
  );
});
