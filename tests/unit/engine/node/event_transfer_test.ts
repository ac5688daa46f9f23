/** How the engine carries event log entries from one node to another. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { EVENT_CHUNK_LENGTH, type EventChunk } from "../../../../src/engine/wire/mod.ts";
import { Rig, WEB } from "./rig.ts";

const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];

Deno.test("a node sends a chunk of its event log to a peer in one encrypted datagram, and the peer logs nothing", () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  const message: EventChunk = {
    kind: "events",
    id: 2 ** 32,
    offset: 100_000,
    data: "A".repeat(EVENT_CHUNK_LENGTH),
    truncated: false,
    wall: 1_800_000_000_000,
  };
  const events = rig.reports(n2).length;
  rig.sendInput(n1, { kind: "sendTransfer", to: n2, message });
  rig.run(100);
  const sent = rig.effects(n1, "send").filter(({ messageKind }) => messageKind === "events");
  assertEquals(sent.map(({ datagram }) => new TextDecoder().decode(datagram).includes("AAAA")), [
    false,
  ]);
  assertEquals(rig.effects(n2, "transferReceived"), [{
    kind: "transferReceived",
    from: n1,
    message,
  }]);
  assertEquals(rig.reports(n2).length, events);
});
