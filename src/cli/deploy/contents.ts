/**
 * Reads the contents of a node's files.
 *
 * A user who can write to a directory can replace a file in it with a link at any time, so `encode`
 * verifies each file that it opens. That costs three processes, which is too slow for a large site.
 * A *protected* file, whose path only root can redirect, is therefore hashed and read in bulk.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { isTrusted, type PathPermissions, prefixesOf } from "../../files/paths/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { Entries, Entry } from "./file_tree.ts";
import { FILE_FUNCTIONS, forEachPath, readFields, readOutput } from "./script.ts";

/** A request has each file twice in base64, and must fit into one string of 512 MiB. */
const MAX_MIB = 160;

/** The contents that have been read from any node, by their SHA-256. */
export type KnownContents = Map<string, string>;

/** Returns the entries with the contents of their regular files. It adds those to `known`. */
export async function withContents(
  host: RootShellHost,
  entries: Entries,
  known: KnownContents = new Map(),
): Promise<Entries> {
  const files = [...entries.values()].filter(({ type }) => type === "f");
  if (sizeOf(files) > MAX_MIB * 2 ** 20) {
    const [[largest] = []] = [...Map.groupBy(files, ({ path }) => dirname(path))]
      .map(([path, inside]) => [path, sizeOf(inside)] as const).sort(([, a], [, b]) => b - a);
    host.fail(
      `the files exceed ${MAX_MIB} MiB; the largest directory is ${largest}. ` +
        "Add some to compare_exclude",
    );
  }
  const { bulk = [], single = [] } = Object.groupBy(
    files,
    ({ path }) => isProtected(path, entries) ? "bulk" : "single",
  );
  const contents = [...await readInBulk(host, bulk, known), ...await readSingly(host, single)];
  const result = new Map(entries);
  for (const [at, file] of [...bulk, ...single].entries()) {
    const content = contents[at];
    if (content?.length !== 4 * Math.ceil(file.size / 3)) changed(host, file);
    result.set(file.path, { ...file, content });
  }
  return result;
}

const sizeOf = (files: readonly Entry[]): number => files.reduce((sum, { size }) => sum + size, 0);

function changed(host: RootShellHost, { path }: Entry): never {
  return host.fail(`${path} changed while hb read it`);
}

/** An entry does not show whether it has an ACL, so each may. */
export function isProtected(path: string, entries: Entries): boolean {
  const way = prefixesOf(path).map((prefix): PathPermissions => {
    const { type, owner = "", mode = 0 } = entries.get(prefix) ?? {};
    const uid = owner.startsWith("root:") && (type === "d" || prefix === path) ? 0 : 1;
    return { path: prefix, uid, gid: null, hasAcl: true, mode: prefix === path ? 0 : mode };
  });
  // The file's owner matters only in a sticky directory, and its mode never.
  return [way.slice(0, -1), way].some((one) => isTrusted({ way: one, links: [] }));
}

async function readInBulk(
  host: RootShellHost,
  files: readonly Entry[],
  known: KnownContents,
): Promise<readonly (string | undefined)[]> {
  if (files.length === 0) return [];
  const pathsOf = (some: Iterable<Entry>): readonly string[] => [...some].map(({ path }) => path);
  const sums = await readOutput(host, forEachPath(pathsOf(files), "sha256sum --"));
  // sha256sum starts a line with a backslash if it has escaped the name.
  const hashes = sums.split("\n").map((line) => /\w+/.exec(line)?.[0] ?? "");
  const unknown = new Map(
    files.map((file, at) => [hashes[at] ?? "", file] as const).filter(([hash]) => !known.has(hash)),
  );
  const script = `${forEachPath(pathsOf(unknown.values()), "cat --")} | base64 -w 0`;
  let rest = Buffer.from(unknown.size === 0 ? "" : await readOutput(host, script), "base64");
  for (const [hash, file] of unknown) {
    const bytes = rest.subarray(0, file.size);
    if (createHash("sha256").update(bytes).digest("hex") !== hash) changed(host, file);
    known.set(hash, bytes.toString("base64"));
    rest = rest.subarray(file.size);
  }
  return files.map((_, at) => known.get(hashes[at] ?? ""));
}

async function readSingly(
  host: RootShellHost,
  files: readonly Entry[],
): Promise<readonly string[]> {
  const lines = files.map(({ path, mode, owner }) =>
    sh`encode ${path} ${`${mode.toString(8)} ${owner}`}; printf '\0'`
  );
  return lines.length === 0 ? [] : await readFields(host, FILE_FUNCTIONS + lines.join("\n"));
}
