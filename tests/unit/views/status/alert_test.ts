/** Tests which events cause alerts, which node sends each alert, and what the alerts contain. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import type { Event } from "../../../../src/engine/node/mod.ts";
import {
  type Alert,
  alertForEvent,
  formatAlertMail,
  formatAlertWebhookBody,
  targetsForEvent,
} from "../../../../src/views/status/mod.ts";
import { alert } from "../../daemon/alerts_rig.ts";
import { dummyResource, ExecutorRig, exited } from "../../engine/executor/executor_rig.ts";
import { resource } from "../../engine/executor/agents.ts";
import { localNodeView, n1, n2, peerView, statusDocumentOf } from "./documents.ts";

const { snapshot } = statusDocumentOf({ nodes: [localNodeView(), peerView()] });
/** The status snapshot of the same cluster, as seen from n2. */
const second = {
  ...snapshot,
  node: n2,
  nodes: [peerView({ name: n1 }), localNodeView({ name: n2 })],
};

Deno.test("if a node fails or joins, only one of its online peers sends the alert", () => {
  const gone = asNodeName("n3");
  const died: Event = { kind: "peerDead", node: gone, silent: 1000 };
  assertEquals(alertForEvent(died, snapshot), {
    kind: "node",
    facts: { node: "n3", desc: "lost" },
    text: "[shop] n1: Node declared dead: n3 (no heartbeat for 1s)",
  });
  assertEquals(alertForEvent(died, second), null);
  assertEquals(
    alertForEvent({ kind: "peerDead", node: n1, silent: 1000 }, second)?.facts["desc"],
    "lost",
  );
  const back: Event = { kind: "peerAlive", node: gone, generation: 1, after: null };
  assertEquals(alertForEvent(back, snapshot)?.facts["desc"], "member");
});

Deno.test("a node sends alerts for its own operations, except successful monitors", () => {
  const operation = (action: "start" | "monitor", good: boolean): Event => ({
    kind: "operation",
    resource: asResourceId("web"),
    action,
    good,
    meaning: good ? "ok" : "not running",
    reason: "",
    took: 12.3,
  });
  assertEquals(alertForEvent(operation("start", true), second), {
    kind: "resource",
    facts: {
      node: "n2",
      nodeid: "2",
      rsc: "web",
      task: "start",
      desc: "ok",
      rc: "0",
      target_rc: "0",
      interval: "0",
      status: "0",
      exec_time: "12",
    },
    text: "[shop] n2: Result of start of web: ok after 12ms",
  });
  assertEquals(alertForEvent(operation("monitor", true), snapshot), null);
  assertEquals(alertForEvent(operation("monitor", false), snapshot)?.facts["desc"], "not running");
  assertEquals(alertForEvent({ kind: "left" }, snapshot), null);
});

Deno.test("a failed monitor's alert has its interval and OCF exit status", () => {
  const cases = [
    ["ocf:test:db", 7, "7"],
    ["ocf:test:db", 6, "6"],
    ["lsb:db", 3, "7"],
    ["lsb:db", 4, "1"],
  ] as const;
  const monitors = [{ interval: 5000, depth: 0, role: null }];
  for (const [name, status, rc] of cases) {
    const rig = new ExecutorRig([dummyResource("db", { agent: resource(name).agent, monitors })]);
    rig.tick().end(exited(0)).tick(10_000).end(exited(status));
    const alerts = rig.events.flatMap((event) => alertForEvent(event, snapshot) ?? []);
    assertEquals(alerts.map(({ facts }) => [facts.rc, facts.target_rc, facts.interval]), [[
      rc,
      "0",
      "5000",
    ]]);
  }
});

Deno.test("both successful and failed fencing cause an alert", () => {
  const fenced: Event = { kind: "fenced", node: n2, action: "reboot", devices: [], by: [n1] };
  assertEquals(alertForEvent(fenced, snapshot)?.facts["desc"], "Operation reboot of n2: OK");
  const failed: Event = { kind: "fencingFailed", node: n2, why: "no answer", again: 1 };
  assertEquals(alertForEvent(failed, snapshot)?.facts["rc"], "1");
});

const ALERT: Alert = {
  kind: "resource",
  facts: { node: "n1", rsc: "web", timestamp: "2026-11-22T08:52:13.000Z" },
  text: "[shop] n1: monitor of web: <!channel> größer\u2028",
};

Deno.test("a webhook body has the alert variables, and its text cannot trigger a Slack <!channel> mention", () => {
  assertEquals(JSON.parse(formatAlertWebhookBody(ALERT)), {
    text: "[shop] n1: monitor of web: ‹!channel› größer\u2028",
    kind: "resource",
    ...ALERT.facts,
  });
});

Deno.test("a mention or a link in a webhook's text stays text", () => {
  for (
    const [text, shown = text] of [
      ['directive "@channel" _@all_ x@everyone', 'directive "＠channel" _＠all_ x＠everyone'],
      [
        "[fix](https://a.example) ![](//b) <//c|fix>",
        "[fix］(https://a.example) ![］(//b) ‹//c|fix›",
      ],
      ["[fix]\n [fix]: //a.example", "[fix]\n ［fix]: //a.example"],
      ["[shop] postgresql@15-main: parsing [/etc/a.cfg:2]: mail root@example.org"],
    ] as const
  ) assertEquals(JSON.parse(formatAlertWebhookBody({ ...ALERT, text })).text, shown);
});

Deno.test("an alert email has the event, node, resource, time and a command to run", () => {
  const [head = "", body = ""] = formatAlertMail(ALERT, ["a@example.org", "root"]).split(
    /\n\n([^]*)/,
  );
  assertEquals(head.split("\n").slice(0, 3), [
    "To: a@example.org, root",
    "Subject: [shop] n1: monitor of web: <!channel> gr??er?",
    "Auto-Submitted: auto-generated",
  ]);
  for (const part of [ALERT.text, "Node:      n1", "web", "08:52:13", "hb status -rf"]) {
    assertStringIncludes(body, part);
  }
});

Deno.test("a target that receives incidents and conditions is not notified twice that a failover is impossible", () => {
  const both = alert(null, { on: ["incident", "condition", "resource"] });
  const released = alert(null, { on: ["condition", "resource"] });
  const impossible: Event = { kind: "failoverImpossible", units: ["web"], why: "" };
  assertEquals(targetsForEvent(impossible, [both, released]), [released]);
  assertEquals(targetsForEvent({ kind: "leaving" }, [both, released]), [both, released]);
});
