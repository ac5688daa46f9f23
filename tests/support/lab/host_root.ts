/** Builds another root file system for the booted hosts than the test machine's own. */
import { fileURLToPath } from "node:url";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";

/** The environment variable that names the directory from which the hosts boot. */
export const HOST_ROOT = "HB_HOST_ROOT";

interface Recipe {
  /** The code name of a Debian release. */
  readonly release: string;
  readonly packages: string;
  /** A script that changes the files in `$root`. */
  readonly script?: string;
}

const BUILD = `root=$0
rm -rf --one-file-system "$root"
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --include="$2" "$1" "$root" "$mirror"
`;

/** Builds the root if it is missing or outdated, and returns its directory. */
export async function prepareRoot(name: string, recipe: Recipe): Promise<string> {
  const root = fileURLToPath(new URL(`../../../.cache/${name}`, import.meta.url));
  const build = ["sh", "-ec", BUILD + (recipe.script ?? ""), root, recipe.release, recipe.packages];
  const stamp = `${root}.inputs`;
  if (await Deno.readTextFile(stamp).catch(() => null) !== build.join()) {
    console.log(`Preparing ${root}. This takes a few minutes, and needs mmdebstrap.`);
    await runOrThrow(["rm", "-f", stamp]);
    await runOrThrow(build);
    await Deno.writeTextFile(stamp, build.join());
  }
  return root;
}
