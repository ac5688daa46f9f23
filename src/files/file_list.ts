/**
 * The one list of a resource's files, which the daemon compares and `hb deploy` copies: those in
 * `compare`, and those that the server's configuration *names* outside of it.
 */
import { basename } from "node:path";
import { isWithin } from "../base/mod.ts";
import { matchesGlob } from "../host/mod.ts";
import { isHostFile, keyOfSite, MAX_SITES, type ResourceConfig } from "../model/mod.ts";
import { isStagingAccount } from "./certbot.ts";
import type { FailingShell } from "./names/include_reader.ts";
import {
  findNamedFiles,
  isKnownServer,
  type NamedFile,
  type NamedFiles,
} from "./names/named_files.ts";
import { prefixesOf } from "./paths/mod.ts";

/** Where a file that the configuration names stands in the list. Only the first two are in it. */
export type Place = "compare" | "named" | "excluded" | "host" | "untrusted";

export interface FileList extends Pick<NamedFiles, "includes" | "uses"> {
  readonly files: readonly (NamedFile & { readonly place: Place })[];
  /** The sites in the listed files, each once. A host's own file may name its own sites. */
  readonly sites: NamedFiles["sites"];
  /** True for a leftover of a package, an editor or certbot that the server does not load. */
  readonly isUnused: (path: string) => boolean;
}

type Resource = Pick<ResourceConfig, "preflight" | "compare" | "compareExclude">;

const LEFTOVER = /(\.(rpm(new|save|orig)|(dpkg|ucf)-[a-z]+)|~|\/\.[^/]+\.sw[a-p]|\/\.?#[^/]*)$/;
/** A server whose configuration hb cannot read may load every file of such a directory. */
const DROP_IN = /(\.d|-enabled)\/[^/.][^/]*$/;

/** @param startCommand is called only if the preflight does not name the server. */
export async function readFileList(
  host: FailingShell,
  { preflight = [], compare = [], compareExclude = [] }: Resource,
  startCommand: () => Promise<readonly string[]>,
): Promise<FileList> {
  const command = isKnownServer(preflight) ? preflight : await startCommand();
  const { files, includes, uses, sites } = await findNamedFiles(host, command, compare);
  const names = new Set([...includes, ...files.map(({ path }) => path)]);
  const patterns = [...names].filter((name) => /[\\*?[]/.test(name));
  const placeOf = ({ path, isTrusted }: NamedFile): Place => {
    if (isExcluded(path, compareExclude)) return "excluded";
    if (compare.some((root) => isWithin(path, root))) return "compare";
    return isHostFile(path) ? "host" : isTrusted ? "named" : "untrusted";
  };
  const isLoaded = (path: string): boolean =>
    files.length === 0 ? DROP_IN.test(path) : prefixesOf(path).some((one) => names.has(one)) ||
      patterns.some((one) => matchesGlob(one, path, true));
  const placed = files.map((file) => ({ ...file, place: placeOf(file) }));
  const listed = new Set(
    placed.flatMap(({ path, place }) => place === "compare" || place === "named" ? path : []),
  );
  const byKey = new Map(
    sites.filter(({ namedBy }) => listed.has(namedBy)).map((one) => [keyOfSite(one), one]),
  );
  return {
    files: placed,
    sites: [...byKey.keys()].sort().slice(0, MAX_SITES).flatMap((key) => byKey.get(key) ?? []),
    includes,
    uses,
    isUnused: (path) => (LEFTOVER.test(path) || isStagingAccount(path)) && !isLoaded(path),
  };
}

export const pathsIn = ({ files }: FileList, place: Place): readonly string[] =>
  files.flatMap((one) => one.place === place ? one.path : []);

/** A pattern without a slash applies to each name on the way, as in `find -name`. */
export const isExcluded = (path: string, patterns: readonly string[]): boolean =>
  patterns.length > 0 &&
  prefixesOf(path).some((part) =>
    patterns.some((one) => matchesGlob(one, one.includes("/") ? part : basename(part)))
  );
