/**
 * Generates and runs test sequences that consist of faults and commands. It runs either all
 * sequences up to a given length, or a seeded random sample.
 */
import { Random } from "../../../src/base/mod.ts";
import { runSequence, type SequenceResult } from "./play.ts";
import { type ConfigVariant, INITIAL_CLUSTERS } from "./shapes.ts";

export interface NamedSequenceResult extends SequenceResult {
  /** The initial cluster and the steps of the sequence, such as `three-fenced/stop:n1,upgrade`. */
  readonly name: string;
}

/** The share of the sequences that one of `count` parallel processes runs. `index` begins at 0. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

const named = (shape: string, played: SequenceResult): NamedSequenceResult => (
  { ...played, name: `${shape}/${played.steps.join(",")}` }
);

export function replaySequence(name: string, logging = false): NamedSequenceResult {
  const [shape = "", list = ""] = name.split("/");
  const steps = list.split(",").filter((step) => step !== "");
  return named(shape, runSequence(contentsOfShape(shape), (_, index) => steps[index], logging));
}

function contentsOfShape(shape: string): ConfigVariant {
  const contents = INITIAL_CLUSTERS[shape];
  if (contents !== undefined) return contents;
  throw new Error(
    `Unknown shape ${shape}; choose from ${Object.keys(INITIAL_CLUSTERS).join(", ")}`,
  );
}

/**
 * Runs every sequence of up to `length` steps (faults and commands), depth first. Each run returns
 * the steps that are possible in the resulting cluster state. A run that fails early is not
 * extended.
 *
 * The work is split among parallel processes, called shards. Each sequence of `length - 1` steps
 * belongs to one shard, which runs and extends it. Every shard runs all shorter sequences, because
 * that is the only way to discover the longer ones.
 */
export function* allSequences(
  shape: string,
  length: number,
  shard: Shard,
): Generator<NamedSequenceResult> {
  let branches = 0;
  function* extend(steps: readonly string[]): Generator<NamedSequenceResult> {
    if (steps.length === length - 1 && branches++ % shard.count !== shard.index) return;
    const result = replaySequence(`${shape}/${steps.join(",")}`);
    if (steps.length >= length - 1 || shard.index === 0) yield result;
    if (steps.length === length) return;
    for (const step of result.next) yield* extend([...steps, step]);
  }
  yield* extend([]);
}

export function runRandomSequence(
  shape: string,
  length: number,
  seed: number,
): NamedSequenceResult {
  const random = new Random(seed);
  const played = runSequence(
    contentsOfShape(shape),
    (names, index) => index < length ? random.pick(names) : undefined,
  );
  return named(shape, played);
}
