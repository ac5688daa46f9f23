/** Hashes the files that each resource lists in `compare`. */
import { getOrInsertComputed, type Result } from "../../../base/mod.ts";
import type { ComparedFiles, ObservedHost } from "../../../engine/node/mod.ts";
import {
  CERTBOT_BOOKKEEPING,
  DEPLOYMENT_RECEIPT,
  deploymentDirectoryOf,
  FILE_SYSTEM_AGENT,
  mountPointOf,
  parseJson,
  type ResourceConfig,
  type ResourceId,
  type VersionVector,
} from "../../../model/mod.ts";
import { type FileHashes, hashFiles } from "../../../host/file/file_hashes.ts";
import { NO_SUCH_FILE_MESSAGE, readText } from "../../../host/file/text_file.ts";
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
  const results = new Map<string, Promise<Result<FileHashes, string>>>();
  const hash = async (paths: readonly string[], exclude: readonly string[]) => {
    const selection = JSON.stringify([paths, exclude]);
    const read = () => hashFiles({ paths, exclude, mounts }, run);
    return { selection, ...await getOrInsertComputed(results, selection, read) };
  };
  for (const { id, compare = [], compareExclude = [] } of listing.slice(0, MAX_RESOURCES)) {
    const received = await readReceived(id);
    const result = await hash(compare, compareExclude.concat(...compare.map(certbotBookkeepingIn)));
    if (!result.ok) {
      fileGaps.push(`the files of ${id}: ${result.problem}`);
      continue;
    }
    const { selection, value: { hashes, limit } } = result;
    const all = await hash(compare, compareExclude);
    const legacy = all.ok && all.selection !== selection &&
      { resource: id, selection: all.selection, hashes: all.value.hashes };
    files.push({ resource: id, selection, hashes, received, ...legacy && { legacy } });
    if (limit !== null) fileGaps.push(`all files of ${id}: ${limit}`);
  }
  return { files, fileGaps };
}

const certbotBookkeepingIn = (path: string): readonly string[] =>
  /\/letsencrypt\/*$/.test(path) ? CERTBOT_BOOKKEEPING.map((name) => `*/letsencrypt/${name}`) : [];

/** Returns the deployments that this node has received, or undefined if the file is unreadable. */
async function readReceived(id: ResourceId): Promise<VersionVector | undefined> {
  const { name, schema } = DEPLOYMENT_RECEIPT;
  const text = await readText(`${deploymentDirectoryOf(id)}/${name}`);
  if (!text.ok) return text.problem === NO_SUCH_FILE_MESSAGE ? {} : undefined;
  return parseJson(schema, text.value)?.received;
}

/** True if a deployment has arrived since the files were hashed. */
export async function hasNewDeployment(files: readonly ComparedFiles[]): Promise<boolean> {
  const now = await Promise.all(files.map(({ resource }) => readReceived(resource)));
  return JSON.stringify(now) !== JSON.stringify(files.map(({ received }) => received));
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
