/** Finds the npm packages that hb's bundle contains. */
import { exitWithError, runCommand } from "./command.ts";

export interface Library {
  readonly name: string;
  readonly version: string;
  /** The package's directory in Deno's cache. */
  readonly localPath: string;
}

/** The output of `deno info --json`, whose `npmPackages` also has those that only tests use. */
interface ModuleGraph {
  readonly modules: readonly { readonly npmPackage?: string }[];
  readonly npmPackages: Readonly<
    Record<string, Library & { readonly dependencies: readonly string[] }>
  >;
}

/** Returns the packages that main.ts in `sources` imports, and their dependencies. */
export async function bundledLibraries(sources: string): Promise<readonly Library[]> {
  const { code, output } = await runCommand(
    [Deno.execPath(), "info", "--quiet", "--json", "main.ts"],
    { cwd: sources },
  );
  if (code !== 0) exitWithError(`Cannot list the imports of main.ts:\n${output}`);
  const { modules, npmPackages }: ModuleGraph = JSON.parse(output);
  const ids = new Set(modules.flatMap(({ npmPackage }) => npmPackage ?? []));
  for (const id of ids) npmPackages[id]!.dependencies.forEach((other) => ids.add(other));
  return [...ids].sort().map((id) => npmPackages[id]!);
}
