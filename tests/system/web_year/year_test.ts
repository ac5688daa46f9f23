/**
 * `deno task test web-year -- [SERVER] [stateless|single] [2|3] [two-addresses] [--hb EXECUTABLE] STEP…`
 *
 * The default shape is `nginx stateless 2`. Without steps, it divides the release gate's steps among
 * its clusters, as far as they have the given server, mode and size.
 */
import { parseArgs } from "@std/cli";
import { resolve } from "node:path";
import { seededRandom } from "../../support/seed.ts";
import { divide } from "./sequence.ts";
import { GATE_SHAPES, type Shape, SHAPES } from "./shapes.ts";
import { year } from "./year.ts";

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
const isChosen = (shape: Shape): boolean => traits.every((word) => describes(word, shape));
const [shape] = (steps.length > 0 ? SHAPES : GATE_SHAPES).filter(isChosen);
if (shape === undefined) throw new Error(`No cluster is ${traits.join(" and ")}`);

if (steps.length > 0) year(shape, steps, executable);
else {
  for (const [shape, turns] of divide(GATE_SHAPES, seededRandom())) {
    if (isChosen(shape)) year(shape, turns, executable);
  }
}
