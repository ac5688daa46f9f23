/**
 * `deno task sim blackbox` runs random administrator actions and faults on booted hosts, and checks the
 * results against the kernel's state. It runs one seed, or with `--for` consecutive seeds until the
 * time is up.
 */
import { parseArgs } from "node:util";
import { labNow } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { requireBinary, ROOT } from "../../../tools/checkout.ts";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { INGREDIENTS } from "./disk_plan.ts";
import { ROUNDS_PER_SEED } from "./plan.ts";
import { runSeed, type SeedOptions } from "./run_seed.ts";

const USAGE = `Usage: deno task sim blackbox [--seed N] [--for SECONDS] [--executable PATH]
  [--round N] [--verbose] [--disk [--without NAME,...]]`;

async function readOptions(): Promise<SeedOptions & { readonly seconds: number }> {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
  const { values } = parseArgs({
    args: Deno.args,
    options: {
      seed: text,
      for: text,
      executable: text,
      round: text,
      verbose: flag,
      disk: flag,
      without: text,
    },
  });
  const integer = (name: "seed" | "for" | "round", max: number): number | undefined => {
    if (values[name] === undefined) return undefined;
    const value = Number(values[name]);
    if (Number.isInteger(value) && value >= 1 && value <= max) return value;
    throw new Error(`--${name} must be an integer from 1 to ${max}, not "${values[name]}"`);
  };
  const seed = integer("seed", 2 ** 32 - 1) ?? 1 + Math.floor(Math.random() * 1e9);
  const [round, seconds = 0] = [integer("round", ROUNDS_PER_SEED), integer("for", 1e6)];
  const { verbose, disk } = values;
  const without = values.without?.split(",");
  if (without?.some((name) => !disk || !INGREDIENTS.includes(name))) {
    throw new Error(`--without needs --disk, and accepts ${INGREDIENTS.join(", ")}`);
  }
  if (values.executable === undefined) await requireBinary();
  const executable = await Deno.realPath(values.executable ?? `${ROOT}/dist/hb`);
  return { seed, round, seconds, executable, verbose, disk, without };
}

const problem = await bootProblem();
if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
const options = await readOptions().catch(({ message }: Error) =>
  exitWithError(`${message}\n${USAGE}`)
);

const deadline = labNow() + 1000 * options.seconds;
const failed: number[] = [];
let seed = options.seed;
do {
  const began = labNow();
  console.log(`seed ${seed} ...`);
  const report = await runSeed({ ...options, seed });
  console.log(report ?? `seed ${seed} passed in ${Math.round((labNow() - began) / 1000)} s`);
  if (report !== null) failed.push(seed);
  seed += 1;
} while (labNow() < deadline);
if (failed.length > 0) console.log(`Failed seeds: ${failed.join(", ")}`);
console.log(`${seed - options.seed - failed.length} passed, ${failed.length} failed`);
Deno.exit(failed.length === 0 ? 0 : 1);
