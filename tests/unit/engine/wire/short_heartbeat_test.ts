/**
 * Tests short heartbeats, which omit unchanged fields. The codec must restore those fields, so that
 * other code sees only full heartbeats.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertLess } from "@std/assert";
import fc from "fast-check";
import { asLinkName, asNodeName, type ClusterKeys } from "../../../../src/model/mod.ts";
import {
  type FullHeartbeatMessage,
  MessageCodec,
  PROTOCOL_LEVELS,
} from "../../../../src/engine/wire/mod.ts";
import { messages } from "./arbitrary_message.ts";

const KEYS: ClusterKeys = [{ id: "key", secret: new Uint8Array(32).fill(1) }];
const [A, B] = [asNodeName("a"), asNodeName("b")];
const LINK = asLinkName("bcast:eth0");
const RELEASE = { version: "0.1.0", ...PROTOCOL_LEVELS };
/** Longer than the interval between full heartbeats. */
const LATER = 6000;

/**
 * The message codecs of two nodes, a and b, that trust each other. Node a encodes messages with the
 * newest protocol version.
 */
class Pair {
  readonly a = new MessageCodec("web", A, 1, KEYS, new Set([B]), RELEASE);
  readonly b = new MessageCodec("web", B, 1, KEYS, new Set([A]), RELEASE);
  now = 1000;

  constructor() {
    this.b.admit(A, 1, 0);
    this.a.admit(B, 1, 0);
    for (const datagram of this.#write(this.b, { ...SAMPLE, release: RELEASE })) {
      this.a.read(datagram, LINK);
    }
    assertEquals(this.a.level, PROTOCOL_LEVELS.highest);
  }

  send(message: FullHeartbeatMessage): readonly Uint8Array[] {
    return this.#write(this.a, message);
  }

  /** Delivers the datagrams to b, and returns its result for the last one. */
  receive(datagrams: readonly Uint8Array[]) {
    const read = datagrams.map((datagram) => this.b.read(datagram, LINK)).at(-1);
    assert(read?.ok && read.value !== null);
    return read.value;
  }

  #write(codec: MessageCodec, message: FullHeartbeatMessage): readonly Uint8Array[] {
    const written = codec.write({ to: null, at: this.now, message }, true);
    assert(written !== null);
    return written;
  }
}

const keepalives = messages.keepalive.map((message) => ({
  ...message as FullHeartbeatMessage,
  release: RELEASE,
}));
const [SAMPLE] = await fc.sample(keepalives, { numRuns: 1 }) as [FullHeartbeatMessage];

/**
 * Returns the heartbeat that an idle node would send after `message`. Only the counters and timers
 * differ.
 */
const next = (message: FullHeartbeatMessage, by: number): FullHeartbeatMessage => ({
  ...message,
  listening: Math.floor(message.listening) + by,
  lent: message.lent === null ? null : Math.floor(message.lent / 2),
  hears: message.hears.map((each) => ({ ...each, seq: Math.max(0, each.seq - by) })),
});

const lengthOf = (datagrams: readonly Uint8Array[]): number =>
  datagrams.reduce((sum, { length }) => sum + length, 0);

Deno.test("if a heartbeat is unchanged, the sender omits the repeated fields and the receiver restores them", async () => {
  await fc.assert(fc.property(keepalives, fc.nat({ max: 500 }), (first, by) => {
    const pair = new Pair();
    const full = pair.send(first);
    assertEquals(pair.receive(full).message, first);
    const second = next(first, by);
    const again = pair.send(second);
    assertLess(lengthOf(again), lengthOf(full));
    assertEquals(pair.receive(again).message, second);
  }));
});

Deno.test("a heartbeat includes all fields if its content changed, if the periodic refresh is due, or if the caller requires it", () => {
  const message = SAMPLE;
  const pair = new Pair();
  const full = lengthOf(pair.send(message));
  const isShort = (heartbeat: FullHeartbeatMessage) => lengthOf(pair.send(heartbeat)) < full / 2;
  assert(isShort(message));
  assert(!isShort({ ...message, report: message.report + 1 }));
  assert(isShort({ ...message, report: message.report + 1 }));
  pair.now += LATER;
  assert(!isShort({ ...message, report: message.report + 1 }));
  const unreferred = pair.a.write({ to: null, at: pair.now, message });
  assertLess(full / 2, lengthOf(unreferred ?? []));
});

Deno.test("if part of a full heartbeat is lost, the receiver requests that part when the next abbreviated heartbeat arrives", async () => {
  await fc.assert(fc.property(keepalives, fc.nat(), (message, lost) => {
    const pair = new Pair();
    const full = pair.send(message);
    const which = lost % full.length;
    for (const datagram of full.toSpliced(which, 1)) pair.b.read(datagram, LINK);
    const unclear = pair.receive(pair.send(message));
    assertEquals([unclear.message, unclear.first], [null, true]);
    assertEquals(unclear.lacks.length, 1);
    assertEquals(pair.receive(pair.a.datagramsToResend(unclear.lacks) ?? []).message, message);
    const clear = pair.receive(pair.send(next(message, 0)));
    assertEquals([clear.message?.kind, clear.lacks], ["keepalive", []]);
  }));
});

Deno.test("if an abbreviated heartbeat arrives after a newer full heartbeat, the receiver drops it and requests no retransmission", () => {
  const message = SAMPLE;
  const pair = new Pair();
  pair.receive(pair.send(message));
  const late = pair.send(message);
  pair.receive(pair.send({ ...message, report: message.report + 1 }));
  const { message: heartbeat, lacks, first } = pair.receive(late);
  assertEquals([heartbeat, lacks, first], [null, [], true]);
});

Deno.test("while a peer's protocol version is unknown, heartbeats do not omit their unchanged fields", () => {
  const message = SAMPLE;
  const pair = new Pair();
  pair.a.configure(KEYS, new Set([B, asNodeName("c")]), false);
  const [first, second] = [pair.send(message), pair.send(message)];
  assertEquals(lengthOf(first), lengthOf(second));
});

Deno.test("a receiver keeps a full heartbeat from a sender that it does not trust yet, and can decode the next abbreviated heartbeat", () => {
  const message = SAMPLE;
  const pair = new Pair();
  pair.b.begin(2);
  const proof = pair.send(message).map((datagram) => pair.b.read(datagram, LINK)).at(-1);
  assert(proof?.ok && proof.value?.verified === false);
  pair.b.admit(A, 1, proof.value.seq);
  const { message: heartbeat, lacks } = pair.receive(pair.send(message));
  assert(pair.a.wasShortHeartbeat);
  assertEquals([heartbeat?.kind, lacks], ["keepalive", []]);
});
