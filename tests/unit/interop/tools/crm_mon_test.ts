/**
 * Tests the options of hb's crm_mon, and its output for rare states.
 * tests/system/e2e/status_commands_test.ts compares the output with Pacemaker's.
 */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { asUnitName } from "../../../../src/model/mod.ts";
import {
  FAILED_MONITOR,
  n1,
  n2,
  reportOnNode,
  resourceViewOf,
  unitViewOf,
} from "../../views/status/documents.ts";
import { FENCING } from "../../views/status/fencing.ts";
import { STATUS_WITH_FAILING_SAFEGUARDS } from "../../views/status/guarded.ts";
import { formatCtime } from "../../../../src/interop/tools/mon/view.ts";
import { callTool } from "./call_tool.ts";

/** A cluster in which `web` has failed on n2. */
const SCENE = {
  properties: {},
  units: [
    unitViewOf([
      {
        ...resourceViewOf("vip", "ocf:heartbeat:IPaddr2", [
          reportOnNode(n1, "started"),
          reportOnNode(n2, "stopped"),
        ]),
        targetRole: "started",
      },
      resourceViewOf("web", "ocf:pcx:web", [
        reportOnNode(n1, "started"),
        reportOnNode(n2, "stopped", {
          failcount: 1,
          lastFailure: FAILED_MONITOR,
          history: [FAILED_MONITOR],
        }),
      ]),
    ], { name: asUnitName("g-web") }),
  ],
};

const printed = async (typed: string): Promise<string> =>
  (await callTool(typed, { scene: SCENE })).printed.join("\n");

Deno.test("crm_mon's XML reports a failed operation with its task, result and time", async () => {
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

Deno.test("crm_mon accepts the options of Pacemaker 1.0 and 2.1", async () => {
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
  assertEquals((await printed("crm_mon --include=none,nodes")).split("\n")[1], "Node List:");
  assertNotMatch(await printed("crm_mon --exclude all --include resources"), /Node List|WARNINGS/);
  assertNotMatch(await printed("crm_mon -1 --resource vip"), /web\s+\(ocf:pcx:web\)/);
  assertMatch(await printed("crm_mon --output-as=html"), /^<!DOCTYPE html>/);
  assertMatch(await printed("crm_mon -w"), /^Content-Type: text\/html\n\n<!DOCTYPE/);
  assertMatch(await printed("crm_mon -s"), /^CLUSTER (OK|WARN|CRIT): /);
});

Deno.test("crm_mon rejects unsupported options with one error and exit status 64", async () => {
  for (
    const typed of [
      "-h /var/www/x.html",
      "--output-to=x",
      "-d -p /run/x.pid",
      "-E /bin/x",
      "--include zork",
    ]
  ) {
    const { status, complaints } = await callTool(`crm_mon ${typed}`);
    assertEquals([status, complaints.length], [64, 1], typed);
  }
});

Deno.test("crm_mon on a terminal keeps updating, unless -1 or XML output is requested", async () => {
  const watched = { watched: true };
  assertEquals((await callTool("crm_mon -Afr", watched)).hb, [
    "status --watch --inactive --attributes --failcounts",
  ]);
  assertEquals((await callTool("crm_mon -1Afr", watched)).hb, []);
  assertEquals((await callTool("crm_mon -X", watched)).hb, []);
});

Deno.test("crm_mon shows a resource as Unknown rather than Stopped while an unclean node may run it", async () => {
  const scene = { nodes: STATUS_WITH_FAILING_SAFEGUARDS.snapshot.nodes, fencing: FENCING };
  const text = (await callTool("crm_mon -1rR", { scene })).printed.join("\n");
  assertStringIncludes(text, "* Node n2 (2): UNCLEAN (offline)\n");
  assertStringIncludes(text, "* gone\t(ocf:heartbeat:Dummy):\t Unknown\n");
  assertStringIncludes(text, "* pg\t(ocf:heartbeat:pgsql):\t Unknown\n");
  assertMatch(
    text,
    /Failed Fencing Actions:\n {2}\* reboot of n2 failed \(no answer within 60 s\)/,
  );
  assertMatch(text, /Pending Fencing Actions:\n {2}\* reboot of n2 pending: /);
  assertEquals((await callTool("crm_mon -s", { scene })).status, 2);
});

Deno.test("pcs stonith status shows a fence device as FAILED only if the device fails on every node", async () => {
  const stateWith = async (first: "works" | "failed", second: "works" | "failed") => {
    const on = [{ node: n1, state: first, why: "" }, { node: n2, state: second, why: "" }];
    const fencing = { ...FENCING, devices: [{ ...FENCING.devices[0]!, on }] };
    return (await callTool("pcs stonith status", { scene: { fencing } })).printed;
  };
  const device = "  * ipmi-n2\t(stonith:fence_ipmilan):\t";
  assertEquals(await stateWith("failed", "works"), [`${device} Started n2`]);
  assertEquals(await stateWith("failed", "failed"), [`${device} FAILED n1`]);
  assertEquals((await callTool("pcs stonith status")).printed, ["NO stonith devices configured"]);
});

Deno.test("crm_mon shows a monitor that timed out as 'could not be executed (Timed Out)'", async () => {
  const timeout = {
    status: null,
    meaning: "timed out",
    reason: "",
    interval: 90_000,
    took: 20_003,
  };
  const lastFailure = { ...FAILED_MONITOR, ...timeout };
  const units = [
    unitViewOf([
      resourceViewOf("web", "ocf:pcx:web", [reportOnNode(n1, "failed", { lastFailure })]),
    ]),
  ];
  assertMatch(
    (await callTool("crm_mon -1", { scene: { units } })).printed.at(-1) ?? "",
    /\* web 1m30s-interval monitor on n1 could not be executed \(Timed Out\) at .* after 20\.003s$/,
  );
});

Deno.test("crm_mon pads the day of the month with a space", () => {
  assertMatch(formatCtime(Date.UTC(2026, 11, 5, 12)), /^\w{3} Dec {2}\d \d\d:/);
});
