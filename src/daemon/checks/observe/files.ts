/** Hashes the files that each resource lists in `compare`. */
import type { Result } from "../../../base/mod.ts";
import type { ComparedFiles, ObservedHost } from "../../../engine/node/mod.ts";
import { FILE_SYSTEM_AGENT, mountPointOf, type ResourceConfig } from "../../../model/mod.ts";
import { type FileHashes, hashFiles } from "../../../host/file/file_hashes.ts";
import type { RunUtility } from "../../../host/system/utility.ts";

/** Each resource adds about 200 bytes to the node's report. */
const MAX_RESOURCES = 32;

export async function hashComparedFiles(
  resources: readonly ResourceConfig[],
  run: RunUtility,
): Promise<Pick<ObservedHost, "files" | "fileGaps">> {
  const listing = resources.filter(({ compare }) => compare !== undefined);
  const files: ComparedFiles[] = [];
  const fileGaps = listing.length > MAX_RESOURCES
    ? [`the files of more than ${MAX_RESOURCES} resources`]
    : [];
  const mounts = listing.length === 0 ? [] : await clusterMounts(resources, run);
  const results = new Map<string, Result<FileHashes, string>>();
  for (const { id, compare = [], compareExclude = [] } of listing.slice(0, MAX_RESOURCES)) {
    const selection = JSON.stringify([compare, compareExclude]);
    const result = results.get(selection) ??
      await hashFiles({ paths: compare, exclude: compareExclude, mounts }, run);
    results.set(selection, result);
    if (!result.ok) {
      fileGaps.push(`the files of ${id}: ${result.problem}`);
      continue;
    }
    const { hashes, limit } = result.value;
    files.push({ resource: id, selection, hashes });
    if (limit !== null) fileGaps.push(`all files of ${id}: ${limit}`);
  }
  return { files, fileGaps };
}

/** Returns the paths that file system resources provide. Only the kernel knows those of ZFS. */
export async function clusterMounts(
  resources: readonly ResourceConfig[],
  run: RunUtility,
): Promise<readonly string[]> {
  const providers = resources.filter(({ agent }) => FILE_SYSTEM_AGENT.test(agent.type));
  const pools = providers.flatMap(({ params }) => params["pool"] ?? []);
  const table = pools.length === 0
    ? ""
    : (await run(["grep", " zfs ", "/proc/self/mounts"], 1024 * 1024)).output;
  const datasets = table.split("\n").map((line) => line.split(" "))
    .filter(([source = ""]) => pools.includes(source.replace(/\/.*/, "")))
    .map(([, path = ""]) => path.replaceAll("\\040", " "));
  return [...providers.flatMap((provider) => mountPointOf(provider) ?? []), ...datasets]
    .map((path) => path.replace(/\/+$/, "")).filter((path) => path.startsWith("/"));
}
