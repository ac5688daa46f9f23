/** Reads the files that a node last had in common with each peer, as its daemon has saved them. */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { isWithin } from "../../base/mod.ts";
import { CERTBOT_BOOKKEEPING, certbotDirectoryOf, isExcluded } from "../../files/mod.ts";
import {
  DIFFERED,
  type NodeName,
  ONCE_EQUAL,
  parseJson,
  type ResourceConfig,
  SHARED_FILES_SCHEMA,
  sharedFilesPathOf,
  type VersionVector,
} from "../../model/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { Entry } from "./file_tree.ts";
import { forEachPath, readFields } from "./script.ts";

export interface Shared {
  /** The deployments that the node had received at that time. */
  readonly received: VersionVector;
  /** The SHA-256 or the size of each file. A path that passes through a link is only `ONCE_EQUAL`. */
  readonly hashes: ReadonlyMap<string, string>;
  /** The values of `compare` and `compare_exclude` at that time. */
  readonly selection: readonly [roots: readonly string[], exclude: readonly string[]];
}

/** True if hb has looked for the path, so that a missing hash shows that there was no such file. */
export const wasCompared = ({ selection: [roots, exclude] }: Shared, path: string): boolean =>
  roots.some((root) => isWithin(path, root)) && !isExcluded(path, exclude) &&
  !CERTBOT_BOOKKEEPING.includes(certbotDirectoryOf(path));

/** False for a mark, and for a file of which the daemon has saved only the size. */
export const isDigest = (hash: string): boolean => /^[\da-f]{64}$/.test(hash);

export const hashOf = (entry: Entry | null): string | undefined =>
  entry?.type === "f"
    ? createHash("sha256").update(Buffer.from(entry.content, "base64")).digest("hex")
    : undefined;

/** A missing or damaged file only withholds evidence, so that a difference counts as an edit. */
export async function readShared(
  host: RootShellHost,
  { id, compare = [] }: Pick<ResourceConfig, "id" | "compare">,
  peers: readonly NodeName[],
): Promise<ReadonlyMap<NodeName, Shared>> {
  const all = new Map<NodeName, Shared>();
  for (const peer of peers) {
    const saved = parseJson(
      SHARED_FILES_SCHEMA,
      await host.read(sharedFilesPathOf(id, peer)) ?? "",
    );
    if (saved === null || saved.hashes.length === 0) continue;
    const hashes = new Map(saved.hashes);
    const targets = await readFields(host, forEachPath([...hashes.keys()], "realpath -mz --"));
    const resolved = saved.hashes.flatMap(([path, hash], at): [string, string][] => {
      const target = hash === DIFFERED ? path : targets[at] ?? path;
      // A link may lead to another file by now.
      return target === path
        ? [[path, hash]]
        : [[path, ONCE_EQUAL], [target, hashes.get(target) ?? hash]];
    });
    // A record of 0.8.0 has no selection. A path without a hash may have been added to it since.
    const selection = saved.selection ??
      [compare.filter((root) => saved.hashes.some(([path]) => isWithin(path, root))), []];
    all.set(peer, { received: saved.received, hashes: new Map(resolved), selection });
  }
  return all;
}
