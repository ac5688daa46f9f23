import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  type DecodedPeerMessage,
  decodeMessage,
  encodeMessage,
  PROTOCOL_LEVELS,
} from "../../../../src/engine/wire/mod.ts";
import { withUnknownFields } from "../../../support/unknown_fields.ts";
import { addressedMessageOf, anyMessage, messages, sentMessages } from "./arbitrary_message.ts";

const decoded = (text: string, levels = PROTOCOL_LEVELS) =>
  decodeMessage(new TextEncoder().encode(text), levels);
/** The reason why the message cannot be decoded, or null if it can. */
const refusal = (text: string) => {
  const read = decoded(text);
  return read.ok ? null : read.problem.why;
};
const HEADER = { level: 1, to: null, at: 5 };
const readMessage = (text: string) => {
  const addressed = decoded(JSON.stringify({ ...HEADER, ...JSON.parse(text) }));
  return addressed.ok ? addressed.value.message : null;
};

for (const [kind, arbitrary] of Object.entries(sentMessages)) {
  Deno.test(`a ${kind} message is unchanged after encoding and decoding in every protocol version`, async () => {
    const level = fc.integer({ min: PROTOCOL_LEVELS.lowest, max: PROTOCOL_LEVELS.highest });
    await fc.assert(fc.property(addressedMessageOf(arbitrary), level, (addressed, written) => {
      assertEquals(decodeMessage(encodeMessage(addressed, written), PROTOCOL_LEVELS), {
        ok: true,
        value: addressed,
      });
    }));
  });
}

/** The message's JSON on the wire, at protocol level 1. */
const onWire = (message: DecodedPeerMessage): Record<string, unknown> =>
  JSON.parse(new TextDecoder().decode(encodeMessage({ to: null, at: 5, message }, 1)));

Deno.test("the decoder ignores unknown fields anywhere in a message, so that a newer hb can add fields", async () => {
  await fc.assert(fc.property(anyMessage, (message) => {
    const more = decoded(JSON.stringify(withUnknownFields(onWire(message))));
    assertEquals(more, { ok: true, value: { to: null, at: 5, message } });
  }));
});

Deno.test("a node's report that lists unreachable nodes is still decoded if a newer hb has added unknown fields", async () => {
  await fc.assert(fc.property(messages.report, (message) => {
    assert(message.kind === "report");
    const report = { ...message.report, unreachable: { n1: 3 } };
    assertEquals(refusal(JSON.stringify(withUnknownFields(onWire({ ...message, report })))), null);
  }));
});

/** The fields that an older hb omits, with their defaults. */
const OPTIONAL_DEFAULTS = {
  isolated: false,
  lent: null,
  terms: null,
  keys: null,
  release: { version: null, lowest: 1, highest: 1 },
  lost: [],
};

Deno.test("heartbeat fields that an older hb omits get their default values", async () => {
  await fc.assert(fc.property(messages.keepalive, (message) => {
    const { lost: _, ...defaults } = OPTIONAL_DEFAULTS;
    const none = Object.fromEntries(Object.keys(defaults).map((key) => [key, undefined]));
    const less = { ...onWire(message), ...none };
    const read = decoded(JSON.stringify(less));
    assertEquals(read, {
      ok: true,
      value: { to: null, at: 5, message: { ...message, ...defaults } },
    });
  }));
});

Deno.test("a message is rejected if a required field is missing", async () => {
  await fc.assert(fc.property(anyMessage, fc.nat(), (message, which) => {
    const whole = onWire(message);
    const keys = Object.keys(whole).filter((key) => !(key in OPTIONAL_DEFAULTS));
    const { [keys[which % keys.length] ?? ""]: _, ...less } = whole;
    assertEquals(refusal(JSON.stringify(less)), "malformed");
  }));
});

Deno.test("a message with an unknown enum value is rejected, so adding a value requires a new protocol version", async () => {
  await fc.assert(fc.property(messages.keepalive, messages.instruct, (keepalive, instruct) => {
    assertEquals(
      refusal(JSON.stringify({ ...HEADER, ...keepalive, phase: "dreaming" })),
      "malformed",
    );
    const orders = [{ serial: 1, resource: "r", action: "hibernate", meta: {} }];
    assertEquals(refusal(JSON.stringify({ ...HEADER, ...instruct, orders })), "malformed");
  }));
});

Deno.test("a message is decoded only if the receiver supports its protocol version", async () => {
  const known = { lowest: 2, highest: 4 };
  await fc.assert(
    fc.property(
      addressedMessageOf(anyMessage),
      fc.integer({ min: 1, max: 6 }),
      (addressed, level) => {
        const read = decodeMessage(encodeMessage(addressed, level), known);
        assertEquals(
          read.ok ? null : read.problem.why,
          level < 2 || level > 4 ? "unknownLevel" : null,
        );
      },
    ),
  );
  assertEquals(refusal(JSON.stringify({ ...HEADER, kind: "want", level: 0 })), "malformed");
});

Deno.test("if a message cannot be decoded, the error still includes any readable timestamp and sender version", async () => {
  await fc.assert(fc.property(messages.keepalive, (message) => {
    assert(message.kind === "keepalive");
    // At an unknown protocol level, only the header and the `release` field have a known format.
    const { kind, release } = message;
    const read = decoded(JSON.stringify({ ...HEADER, level: 7, kind, release, phase: [] }));
    assertEquals(read, { ok: false, problem: { why: "unknownLevel", at: 5, release } });
  }));
  const song = decoded(JSON.stringify({ ...HEADER, kind: "song", verses: 3 }));
  assertEquals(song, { ok: false, problem: { why: "unknownKind", at: 5, release: null } });
  const later = decoded(JSON.stringify({ ...HEADER, level: 7, kind: "song" }));
  assertEquals(later, { ok: false, problem: { why: "unknownLevel", at: 5, release: null } });
  const broken = decoded(JSON.stringify({ ...HEADER, kind: "write" }));
  assertEquals(broken, { ok: false, problem: { why: "malformed", at: 5, release: null } });
  const undated = decoded(JSON.stringify({ ...HEADER, kind: "song", at: "noon" }));
  assertEquals(undated, { ok: false, problem: { why: "malformed", at: null, release: null } });
});

Deno.test("a heartbeat is rejected if its highest protocol level is below its lowest", async () => {
  const [message] = await fc.sample(messages.keepalive, { numRuns: 1 });
  const release = { version: "1", lowest: 2, highest: 1 };
  assertEquals(refusal(JSON.stringify({ ...HEADER, ...message, release })), "malformed");
});

Deno.test("the decoder never throws on arbitrary JSON", async () => {
  await fc.assert(fc.property(fc.json(), (text) => {
    decoded(text);
  }));
  assertEquals(readMessage('{"kind":"want"} '), { kind: "want", lost: [] });
  assertEquals(refusal("[".repeat(20_000)), "malformed");
  const noText = decodeMessage(Uint8Array.of(0xff, 0xfe), PROTOCOL_LEVELS);
  assertEquals(noText, { ok: false, problem: { why: "malformed", at: null, release: null } });
});

Deno.test("a message is rejected if a counter is negative, fractional or too large", () => {
  const want = (counter: string) =>
    decoded(
      `{"level":1,"to":null,"at":5,"kind":"instruct",` +
        `"epoch":{"counter":${counter},"node":"a","generation":1},"orders":[]}`,
    ).ok;
  assertEquals(["1", "1e999", "-1", "1.5", "9007199254740993"].map(want), [
    true,
    false,
    false,
    false,
    false,
  ]);
});

Deno.test("a report is rejected if a timestamp is outside the range of valid dates", async () => {
  const made = (await fc.sample(messages.report, { numRuns: 50 }))
    .find((one) => one.kind === "report" && (one.report.fencing?.attempts.length ?? 0) > 0);
  const report = (wall: number) => {
    const text = JSON.stringify(
      { ...HEADER, ...made },
      (key, value) => key === "wall" ? wall : value,
    );
    return decoded(text).ok;
  };
  assertEquals([0, 8.64e15, 8.65e15, 1e308, -8.65e15].map(report), [
    true,
    true,
    false,
    false,
    false,
  ]);
});
