/** Turns the names of tiers, suites, directories and files into jobs. */
import { existsSync } from "node:fs";
import { relative } from "node:path";
import type { Random } from "../../src/base/random.ts";
import { listFiles, ROOT } from "../checkout.ts";
import { exitWithError } from "../command.ts";
import { type Job, jobsOf } from "./job.ts";
import { type Suite, SUITES, TIERS } from "./suites.ts";
import type { Variant } from "./variants.ts";

/** The position of the first entry of `files` that names the file or a directory above it, or -1. */
const positionIn = ({ files }: Suite, path: string): number =>
  files.findIndex((one) => matches(one, path));

const matches = (entry: string, path: string): boolean =>
  path === `tests/${entry}_test.ts` || path.startsWith(`tests/${entry}/`);

/** Returns the suite whose entry for the file is the most specific. */
function suiteOf(path: string): Suite {
  const [best] = SUITES.filter(({ repeats }) => repeats === undefined)
    .flatMap((suite) =>
      suite.files.filter((one) => matches(one, path)).map((one) => ({ suite, one }))
    )
    .toSorted((a, b) => b.one.length - a.one.length);
  return best?.suite ?? exitWithError(`No suite has ${path}; add it to tools/test/suites.ts`);
}

/** A tier of the gate includes the lower ones. */
function suitesNamed(word: string): readonly Suite[] {
  const words = [word, ...TIERS.slice(0, TIERS.findIndex((tier) => tier === word) + 1)];
  const found = SUITES.filter(({ name, tier }) => name === word || words.includes(tier));
  return found.length > 0 ? found : exitWithError(
    `Unknown tier, suite or path: ${word}; see deno task test --list`,
  );
}

/** Paths limit the named suites. Alone, they run each file once, whatever its tier. */
export function selectJobs(
  words: readonly string[],
  except: readonly string[] = [],
  variant?: Variant,
): readonly Job[] {
  const { paths = [], names = [] } = Object.groupBy(
    words,
    (word) => existsSync(word) ? "paths" : "names",
  );
  const all = listFiles().filter((path) => /_test\.tsx?$/.test(path));
  const stale = SUITES.flatMap(({ files }) => files).find((one) =>
    !all.some((path) => matches(one, path))
  );
  if (stale !== undefined) exitWithError(`No test matches ${stale} of tools/test/suites.ts`);
  const owners = new Map(
    all.filter((file) =>
      paths.length === 0 || paths.some((path) => `${file}/`.startsWith(`${relative(ROOT, path)}/`))
    ).map((path) => [path, suiteOf(path)]),
  );
  const named = names.length > 0 ? names.flatMap(suitesNamed) : [...owners.values()];
  const omitted = except.flatMap(suitesNamed);
  const sizeOf = (path: string): number => Deno.statSync(`${ROOT}/${path}`).size;
  return SUITES.filter((one) => named.includes(one) && !omitted.includes(one)).flatMap((suite) => {
    const files = [...owners].filter(([path, owner]) =>
      positionIn(suite, path) >= 0 && (suite.repeats?.includes(owner.name) ?? owner === suite)
    ).map(([path]) => path)
      // No long file should start last.
      .toSorted((a, b) => positionIn(suite, a) - positionIn(suite, b) || sizeOf(b) - sizeOf(a));
    return jobsOf(variant === undefined ? suite : { ...suite, variant }, files);
  });
}

export const suitesOf = (
  jobs: readonly Job[],
): readonly Suite[] => [...new Set(jobs.map(({ suite }) => suite))];

/** Each round has a random job of every suite that has one left, so a short run samples all suites. */
export function drawRounds(jobs: readonly Job[], random: Random): readonly (readonly Job[])[] {
  const left = [...Map.groupBy(jobs, ({ suite }) => suite).values()];
  const rounds: Job[][] = [];
  while (left.some(({ length }) => length > 0)) {
    rounds.push(
      left.flatMap((own) =>
        own.length === 0 ? [] : own.splice(random.between(0, own.length - 1), 1)
      ),
    );
  }
  return rounds;
}
