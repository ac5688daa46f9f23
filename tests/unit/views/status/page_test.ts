import { assert, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { renderStatusPageHtml } from "../../../../src/views/status/mod.ts";
import { asResourceId, conditionOf } from "../../../../src/model/mod.ts";
import {
  FAILED_MONITOR,
  FIXTURE_TIME,
  n1,
  n2,
  reportOnNode,
  resourceViewOf,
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
  const page = renderStatusPageHtml(
    statusDocumentOf({ conditions: [conditionOf("state_not_saved", "look here")] }),
    "UTC",
  );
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
  assertStringIncludes(page, "Updated <time>Sun Nov 22 08:52:13 2026 UTC</time> on n1, hb 0.10.0");
});

Deno.test("the page names the zone of its times", () => {
  for (
    const [zone, time] of [
      ["Asia/Kolkata", "14:22:13 2026 UTC+05:30"],
      ["America/New_York", "03:52:13 2026 UTC-05:00"],
    ]
  ) assertStringIncludes(renderStatusPageHtml(statusDocumentOf(), zone), `${time}</time>`);
});

Deno.test("the page shows the addresses of a virtual IP", () => {
  const vip = resourceViewOf("vip", "hb:vip", [reportOnNode(n1, "started")]);
  const units = [unitViewOf([{ ...vip, addresses: ["10.0.0.9", "fd00::9"] }])];
  assertStringIncludes(
    renderStatusPageHtml(statusDocumentOf({ units })),
    "<b>vip</b> <code>10.0.0.9</code> <code>fd00::9</code>",
  );
});

Deno.test("routine events are folded, and do not displace a failed operation", () => {
  const start = (good: boolean) => ({
    wall: FIXTURE_TIME,
    event: {
      kind: "operation",
      resource: asResourceId("nginx"),
      action: "start",
      good,
      meaning: good ? "ok" : "error",
      reason: "",
      took: 5,
    },
  } as const);
  const events = [start(false), ...Array.from({ length: 30 }, () => start(true))];
  const page = renderStatusPageHtml(statusDocumentOf({}, { events }));
  const [shown = "", folded = ""] = page.split('<details id="routine"');
  assertStringIncludes(shown, "start of nginx: error");
  assertNotMatch(shown, /start of nginx: ok/);
  assertStringIncludes(folded, "start of nginx: ok");
});

Deno.test("the history is folded without changes, and zooms in on recent ones", () => {
  const pageWith = (...movesAgo: readonly number[]): string => {
    const times = [1440, ...movesAgo, 0].map((minutes) => FIXTURE_TIME - minutes * 60_000);
    const spans = times.slice(1).map((to, at) => ({
      from: times[at]!,
      to,
      on: [`n${at % 2 + 1}`],
    }));
    return renderStatusPageHtml(statusDocumentOf({}, { activity: [{ unit: "web", spans }] }));
  };
  assertMatch(pageWith(), /<details id="activity".*?last 24 hours/);
  assertMatch(pageWith(20, 10), /<section id="activity".*?last hour, .*?−15 min/);
  assertMatch(pageWith(100, 10), /<section id="activity".*?last 4 hours/);
  assertMatch(pageWith(600, 10), /<section id="activity".*?last 24 hours/);
});
