/**
 * Tests sequences of faults and administrator commands (both called steps) on small simulated
 * clusters.
 *
 *     deno task sim enumerate [--shape NAME] [--length N] [--shard I/N]   all of up to N steps
 *     deno task sim enumerate --sample COUNT [--seed N] [--length N]      random longer sequences
 *     deno task sim enumerate SHAPE/STEP,STEP                             the trace of one sequence
 *
 * `--all` lists every failing sequence instead of the shortest ones of each kind.
 */
import {
  allSequences,
  type NamedSequenceResult,
  replaySequence,
  runRandomSequence,
  type Shard,
} from "./explore.ts";
import { INITIAL_CLUSTERS } from "./shapes.ts";

const EXAMPLES = 3;

export function runEnumerateCommand(args: readonly string[]): number {
  const [first = "--"] = args;
  if (!first.startsWith("--")) return trace(first);
  const option = (name: string): string | undefined =>
    args.includes(name) ? args[args.indexOf(name) + 1] : undefined;
  const shapes = option("--shape")?.split(",") ?? Object.keys(INITIAL_CLUSTERS);
  const [index = 1, count = 1] = option("--shard")?.split("/").map(Number) ?? [];
  const shard: Shard = { index: index - 1, count };
  const sample = Number(option("--sample") ?? 0);
  function* results(shape: string): Generator<NamedSequenceResult> {
    const depth = INITIAL_CLUSTERS[shape]?.service === "single" ? 3 : 2;
    const length = Number(option("--length") ?? (sample > 0 ? 6 : depth));
    if (sample === 0) yield* allSequences(shape, length, shard);
    for (let nth = shard.index; nth < sample; nth += shard.count) {
      yield runRandomSequence(shape, length, Number(option("--seed") ?? 1) + nth);
    }
  }
  const failures = shapes.flatMap((shape) => failuresOf(shape, results(shape)));
  report(failures, args.includes("--all") ? Infinity : EXAMPLES);
  return failures.length === 0 ? 0 : 1;
}

function trace(name: string): number {
  const { log, violation } = replaySequence(name, true);
  console.log([...log, violation ?? "no violation"].join("\n"));
  return violation === null ? 0 : 1;
}

function failuresOf(
  shape: string,
  results: Iterable<NamedSequenceResult>,
): readonly NamedSequenceResult[] {
  const begin = performance.now();
  const failures: NamedSequenceResult[] = [];
  const excused = new Map<string, number>();
  let count = 0, events = 0;
  for (const result of results) {
    count += 1;
    events += result.events;
    for (const one of result.exemptions) excused.set(one, (excused.get(one) ?? 0) + 1);
    if (result.violation === null) continue;
    const isNewKind = !failures.some((earlier) => kindOf(earlier) === kindOf(result));
    if (isNewKind) console.log(`${result.name}: ${result.violation}`);
    failures.push(result);
  }
  const seconds = ((performance.now() - begin) / 1000).toFixed(0);
  console.log(
    `${shape}: ${count} sequences, ${events} events, ${seconds} s, ${failures.length} failed`,
  );
  for (const exemption of [...excused.keys()].sort()) {
    console.log(`${String(excused.get(exemption)).padStart(7)} excused for ${exemption}`);
  }
  return failures;
}

const kindOf = ({ violation }: NamedSequenceResult): string =>
  violation?.split("\n")[0]?.replaceAll(/\bn\d\b/g, "N").replaceAll(/\d+/g, "#") ?? "";

function report(failures: readonly NamedSequenceResult[], examples: number): void {
  const shortestFirst = failures.toSorted((one, other) => one.steps.length - other.steps.length);
  for (const [kind, results] of Map.groupBy(shortestFirst, kindOf)) {
    console.log(`${kind} (${results.length} sequences)`);
    for (const { name } of results.slice(0, examples)) {
      console.log(`  deno task sim enumerate ${name}`);
    }
  }
}
