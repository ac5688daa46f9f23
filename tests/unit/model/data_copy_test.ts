import { assertEquals } from "@std/assert";
import { compareCopies } from "../../../src/model/mod.ts";
import { copy } from "../../support/data_copies.ts";

Deno.test("two copies compare by identity, history and position", () => {
  for (
    const [one, other, forward, backward] of [
      ["a50", "a50", "equal", "equal"],
      ["a51", "a50", "ahead", "behind"],
      ["a50 b0", "a50", "ahead", "behind"],
      ["a50 b60 c70", "a10", "ahead", "behind"],
      ["a50 b90", "b80", "ahead", "behind"],
      ["a50 b90", "a51", "diverged", "diverged"],
      ["a50 b90", "a50 c90", "diverged", "diverged"],
      ["x:a90", "y:a50", "unrelated", "unrelated"],
      ["a90", "b50", "unknown", "unknown"],
      ["a0", "empty", "ahead", "empty"],
      ["empty", "empty", "equal", "equal"],
      ["unknown", "empty", "unknown", "unknown"],
      ["unknown", "unknown", "unknown", "unknown"],
    ] as const
  ) {
    assertEquals(compareCopies(copy(one), copy(other)), forward, `${one}, ${other}`);
    assertEquals(compareCopies(copy(other), copy(one)), backward, `${other}, ${one}`);
  }
});
