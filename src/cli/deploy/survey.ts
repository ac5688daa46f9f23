/** Reads the files and the records of the nodes, without changing them. */
import { configuredVipAddresses } from "../../config/mod.ts";
import { dirname } from "node:path";
import { clusterMountsLazily } from "../../daemon/mod.ts";
import type { ClusterConfig, ResourceConfig } from "../../model/mod.ts";
import { formatAbbreviatedList } from "../../views/status/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { readAddresses } from "../ssh/addresses.ts";
import { readServerCommand } from "../ssh/server_command.ts";
import { readAdopted } from "./adopted.ts";
import { compareArchives, readArchive } from "./archive.ts";
import { type KnownContents, withContents } from "./contents.ts";
import type { NodeFiles } from "./edits.ts";
import { type Entries, type Entry, type FileTree, readEntries, readFileTree } from "./file_tree.ts";
import {
  type FileList,
  type FileSelection,
  hashFiles,
  isNumbered,
  pathsIn,
  readFileList,
} from "../../files/mod.ts";
import { isStaged, withAbandoned } from "./journal.ts";
import { findLoaded } from "./loaded.ts";
import { type DeploymentRecord, readAttempts, readRecord } from "./record.ts";
import { readShared } from "./shared.ts";
import { indexPairs, type Peer, type Source } from "./verdict.ts";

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
  const { listed, unlisted } = await selectPaths(own, list, resource);
  const selection = select([...listed, ...unlisted]);
  const treeOf = (host: RootShellHost, some: FileSelection): Promise<FileTree> =>
    readFileTree(host, some, (path) => isStaged(path) || list.isUnused(path));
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
  const trees = await runAllOrAbort(others, (host) => treeOf(host, selection));
  const selected = tree.selected.union(await findRemoved(own, record, tree));
  const extras = await runAllOrAbort(trees, (theirs) => findExtras(own, tree, theirs));
  const paths = [...new Set([...tree.entries.keys(), ...selected, ...extras.flat()])];
  const known: KnownContents = new Map();
  const source: Source = {
    ...await readNodeFiles(own, tree.entries, record, resource, config, known),
    selected,
    unlisted: tree.selected.difference(core.selected),
    pairs: indexPairs(
      list.files.flatMap(({ path, certificate }) => certificate ? [[path, certificate]] : []),
    ),
    attempts: await readAttempts(own, id),
    loaded: await findLoaded(own, resource, paths, tree.entries),
  };
  const archive = await readArchive(own, tree.archives, exclude);
  const peers = await runAllOrAbort([...others.entries()], async ([at, host]) => {
    const peer = await readNodeFiles(
      host,
      await entriesAt(host, paths, trees[at]?.entries),
      await readRecord(host, id),
      resource,
      config,
      known,
    );
    refuseOtherTypes(host, peer, source);
    const theirs = await readArchive(host, trees[at]?.archives ?? [], exclude);
    // The peer's tree lacks a deployed file that it has since superseded.
    const superseded = peer.present.keys().filter((path) =>
      isNumbered(path) && !source.present.has(path) && selected.has(path) &&
      theirs.listings.has(dirname(path))
    );
    const isTracked = (path: string): boolean => selected.has(path) || peer.present.has(path);
    return {
      ...peer,
      extras: new Set([...extras[at] ?? [], ...superseded]),
      archive: await compareArchives(archive, theirs, isTracked, known),
    };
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
      ...peers.filter(({ archive }) => archive.omitted > 0).map(({ name, archive }) =>
        `Skipping ${archive.omitted} of certbot's old files for ${name}, which needs none to renew`
      ),
    ],
    warnings: [
      ...tree.limit === null ? [] : [tree.limit],
      ...excluded.length === 0 ? [] : [
        `${formatAbbreviatedList(excluded)} ${excluded.length === 1 ? "differs" : "differ"} ` +
        `between the nodes, but ${excluded.length === 1 ? "is" : "are"} in compare_exclude`,
      ],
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
  known?: KnownContents,
): Promise<NodeFiles> {
  const peers = config.nodes.map(({ name }) => name).filter((name) => name !== host.name);
  const present = await withContents(host, entries, known);
  return {
    name: host.name,
    present,
    ...await withAbandoned(host, record, present),
    shared: await readShared(host, resource, peers),
    addresses: await readOwnAddresses(host, config),
  };
}

/** Reads only the paths that the host's own tree lacks. */
async function entriesAt(
  host: RootShellHost,
  paths: readonly string[],
  tree: Entries = new Map(),
): Promise<Entries> {
  const others = await readEntries(host, paths.filter((path) => !tree.has(path)));
  const entries = new Map<string, Entry>();
  for (const path of paths) {
    const entry = tree.get(path) ?? others.get(path);
    if (entry !== undefined) entries.set(path, entry);
  }
  return entries;
}

/** Returns the deployed paths that no longer exist. */
async function findRemoved(
  host: RootShellHost,
  { versions }: DeploymentRecord,
  { entries }: FileTree,
): Promise<ReadonlySet<string>> {
  const unseen = Object.keys(versions).filter((path) =>
    versions[path]?.entry && !entries.has(path)
  );
  return new Set(unseen).difference(await readEntries(host, unseen));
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

/** An adopted file counts as listed. So does a listed certificate's key, as both are needed. */
async function selectPaths(
  host: RootShellHost,
  list: FileList,
  { id, compare = [] }: ResourceConfig,
): Promise<Record<"listed" | "unlisted", readonly string[]>> {
  const adopted = new Set(await readAdopted(host, id));
  const entries = await readEntries(host, pathsIn(list, "named"));
  const compared = new Set(pathsIn(list, "compare"));
  const { keys = [], others = [] } = Object.groupBy(
    list.files.filter(({ path, place }) => place === "named" && entries.has(path)),
    ({ path, certificate = "" }) =>
      adopted.has(path) || compared.has(certificate) || adopted.has(certificate)
        ? "keys"
        : "others",
  );
  return {
    listed: [...compare, ...keys.map(({ path }) => path), ...compared.values().filter(isNumbered)],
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
  { entries, selected }: FileTree,
  theirs: FileTree,
): Promise<readonly string[]> {
  const unseen = theirs.selected.difference(entries);
  const lacking = unseen.difference(await readEntries(own, [...unseen]));
  const extras = new Set<string>();
  for (const path of theirs.entries.keys()) {
    const isInside = selected.has(dirname(path)) || extras.has(dirname(path));
    if (isInside && lacking.has(path)) extras.add(path);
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
