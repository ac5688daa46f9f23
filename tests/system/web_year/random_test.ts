/** Plays random steps on every cluster, so that a step also meets the shapes that the gate omits. */
import { SEED } from "../../support/seed.ts";
import { SHAPES } from "./shapes.ts";
import { year } from "./year.ts";

const STEPS_PER_SHAPE = 8;

for (const [at, shape] of SHAPES.entries()) {
  year(shape, [`${STEPS_PER_SHAPE}@${Math.abs(SEED) + at}`]);
}
