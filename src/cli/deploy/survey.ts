/** Reads the files and the records of the nodes, without changing them. */
import { isWithin } from "../../base/mod.ts";
import { dirname } from "node:path";
import { clusterMountsLazily } from "../../daemon/mod.ts";
import { type FileSelection, findUnloaded, hashFiles } from "../../host/mod.ts";
import { CERTBOT_BOOKKEEPING, type ClusterConfig, type ResourceConfig } from "../../model/mod.ts";
import { runAllAndAggregateSetupErrors } from "../setup/failure.ts";
import type { RootShellHost } from "../setup/host.ts";
import { readAddresses } from "../setup/inventory.ts";
import { configuredVirtualIps } from "../setup/services.ts";
import { readServerCommand } from "../setup/server_command.ts";
import type { NodeFiles } from "./edits.ts";
import {
  type Entries,
  type Entry,
  prefixesOf,
  readEntries,
  readFileTree,
  withContents,
} from "./file_tree.ts";
import { findNamedFiles, isKnownServer } from "./named_files.ts";
import { type DeploymentRecord, readAttempts, readRecord } from "./record.ts";
import { readShared } from "./shared.ts";
import { certbotDirectoryOf, type Peer, type Source } from "./verdict.ts";

export interface Survey {
  readonly source: Source;
  readonly peers: readonly Peer[];
  /** The paths of `compare`, and the other files that the configuration names. */
  readonly paths: readonly string[];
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
  const mounts = (await runAllAndAggregateSetupErrors(
    [own, ...others],
    (host) => clusterMountsLazily(config.resources, host.runUtility),
  )).flat();
  const select = (paths: readonly string[]): FileSelection => ({ paths, exclude, mounts });
  const { listed, unlisted, excluded, untrusted, pairs } = await sortNamedFiles(own, resource);
  const selection = select([...listed, ...unlisted]);
  const tree = await readFileTree(own, selection);
  const core = unlisted.length === 0 ? tree : await readFileTree(own, select(listed));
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
  const extras = await runAllAndAggregateSetupErrors(
    others,
    (host) => findExtras(own, tree.selected, host, selection),
  );
  const paths = [...tree.entries.keys(), ...selected, ...extras.flat()];
  const source: Source = {
    ...await readNodeFiles(own, tree.entries, record, resource, config),
    selected,
    unlisted: tree.selected.difference(core.selected),
    pairs,
    attempts: await readAttempts(own, id),
    loaded: await findLoaded(own, resource, paths, tree.entries),
  };
  const peers = await runAllAndAggregateSetupErrors([...others.entries()], async ([at, host]) => {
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
  const skipped = await findDiffering([own, ...others], { paths: excluded, exclude: [], mounts });
  return {
    source,
    peers,
    paths: selection.paths,
    warnings: [
      ...tree.limit === null ? [] : [tree.limit],
      ...skipped.map((path) => `${path} differs between the nodes, but is in compare_exclude`),
    ],
    untrusted: await findDiffering([own, ...others], select(untrusted)),
  };
}

export async function readNodeFiles(
  host: RootShellHost,
  entries: Entries,
  record: DeploymentRecord,
  { id, compare = [] }: ResourceConfig,
  config: ClusterConfig,
): Promise<NodeFiles> {
  const peers = config.nodes.map(({ name }) => name).filter((name) => name !== host.name);
  return {
    name: host.name,
    present: await withContents(host, entries),
    record,
    shared: await readShared(host, id, peers),
    isCompared: (path) =>
      compare.some((root) => isWithin(path, root)) &&
      !CERTBOT_BOOKKEEPING.includes(certbotDirectoryOf(path)),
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
    .filter((address) => !configuredVirtualIps(config).includes(address));

type SortedFiles =
  & Record<"listed" | "unlisted" | "excluded" | "untrusted", readonly string[]>
  & Pick<Source, "pairs">;

/** The key of a listed certificate counts as listed, because neither works without the other. */
async function sortNamedFiles(
  host: RootShellHost,
  { agent, preflight = [], compare = [], compareExclude }: ResourceConfig,
): Promise<SortedFiles> {
  const command = isKnownServer(preflight)
    ? preflight
    : agent.class === "systemd"
    ? (await readServerCommand(host, agent.type)).argv
    : [];
  const all = await findNamedFiles(host, command, compare);
  const ways = all.flatMap(({ path }) => prefixesOf(path));
  const entries = await readEntries(host, ways, compareExclude);
  const isExcluded = (path: string): boolean =>
    prefixesOf(path).some((one) => entries.get(one)?.isExcluded);
  const isListed = (path: string): boolean =>
    compare.some((root) => isWithin(path, root)) && !isExcluded(path);
  const outside = all.filter(({ path }) =>
    entries.has(path) && !isListed(path) && !isExcluded(path)
  );
  const trusted = outside.filter(({ isTrusted }) => isTrusted);
  const keys = trusted.filter(({ certificate }) => certificate && isListed(certificate));
  return {
    pairs: all.flatMap(({ path, certificate }) => certificate ? [[path, certificate]] : []),
    listed: [...compare, ...keys.map(({ path }) => path)],
    unlisted: trusted.filter((one) => !keys.includes(one)).map(({ path }) => path),
    excluded: all.map(({ path }) => path).filter(isExcluded),
    untrusted: outside.filter((one) => !trusted.includes(one)).map(({ path }) => path),
  };
}

/** Returns the files of the first host that another host lacks, or has with another content. */
async function findDiffering(
  hosts: readonly RootShellHost[],
  selection: FileSelection,
): Promise<readonly string[]> {
  if (selection.paths.length === 0) return [];
  const [ours = [], ...theirs] = await runAllAndAggregateSetupErrors(hosts, async (host) => {
    const found = await hashFiles(selection, host.runUtility);
    return found.ok ? found.value.hashes : host.fail(found.problem);
  });
  return [...ours].filter(([path, hash]) => theirs.some((one) => one.get(path) !== hash))
    .map(([path]) => path);
}

async function findExtras(
  own: RootShellHost,
  selected: ReadonlySet<string>,
  host: RootShellHost,
  selection: FileSelection,
): Promise<readonly string[]> {
  const theirs = await readFileTree(host, selection);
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
