import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { FragmentAssembler } from "../../../../src/engine/wire/assembler.ts";

/** Fragment number `part` of a message that has `parts` fragments and begins at `seq`. */
const piece = (seq: number, part: number, parts: number) => ({
  cluster: "web",
  from: asNodeName("n1"),
  generation: 1,
  seq: seq + part,
  part,
  parts,
  body: new Uint8Array([part]),
});

Deno.test("the assembler ignores duplicate fragments and joins the rest in order", () => {
  const assembler = new FragmentAssembler(10);
  for (const part of [2, 0, 2, 0]) assertEquals(assembler.add(piece(5, part, 3)), null);
  assertEquals(assembler.add(piece(5, 1, 3)), new Uint8Array([0, 1, 2]));
});

Deno.test("the assembler evicts the oldest message when its fragment limit is reached", () => {
  const assembler = new FragmentAssembler(10);
  for (let part = 0; part < 6; part++) assembler.add(piece(100, part, 7));
  for (let part = 0; part < 6; part++) assembler.add(piece(200, part, 7));
  assertEquals(assembler.add(piece(100, 6, 7)), null, "the incomplete message was discarded");
  assertEquals(assembler.add(piece(200, 6, 7))?.length, 7);
});

Deno.test("the assembler still reassembles a fragmented message after a flood of incomplete messages", () => {
  const assembler = new FragmentAssembler(10);
  for (let seq = 0; seq < 100_000; seq += 10) assembler.add(piece(seq, 0, 9));
  for (let part = 0; part < 8; part++) assertEquals(assembler.add(piece(1e6, part, 9)), null);
  assertEquals(assembler.add(piece(1e6, 8, 9))?.length, 9);
});
