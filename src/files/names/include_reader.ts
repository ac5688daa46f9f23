/** Reads the files that includes match, with a few processes for many includes. */
import { shellCommand, shellProgram } from "../../base/mod.ts";
import { batchesOf, MAX_FILES } from "../file_listing.ts";
import type { Shell } from "../../host/mod.ts";
import NAMED_FILES from "./named_files.sh" with { type: "text" };

export interface FailingShell extends Shell {
  fail(problem: string): never;
}

export const TOO_MANY_NAMES = `the configuration names over ${MAX_FILES} files`;

/** The text of each file, by its path. An unreadable file has an empty one. */
export type Texts = ReadonlyMap<string, string>;

export class IncludeReader {
  readonly #matches = new Map<string, Texts>();

  /** @param isTrusted false if the files must not be read as root. */
  constructor(private readonly host: FailingShell, private readonly isTrusted: boolean) {}

  async read(pattern: string): Promise<Texts> {
    await this.readAhead([pattern]);
    return this.#matches.get(pattern) ?? new Map();
  }

  /** Returns the paths of the files that it had not read before. */
  async readAhead(patterns: readonly string[]): Promise<readonly string[]> {
    const unread = [...new Set(patterns)].filter((one) => !this.#matches.has(one));
    const matched = await this.#pairs(["expand"], unread);
    const texts = new Map(matched.map(([, path]) => [path, ""]));
    if (texts.size > MAX_FILES) this.host.fail(TOO_MANY_NAMES);
    const paths = [...texts.keys()];
    for (const [path, piece] of await this.#pairs(["read_files", `${this.isTrusted}`], paths)) {
      texts.set(path, texts.get(path) + piece);
    }
    const byPattern = Map.groupBy(matched, ([pattern]) => pattern);
    for (const pattern of unread) {
      const files = byPattern.get(pattern) ?? [];
      this.#matches.set(pattern, new Map(files.map(([, path]) => [path, texts.get(path) ?? ""])));
    }
    return paths;
  }

  async #pairs(
    command: readonly string[],
    operands: readonly string[],
  ): Promise<readonly (readonly [string, string])[]> {
    const pairs: (readonly [string, string])[] = [];
    for (const batch of batchesOf(operands)) {
      const script = shellProgram(NAMED_FILES) + shellCommand([...command, ...batch]);
      const output = await this.host.run(script);
      for (const [, first = "", second = ""] of output.matchAll(/([^\0]*)\0([^\0]*)\0/gy)) {
        pairs.push([first, second]);
      }
      if (pairs.pop()?.[0] !== "") this.host.fail("reading the configuration failed or timed out");
    }
    return pairs;
  }
}
