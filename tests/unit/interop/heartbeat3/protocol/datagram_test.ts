/** Parses, verifies and re-encodes datagrams captured from real Heartbeat 3.0.6 nodes. */
import "../../../../support/pure.ts";
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import fc from "fast-check";
import {
  decodeHeartbeat3Datagram,
  encodeHeartbeat3Datagram,
  type Heartbeat3DatagramFormat,
  HEARTBEAT_FIELD_TYPE_CODES,
  type HeartbeatAuthkeysEntry,
  heartbeatMessageFieldValue,
  type ParsedAuthkeysFile,
  parseHexField,
  signWithAuthkeys,
} from "../../../../../src/interop/heartbeat3/protocol/mod.ts";
import { asLinkName, asNodeName } from "../../../../../src/model/mod.ts";
import { MessageCodec } from "../../../../../src/engine/wire/mod.ts";
import { fuzzRuns } from "../../../../support/fuzz.ts";

const folder = new URL("captures/", import.meta.url);
const CAPTURES = new Map(
  [...Deno.readDirSync(folder)].map(({ name }) => name).toSorted()
    .map((name) => [name.replace(".bin", ""), Deno.readFileSync(new URL(name, folder))] as const),
);

const SECRET = "s3cret-hbx";
const METHODS: readonly HeartbeatAuthkeysEntry[] = [
  { method: "crc" },
  { method: "md5", secret: SECRET },
  { method: "sha1", secret: SECRET },
];
const keysOf = (key: HeartbeatAuthkeysEntry): ParsedAuthkeysFile => ({
  signs: 1,
  keys: new Map([[1, key]]),
});

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

/** Infers the authentication method from the length of the signature. */
function keysFor(bytes: Uint8Array): ParsedAuthkeysFile {
  const [, mac = ""] = /1 ([0-9a-f]+)(?:,|\n<<<\n)$/.exec(latin1(bytes)) ??
    [];
  const at = mac.length <= 8 ? 0 : mac.length === 32 ? 1 : 2;
  return keysOf(METHODS[at] as HeartbeatAuthkeysEntry);
}

Deno.test("every datagram captured from Heartbeat 3.0.6 can be parsed and re-encoded to identical bytes", () => {
  const forms = new Set<Heartbeat3DatagramFormat>();
  for (const [name, bytes] of CAPTURES) {
    const keys = keysFor(bytes);
    const read = decodeHeartbeat3Datagram(bytes, keys);
    assert(read.ok, name);
    const { message, form } = read.value;
    forms.add(form);
    assertEquals(encodeHeartbeat3Datagram(message, form, keys), bytes, name);
    const [type = ""] = name.split(/[.-](?=[a-z_]+)/);
    if (name !== "classic-text") {
      assert(heartbeatMessageFieldValue(message, "t")?.startsWith(type.slice(0, 7)), name);
    }
    assert((parseHexField(message, "hg") ?? 0) > 0x6b000000, name);
  }
  assertEquals([...forms].toSorted(), ["classic", "netstring", "text"]);
});

Deno.test("a message that was changed, or signed with another secret, is refused", () => {
  for (const [name, bytes] of CAPTURES) {
    const keys = keysFor(bytes);
    const key = keys.keys.get(1) as HeartbeatAuthkeysEntry;
    if (key.method !== "crc") {
      assertEquals(
        decodeHeartbeat3Datagram(bytes, keysOf({ ...key, secret: "another" })),
        { ok: false, problem: "badSignature" },
        name,
      );
    }
    assertEquals(
      decodeHeartbeat3Datagram(bytes, { signs: 2, keys: new Map([[2, key]]) }),
      { ok: false, problem: "unknownKey" },
      name,
    );
    const at = name === "classic-text" ? 10 : 12;
    const changed = bytes.map((byte, index) => index === at ? byte ^ 1 : byte);
    assertNotEquals(decodeHeartbeat3Datagram(changed, keys).ok, true, name);
  }
});

Deno.test("the native codec rejects Heartbeat datagrams, and the Heartbeat codec rejects native ones", () => {
  const key = { id: "1", secret: new TextEncoder().encode(SECRET) };
  const release = { version: "1", lowest: 1, highest: 1 };
  const [n1, n2] = [asNodeName("n1"), asNodeName("n2")];
  const codec = new MessageCodec("t", n1, 1, [key], new Set([n2]), release);
  for (const [name, bytes] of CAPTURES) {
    assertEquals(
      codec.read(bytes, asLinkName("bcast:eth0")),
      { ok: false, problem: "foreignProtocol" },
      name,
    );
  }
  const datagrams = codec.write({ to: null, at: 1, message: { kind: "want", lost: [] } }) ?? [];
  assertEquals(
    datagrams.map((bytes) =>
      decodeHeartbeat3Datagram(bytes, keysOf(METHODS[0] as HeartbeatAuthkeysEntry))
    ),
    [
      { ok: false, problem: "malformed" },
    ],
  );
});

Deno.test("arbitrary bytes in a field survive a round trip in every message format", async () => {
  const value = fc.uint8Array({ maxLength: 50 }).map((bytes) => String.fromCharCode(...bytes));
  const fields = fc.array(
    fc.record({
      name: fc.stringMatching(/^[a-z_]{1,10}$/).filter((name) => name !== "auth"),
      type: fc.constant(HEARTBEAT_FIELD_TYPE_CODES.binary),
      value,
    }),
    { minLength: 1, maxLength: 20 },
  );
  await fc.assert(
    fc.property(
      fields,
      fc.constantFrom(...METHODS),
      fc.constantFrom<Heartbeat3DatagramFormat>("netstring", "classic", "text"),
      (message, method, form) => {
        const keys = keysOf(method);
        const read = decodeHeartbeat3Datagram(encodeHeartbeat3Datagram(message, form, keys), keys);
        assertEquals(read, { ok: true, value: { message, form } });
      },
    ),
    fuzzRuns(200),
  );
});

/**
 * Gives corrupted text a valid signature, so that the parser behind the signature check is tested
 * too.
 */
function withValidSignature(text: string, keys: ParsedAuthkeysFile): Uint8Array {
  const cut = text.indexOf("%%%\n") + 4;
  const signature = signWithAuthkeys(text.slice(0, cut), keys);
  return Buffer.from(`${text.slice(0, cut)}${signature.length}:${signature},`, "latin1");
}

Deno.test("decodeHeartbeat3Datagram never throws on a corrupted or oversized datagram, and gives a known reason for each rejection", async () => {
  const keys = keysOf({ method: "crc" });
  const edit = fc.record({ at: fc.nat(300), byte: fc.nat(255), length: fc.nat(30) });
  const texts = [...CAPTURES.values()].map((bytes) => latin1(bytes));
  await fc.assert(
    fc.property(
      fc.constantFrom(...texts),
      fc.array(edit, { maxLength: 5 }),
      (text, edits) => {
        const changed = edits.reduce(
          (now, { at, byte, length }) =>
            now.slice(0, at) + String.fromCharCode(byte) + now.slice(at + length),
          text,
        );
        for (const bytes of [withValidSignature(changed, keys), Buffer.from(changed, "latin1")]) {
          const read = decodeHeartbeat3Datagram(bytes, keys);
          if (!read.ok) {
            assert(["malformed", "unknownKey", "badSignature"].includes(read.problem));
          }
        }
      },
    ),
    fuzzRuns(2000),
  );
  const long = [
    "###\n" + "1".repeat(60_000),
    "###\n" + "3:(0)".repeat(12_000),
    ">>>\n" + "auth=\n".repeat(10_000),
    ">>>\n" + "=".repeat(60_000),
    ">>>\n" + "(1)a=".repeat(12_000) + "\nauth=1 0\n<<<\n",
  ];
  for (const text of long) assert(!decodeHeartbeat3Datagram(Buffer.from(text), keys).ok);
});
