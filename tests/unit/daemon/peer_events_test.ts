/** Tests fetching a peer's event log over a link that loses messages. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { explainWhyPeerCannotSendEvents } from "../../../src/daemon/core/cluster_history.ts";
import { EventHistoryTransfers } from "../../../src/daemon/core/peer_events.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { PROTOCOL_LEVELS } from "../../../src/engine/wire/mod.ts";
import { eth0, n1, n2, peerView } from "../views/status/documents.ts";

const LINES = Array.from({ length: 1000 }, (_, index) => `événement ${index ** 4}`);

function connect(clockOffset: number, isLost: (serial: number) => boolean) {
  const counts = { messages: 0, reads: 0 };
  const host = (from: typeof n1, offset: number) => ({
    send: (to: typeof n1, message: Parameters<EventHistoryTransfers["receive"]>[1]) => {
      if (!isLost(counts.messages++)) (to === n1 ? requester : peer).receive(from, message);
    },
    tail: () => Promise.resolve({ lines: [...LINES, `read ${++counts.reads}`], truncated: true }),
    wall: () => Date.now() + offset,
  });
  const requester: EventHistoryTransfers = new EventHistoryTransfers(host(n1, 0));
  const peer: EventHistoryTransfers = new EventHistoryTransfers(host(n2, clockOffset));
  return { fetch: () => requester.fetch(n2, 100_000), counts };
}

Deno.test("fetching a peer's events retries lost messages, and measures the peer's clock offset", async () => {
  const { fetch, counts } = connect(-90_000, (serial) => serial === 0 || serial === 4);
  const start = performance.now();
  const history = await fetch();
  assert(history.ok && counts.messages > 10);
  assertEquals([history.value.lines, history.value.truncated], [[...LINES, "read 1"], true]);
  // The error is at most half of a round trip.
  assertLess(Math.abs(history.value.clockOffset + 90_000), (performance.now() - start) / 2);
});

Deno.test("if a peer's event log is fetched twice concurrently, each fetch returns its own result", async () => {
  const { fetch } = connect(0, () => false);
  const results = await Promise.all([fetch(), fetch()]);
  assertEquals(
    results.map((each) => each.ok && [each.value.lines.at(-1), each.value.clockOffset]),
    [["read 1", 0], ["read 2", 0]],
  );
});

Deno.test("fetching a peer's events gives up after a few requests if the peer does not respond", async () => {
  const { fetch, counts } = connect(0, () => true);
  assertEquals([await fetch(), counts.messages], [{ ok: false, problem: "it did not respond" }, 8]);
});

Deno.test("hb does not fetch the event log of a peer that is offline or has only a serial link", () => {
  const config = (kind: string) =>
    ({ links: [{ name: eth0, kind }], heartbeat: null }) as unknown as ClusterConfig;
  const hb = { ...PROTOCOL_LEVELS, version: null, understood: true };
  assertEquals([
    explainWhyPeerCannotSendEvents(peerView({ hb }), config("bcast")),
    explainWhyPeerCannotSendEvents(peerView({ hb }), config("serial")),
    explainWhyPeerCannotSendEvents(peerView({ because: "silent" }), config("bcast")),
  ], [
    null,
    "it has no direct network link to this node",
    "it is offline or unreachable",
  ]);
});
