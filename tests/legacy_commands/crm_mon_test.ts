/** crm_mon: Pacemaker's letters, and XML of the form that Pacemaker 2.1.5 itself has printed. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { unitName } from "../../src/model/mod.ts";
import { FAILED_MONITOR, n1, n2, on, resource, unit } from "../status/documents.ts";
import { call } from "./desk.ts";

/** As the cluster stood whose crm_mon is kept beside this file: `web` had failed on n2. */
const SCENE = {
  properties: {},
  units: [
    unit([
      {
        ...resource("vip", "ocf:heartbeat:IPaddr2", [on(n1, "started"), on(n2, "stopped")]),
        targetRole: "started",
      },
      resource("web", "ocf:pcx:web", [
        on(n1, "started"),
        on(n2, "stopped", { failcount: 1, lastFailure: FAILED_MONITOR, history: [FAILED_MONITOR] }),
      ]),
    ], { name: unitName("g-web") }),
  ],
};

const printed = async (typed: string): Promise<string> =>
  (await call(typed, { scene: SCENE })).said.join("\n");

/** Each element by its way from the root, and each attribute: `nodes/node@id`. */
function formOf(xml: string): ReadonlySet<string> {
  const form = new Set<string>();
  const way: string[] = [];
  for (
    const [, indent = "", name = "", attributes = ""] of xml.matchAll(/^( *)<(\w[\w-]*)(.*)$/gm)
  ) {
    way.splice(indent.length / 2, Infinity, name);
    form.add(way.join("/"));
    for (const [, key] of attributes.matchAll(/ ([\w-]+)="/g)) form.add(`${way.join("/")}@${key}`);
  }
  return form;
}

Deno.test("its XML has the elements and attributes of Pacemaker's", async () => {
  const path = new URL("crm_mon_2_1_5.txt", import.meta.url);
  const theirs = formOf(await Deno.readTextFile(path));
  const ours = formOf(await printed("crm_mon -1 --output-as=xml"));
  const root = "pacemaker-result";
  assertEquals([...theirs].filter((each) => !ours.has(each)), [
    `${root}/pacemakerd`,
    `${root}/pacemakerd@sys_from`,
    `${root}/pacemakerd@state`,
    `${root}/pacemakerd@last_updated`,
    `${root}/nodes/node@health`,
    `${root}/nodes/node@feature_set`,
  ]);
  // That cluster's nodes had no attributes.
  const more = [...ours].filter((each) => !theirs.has(each));
  assertEquals(more.filter((each) => !each.startsWith(`${root}/node_attributes`)), []);
});

Deno.test("its XML tells what failed, with its task and when", async () => {
  const xml = await printed("crm_mon -1X");
  assertMatch(xml, /<resource_history id="web" .* fail-count="1" last-failure="Sun Nov 22 /);
  assertMatch(
    xml,
    /<operation_history .* task="monitor" rc="7" rc_text="not running" interval="10000ms"/,
  );
  assertMatch(
    xml,
    /<failure op_key="web_monitor_10000" node="n2" exitstatus="not running" .* exitcode="7"/,
  );
});

Deno.test("all letters of 1.0 and 2.1 are known", async () => {
  for (
    const typed of [
      "-1Afr",
      "-rfA1",
      "-1nrft",
      "-1Arfot",
      "-1b",
      "-1 -R",
      "-1 -D",
      "-1c",
      "-1N",
      "-1 -i 5",
    ]
  ) {
    assertStringIncludes(await printed(`crm_mon ${typed}`), "Node List", typed);
  }
  assertNotMatch(await printed("crm_mon -1D"), /Cluster Summary/);
  assertMatch(await printed("crm_mon -1f"), /Migration Summary/);
  assertMatch(await printed("crm_mon -1t"), /exec-time=/);
  assertEquals((await printed("crm_mon --include=none,nodes")).split("\n")[0], "Node List:");
  assertNotMatch(await printed("crm_mon --exclude all --include resources"), /Node List|WARNINGS/);
  assertNotMatch(await printed("crm_mon -1 --resource vip"), /web +\(ocf:pcx:web\)/);
  assertMatch(await printed("crm_mon --output-as=html"), /^<!DOCTYPE html>/);
  assertMatch(await printed("crm_mon -w"), /^Content-Type: text\/html\n\n<!DOCTYPE/);
  assertMatch(await printed("crm_mon -s"), /^CLUSTER (OK|WARN|CRIT): /);
});

Deno.test("what it cannot do is said, with what can", async () => {
  for (
    const typed of [
      "-h /var/www/x.html",
      "--output-to=x",
      "-d -p /run/x.pid",
      "-E /bin/x",
      "--include zork",
    ]
  ) {
    const { status, complaints } = await call(`crm_mon ${typed}`);
    assertEquals([status, complaints.length], [64, 1], typed);
  }
});

Deno.test("before somebody's eyes it goes on until interrupted", async () => {
  const watched = { watched: true };
  assertEquals((await call("crm_mon -Afr", watched)).hb, [
    "status --watch --inactive --attributes --failcounts",
  ]);
  assertEquals((await call("crm_mon -1Afr", watched)).hb, []);
  assertEquals((await call("crm_mon -X", watched)).hb, []);
});
