import { assertEquals } from "@std/assert";
import { closestMatch, editDistance } from "../../../src/base/mod.ts";

const KEYS = ["keepalive", "deadtime", "warntime", "initdead", "auto_failback", "monitor"];

Deno.test("editDistance counts an insertion, deletion, substitution or transposition as one edit", () => {
  assertEquals(
    ["deadtimes", "dedtime", "deadtine", "daedtime"].map((word) => editDistance(word, "deadtime")),
    [1, 1, 1, 1],
  );
  assertEquals(editDistance("", "abc"), 3);
  assertEquals(editDistance("same", "same"), 0);
});

Deno.test("closestMatch finds the intended key despite typos, case, separators or a missing prefix", () => {
  const meant = {
    warntme: "warntime",
    DEADTIME: "deadtime",
    "keep-alive": "keepalive",
    failback: "auto_failback",
  };
  for (const [word, key] of Object.entries(meant)) assertEquals(closestMatch(word, KEYS), key);
});

Deno.test("closestMatch returns null if no candidate is similar", () => {
  assertEquals([closestMatch("foo", KEYS), closestMatch("x", KEYS), closestMatch("", KEYS)], [
    null,
    null,
    null,
  ]);
});
