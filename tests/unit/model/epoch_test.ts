import "../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  addScores,
  asNodeName,
  compareEpochs,
  type Epoch,
  INFINITY,
} from "../../../src/model/mod.ts";

const epoch: fc.Arbitrary<Epoch | null> = fc.option(
  fc.record({
    counter: fc.nat({ max: 3 }),
    node: fc.constantFrom("a", "b", "ab").map(asNodeName),
    generation: fc.nat({ max: 3 }),
  }),
  { nil: null },
);

Deno.test("compareEpochs is a total order in which only identical epochs are equal", async () => {
  await fc.assert(fc.property(epoch, epoch, epoch, (a, b, c) => {
    assertEquals(Math.sign(compareEpochs(a, b)), -Math.sign(compareEpochs(b, a)) + 0);
    assertEquals(compareEpochs(a, b) === 0, JSON.stringify(a) === JSON.stringify(b));
    if (compareEpochs(a, b) <= 0 && compareEpochs(b, c) <= 0) assert(compareEpochs(a, c) <= 0);
  }));
});

Deno.test("addScores follows Pacemaker's rules for INFINITY and -INFINITY", () => {
  const cases: readonly (readonly [number, number, number])[] = [
    [1, 2, 3],
    [INFINITY, -5, INFINITY],
    [INFINITY, -INFINITY, -INFINITY],
    [-INFINITY, 7, -INFINITY],
    [INFINITY - 1, 5, INFINITY],
  ];
  for (const [one, other, sum] of cases) {
    assertEquals([addScores(one, other), addScores(other, one)], [sum, sum]);
  }
});
