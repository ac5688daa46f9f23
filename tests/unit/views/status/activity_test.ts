import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  type ActiveNodeHistory,
  extendActiveNodeHistory,
} from "../../../../src/views/status/mod.ts";
import {
  FIXTURE_TIME,
  n1,
  n2,
  peerView,
  reportOnNode,
  statusDocumentOf,
  unitViewOf,
  webResourcesOn,
} from "./documents.ts";

const MAX_GAP = 30_000;

const runsOn = (node: typeof n1 | null) =>
  statusDocumentOf({
    units: [
      unitViewOf(
        webResourcesOn(
          reportOnNode(n1, node === n1 ? "started" : "stopped"),
          reportOnNode(n2, node === n2 ? "started" : "stopped"),
        ),
      ),
    ],
  }).snapshot;

const record = (
  before: ActiveNodeHistory,
  snapshot: ReturnType<typeof runsOn>,
  seconds: number,
) => extendActiveNodeHistory(before, snapshot, FIXTURE_TIME + seconds * 1000, MAX_GAP);

const spans = (activity: ActiveNodeHistory) =>
  activity[0]?.spans.map((
    { from, to, on },
  ) => [(from - FIXTURE_TIME) / 1000, (to - FIXTURE_TIME) / 1000, on]);

Deno.test("the history of active nodes starts a new time span, without a gap, when the active node changes", () => {
  let seen = record([], runsOn(n1), 0);
  seen = record(seen, runsOn(n1), 10);
  seen = record(seen, runsOn(null), 20);
  seen = record(seen, runsOn(n2), 30);
  seen = record(seen, runsOn(n2), 40);
  assertEquals(spans(seen), [[0, 20, ["n1"]], [20, 30, []], [30, 40, ["n2"]]]);
});

Deno.test('the history of active nodes has a gap if samples are minutes apart, and records "unknown" if quorum is lost', () => {
  let seen = record([], runsOn(n1), 0);
  seen = record(seen, runsOn(n1), 300);
  assertEquals(spans(seen), [[0, 0, ["n1"]], [300, 300, ["n1"]]]);
  const alone = statusDocumentOf({
    quorum: { held: false, votes: 1, of: 3, waitsFor: [] },
    nodes: [
      statusDocumentOf().snapshot.nodes[0]!,
      peerView({ standing: "offline", because: "silent" }),
    ],
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "stopped")))],
  }).snapshot;
  assertEquals(spans(record(seen, alone, 310))?.at(-1), [310, 310, null]);
});

Deno.test("the history of active nodes is limited to 200 time spans and 24 hours, even if the clock is set back", () => {
  let seen = record([], runsOn(n1), 0);
  for (let turn = 1; turn < 500; turn++) seen = record(seen, runsOn(turn % 2 ? n2 : n1), turn * 10);
  assertEquals(seen[0]?.spans.length, 200);
  // Each recorded span lasts 10 s, and the last ends at 4990 s. At 90,000 s, only the spans after
  // 3600 s are within the 24-hour limit.
  assertEquals(spans(record(seen, runsOn(n1), 90_000))?.length, 140 + 1);
  assertEquals(spans(record(record([], runsOn(n1), 100), runsOn(n1), 50)), [[50, 50, ["n1"]]]);
});
