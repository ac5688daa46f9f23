/** The input of all checks, and the way to report a problem. */
import { type Constraints, readConstraints } from "../build/constraints.ts";
import { Directory } from "../build/directory.ts";
import type { ProblemList } from "../toml/problem.ts";
import type { Draft } from "../schema/cluster_schema.ts";
import { locateIn, type Path, type TableTree } from "../toml/tree.ts";

/**
 * A rule between values. It passes over what is undefined, because that has been refused already,
 * so that one mistake is reported once.
 */
export type Check = (checking: Checking) => void;

export class Checking {
  readonly draft: Draft;
  readonly directory: Directory;
  /** Constraints without errors of their own. */
  readonly constraints: Constraints;
  readonly #root: TableTree;
  readonly #problems: ProblemList;

  constructor(draft: Draft, root: TableTree, problems: ProblemList) {
    this.draft = draft;
    this.directory = new Directory(draft);
    this.constraints = readConstraints(draft, this.directory);
    this.#root = root;
    this.#problems = problems;
  }

  error(path: Path, message: string): void {
    this.#problems.error(locateIn(this.#root, path), message);
  }

  warning(path: Path, message: string): void {
    this.#problems.warning(locateIn(this.#root, path), message);
  }

  /** Refuses what stands on an earlier line already. @param lines where each thing is first. */
  refuseSecond(
    lines: Map<string, number>,
    thing: string,
    path: Path,
    message: (firstLine: number) => string,
  ): void {
    const first = lines.get(thing);
    if (first === undefined) lines.set(thing, this.line(path));
    else this.error(path, message(first));
  }

  /** Refuses what a list has already. @param what is done with it: `prefer node`. */
  refuseRepeated(path: Path, what: string, list: readonly (string | undefined)[]): void {
    for (const { index, value } of numbered(list)) {
      if (list.indexOf(value) === index) continue;
      this.error([...path, index], `Cannot ${what} "${value}": it is listed twice`);
    }
  }

  /** The line of what stands at `path`. */
  line(path: Path): number {
    return locateIn(this.#root, path).line;
  }

  /** The first of `keys` that the file sets, so that a problem points at a line that is there. */
  written(table: string, ...keys: readonly string[]): Path {
    const entries = this.#root.entries.get(table)?.value;
    const key = keys.find((name) => entries?.kind === "table" && entries.entries.has(name));
    return key === undefined ? [table] : [table, key];
  }
}

/** The entries that were not refused, with their place in the file's list. */
export function numbered<Value>(
  list: readonly (Value | undefined)[] | undefined,
): readonly { readonly index: number; readonly value: Value }[] {
  return (list ?? []).flatMap((value, index) => value === undefined ? [] : [{ index, value }]);
}
