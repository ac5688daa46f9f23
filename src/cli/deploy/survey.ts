/** Reads the files and the records of the nodes, without changing them. */
import { configuredVipAddresses } from "../../config/mod.ts";
import { dirname } from "node:path";
import { clusterMountsLazily, type FileList, pathsIn, readFileList } from "../../daemon/mod.ts";
import { type FileSelection, findUnloaded, hashFiles } from "../../host/mod.ts";
import type { ClusterConfig, ResourceConfig } from "../../model/mod.ts";
import { formatAbbreviatedList } from "../../views/status/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { readAddresses } from "../ssh/addresses.ts";
import { readServerCommand } from "../ssh/server_command.ts";
import type { NodeFiles } from "./edits.ts";
import {
  type Entries,
  type Entry,
  type FileTree,
  prefixesOf,
  readEntries,
  readFileTree,
  withContents,
} from "./file_tree.ts";
import { type DeploymentRecord, readAttempts, readRecord } from "./record.ts";
import { readShared } from "./shared.ts";
import type { Peer, Source } from "./verdict.ts";

export interface Survey {
  readonly source: Source;
  readonly peers: readonly Peer[];
  /** The paths of `compare`, and the other files that the configuration names. */
  readonly paths: readonly string[];
  /** Describes the files that hb leaves out on purpose. */
  readonly skipped: readonly string[];
  readonly warnings: readonly string[];
  /** The named files that differ, but that hb may not copy, because another user named them. */
  readonly untrusted: readonly string[];
}

export async function surveyNodes(
  own: RootShellHost,
  others: readonly RootShellHost[],
  resource: ResourceConfig,
  config: ClusterConfig,
): Promise<Survey> {
  const { id, compare = [], compareExclude: exclude = [] } = resource;
  const mounts = (await runAllOrAbort(
    [own, ...others],
    (host) => clusterMountsLazily(config.resources, host.runUtility),
  )).flat();
  const select = (paths: readonly string[]): FileSelection => ({ paths, exclude, mounts });
  const list = await fileListOn(own, resource);
  const { listed, unlisted } = await selectPaths(own, list, compare);
  const selection = select([...listed, ...unlisted]);
  const treeOf = (host: RootShellHost, some: FileSelection): Promise<FileTree> =>
    readFileTree(host, some, list.isUnused);
  const tree = await treeOf(own, selection);
  const core = unlisted.length === 0 ? tree : await treeOf(own, select(listed));
  if (core.selected.size === 0) own.fail(`there are no files in ${compare.join(", ")}`);
  if (tree.foreign.length > 0) {
    own.fail(
      `another user's link leads to ${tree.foreign.slice(0, 5).join(", ")}. If you trust the ` +
        "link, run chown -h root on it, or add its target to compare or compare_exclude",
    );
  }
  const record = await readRecord(own, id);
  const deployed = Object.keys(record.versions).filter((path) => record.versions[path]?.entry);
  const remaining = await readEntries(own, deployed);
  const selected = new Set([...tree.selected, ...deployed.filter((path) => !remaining.has(path))]);
  const extras = await runAllOrAbort(
    others,
    async (host) => findExtras(own, tree.selected, await treeOf(host, selection)),
  );
  const paths = [...tree.entries.keys(), ...selected, ...extras.flat()];
  const source: Source = {
    ...await readNodeFiles(own, tree.entries, record, resource, config),
    selected,
    unlisted: tree.selected.difference(core.selected),
    pairs: list.files.flatMap(({ path, certificate }) => certificate ? [[path, certificate]] : []),
    attempts: await readAttempts(own, id),
    loaded: await findLoaded(own, resource, paths, tree.entries),
  };
  const peers = await runAllOrAbort([...others.entries()], async ([at, host]) => {
    const peer = await readNodeFiles(
      host,
      await readEntries(host, paths),
      await readRecord(host, id),
      resource,
      config,
    );
    refuseOtherTypes(host, peer, source);
    return { ...peer, extras: new Set(extras[at]) };
  });
  const excluded = await findDiffering(
    [own, ...others],
    { paths: pathsIn(list, "excluded"), exclude: [], mounts },
  );
  return {
    source,
    peers,
    paths: selection.paths,
    skipped: [
      ...describeSkipped("the host's own files", pathsIn(list, "host")),
      ...describeSkipped("leftovers that the server does not load", tree.unused),
    ],
    warnings: [
      ...tree.limit === null ? [] : [tree.limit],
      ...excluded.map((path) => `${path} differs between the nodes, but is in compare_exclude`),
    ],
    untrusted: await findDiffering([own, ...others], select(pathsIn(list, "untrusted"))),
  };
}

const describeSkipped = (what: string, paths: readonly string[]): readonly string[] =>
  paths.length === 0 ? [] : [`Skipping ${what}: ${formatAbbreviatedList(paths)}`];

export async function readNodeFiles(
  host: RootShellHost,
  entries: Entries,
  record: DeploymentRecord,
  resource: ResourceConfig,
  config: ClusterConfig,
): Promise<NodeFiles> {
  const peers = config.nodes.map(({ name }) => name).filter((name) => name !== host.name);
  return {
    name: host.name,
    present: await withContents(host, entries),
    record,
    shared: await readShared(host, resource, peers),
    addresses: await readOwnAddresses(host, config),
  };
}

/** A removed path has the change time of its directory. */
async function findLoaded(
  host: RootShellHost,
  { agent }: ResourceConfig,
  paths: readonly string[],
  present: Entries,
): Promise<ReadonlySet<string>> {
  const unloaded = await findUnloaded(agent, [...present.keys()], "entries", host.runUtility);
  if (unloaded === null) return new Set();
  return new Set(
    paths.filter((path) =>
      !unloaded.includes(prefixesOf(path).findLast((one) => present.has(one)) ?? path)
    ),
  );
}

const readOwnAddresses = async (
  host: RootShellHost,
  config: ClusterConfig,
): Promise<readonly string[]> =>
  (await readAddresses(host)).map(({ address }) => address)
    .filter((address) => !configuredVipAddresses(config).has(address));

export const fileListOn = (host: RootShellHost, resource: ResourceConfig): Promise<FileList> =>
  readFileList(host, resource, async () => {
    const { agent } = resource;
    return agent.class === "systemd" ? (await readServerCommand(host, agent.type)).argv : [];
  });

/** The key of a listed certificate counts as listed, because neither works without the other. */
async function selectPaths(
  host: RootShellHost,
  list: FileList,
  compare: readonly string[],
): Promise<Record<"listed" | "unlisted", readonly string[]>> {
  const entries = await readEntries(host, pathsIn(list, "named"));
  const { keys = [], others = [] } = Object.groupBy(
    list.files.filter(({ path, place }) => place === "named" && entries.has(path)),
    ({ certificate = "" }) => pathsIn(list, "compare").includes(certificate) ? "keys" : "others",
  );
  return {
    listed: [...compare, ...keys.map(({ path }) => path)],
    unlisted: others.map(({ path }) => path),
  };
}

/** Returns the files of the first host that another host lacks, or has with another content. */
async function findDiffering(
  hosts: readonly RootShellHost[],
  selection: FileSelection,
): Promise<readonly string[]> {
  if (selection.paths.length === 0) return [];
  const [ours = [], ...theirs] = await runAllOrAbort(hosts, async (host) => {
    const found = await hashFiles(selection, host.runUtility);
    return found.ok ? found.value.hashes : host.fail(found.problem);
  });
  return [...ours].filter(([path, hash]) => theirs.some((one) => one.get(path) !== hash))
    .map(([path]) => path);
}

async function findExtras(
  own: RootShellHost,
  selected: ReadonlySet<string>,
  theirs: FileTree,
): Promise<readonly string[]> {
  const ours = await readEntries(own, [...theirs.selected]);
  const extras = new Set<string>();
  for (const path of theirs.entries.keys()) {
    const isInside = selected.has(dirname(path)) || extras.has(dirname(path));
    if (isInside && theirs.selected.has(path) && !ours.has(path)) extras.add(path);
  }
  return [...extras];
}

function refuseOtherTypes(host: RootShellHost, peer: NodeFiles, source: NodeFiles): void {
  for (const [path, entry] of source.present) {
    const old = peer.present.get(path);
    if (old === undefined || (entry.type === "d" ? "d" : "fl").includes(old.type)) continue;
    host.fail(
      `${path} is ${nounOf(old)}, but ${nounOf(entry)} on ${source.name}. Move it away, or ` +
        "add it to compare_exclude",
    );
  }
}

const nounOf = ({ type }: Entry): string =>
  ({ f: "a file", d: "a directory", l: "a symbolic link" })[type] ?? "a special file";
