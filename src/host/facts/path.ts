/**
 * Lists the directories and symbolic links that lead to a file. A user who can modify any of them
 * can replace the file.
 */
import { dirname, resolve } from "node:path";
import type { PathPermissions } from "../../files/paths/mod.ts";

/** The kernel's limit on nested symbolic links (path_resolution(7)). */
const MAX_LINKS = 40;

/**
 * Returns the owner and permissions of every path component from the root to the file itself,
 * following symbolic links. Returns an empty list if a component is missing.
 * @param path absolute, or relative to the working directory.
 */
export function readPathComponentPermissions(path: string): readonly PathPermissions[] {
  const way = [factsOf("/", Deno.lstatSync("/"))];
  const absolute = path.startsWith("/") ? path : `${Deno.cwd()}/${path}`;
  const ahead = partsOf(absolute);
  let at: readonly string[] = [];
  let links = 0;
  try {
    for (let part = ahead.shift(); part !== undefined; part = ahead.shift()) {
      if (part === "..") {
        at = at.slice(0, -1);
        continue;
      }
      const next = `/${[...at, part].join("/")}`;
      const found = Deno.lstatSync(next);
      way.push(factsOf(next, found));
      if (!found.isSymlink) {
        at = [...at, part];
        continue;
      }
      links += 1;
      if (links > MAX_LINKS) return [];
      const target = Deno.readLinkSync(next);
      if (target.startsWith("/")) at = [];
      ahead.unshift(...partsOf(target));
    }
    return way;
  } catch {
    return [];
  }
}

const partsOf = (path: string): string[] =>
  path.split("/").filter((part) => part !== "" && part !== ".");

/** A symbolic link's permission bits are meaningless, so they are reported as 0. */
const factsOf = (path: string, { mode, uid, gid, isSymlink }: Deno.FileInfo): PathPermissions => ({
  path,
  mode: isSymlink || mode === null ? 0 : mode & 0o7777,
  uid: known(uid),
  gid: known(gid),
});

/**
 * Returns the user or group ID, or null if it is the kernel's overflow ID. In a user namespace,
 * such as a container's, every unmapped ID appears as the overflow ID.
 */
const known = (id: number | null): number | null => id === unknownId() ? null : id;

let unknown: number | null | undefined;

function unknownId(): number | null {
  if (unknown !== undefined) return unknown;
  try {
    // Unmapped user IDs appear as the kernel's overflow ID. The initial user namespace maps every
    // ID, so this never happens there (user_namespaces(7)).
    const isWhole = /^\s*0\s+0\s+4294967295\s*$/.test(Deno.readTextFileSync("/proc/self/uid_map"));
    unknown = isWhole ? null : Number(Deno.readTextFileSync("/proc/sys/kernel/overflowuid"));
  } catch {
    unknown = null;
  }
  return unknown;
}

/** Resolves the symbolic links in an absolute path, also if their target is missing. */
export function followLinks(path: string, limit: number = MAX_LINKS): string {
  for (let prefix = path; prefix !== dirname(prefix) && limit > 0; prefix = dirname(prefix)) {
    try {
      const target = Deno.readLinkSync(prefix) + path.slice(prefix.length);
      return followLinks(resolve(dirname(prefix), target), limit - 1);
    } catch {
      // This component is missing, or is no link.
    }
  }
  return path;
}
