/** Finds the changes that give another node the files of this node. */
import { dirname } from "node:path";
import type { FileSelection } from "../../host/mod.ts";
import type { RootShellHost } from "../setup/host.ts";
import {
  type Entries,
  type Entry,
  type FileTree,
  prefixesOf,
  readEntries,
  readFileTree,
  withContents,
} from "./file_tree.ts";

/** An entry that a node lacks, or has in another version. */
export interface Change {
  readonly old: Entry | undefined;
  readonly wanted: Entry;
  /** True if every user of both nodes may read the entry. */
  readonly isPublic: boolean;
}

export interface Differences {
  /** Parents first. */
  readonly changes: readonly Change[];
  /** The entries that only the other node has in a selected directory, parents first. */
  readonly extras: readonly Entry[];
}

/** @param tree the tree of `source`, with its contents. */
export async function findDifferences(
  source: RootShellHost,
  tree: FileTree,
  host: RootShellHost,
  selection: FileSelection,
): Promise<Differences> {
  const present = await withContents(host, await readEntries(host, [...tree.entries.keys()]));
  const hasLabels = present.values().some(({ label }) => label !== "");
  const changes = [...tree.entries.values()].flatMap((entry): readonly Change[] => {
    const { path } = entry;
    const [old, wanted] = [present.get(path), hasLabels ? entry : { ...entry, label: "" }];
    if (old !== undefined && !(entry.type === "d" ? "d" : "fl").includes(old.type)) {
      host.fail(
        `${path} is ${nounOf(old)}, but ${nounOf(entry)} on ${source.name}. Move it away, or ` +
          "add it to compare_exclude",
      );
    }
    if (old !== undefined && (!tree.selected.has(path) || isSame(old, wanted))) return [];
    return [{ old, wanted, isPublic: [tree.entries, present].every((all) => isPublic(path, all)) }];
  });
  const theirs = await readFileTree(host, selection);
  const ours = await readEntries(source, [...theirs.selected]);
  const extras = new Map<string, Entry>();
  for (const [path, entry] of theirs.entries) {
    const isInside = tree.selected.has(dirname(path)) || extras.has(dirname(path));
    if (isInside && theirs.selected.has(path) && !ours.has(path)) extras.set(path, entry);
  }
  return { changes, extras: [...extras.values()] };
}

const isSame = (old: Entry, wanted: Entry): boolean =>
  old.type === wanted.type && old.content === wanted.content && old.mode === wanted.mode &&
  old.owner === wanted.owner && (wanted.label === "" || old.label === wanted.label);

const isPublic = (path: string, entries: Entries): boolean =>
  prefixesOf(path).flatMap((prefix) => entries.get(prefix) ?? [])
    .every(({ type, mode }) => (mode & (type === "d" ? 0o001 : 0o004)) !== 0);

const nounOf = ({ type }: Entry): string =>
  ({ f: "a file", d: "a directory", l: "a symbolic link" })[type] ?? "a special file";
