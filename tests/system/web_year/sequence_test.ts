import { assertEquals, assertLess } from "@std/assert";
import { seededRandom } from "../../support/seed.ts";
import { divide, drawableOn, expand, SOAK_ONLY, WEEK } from "./sequence.ts";
import { GATE_SHAPES, hasDefaultTimers, SHAPES } from "./shapes.ts";

Deno.test("the gate plays each remaining step once, on clusters that end at about the same time", () => {
  const hands = [...divide(GATE_SHAPES, seededRandom())]
    .map(([shape, names]) => names.flatMap((name) => expand(name, shape)));
  const all = new Set(SHAPES.flatMap(drawableOn).map(({ name }) => name));
  assertEquals(
    [...WEEK, ...SOAK_ONLY, ...hands.flat().map(({ name }) => name)].toSorted(),
    [...all].toSorted(),
  );
  const lengths = hands.map((turns) => turns.reduce((sum, { seconds }) => sum + seconds, 0));
  assertLess(Math.max(...lengths), 1.1 * Math.min(...lengths));
});

Deno.test("one of the gate's clusters has the default timers", () => {
  assertEquals(GATE_SHAPES.filter(hasDefaultTimers).length, 1);
});
