/**
 * `deno task test web-year -- [SERVER] [stateless|single] [2|3] [--hb EXECUTABLE] STEP…`
 *
 * The default shape is `nginx stateless 2`. Without steps, it plays the release gate's runs, as
 * far as they have the given server, mode and size.
 */
import { parseArgs } from "@std/cli";
import { resolve } from "node:path";
import { SEED } from "../../support/seed.ts";
import { type Shape, SHAPES } from "./shapes.ts";
import { year } from "./year.ts";

const STEPS_PER_SHAPE = 25;

const words: string[] = [];
const args = parseArgs(Deno.args, {
  string: ["hb"],
  unknown: (word) => {
    words.push(word);
    return false;
  },
});
const executable = args.hb === undefined ? undefined : resolve(args.hb);

const describes = (word: string, shape: Shape): boolean =>
  Object.values(shape).map(String).includes(word);
const { traits = [], steps = [] } = Object.groupBy(
  words,
  (word) => SHAPES.some((shape) => describes(word, shape)) ? "traits" : "steps",
);
const shapes = SHAPES.filter((shape) => traits.every((word) => describes(word, shape)));
if (shapes[0] === undefined) throw new Error(`No cluster is ${traits.join(" and ")}`);

if (steps.length > 0) year(shapes[0], steps, executable);
else {
  for (const shape of shapes) {
    year(shape, [`${STEPS_PER_SHAPE}@${Math.abs(SEED) + SHAPES.indexOf(shape)}`], executable);
  }
}
