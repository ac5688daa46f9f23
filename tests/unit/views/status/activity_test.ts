import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { type ActivityHistory, recordActivity } from "../../../../src/views/status/mod.ts";
import { documentOf, n1, n2, on, peerView, unit, WALL, webOn } from "./documents.ts";

const PATIENCE = 30_000;

const runsOn = (node: typeof n1 | null) =>
  documentOf({
    units: [
      unit(
        webOn(
          on(n1, node === n1 ? "started" : "stopped"),
          on(n2, node === n2 ? "started" : "stopped"),
        ),
      ),
    ],
  }).snapshot;

const look = (before: ActivityHistory, snapshot: ReturnType<typeof runsOn>, seconds: number) =>
  recordActivity(before, snapshot, WALL + seconds * 1000, PATIENCE);

const spans = (activity: ActivityHistory) =>
  activity[0]?.spans.map(({ from, to, on }) => [(from - WALL) / 1000, (to - WALL) / 1000, on]);

Deno.test("an activity span lasts until the active node changes, and the next follows without a gap", () => {
  let seen = look([], runsOn(n1), 0);
  seen = look(seen, runsOn(n1), 10);
  seen = look(seen, runsOn(null), 20);
  seen = look(seen, runsOn(n2), 30);
  seen = look(seen, runsOn(n2), 40);
  assertEquals(spans(seen), [[0, 20, ["n1"]], [20, 30, []], [30, 40, ["n2"]]]);
});

Deno.test("activity is unknown between distant snapshots, and without quorum while a peer is unreachable", () => {
  let seen = look([], runsOn(n1), 0);
  seen = look(seen, runsOn(n1), 300);
  assertEquals(spans(seen), [[0, 0, ["n1"]], [300, 300, ["n1"]]]);
  const alone = documentOf({
    quorum: { held: false, votes: 1, of: 3, waitsFor: [] },
    nodes: [documentOf().snapshot.nodes[0]!, peerView({ standing: "offline", because: "silent" })],
    units: [unit(webOn(on(n1, "stopped")))],
  }).snapshot;
  assertEquals(spans(look(seen, alone, 310))?.at(-1), [310, 310, null]);
});

Deno.test("the activity history keeps at most 200 spans and 24 hours, and tolerates a clock set back", () => {
  let seen = look([], runsOn(n1), 0);
  for (let turn = 1; turn < 500; turn++) seen = look(seen, runsOn(turn % 2 ? n2 : n1), turn * 10);
  assertEquals(seen[0]?.spans.length, 200);
  // The spans last 10 s each, up to 4990 s. Only those that ended after 3600 s remain.
  assertEquals(spans(look(seen, runsOn(n1), 90_000))?.length, 140 + 1);
  assertEquals(spans(look(look([], runsOn(n1), 100), runsOn(n1), 50)), [[50, 50, ["n1"]]]);
});
