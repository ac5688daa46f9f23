import { assertEquals, assertNotMatch, assertStrictEquals } from "@std/assert";
import fc from "fast-check";
import {
  escapeUnprintable,
  escapeUnprintableInData,
  escapeUnprintableLines,
  stripControlCodes,
  toEscapedJson,
} from "../../../src/base/mod.ts";
import { CONTROL_CHARACTERS, hostileText } from "../model/hostile_text.ts";

Deno.test("escapeUnprintable escapes control characters and keeps other Unicode text", () => {
  assertEquals(
    escapeUnprintable("a\nb\r\tc\x1b]0;t\x07\x9b2J"),
    "a\\nb\\r\\tc\\u001b]0;t\\u0007\\u009b2J",
  );
  assertEquals(escapeUnprintable("\u202egnp.exe\u2028\ud800"), "\\u202egnp.exe\\u2028\\ud800");
  assertEquals(escapeUnprintable("Grüße, 漢字 🦀 \\n"), "Grüße, 漢字 🦀 \\n");
});

Deno.test("escapeUnprintable leaves no control characters, and changes nothing when applied again", async () => {
  await fc.assert(fc.property(fc.oneof(hostileText, fc.string({ unit: "binary" })), (text) => {
    const shown = escapeUnprintable(text);
    assertNotMatch(shown, CONTROL_CHARACTERS);
    assertEquals(escapeUnprintable(shown), shown);
    assertEquals(escapeUnprintableLines([text, text]), [shown, shown]);
  }));
});

Deno.test("toEscapedJson returns JSON that has no control characters and parses back to the same data", async () => {
  await fc.assert(fc.property(fc.dictionary(hostileText, fc.array(hostileText)), (data) => {
    const json = toEscapedJson(data, 2);
    for (const line of json.split("\n")) assertNotMatch(line, CONTROL_CHARACTERS);
    assertEquals(JSON.parse(json), JSON.parse(JSON.stringify(data)));
  }));
  assertEquals(toEscapedJson(undefined), "null");
});

Deno.test("escapeUnprintableInData escapes all strings and property names, and keeps other values", () => {
  const data: unknown = { "a\n": ["\x1b", 1, null, true, { b: "\t" }] };
  assertEquals(escapeUnprintableInData(data), { "a\\n": ["\\u001b", 1, null, true, { b: "\\t" }] });
  const own = JSON.parse('{"__proto__": "\\n"}');
  assertStrictEquals(Object.entries(escapeUnprintableInData(own))[0]?.[1], "\\n");
});

Deno.test("stripControlCodes removes colour codes and collapses whitespace", () => {
  assertEquals(stripControlCodes(" \x1b[1;31mfailed\x1b[0m\tto  start \r"), "failed to start");
});
