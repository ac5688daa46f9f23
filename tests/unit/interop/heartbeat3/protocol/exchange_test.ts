/**
 * Tests that the Heartbeat 3 protocol delivers messages reliably, although the network loses,
 * duplicates and reorders datagrams.
 */
import "../../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  buildHeartbeatMessage,
  decodeHeartbeat3Datagram,
  type HeartbeatAuthkeysEntry,
  heartbeatMessageFieldValue,
  HeartbeatReliableChannel,
  parseAuthkeys,
  type ParsedAuthkeysFile,
} from "../../../../../src/interop/heartbeat3/protocol/mod.ts";
import { asInstant, asNodeName, type NodeName } from "../../../../../src/model/mod.ts";
import { fuzzRuns } from "../../../../support/fuzz.ts";

const KEYS: ParsedAuthkeysFile = {
  signs: 1,
  keys: new Map([[1, { method: "sha1", secret: "s" }]]),
};
const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];
const WALL = 1_800_000_000_000;

const newExchange = (self: NodeName, generation = 7) =>
  new HeartbeatReliableChannel(self, [self === N1 ? N2 : N1], generation, KEYS);

const typeOf = (bytes: Uint8Array): string => {
  const read = decodeHeartbeat3Datagram(bytes, KEYS);
  return read.ok ? heartbeatMessageFieldValue(read.value.message, "t") ?? "" : read.problem;
};

Deno.test("every message is delivered exactly once despite loss, duplication and reordering", async () => {
  const deliveries = fc.array(fc.constantFrom("lost", "twice", "late", "fine", "fine"), {
    minLength: 30,
    maxLength: 80,
  });
  await fc.assert(
    fc.property(deliveries, (list) => {
      const [one, other] = [newExchange(N1), newExchange(N2)];
      const received: string[] = [];
      let late: Uint8Array[] = [];
      let now = asInstant(0);
      const deliver = (bytes: Uint8Array) => {
        const { received: news, answers, rejectReason } = other.read(bytes, now, WALL);
        assertEquals(rejectReason, null);
        if (news !== null) received.push(heartbeatMessageFieldValue(news.message, "number") ?? "");
        return answers;
      };
      const send = (number: number) =>
        one.write(buildHeartbeatMessage({ t: "x", number: String(number) }), WALL);
      deliver(send(0));
      list.forEach((delivery, index) => {
        now = asInstant(now + 50);
        const bytes = send(index + 1);
        const held = late;
        late = [];
        if (delivery === "late") late.push(bytes);
        else if (delivery !== "lost") deliver(bytes);
        if (delivery === "twice") deliver(bytes);
        held.forEach(deliver);
      });
      late.forEach(deliver);
      deliver(send(list.length + 1));
      while (other.deadline() < Infinity) {
        now = asInstant(other.deadline());
        const again = other.wake(now, WALL).flatMap((request) =>
          one.read(request, now, WALL).answers
        );
        again.forEach(deliver);
      }
      const all = Array.from({ length: list.length + 2 }, (_, number) => String(number));
      assertEquals(received.toSorted((a, b) => Number(a) - Number(b)), all);
    }),
    fuzzRuns(100),
  );
});

Deno.test("messages from an earlier generation, an unknown node or the node itself are not delivered", () => {
  const other = newExchange(N2);
  const now = asInstant(0);
  const statusMessage = buildHeartbeatMessage({ t: "status", st: "active" });
  assertEquals(
    other.read(newExchange(N1, 9).write(statusMessage, WALL), now, WALL).received?.generation,
    9,
  );
  assertEquals(
    other.read(newExchange(N1, 8).write(statusMessage, WALL), now, WALL).rejectReason,
    "replay",
  );
  assertEquals(
    other.read(newExchange(asNodeName("n3")).write(statusMessage, WALL), now, WALL).rejectReason,
    "unknownNode",
  );
  assertEquals(other.read(newExchange(N2).write(statusMessage, WALL), now, WALL), {
    received: null,
    answers: [],
    rejectReason: null,
  });
});

Deno.test("a Heartbeat 3 node acknowledges every tenth message, and refuses to retransmit a message that it has discarded", () => {
  const [one, other] = [newExchange(N1), newExchange(N2)];
  const now = asInstant(0);
  const answers = Array.from(
    { length: 300 },
    () => one.write(buildHeartbeatMessage({ t: "x" }), WALL),
  )
    .flatMap((bytes) => other.read(bytes, now, WALL).answers);
  assertEquals(answers.length, 30);
  assert(answers.every((bytes) => typeOf(bytes) === "NS_ackmsg"));
  const ask = (seq: string) =>
    one.read(
      newExchange(N2).write(
        buildHeartbeatMessage({ t: "NS_rexmit", dest: "n1", firstseq: seq, lastseq: seq }),
        WALL,
      ),
      now,
      WALL,
    ).answers.map(typeOf);
  assertEquals([ask("3"), ask("299"), ask("299"), ask("301")], [["NS_nak_rexmit"], ["x"], [], []]);
});

Deno.test("parseAuthkeys follows Heartbeat's syntax, and its errors never contain a secret", () => {
  assertEquals(parseAuthkeys("# c\nauth 2\n1 crc\n2 sha1 s3cret # c\n"), {
    ok: true,
    value: {
      signs: 2,
      keys: new Map<number, HeartbeatAuthkeysEntry>([
        [1, { method: "crc" }],
        [2, {
          method: "sha1",
          secret: "s3cret",
        }],
      ]),
    },
  });
  const wrong = [
    "",
    "auth 1",
    "auth 16\n16 sha1 s3cret",
    "auth 1\n1 sha256 s3cret",
    "auth 1\n1 crc s3cret",
    "auth 1\n1 sha1",
    "auth 2\n1 sha1 s3cret",
    "s3cret",
  ];
  for (const text of wrong) {
    const read = parseAuthkeys(text);
    assert(!read.ok && !read.problem.includes("s3cret"), text);
  }
});
