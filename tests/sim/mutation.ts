/**
 * Runs Deno with a bug in one source file. An import map replaces the file with an edited copy, so
 * the product needs no test switches and all other modules come from Deno's cache.
 */
import denoConfig from "../../deno.json" with { type: "json" };

export interface SourceMutation {
  readonly bug: string;
  readonly file: string;
  /**
   * The edits that introduce the bug, as pairs of original text and replacement. The original must
   * occur exactly once in the file.
   */
  readonly guards: readonly (readonly [string, string])[];
}

export const ROOT = new URL("../../", import.meta.url);

/** Returns the file's text with the bug. Throws if an edit no longer applies. */
export function mutatedSource({ bug, file, guards }: SourceMutation): string {
  return guards.reduce((text, [guard, replacement]) => {
    const parts = text.split(guard);
    if (parts.length === 2) return parts.join(replacement);
    throw new Error(
      `Cannot plant "${bug}": expected 1 match in ${file}, found ${parts.length - 1}: ${guard}`,
    );
  }, Deno.readTextFileSync(new URL(file, ROOT)));
}

/** Runs `deno run` or `deno test` with the bug, and returns the output. */
export async function runMutated(
  mutation: SourceMutation,
  args: readonly string[],
  subcommand: "run" | "test" = "run",
): Promise<string> {
  const original = new URL(mutation.file, ROOT);
  const source = withAbsolutePaths(mutatedSource(mutation), original);
  const imports = {
    ...JSON.parse(withAbsolutePaths(JSON.stringify(denoConfig.imports), ROOT)),
    // Only deno.json maps a package's subpaths implicitly.
    "hono/": `${denoConfig.imports.hono.replace("npm:", "npm:/")}/`,
    [original.href]: "./mutated.ts",
  };
  const directory = await Deno.makeTempDir({ prefix: "hb-mutation-" });
  try {
    const map = `${directory}/imports.json`;
    await Deno.writeTextFile(`${directory}/mutated.ts`, source);
    await Deno.writeTextFile(map, JSON.stringify({ imports }));
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [subcommand, "-A", "--no-check", "--quiet", `--import-map=${map}`, ...args],
      cwd: ROOT,
      env: { NO_COLOR: "1" },
    }).output();
    if (!success && stdout.length === 0) throw new Error(new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout).trim();
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const withAbsolutePaths = (text: string, base: URL): string =>
  text.replace(/"(\.\.?\/[^"]+)"/g, (_, path) => `"${new URL(path, base)}"`);
