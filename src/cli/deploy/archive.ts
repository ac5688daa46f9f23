/**
 * Compares certbot's *superseded* files: the numbered versions that no link or configuration names.
 *
 * After five years they outnumber a site's other files twenty to one. No server loads them, and
 * certbot only adds and prunes them. They therefore stay out of the trees and the record, and hb
 * compares only their names and attributes. The current version, from which certbot takes the next
 * number, is a link's target, and so an ordinary file.
 */
import { basename } from "node:path";
import { shellCommand } from "../../base/mod.ts";
import { exclusionTests, NUMBERED_FILES, numberOf } from "../../files/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { type Change, isSame } from "./changes.ts";
import { type KnownContents, withContents } from "./contents.ts";
import { type Entries, readEntries, withParents } from "./file_tree.ts";
import { forEachPath, readFields } from "./script.ts";

/** Each file takes about 10 ms to copy or delete, which must not delay a renewal for long. */
const MAX_CHANGES = 2000;

/** For each directory, a line with the name and the attributes of each numbered file. */
export interface Archive {
  readonly host: RootShellHost;
  readonly listings: ReadonlyMap<string, string>;
}

export interface ArchiveDifference {
  readonly changes: readonly Change[];
  /** The files that only the peer has. */
  readonly extras: readonly string[];
  /** The number of files that the peer lacks, beyond those in `changes`. */
  readonly omitted: number;
}

export async function readArchive(
  host: RootShellHost,
  directories: readonly string[],
  exclude: readonly string[],
): Promise<Archive> {
  const listings = new Map<string, string>();
  if (directories.length === 0) return { host, listings };
  const tests = shellCommand([
    ...exclusionTests([...exclude, "*[[:cntrl:]]*"]).flatMap((test) => ["!", ...test]),
    ...["(", "-false", ...exclusionTests(NUMBERED_FILES).flatMap((test) => ["-o", ...test]), ")"],
  ]);
  const find = `exec find "$@" -ignore_readdir_race -maxdepth 1 -type d -printf '\\0%H\\0' -o ` +
    `${tests} -printf '%f/%y %m %U:%G\\n'`;
  const script = `${
    forEachPath(directories, shellCommand(["sh", "-c", find, "sh"]))
  }; printf '\\0'`;
  const fields = await readFields(host, script);
  for (let at = 1; at < fields.length; at += 2) {
    const [directory = "", lines = ""] = fields.slice(at, at + 2);
    listings.set(directory, (listings.get(directory) ?? "") + lines);
  }
  return { host, listings: await withOwnerNames(host, listings) };
}

const OWNER = /\d+:\d+$/gm;

/** find would look up the names again for each file, which takes ten times as long as the listing. */
async function withOwnerNames(
  host: RootShellHost,
  listings: Archive["listings"],
): Promise<Archive["listings"]> {
  const samples = new Map<string, string>();
  for (const directory of listings.keys()) {
    for (const [name, line] of filesIn({ host, listings }, directory)) {
      const owner = line.slice(line.lastIndexOf(" ") + 1);
      if (!samples.has(owner)) samples.set(owner, `${directory}/${name}`);
    }
  }
  const entries = await readEntries(host, [...samples.values()]);
  const nameOf = (owner: string): string => entries.get(samples.get(owner) ?? "")?.owner ?? owner;
  return new Map([...listings].map(([path, lines]) => [path, lines.replace(OWNER, nameOf)]));
}

/**
 * It never replaces a content. If two nodes have issued the same version, each keeps its own.
 * @param isTracked true for a file that the deployment handles like any other.
 */
export async function compareArchives(
  source: Archive,
  peer: Archive,
  isTracked: (path: string) => boolean,
  known: KnownContents,
): Promise<ArchiveDifference> {
  const [outdated, extras]: [string[], string[]] = [[], []];
  for (const directory of new Set([...source.listings.keys(), ...peer.listings.keys()])) {
    const [ours, theirs] = [filesIn(source, directory), filesIn(peer, directory)];
    const current = rangeOf(ours.keys().filter((name) => isTracked(`${directory}/${name}`))).last;
    const [ourLast, theirFirst] = [rangeOf(ours.keys()).last, rangeOf(theirs.keys()).first];
    const add = (list: string[], name: string): void => {
      if (!isTracked(`${directory}/${name}`)) list.push(`${directory}/${name}`);
    };
    // The peer has pruned the versions before its first one. One after the current version may
    // belong to a deleted certificate, and certbot would link to it.
    for (const [name, line] of ours) {
      const isWanted = theirs.has(name) || numberOf(name) >= theirFirst && numberOf(name) < current;
      if (isWanted && theirs.get(name) !== line) add(outdated, name);
    }
    // If no link shows which version is current, the peer's later ones may be in use.
    for (const name of theirs.keys()) {
      if (!ours.has(name) && (current < Infinity || numberOf(name) < ourLast)) add(extras, name);
    }
  }
  const sent = outdated.map((path) => ({ path, number: numberOf(basename(path)) }))
    .sort((one, other) => other.number - one.number).slice(0, MAX_CHANGES).map(({ path }) => path);
  const paths = [...sent, ...extras.slice(0, MAX_CHANGES)];
  const ours = await readFiles(source.host, paths, known);
  const theirs = await readFiles(peer.host, paths, known);
  const changes = paths
    .map((path) => ({ path, old: theirs.get(path) ?? null, wanted: ours.get(path) ?? null }))
    .filter(({ old, wanted }) =>
      !isSame(old, wanted) && [old, wanted].every((one) => !one || "fl".includes(one.type)) &&
      (!old || !wanted || old.content === wanted.content)
    );
  return { changes, extras, omitted: outdated.length - sent.length };
}

function filesIn({ listings }: Archive, directory: string): ReadonlyMap<string, string> {
  const lines = listings.get(directory)?.split("\n").slice(0, -1) ?? [];
  return new Map(lines.map((line) => [line.slice(0, line.indexOf("/")), line]));
}

/** An empty list sets no bounds. */
function rangeOf(names: Iterable<string>): Record<"first" | "last", number> {
  const numbers = [...names].map(numberOf).sort((one, other) => one - other);
  return { first: numbers[0] ?? 0, last: numbers.at(-1) ?? Infinity };
}

async function readFiles(
  host: RootShellHost,
  paths: readonly string[],
  known: KnownContents,
): Promise<Entries> {
  return await withContents(host, await readEntries(host, withParents(paths)), known);
}
