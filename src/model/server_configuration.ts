/** Derives a known server's files and syntax test from the command that starts it. */
import { isWithin } from "../base/mod.ts";
import type { KnownProgram } from "./known_services.ts";

export const PACKAGED_PROGRAM = /^(\/usr)?\/s?bin\//;

export interface ServerConfiguration {
  readonly test: readonly string[];
  /** The values of the options that select the configuration. */
  readonly selectors: readonly string[];
  readonly paths: readonly string[];
  readonly perHost: readonly string[];
  readonly reload?: readonly string[];
  readonly gracefulSignal?: string;
}

/** Returns the test and the files of a unit's start command, or null for an unknown program. */
export function serverConfigurationOf(
  programs: readonly KnownProgram[],
  [path = "", ...words]: readonly string[],
): ServerConfiguration | null {
  const known = programs.find((one) => path.endsWith(one.path));
  if (known === undefined) return null;
  const [options, named] = [known.options ?? [], known.fileOptions].map((names) =>
    optionsAmong(words, names)
  ) as [readonly GivenOption[], readonly GivenOption[]];
  const files = named.map(({ value }) => value).filter((file) => file.startsWith("/"));
  const own = files.filter((file) => !known.files.some((root) => isWithin(file, root)));
  const commandWith = (action: readonly string[]): readonly string[] => [
    known.tester ?? path.replace(PACKAGED_PROGRAM, ""),
    ...action,
    ...options.flatMap(({ words }) => words),
    ...named.flatMap(({ words, value }) => known.tester === undefined ? words : [value]),
  ];
  return {
    test: commandWith(known.test),
    selectors: [...options, ...named].map(({ value }) => value),
    reload: known.reload && commandWith(known.reload),
    paths: own.length > 0 && own.length === files.length ? own : [...known.files, ...own],
    perHost: known.perHost ?? [],
    gracefulSignal: known.gracefulSignal,
  };
}

export interface GivenOption {
  readonly words: readonly string[];
  readonly value: string;
}

/** Finds the options in the forms `-f FILE`, `-fFILE`, `--file FILE` and `--file=FILE`. */
export const optionsAmong = (
  words: readonly string[],
  names: readonly string[],
): readonly GivenOption[] =>
  words.flatMap((word, at) =>
    names.flatMap((name): readonly GivenOption[] => {
      const next = words[at + 1] ?? "-";
      if (word === name) return next.startsWith("-") ? [] : [{ words: [word, next], value: next }];
      const prefix = name.startsWith("--") ? `${name}=` : name;
      return word.startsWith(prefix) ? [{ words: [word], value: word.slice(prefix.length) }] : [];
    })
  );
