import { assertEquals, assertNotStrictEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { memoize, rememberLast } from "../../../src/base/mod.ts";

Deno.test("memoize computes once for each object, even if two are equal", () => {
  const keysOf = memoize((value: object) => Object.keys(value));
  const value = { a: 1 };
  assertStrictEquals(keysOf(value), keysOf(value));
  assertNotStrictEquals(keysOf(value), keysOf({ ...value }));
});

Deno.test("rememberLast keeps only the last result, and no failure", () => {
  const parse = rememberLast((text): unknown => JSON.parse(text));
  const first = parse("[1]");
  assertStrictEquals(parse("[1]"), first);
  assertEquals(parse("[2]"), [2]);
  assertNotStrictEquals(parse("[1]"), first);
  for (let round = 0; round < 2; round++) assertThrows(() => parse("["));
  assertEquals(parse("[1]"), [1]);
});
