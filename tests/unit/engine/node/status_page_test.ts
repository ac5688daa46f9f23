/** Renders the status page after each step with news, as a simulated cluster changes. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { renderStatusPageUpdate } from "../../../../src/views/status/mod.ts";
import { engineOf } from "../../cli/simulated_cluster.ts";
import { statusDocumentOf } from "../../views/status/documents.ts";
import { n1, n2, n3 } from "./service_rig.ts";
import { PageRig, web } from "./page_rig.ts";

Deno.test("a stopped service is neutral, and has one remedy", async () => {
  const wall = new PageRig(n1);
  await wall.hb("stop web");
  const { title, banner, warnings } = wall.page;
  assertEquals(title, "STOPPED: test: web is stopped");
  assertEquals((banner + warnings).match(/hb start [\w-]+/g), ["hb start web", "hb start web"]);
  await wall.hb("start web");
  assertEquals(wall.page.title, "OK: test: web runs on n1");
  assertEquals(wall.states.has("critical"), false);
});

Deno.test("an outage names both standbys and its duration, and stays first in maintenance", async () => {
  const wall = new PageRig(n1);
  await wall.hb("standby n2");
  await wall.hb("standby n1 --force");
  const title = "CRITICAL: test: web is not running: n1 and n2 are in standby";
  assertEquals(wall.page.title, title);
  assertMatch(wall.page.banner, /run hb online n1/);
  assertMatch(wall.page.incident, /web has been down for 3(\.\d)?s/);
  await wall.hb("maintenance on");
  assertEquals(wall.page.title, title);
  assertMatch(wall.page.banner, /maintenance mode.* hb maintenance off and then hb online n1/);
  assertMatch(wall.nagios(), /^CLUSTER WARN: Failover suspended/);
  await wall.hb("maintenance off");
  await wall.hb("online n1");
  assertMatch(wall.page.incident, /web was down for 9(\.\d)?s/);
});

Deno.test("every node records each move, and shows none as an outage", async () => {
  for (const [viewer, isStateless] of [[n1, true], [n2, false], [n3, true]] as const) {
    const wall = new PageRig(viewer, web(3, isStateless));
    const targets = [n2, n1, n2, n1];
    for (const target of targets) await wall.hb(`move web ${target}`);
    assertEquals([wall.states.has("moving"), wall.states.has("critical")], [true, false]);
    const spans = wall.activity[0]!.spans.slice(-5).map(({ on }) => on?.join());
    assertEquals(spans, [n1, ...targets]);
  }
});

Deno.test("a failover is no planned move, and a lost standby is no outage", () => {
  for (const [viewer, lost, isOutage] of [[n2, n1, true], [n1, n2, false]] as const) {
    const wall = new PageRig(viewer);
    wall.crash(lost);
    wall.during(6000);
    assertEquals([wall.states.has("critical"), wall.states.has("moving")], [isOutage, false]);
    assertEquals(wall.page.title, `WARNING: test: web runs on ${viewer}`);
  }
});

Deno.test("a move that fails or stalls is critical", () => {
  const failing = new PageRig(n1, web(2, false));
  failing.agent = (_, { action }) =>
    action === "start" ? { kind: "exited", status: 1, output: "", notes: [] } : null;
  failing.sendRequest(n1, { kind: "restart", name: "web" });
  failing.during(500);
  assertMatch(failing.page.title, /^CRITICAL: test: web is not running/);

  const stalled = new PageRig(n1, web(2, false));
  stalled.sendRequest(n1, { kind: "restart", name: "web" });
  stalled.until(() => stalled.page.title.startsWith("MOVING"), 1000);
  const snapshot = engineOf(stalled, n1).snapshot(stalled.now);
  const stateAfter = (wait: number) =>
    renderStatusPageUpdate(
      statusDocumentOf(snapshot, { madeAt: stalled.now + wait, activity: stalled.activity }),
      null,
    ).state;
  assertEquals([stateAfter(4000), stateAfter(61_000)], ["moving", "critical"]);
});

Deno.test("a failure outlasts a standby that moves nothing, and is marked when it is cleared", async () => {
  const wall = new PageRig(n1);
  wall.host(n1).running.delete("nginx" as never);
  wall.during(15_000);
  const [idle] = [n1, n2].filter((node) => !wall.runsOn(node).includes("vip"));
  assertMatch(wall.page.incident, /Cause nginx failed on n1.* hb cleanup nginx/);
  await wall.hb("cleanup nginx");
  for (const command of ["standby", "online"]) {
    await wall.hb(`${command} ${idle}`);
    assertMatch(wall.page.incident, /Cause nginx failed on n1.* Cleared/);
  }
  assertNotMatch(wall.page.incident, /hb cleanup/);
  await wall.hb(`standby ${idle === n1 ? n2 : n1}`);
  assertMatch(wall.page.incident, /Cause .* is in standby/);
});

Deno.test("a stopped member hides no outage of the earlier ones", async () => {
  const wall = new PageRig(n1, web(2, false, ["web: vip nginx cron prefer n1"]));
  await wall.hb("stop cron");
  assertEquals(wall.page.title, "STOPPED: test: cron is stopped; web runs on n1");
  assertNotMatch(wall.page.incident, /has been down/);
  await wall.hb("standby n2");
  await wall.hb("standby n1 --force");
  assertMatch(wall.page.title, /^CRITICAL: test: web is not running/);
});

Deno.test("a site that fails everywhere has downtime, and stays critical in maintenance", async () => {
  const wall = new PageRig(n1);
  wall.check = () => ({ verdict: "failed", cause: "status", detail: "HTTP status 500" });
  wall.during(8000);
  assertMatch(wall.page.incident, /web has been down for/);
  await wall.hb("maintenance on");
  assertMatch(wall.page.title, /^CRITICAL: .*was failing when its maintenance began/);
  wall.check = () => null;
  await wall.hb("maintenance off");
  assertMatch(wall.page.title, /^(OK|WARNING): test: web runs on n\d$/);
});

Deno.test("a long stop makes neither its start critical nor another move an outage", async () => {
  const wall = new PageRig(n1, web(2, false, ["web: vip nginx prefer n1", "old: a prefer n1"]));
  await wall.hb("stop old");
  wall.during(61_000);
  await wall.hb("move web n2");
  assertNotMatch(wall.page.incident, /old has been down/);
  await wall.hb("start old");
  assertEquals(wall.states.has("critical"), false);
});

Deno.test("a crash of an unmanaged service is the cause of one downtime", async () => {
  for (const isStateless of [false, true]) {
    const wall = new PageRig(n1, web(2, isStateless));
    await wall.hb("unmanage web");
    wall.host(n1).running.delete("nginx" as never);
    wall.during(22_000);
    await wall.hb("manage web");
    const { incident } = wall.page;
    assertMatch(incident, /Cause nginx failed on n1/);
    assertMatch(incident, /Downtime web was down for at least 2[12]\S* after the failure of nginx/);
    assertEquals(incident.match(/was down/g)?.length, 1);
  }
});
