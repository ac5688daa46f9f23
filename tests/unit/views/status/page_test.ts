import { assert, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { renderStatusPageHtml } from "../../../../src/views/status/mod.ts";
import { asResourceId } from "../../../../src/model/mod.ts";
import {
  FAILED_MONITOR,
  FIXTURE_TIME,
  n1,
  n2,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";

const EVIL = `<script>alert("x")</script>&'`;

Deno.test("the page escapes HTML in untrusted text", () => {
  const page = renderStatusPageHtml(
    statusDocumentOf({
      cluster: EVIL,
      warnings: [EVIL],
      units: [
        unitViewOf(
          webResourcesOn(
            reportOnNode(n1, "failed", {
              failcount: 1,
              lastFailure: { ...FAILED_MONITOR, reason: EVIL },
            }),
          ),
          { blocked: EVIL },
        ),
      ],
    }, {
      version: EVIL,
      events: [{
        wall: FIXTURE_TIME,
        event: { kind: "releasing", why: EVIL, resources: [asResourceId(EVIL)] },
      }],
    }),
    "UTC",
  );
  assertNotMatch(page, /<script/);
  assertStringIncludes(page, "&lt;script&gt;alert(&quot;x&quot;)&lt;/script&gt;&amp;&#39;");
});

Deno.test("the static page has no scripts or external resources, and reloads itself", () => {
  const page = renderStatusPageHtml(statusDocumentOf(), "UTC");
  assertNotMatch(page, /<script|<img|@import|url\(|https?:|\son\w+=|\sstyle=/);
  assertMatch(page, /<link rel="icon" href="data:/);
  assertMatch(page, /<meta http-equiv="refresh" content="\d+"\/?>/);
  assertMatch(page, /<meta name="viewport"/);
});

Deno.test("the page shows warnings above the nodes, and omits the section if there are none", () => {
  const page = renderStatusPageHtml(statusDocumentOf({ warnings: ["look here"] }), "UTC");
  assert(page.indexOf("look here") < page.indexOf("<h2>Nodes"));
  assertNotMatch(renderStatusPageHtml(statusDocumentOf(), "UTC"), /<h2>Warnings/);
});

Deno.test("the page shows the active node, and when and on which node it was generated", () => {
  const page = renderStatusPageHtml(
    statusDocumentOf({
      units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped"), reportOnNode(n2, "started")))],
    }),
    "UTC",
  );
  assertStringIncludes(page, '<span class="good">Started n2</span>');
  assertStringIncludes(page, "Updated <time>Sun Nov 22 08:52:13 2026</time> on n1, hb 0.1.0");
});
