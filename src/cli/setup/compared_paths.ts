/** Chooses `compare` and `compare_exclude` for a known service, from its files on the nodes. */
import { hashFiles } from "../../host/mod.ts";
import { findNamedFiles, isWithin } from "../deploy/named_files.ts";
import { runAllAndAggregateSetupErrors } from "./failure.ts";
import type { RootShellHost } from "./host.ts";

/** With more differing files, a directory is evidently not meant to be equal, or not yet. */
const MAX_EXCLUDED = 10;

interface Configuration {
  readonly test: readonly string[];
  readonly paths: readonly string[];
  readonly perHost: readonly string[];
}

/** Lists the configuration and the files that it names, except those that differ between nodes. */
export async function chooseComparedPaths(
  hosts: readonly RootShellHost[],
  { test, paths: roots, perHost }: Configuration,
  warn: (text: string) => void,
): Promise<Record<"compare" | "compareExclude", readonly string[]>> {
  const named = await runAllAndAggregateSetupErrors(hosts, async (host) => {
    const all = await findNamedFiles(host, test, roots);
    const outside = all.filter(({ path }) => !roots.some((root) => isWithin(path, root)));
    return outside.filter(({ isTrusted }) => isTrusted).map(({ path }) => path);
  });
  const paths = [...new Set([...roots, ...named.flat()])].filter((path, _, all) =>
    !all.some((root) => root !== path && isWithin(path, root))
  );
  const listings = await runAllAndAggregateSetupErrors(hosts, async (host) => {
    const found = await hashFiles({ paths, exclude: perHost, mounts: [] }, host.runUtility);
    if (found.ok) return found.value.hashes;
    warn(
      `no compare, because hb cannot read ${paths.join(", ")} on ${host.name}: ${found.problem}`,
    );
    return null;
  });
  if (listings.includes(null)) return { compare: [], compareExclude: [] };
  const files = [...new Set(listings.flatMap((one) => [...one?.keys() ?? []]))].sort();
  const different = files.filter((file) => new Set(listings.map((one) => one?.get(file))).size > 1);
  const compare = paths.filter((path) => {
    const [all = 0, unequal = 0] = [files, different]
      .map((some) => some.filter((file) => isWithin(file, path)).length);
    return unequal < all && unequal <= MAX_EXCLUDED;
  });
  if (different.length > 0) {
    const more = different.length - MAX_EXCLUDED;
    warn(
      `files differ between the nodes: ${different.slice(0, MAX_EXCLUDED).join(", ")}` +
        `${more > 0 ? ` and ${more} more` : ""}. The service may behave differently after a ` +
        "move. hb neither compares nor deploys them; see compare and compare_exclude",
    );
  }
  const excluded = different.filter((file) => compare.some((path) => isWithin(file, path)))
    .map((file) => file.replaceAll(/[\\*?[]/g, "\\$&"));
  return { compare, compareExclude: compare.length === 0 ? [] : [...perHost, ...excluded] };
}
