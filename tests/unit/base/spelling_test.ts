import { assertEquals } from "@std/assert";
import { findClosestSpelling } from "../../../src/base/mod.ts";

const KEYS = ["keepalive", "deadtime", "warntime", "initdead", "auto_failback", "monitor"];

Deno.test("an insertion, deletion, substitution or transposition counts as one edit", () => {
  assertEquals(
    ["stoop", "stp", "stap", "sotp", "tspo"].map((word) => findClosestSpelling(word, ["stop"])),
    ["stop", "stop", "stop", "stop", null],
  );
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
