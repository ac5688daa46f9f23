/** Lists and plays sequences: all of them up to a length, or a seeded sample. */
import { Random } from "../../../src/base/mod.ts";
import { runSequence, type SequenceResult } from "./play.ts";
import { type ConfigVariant, INITIAL_CLUSTERS } from "./shapes.ts";

export interface NamedSequenceResult extends SequenceResult {
  /** For example `three-fenced/stop:n1,upgrade`. */
  readonly name: string;
}

/** The part of the work that one process does. `index` begins at 0. */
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
 * The steps that apply depend on the cluster's state, so each sequence supplies its own extensions.
 * A sequence that fails before its last step has ended has none. Shards divide the sequences that
 * are one step shorter than `length`, and every shard plays the still shorter ones to find them.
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
