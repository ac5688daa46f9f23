import "../../../support/pure.ts";
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import fc from "fast-check";
import {
  asLinkName,
  asNodeName,
  type ClusterKeys,
  EMPTY_FENCING_REPORT,
} from "../../../../src/model/mod.ts";
import {
  type DecodedPeerMessage,
  encodeAndSignDatagram,
  encodeMessage,
  MAX_DATAGRAM_BYTES,
  MessageCodec,
  type NodeGeneration,
  PROTOCOL_LEVELS,
  type ReceivedDatagram,
  type ReportMessage,
  wrapForRelay,
} from "../../../../src/engine/wire/mod.ts";
import { anyMessage } from "./arbitrary_message.ts";

const key = (id: string, fill: number) => ({ id, secret: new Uint8Array(32).fill(fill) });
const OLD = key("old", 1);
const NEW = key("new", 2);
const KEYS: ClusterKeys = [OLD];
const A = asNodeName("a");
const B = asNodeName("b");
const ETH0 = asLinkName("bcast:eth0");
const ETH1 = asLinkName("ucast:eth1");
const WANT: DecodedPeerMessage = { kind: "want", lost: [] };
const RELEASE = { version: "0.1.0", ...PROTOCOL_LEVELS };

const codecOf = (self = A, generation = 1, keys = KEYS, cluster = "web") =>
  new MessageCodec(cluster, self, generation, keys, new Set(self === A ? [B] : [A]), RELEASE);

const encryptingCodec = (): MessageCodec =>
  new MessageCodec("web", A, 1, KEYS, new Set([B]), RELEASE, true);

/** Creates node b's codec, set up to accept messages from generation 1 of node a's daemon. */
const receiverTrustingA = (keys = KEYS): MessageCodec => {
  const receiver = codecOf(B, 1, keys);
  receiver.admit(A, 1, 0);
  return receiver;
};

/** Encodes a message, and asserts that it is within the size limit. */
const written = (
  sender: MessageCodec,
  message: DecodedPeerMessage,
  to: NodeGeneration | null = null,
) => {
  const datagrams = sender.write({ to, at: 7, message });
  assert(datagrams !== null);
  return datagrams;
};

const one = (sender: MessageCodec, message: DecodedPeerMessage = WANT): Uint8Array => {
  const [datagram, ...more] = written(sender, message);
  assertEquals(more, []);
  return datagram as Uint8Array;
};

const problem = (receiver: MessageCodec, bytes: Uint8Array, link = ETH0): string | null => {
  const read = receiver.read(bytes, link);
  return read.ok ? null : read.problem;
};

/** A report that needs `parts` fragments. */
function long(parts: number, mark = "x"): ReportMessage {
  const gone = Array.from({ length: parts * 5 - 2 }, () => mark.repeat(220));
  return {
    kind: "report",
    base: 0,
    report: {
      node: A,
      generation: 1,
      version: 1,
      configDigest: "d",
      follows: null,
      cutOffFor: null,
      attributes: {},
      written: {},
      fencing: EMPTY_FENCING_REPORT,
      fenced: {},
      watchdog: null,
      pings: {},
      resources: {},
    },
    gone: gone as unknown as ReportMessage["gone"],
    settings: {},
    blocked: [],
    pending: [],
  };
}

Deno.test("any message survives a round trip through the codec, with or without encryption", async () => {
  await fc.assert(fc.property(anyMessage, fc.boolean(), (message, isSecret) => {
    const receiver = receiverTrustingA();
    const read = written(isSecret ? encryptingCodec() : codecOf(), message).map((datagram) =>
      receiver.read(datagram, ETH0)
    );
    const results = read.map((each) => each.ok ? each.value?.message ?? null : each.problem);
    assertEquals(results.at(-1), message);
    assert(results.slice(0, -1).every((each) => each === null));
  }));
});

Deno.test("an encrypted body looks random and differs each time the same message is sent", () => {
  const sender = encryptingCodec();
  const [first, second] = [one(sender, long(1, "~")), one(sender, long(1, "~"))] as const;
  const ends = [first, second].map((datagram) => datagram.slice(-1000));
  assert(ends.every((end) => new Set(end).size > 200), "no byte stands out");
  assertNotEquals(ends[0], ends[1]);
  assertEquals(
    one(encryptingCodec(), long(1, "~")),
    first,
    "a restored snapshot repeats the ciphertext only for the same body",
  );
});

for (
  const [kind, datagram] of [
    ["signed", one(codecOf())],
    ["encrypted", one(encryptingCodec())],
  ] as const
) {
  Deno.test(`a datagram is rejected if any byte is changed, removed or appended: ${kind}`, () =>
    checkEachByte(datagram));
}

function checkEachByte(datagram: Uint8Array): void {
  const receiver = receiverTrustingA();
  for (let at = 0; at < datagram.length; at += 1) {
    for (const flip of [0x01, 0x80, 0xff]) {
      const forged = datagram.slice();
      forged[at] = (forged[at] as number) ^ flip;
      assert(problem(receiver, forged) !== null, `byte ${at}`);
    }
    assert(problem(receiver, datagram.slice(0, at)) !== null, `cut at ${at}`);
  }
  assertEquals(problem(receiver, Uint8Array.of(...datagram, 0)), "badSignature");
  assertEquals(problem(receiver, datagram), null, "and the datagram itself is still good");
}

Deno.test("the codec rejects random bytes without throwing", async () => {
  const receiver = codecOf(B);
  const garbage = fc.uint8Array({ maxLength: 400 });
  await fc.assert(fc.property(garbage, (bytes) => assert(!receiver.read(bytes, ETH0).ok)));
  const almost = garbage.map((bytes) => Uint8Array.of(0x48, 0x42, 1, ...bytes));
  await fc.assert(fc.property(almost, (bytes) => assert(!receiver.read(bytes, ETH0).ok)));
});

Deno.test("each kind of invalid datagram is rejected with its own reason", () => {
  const receiver = codecOf(B);
  assertEquals(problem(receiver, one(codecOf(A, 1, KEYS, "other"))), "foreignCluster");
  assertEquals(problem(receiver, one(codecOf(A, 1, [NEW]))), "unknownKey");
  assertEquals(problem(receiver, one(codecOf(A, 1, [key("old", 9)]))), "badSignature");
  assertEquals(problem(receiver, one(codecOf(asNodeName("c")))), "unknownNode");
  assertEquals(problem(receiver, new Uint8Array(MAX_DATAGRAM_BYTES + 1)), "oversized");
  assertEquals(problem(receiver, one(codecOf()).slice(0, 60)), "truncated");
  assertEquals(problem(receiver, new TextEncoder().encode("###\nt=status\n")), "foreignProtocol");
  assertEquals(problem(receiver, new Uint8Array(0)), "foreignProtocol");
});

Deno.test("a repeated datagram on the same link is rejected as a replay, even much later", () => {
  const sender = codecOf();
  const receiver = receiverTrustingA();
  const first = one(sender);
  assertEquals(problem(receiver, first), null);
  assertEquals(problem(receiver, first), "replayed");
  for (let count = 0; count < 1100; count += 1) receiver.read(one(sender), ETH0);
  assertEquals(problem(receiver, first), "replayed");
});

const PLAIN = { refused: null, isFromClonedHost: false, lacks: [] };
const SIGN = {
  from: A,
  generation: 1,
  seq: 1,
  verified: true,
  hops: 0,
  ...PLAIN,
} satisfies Partial<
  ReceivedDatagram
>;

Deno.test("if the same datagram arrives on two links, the codec accepts both copies but delivers the message only once", () => {
  const receiver = receiverTrustingA();
  const datagram = one(codecOf());
  assertEquals(receiver.read(datagram, ETH0), {
    ok: true,
    value: { ...SIGN, at: 7, message: WANT, first: true },
  });
  assertEquals(receiver.read(datagram, ETH1), {
    ok: true,
    value: { ...SIGN, at: null, message: null, first: false },
  });
  assertEquals(problem(receiver, datagram, ETH1), "replayed");
});

Deno.test("the codec flags a peer's datagrams as possible replays until the receiver has accepted that peer's generation", () => {
  const receiver = codecOf(B);
  const sender = codecOf();
  const first = one(sender);
  for (let time = 0; time < 2; time += 1) {
    const read = receiver.read(first, ETH0);
    assertEquals(read.ok && read.value?.verified, false, "as often as it comes");
  }
  assertEquals(written(sender, long(2)).map((part) => problem(receiver, part)), [
    "unproven",
    null,
  ], "in a large cluster a keepalive takes several datagrams");
  assertEquals(
    new Set(written(sender, long(52)).map((part) => problem(receiver, part))),
    new Set(["unproven"]),
    "no heartbeat is this long",
  );
  const { lastSeq } = sender;
  receiver.admit(A, 1, lastSeq);
  const next = receiver.read(one(sender), ETH0);
  assertEquals(next.ok && next.value?.verified, true);
  assertEquals(problem(receiver, first), "unproven", "earlier datagrams are rejected");
});

Deno.test("the codec trusts only the peer generation that was accepted last, even if its number is lower than before", () => {
  const receiver = codecOf(B);
  const [earlier, later] = [codecOf(A, 1), codecOf(A, 2)];
  const isVerified = (sender: MessageCodec) => {
    const read = receiver.read(one(sender), ETH0);
    return read.ok && read.value?.verified === true;
  };
  receiver.admit(A, 2, 0);
  assertEquals([isVerified(earlier), isVerified(later)], [false, true]);
  receiver.admit(A, 1, 1);
  assertEquals([isVerified(earlier), isVerified(later)], [true, false]);
});

Deno.test("the codec discards the content of a message addressed to another node or generation, but still returns its timestamp", () => {
  const receiver = receiverTrustingA();
  const sender = codecOf();
  const recipients = [
    { node: B, generation: 1 },
    { node: B, generation: 2 },
    { node: A, generation: 1 },
  ];
  const results = recipients.map((to) => {
    const [datagram] = written(sender, WANT, to);
    const read = receiver.read(datagram as Uint8Array, ETH0);
    return read.ok ? [read.value?.message, read.value?.at] : read.problem;
  });
  assertEquals(results, [[WANT, 7], [null, 7], [null, 7]]);
});

Deno.test("if a message has a valid signature but cannot be decoded, it still shows that its sender is alive", () => {
  const read = (receiver: MessageCodec, text: string, seq: number) => {
    const body = new TextEncoder().encode(text);
    const envelope = { cluster: "web", from: A, generation: 1, seq, part: 0, parts: 1, body };
    const results = receiver.read(encodeAndSignDatagram(envelope, OLD), ETH0);
    assert(results.ok && results.value !== null);
    const { refused, first, verified, at, message } = results.value;
    return [refused?.why, first, verified, at, message];
  };
  const song = '{"level":1,"to":null,"at":9,"kind":"song"}';
  const later = song.replace("1", String(PROTOCOL_LEVELS.highest + 1));
  const receiver = receiverTrustingA();
  assertEquals(read(receiver, song, 5), ["unknownKind", true, true, 9, null]);
  assertEquals(read(receiver, later, 6), ["unknownLevel", true, true, 9, null]);
  assertEquals(read(receiver, "la la", 7), ["malformed", true, true, null, null]);
  assertEquals(
    read(codecOf(B), later, 5),
    ["unknownLevel", true, false, 9, null],
    "unverified sender",
  );
});

Deno.test("if a datagram was relayed through other nodes, the codec returns the original message and the number of hops", () => {
  const receiver = receiverTrustingA();
  const datagram = one(codecOf());
  const once = wrapForRelay(datagram);
  const read = receiver.read(wrapForRelay(once), ETH0);
  assertEquals(read.ok && [read.value?.hops, read.value?.message], [2, WANT]);
  const copy = receiver.read(datagram, ETH0);
  assertEquals(copy.ok && [copy.value?.hops, copy.value?.first], [0, false]);
  assertEquals(problem(receiver, once), "replayed");
});

Deno.test("a node ignores its own datagrams, but flags them as possible replays if they come from an earlier generation", () => {
  const self = codecOf();
  assertEquals(self.read(one(self), ETH0), { ok: true, value: null });
  assertEquals(self.read(wrapForRelay(one(self)), ETH0), { ok: true, value: null });
  const read = codecOf(A, 2).read(one(self), ETH0);
  assertEquals(read.ok && read.value?.verified, false);
});

Deno.test("key rotation loses no message, because the first key signs and all keys verify", () => {
  const stages: readonly ClusterKeys[] = [[OLD], [OLD, NEW], [NEW, OLD], [NEW]];
  const [a, b] = [codecOf(A), receiverTrustingA()];
  const peers = (self: typeof A) => new Set([self === A ? B : A]);
  for (const keys of stages) {
    a.configure(keys, peers(A), false);
    assertEquals([problem(b, one(a)), problem(a, one(b))], [null, null]);
    b.configure(keys, peers(B), false);
    assertEquals([problem(b, one(a)), problem(a, one(b))], [null, null]);
  }
  assertEquals(problem(b, one(codecOf(A, 2, [OLD]))), "unknownKey");
});

Deno.test("a long message is reassembled from reordered, duplicated and interleaved fragments", async () => {
  const sender = codecOf();
  const two = [long(2, "x"), long(3, "y")] as const;
  const parts = two.map((message) => written(sender, message));
  assertEquals(parts.map((each) => each.length), [2, 3]);
  assert(parts.flat().every(({ length }) => length <= 1232));
  await fc.assert(fc.property(
    fc.shuffledSubarray([...parts.flat(), ...parts.flat()], { minLength: 10 }),
    (order) => {
      const receiver = receiverTrustingA();
      const read = order.map((datagram) => receiver.read(datagram.slice(), ETH0));
      const results = read.flatMap((each) => each.ok ? each.value?.message ?? [] : []);
      const byLength = results.toSorted((one, other) =>
        JSON.stringify(one).length - JSON.stringify(other).length
      );
      assertEquals(byLength, [...two]);
    },
  ));
});

Deno.test("an encrypted, relayed IPv6 packet fits an MTU of 1280 with names of any length", () => {
  for (const length of [1, 32, 255]) {
    const name = "n".repeat(length);
    const sender = new MessageCodec(
      name,
      asNodeName(name),
      1,
      [key(name, 1)],
      new Set(),
      RELEASE,
      true,
    );
    const packets = written(sender, long(3)).map((datagram) =>
      40 + 8 + wrapForRelay(datagram).length
    );
    assertEquals(Math.max(...packets), 1280);
  }
});

Deno.test("the 1200-byte fragments of earlier versions are still accepted", () => {
  const whole = encodeMessage({ to: null, at: 7, message: long(2) }, 1);
  const receiver = receiverTrustingA();
  const read = [whole.subarray(0, 1200), whole.subarray(1200)].map((body, part) => {
    const envelope = {
      cluster: "web",
      from: A,
      generation: 1,
      seq: part + 1,
      part,
      parts: 2,
      body,
    };
    return receiver.read(encodeAndSignDatagram(envelope, OLD), ETH0);
  });
  assertEquals(read.map((each) => each.ok && each.value?.message), [null, long(2)]);
});

Deno.test("a lost fragment does not keep later messages from being reassembled", () => {
  const sender = codecOf();
  const receiver = receiverTrustingA();
  const [first] = written(sender, long(2));
  assertEquals(problem(receiver, first as Uint8Array), null);
  for (let count = 0; count < 20; count += 1) {
    const read = written(sender, long(2, "z")).map((datagram) => receiver.read(datagram, ETH0));
    assertEquals(read.map((each) => each.ok && each.value?.message !== null), [false, true]);
  }
});

Deno.test("the fragments of one message may arrive over different links", () => {
  const receiver = receiverTrustingA();
  const [first, second] = written(codecOf(), long(2)) as [Uint8Array, Uint8Array];
  assertEquals(problem(receiver, first, ETH0), null);
  const read = receiver.read(second, ETH1);
  assertEquals(read.ok && read.value?.message?.kind, "report");
});

Deno.test("the codec refuses to encode an oversized message, and does not consume a sequence number for it", () => {
  const sender = codecOf();
  assertEquals(sender.write({ to: null, at: 7, message: long(20_000) }), null);
  assertEquals(sender.lastSeq, 0);
  assertEquals(problem(codecOf(B), one(sender)), null);
});

Deno.test("a datagram is rejected if its generation or sequence number is out of range", () => {
  const envelope = {
    cluster: "web",
    from: A,
    part: 0,
    parts: 1,
    body: encodeMessage({ to: null, at: 7, message: WANT }, 1),
  };
  for (const [generation, seq] of [[2 ** 60, 1], [1, 2 ** 60]] as const) {
    assertEquals(
      problem(codecOf(B), encodeAndSignDatagram({ ...envelope, generation, seq }, OLD)),
      "malformed",
    );
  }
});

Deno.test("if two different datagrams have the same sender and sequence number, the codec reports a cloned host", () => {
  const receiver = receiverTrustingA();
  const [one, other] = [codecOf(), codecOf()];
  const first = written(one, WANT)[0] as Uint8Array;
  const second = written(other, WANT, { node: B, generation: 1 })[0] as Uint8Array;
  receiver.read(first, ETH0);
  const read = [second, first].map((datagram) => receiver.read(datagram, ETH1));
  assertEquals(read.map((each) => each.ok && each.value?.isFromClonedHost), [true, false]);
});
