/** Hashes the files of each resource's list (`file_list.ts`). */
import { getOrInsertComputed, type Result } from "../../../base/mod.ts";
import type { ComparedFiles, ObservedHost } from "../../../engine/node/mod.ts";
import {
  CERTBOT_BOOKKEEPING,
  DEPLOYMENT_RECEIPT,
  deploymentDirectoryOf,
  FILE_SYSTEM_AGENT,
  type Infer,
  type Millis,
  millisBetween,
  mountPointOf,
  parseJson,
  type ResourceConfig,
  type ResourceId,
} from "../../../model/mod.ts";
import { type FileHashes, hashFiles } from "../../../host/file/file_hashes.ts";
import { NO_SUCH_FILE_MESSAGE, readText } from "../../../host/file/text_file.ts";
import { bootNow } from "../../../host/system/clock.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { pathsIn } from "./file_list.ts";
import { fileListOf } from "./local_file_list.ts";
import { readOnceEqual } from "./shared_files.ts";

/** Each resource adds about 200 bytes to the node's report. */
const MAX_RESOURCES = 32;

interface Pass extends Pick<ObservedHost, "files" | "fileGaps"> {
  /** The time that the next pass will need too. It excludes the lists, which hb reads only seldom. */
  readonly hashingTime: Millis;
}

export async function hashComparedFiles(
  resources: readonly ResourceConfig[],
  run: RunUtility,
): Promise<Pass> {
  const listing = resources.filter(({ compare }) => compare !== undefined);
  const files: ComparedFiles[] = [];
  const fileGaps = listing.length > MAX_RESOURCES
    ? [`the files of more than ${MAX_RESOURCES} resources`]
    : [];
  const mounts = listing.length === 0 ? [] : await clusterMounts(resources, run);
  const results = new Map<string, Promise<Result<FileHashes, string>>>();
  let hashingTime = 0;
  const hash = async (paths: readonly string[], exclude: readonly string[]) => {
    const selection = JSON.stringify([paths, exclude]);
    const read = () => hashFiles({ paths, exclude, mounts }, run);
    const began = bootNow();
    const result = await getOrInsertComputed(results, selection, read);
    hashingTime += millisBetween(began, bootNow());
    return { selection, ...result };
  };
  for (const resource of listing.slice(0, MAX_RESOURCES)) {
    const { id, compare = [], compareExclude = [] } = resource;
    const { received, named: deployed = [] } = await readReceipt(id) ?? {};
    const result = await hash(compare, compareExclude.concat(...compare.map(certbotBookkeepingIn)));
    if (!result.ok) {
      fileGaps.push(`the files of ${id}: ${result.problem}`);
      continue;
    }
    const { selection, value: { hashes, limit } } = result;
    const all = await hash(compare, compareExclude);
    const legacy = all.ok && all.selection !== selection &&
      { resource: id, selection: all.selection, hashes: all.value.hashes };
    const own: ComparedFiles = { resource: id, selection, hashes, received };
    const list = await fileListOf(resource, hashes, run);
    const used = new Map([...hashes].filter(([path]) => !list.ok || !list.value.isUnused(path)));
    const paths = list.ok ? pathsIn(list.value, "named") : [];
    const outside = paths.length > 0 ? await hash(paths, compareExclude) : null;
    const named = outside?.ok && {
      ...{ resource: id, selection, hashes: outside.value.hashes },
      common: new Set([...deployed, ...await readOnceEqual(id)]),
    };
    files.push({
      ...own,
      ...legacy && { legacy },
      ...used.size < hashes.size && { inUse: { ...own, hashes: used } },
      ...named && { named },
    });
    const gap = limit ?? (list.ok ? null : list.problem);
    if (gap !== null) fileGaps.push(`all files of ${id}: ${gap}`);
  }
  return { files, fileGaps, hashingTime };
}

const certbotBookkeepingIn = (path: string): readonly string[] =>
  /\/letsencrypt\/*$/.test(path) ? CERTBOT_BOOKKEEPING.map((name) => `*/letsencrypt/${name}`) : [];

/** Returns the deployments that this node has received, or null if the file is unreadable. */
async function readReceipt(
  id: ResourceId,
): Promise<Infer<typeof DEPLOYMENT_RECEIPT.schema> | null> {
  const { name, schema } = DEPLOYMENT_RECEIPT;
  const text = await readText(`${deploymentDirectoryOf(id)}/${name}`);
  if (text.ok) return parseJson(schema, text.value);
  return text.problem === NO_SUCH_FILE_MESSAGE ? { format: 1, received: {} } : null;
}

/** True if a deployment has arrived since the files were hashed. */
export async function hasNewDeployment(files: readonly ComparedFiles[]): Promise<boolean> {
  const now = await Promise.all(
    files.map(async (one) => (await readReceipt(one.resource))?.received),
  );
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
