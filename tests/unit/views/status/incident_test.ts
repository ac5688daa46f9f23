/**
 * Tests the summary of an incident: its cause, hb's actions, and the downtime, which is stated only
 * if it was measured.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { asNodeName, asResourceId } from "../../../../src/model/mod.ts";
import {
  buildClusterEventTimeline,
  narrateIncidents,
  summarizeLatestIncident,
} from "../../../../src/views/status/mod.ts";
import { IncidentCache } from "../../../../src/daemon/http/incident_cache.ts";
import type { Instant } from "../../../../src/model/mod.ts";

type Recorded = readonly [at: number, event: Readonly<Record<string, unknown>>];

const historyOf = (events: readonly Recorded[]) => ({
  lines: events.map(([at, event]) => JSON.stringify({ at, event })),
  truncated: false,
  clockOffset: 0,
});

/**
 * Builds the merged event timeline as n1 sees it. `own` has n1's events and `peer` has n2's; n2 is
 * unreachable if `peer` is omitted.
 */
const timelineOf = (own: readonly Recorded[], peer?: readonly Recorded[]) =>
  buildClusterEventTimeline(
    asNodeName("n1"),
    historyOf(own),
    [asNodeName("n2")],
    () => Promise.resolve(peer ? { ok: true, value: historyOf(peer) } : { ok: false, problem: "" }),
  );

const incidentOf = async (own: readonly Recorded[], peer?: readonly Recorded[]) =>
  summarizeLatestIncident(await timelineOf(own, peer));

const operation = (action: string, good = true) => ({
  kind: "operation",
  resource: "vip",
  action,
  good,
  meaning: "error",
  reason: "",
  took: 10,
});
const SERVES = { kind: "serves", unit: "web", node: "n1", promoted: false, resources: ["vip"] };
const STANDBY = { kind: "setting", what: "n2 is in standby", by: "n1", user: "alice" };
const DEAD = { kind: "peerDead", node: "n2", silent: 3000 };

Deno.test("a restart outside of hb is an incident, and names its node", async () => {
  const restarted = { kind: "unitRestarted", resource: "app", timeout: 110_000 };
  assertEquals(
    (await incidentOf([], [[1000, restarted]]))?.cause,
    "app was restarted on n2 outside of hb, for example by systemctl restart",
  );
});

Deno.test("if a node is declared dead, the incident summary gives the maximum downtime and notes that the node's events are missing", async () => {
  assertEquals(await incidentOf([[5000, DEAD], [5100, operation("start")], [5200, SERVES]]), {
    from: 2000,
    to: 5200,
    failed: [],
    cause: "n2 was declared dead after 3s without heartbeats",
    actions: ["Started vip on n1"],
    downtime: ["web was down for up to 3.2s after the last heartbeat from n2"],
    isPlanned: false,
    recoveries: [{ at: 5200, name: "web", node: asNodeName("n1") }],
    missing: [asNodeName("n2")],
  });
});

Deno.test("the incident summary names a resource failure as the cause, rather than an earlier command by an administrator", async () => {
  const incident = await incidentOf(
    [[900, STANDBY], [1100, operation("start")], [1200, SERVES]],
    [[1000, operation("monitor", false)], [1050, operation("stop")]],
  );
  assertEquals(incident, {
    from: 900,
    to: 1200,
    failed: [asResourceId("vip")],
    cause: "vip failed on n2: monitor returned 'error'",
    actions: ["Stopped vip on n2", "Started vip on n1"],
    downtime: ["web was down for at least 200ms after the failure of vip was detected"],
    isPlanned: false,
    recoveries: [{ at: 1200, name: "web", node: asNodeName("n1") }],
    missing: [],
  });
});

Deno.test("the incident summary omits the downtime if the resource started before its old instance stopped, or has not recovered yet", async () => {
  const overlap = await incidentOf(
    [[900, STANDBY], [1000, operation("start")], [1200, SERVES]],
    [[1100, operation("stop")]],
  );
  assertEquals([overlap?.cause?.includes("by alice"), overlap?.downtime], [true, []]);
  const failed = await incidentOf([[5000, DEAD], [5100, operation("start", false)]]);
  assertEquals(
    [failed?.actions, failed?.downtime],
    [["vip failed on n1: start returned 'error'"], []],
  );
});

const STOP = { kind: "action", node: "n2", resource: "vip", action: "stop", because: "of standby" };

const drainedMove = (drains: boolean, end: string) =>
  incidentOf([
    [900, STANDBY],
    [950, { ...STOP, ...drains && { drains } }],
    [1100, operation("start")],
    [1200, SERVES],
    [11_000, { kind: "failoverImpossible", units: ["web"], why: "n2 is in standby" }],
  ], [
    [1000, operation("stop")],
    [61_000, {
      kind: "drained",
      resource: "vip",
      end: { kind: end },
      connections: 2,
      took: 60_010,
    }],
    [61_100, { ...operation("stop"), resource: "nginx" }],
  ]);

Deno.test("a long drain belongs to the incident of its move, which has no downtime", async () => {
  const incident = await drainedMove(true, "expired");
  assertEquals(
    [incident?.from, incident?.isPlanned, incident?.downtime],
    [900, true, [
      "web moved with draining, which has no downtime",
    ]],
  );
  assertEquals(incident?.actions.at(-1)?.startsWith("Draining timed out: hb cut 2"), true);
  for (
    const undrained of [await drainedMove(false, "finished"), await drainedMove(true, "failed")]
  ) {
    assertEquals(undrained?.downtime, [
      "web was down for 250ms after the stop of vip was scheduled",
    ]);
  }
});

Deno.test("a drained move has the gap of any other move, with the length 0", async () => {
  const narrate = async (stop: Recorded[1]) => {
    const { events } = await timelineOf([[900, STANDBY], [950, stop], [1200, SERVES]], []);
    return narrateIncidents(events, asNodeName("n1"))[0]!;
  };
  const [plain, drained] = [await narrate(STOP), await narrate({ ...STOP, drains: true })];
  assertEquals(plain.gaps.map(({ length }) => length), [250]);
  assertEquals(drained.gaps, [{ ...plain.gaps[0]!, length: 0 }]);
  assertEquals(drained.steps.filter(({ text }) => text.includes(plain.gaps[0]!.after)), []);
});

Deno.test("the move before a peer's shutdown is planned, although the peer's events are missing", async () => {
  const left = { kind: "peerLeft", node: "n2" };
  assertEquals((await incidentOf([[1100, operation("start")], [3500, left]]))?.isPlanned, true);
});

Deno.test("a change that a resource agent makes is not planned", async () => {
  const incident = await incidentOf([
    [900, { ...STANDBY, user: null }],
    [1100, operation("start")],
  ]);
  assertEquals(incident?.isPlanned, false);
});

Deno.test("a node's death is a new incident, with a downtime, although its earlier events are missing", async () => {
  const incident = await incidentOf([
    [1000, SERVES],
    [1100, { ...STOP, resource: "nginx" }],
    [9000, DEAD],
    [9010, { kind: "coordinator", node: "n1", epoch: 2 }],
    [9100, operation("start")],
    [9200, SERVES],
  ]);
  assertEquals(
    [incident?.from, incident?.downtime],
    [6000, [
      "web was down for up to 3.2s after the last heartbeat from n2",
    ]],
  );
});

Deno.test("if a node's event history is truncated, the incident summary reports that events from that node are missing", async () => {
  const history = { ...historyOf([[1100, operation("start")], [1200, SERVES]]), truncated: true };
  const timeline = await buildClusterEventTimeline(
    asNodeName("n1"),
    history,
    [],
    () => Promise.reject(),
  );
  assertEquals(summarizeLatestIncident(timeline)?.missing, [asNodeName("n1")]);
});

Deno.test("IncidentCache builds the incident summary once for concurrent requests, and rebuilds it after it has expired", async () => {
  let [now, refreshes] = [0, 0];
  const cache = new IncidentCache(
    () => (refreshes++, timelineOf([[5000, DEAD]])),
    () => now as Instant,
  );
  const incidents = await Promise.all([cache.get(), cache.get()]);
  assertEquals([incidents.map((each) => each?.from), refreshes], [[2000, 2000], 1]);
  now = 60_000;
  assertEquals(cache.peek(), null);
  assertEquals([(await cache.get())?.from, refreshes], [2000, 2]);
});

const LAST_LINK = { kind: "link", link: "ucast:eth1", node: null, up: false, why: "no carrier" };
const LINK = { ...LAST_LINK, hasOthers: true };

Deno.test("a lost node outranks a link as the cause, unless the link's node was isolated", async () => {
  const causeOf = async (own: readonly Recorded[], peer?: readonly Recorded[]) =>
    (await incidentOf([...own, [5000, DEAD], [5100, operation("start")]], peer))?.cause ?? "";
  assertMatch(await causeOf([[2100, LINK]]), /^n2 was declared dead/);
  assertMatch(await causeOf([[2100, LINK], [2200, LAST_LINK]]), /^Link down/);
  assertMatch(await causeOf([], [[2100, LINK]]), /^On n2: Link down/);
  assertMatch(await causeOf([[2100, LINK]], [[5000, { ...DEAD, node: "n1" }]]), /^On n1: Link/);
});

Deno.test("the downtime begins with the link failure that made a service leave its node", async () => {
  const move: Recorded[] = [[2000, STOP], [2040, operation("start")], [2050, SERVES]];
  assertEquals((await incidentOf(move, [[1000, LINK]]))?.downtime, [
    "web was down for at least 1.1s after ucast:eth1 failed on n2",
  ]);
  for (
    const unrelated of [
      await incidentOf([[1000, LINK], ...move], []),
      await incidentOf([[1900, STANDBY], ...move], [[1000, LINK]]),
    ]
  ) assertMatch(unrelated?.downtime[0] ?? "", / 50ms after the stop/);
});

Deno.test("a start that has waited for slow probes belongs to the planned work before it", async () => {
  const revision = { kind: "revisionInstalled", number: 3, what: "add", by: "n1", user: "root" };
  const isPlanned = async (at: number, ...between: readonly Recorded[]) =>
    (await incidentOf([
      [1000, revision],
      ...between,
      [at, { ...STOP, node: "n1", action: "start" }],
      [at + 20, operation("start")],
    ]))?.isPlanned;
  assertEquals(await isPlanned(6000), true);
  assertEquals(await isPlanned(6000, [3000, { kind: "adopted", resource: "nginx" }]), true);
  assertEquals(await isPlanned(6000, [5900, operation("monitor", false)]), false);
  assertEquals(await isPlanned(6000, [5900, STOP]), false);
  assertEquals(await isPlanned(60_000), false);
});

Deno.test("a boot hides the failover before it only if something fails or moves", async () => {
  const failover: Recorded[] = [[5000, DEAD], [5100, operation("start")], [5200, SERVES]];
  const boot: Recorded = [90_000, { kind: "started", generation: 2 }];
  const instance: Recorded = [90_100, { ...operation("start"), resource: "nginx" }];
  const shownAfter = async (...events: Recorded[]) =>
    (await incidentOf(failover, [boot, ...events]))?.from;
  assertEquals(await shownAfter(instance), 2000);
  assertEquals(await shownAfter(instance, [90_200, SERVES]), 2000);
  assertEquals(await shownAfter([90_100, operation("start", false)]), 90_000);
  assertEquals(
    await shownAfter([90_100, operation("start")], [90_200, { ...SERVES, node: "n2" }]),
    90_000,
  );
  assertEquals((await incidentOf([], [boot, instance]))?.from, 90_000);
});

const restartOf = (resource: string) => ({ kind: "unitRestarted", resource, timeout: 110_000 });
const failureOf = (resource: string) => ({ ...operation("monitor", false), resource });

Deno.test("a restart does not join a later fault of another node to its incident", async () => {
  const incident = await incidentOf(
    [[1000, restartOf("nginx")], [34_000, failureOf("app")], [59_200, operation("start")]],
    [[9000, restartOf("nginx")], [59_000, failureOf("app")], [59_100, operation("stop")]],
  );
  assertMatch(incident?.cause ?? "", /^app failed on n2/);
  assertEquals(incident?.from, 59_000);
});

Deno.test("a restart that never ends belongs to the incident of its failure", async () => {
  const incident = await incidentOf([], [[1000, restartOf("app")], [111_000, failureOf("app")]]);
  assertEquals(incident?.from, 1000);
});

Deno.test("the cause of a move is the failure on the node that the service left", async () => {
  const incident = await incidentOf(
    [[1000, failureOf("app")], [1100, restartOf("app")], [26_200, operation("start")]],
    [[26_000, failureOf("app")], [26_100, operation("stop")]],
  );
  assertMatch(incident?.cause ?? "", /^app failed on n2/);
});

Deno.test("the downtime of a crash ends when a stand-in serves, unless it gives up", async () => {
  const stoodIn = { kind: "stoodIn", node: "n2", resources: ["vip"], silent: 400 };
  const abandoned = { kind: "standInAbandoned", resources: ["vip"], why: "it is disabled" };
  const downtimeWith = async (...events: Recorded[]) =>
    (await incidentOf([
      ...events,
      [5000, { ...DEAD, silent: 3000 }],
      [5100, operation("start")],
      [5100, { ...SERVES, resources: ["vip"] }],
    ]))?.downtime.join();
  assertMatch(await downtimeWith([2400, stoodIn]) ?? "", /down for up to 400ms after the last/);
  const aside = { kind: "adopted", resource: "other" };
  assertEquals(
    await downtimeWith([2400, stoodIn], [4000, aside]),
    await downtimeWith([2400, stoodIn]),
  );
  assertEquals(await downtimeWith([2400, stoodIn], [3000, abandoned]), await downtimeWith());
  assertMatch(await downtimeWith() ?? "", /down for up to 3\.1s/);
});
