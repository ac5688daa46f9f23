import { assertEquals } from "@std/assert";
import { editDistance, findClosestSpelling } from "../../../src/base/mod.ts";

const KEYS = ["keepalive", "deadtime", "warntime", "initdead", "auto_failback", "monitor"];

Deno.test("editDistance counts an insertion, deletion, substitution or transposition as one edit", () => {
  assertEquals(
    ["deadtimes", "dedtime", "deadtine", "daedtime"].map((word) => editDistance(word, "deadtime")),
    [1, 1, 1, 1],
  );
  assertEquals(editDistance("", "abc"), 3);
  assertEquals(editDistance("same", "same"), 0);
});

Deno.test("findClosestSpelling finds the intended key despite typos, case, separators or a missing prefix", () => {
  const meant = {
    warntme: "warntime",
    DEADTIME: "deadtime",
    "keep-alive": "keepalive",
    failback: "auto_failback",
  };
  for (const [word, key] of Object.entries(meant)) {
    assertEquals(findClosestSpelling(word, KEYS), key);
  }
});

Deno.test("findClosestSpelling returns null if no candidate is similar", () => {
  assertEquals([
    findClosestSpelling("foo", KEYS),
    findClosestSpelling("x", KEYS),
    findClosestSpelling("", KEYS),
  ], [
    null,
    null,
    null,
  ]);
});
