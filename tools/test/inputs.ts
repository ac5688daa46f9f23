/**
 * Selects the files of the checkout on which a job's result can depend. Those are all files, except
 * the test code, the table of suites and the pages that the job cannot reach. A simulation runs no
 * executable, so that also holds for its source files. A test reaches a file by naming its path, in
 * an import or in any other string.
 */
import { dirname, join } from "node:path";

/** Other tests may list a directory. */
const NAMES_ITS_FILES = /^tests\/(system|sim\/long|unit\/engine)\//;
const SIMULATION = /^tests\/(sim\/long|unit\/engine)\//;
const SOURCE = /^src\/.*\.tsx?$/;
/** A pass records its own suite, so a change of another one in the table does not affect it. */
const OPTIONAL = /^(tests\/.*\.ts|tools\/test\/suites\.ts|(docs|src|tests)\/.*\.md|[A-Z]+\.md)$/;
/** The import map and the runner load these for any job. */
const IMPLICIT: readonly string[] = ["tests/support/seed.ts", "tools/test/variants.ts"];
const PATH = /(?<=["'`]|\}\/?)[\w.][\w./-]*\.(tsx?|md)(?=["'`])/g;
/** Comments and imports of types, which no job runs. */
const NOT_RUN = /^ *(\/?\*|\/\/).*|^import type [^;]*;/gm;
/** The fixed start of a path that is built from parts. */
const PREFIX = /(?<=`)(tests|docs)\/[\w/-]*(?=\$\{)/g;

/** Returns the paths that a file may name, relative to itself or to the checkout. */
export function pathsNamedBy(
  path: string,
  content: Uint8Array,
  all: readonly string[],
): readonly string[] {
  if (!/\.tsx?$/.test(path)) return [];
  const text = new TextDecoder().decode(content).replaceAll(NOT_RUN, "");
  return [
    ...(text.match(PATH) ?? []).flatMap((name) => [name, join(dirname(path), name)]),
    ...(text.match(PREFIX) ?? []).flatMap((prefix) => all.filter((one) => one.startsWith(prefix))),
  ];
}

export function inputFilterOf(
  tests: readonly string[],
  namedBy: (path: string) => readonly string[],
  sources?: RegExp,
): (path: string) => boolean {
  const reachedFrom = (roots: readonly string[]): ReadonlySet<string> => {
    const all = new Set(roots);
    for (const path of all) namedBy(path).forEach((one) => all.add(one));
    return all;
  };
  const [imported, reached] = [reachedFrom(tests), reachedFrom([...tests, ...IMPLICIT])];
  const optional = tests.every((path) => NAMES_ITS_FILES.test(path))
    ? OPTIONAL
    : /^tests\/system\/.*\.ts$/;
  const isSimulation = tests.every((path) => SIMULATION.test(path));
  return (path) =>
    SOURCE.test(path)
      ? sources?.test(path) ?? (!isSimulation || imported.has(path))
      : reached.has(path) || !optional.test(path);
}
