/** Walks a path on this host. It blocks on a hung mount. */
import { type Component, type PathPermissions, type Walk, walk } from "../../files/paths/mod.ts";
import { cString, libc } from "../system/libc.ts";

/** @param path absolute, or relative to the working directory. */
export const walkLocally = (path: string): Walk<Component & PathPermissions> =>
  walk(path.startsWith("/") ? path : `${Deno.cwd()}/${path}`, lookUp);

/** Returns the way to a file, or an empty list if the file is missing. */
export function readPathComponentPermissions(path: string): readonly PathPermissions[] {
  const { way, end } = walkLocally(path);
  return end === null ? [] : way;
}

/** Resolves the symbolic links in a path, also if their target is missing. */
export const followLinks = (path: string): string => walkLocally(path).real;

function lookUp(path: string): Component & PathPermissions | null {
  try {
    const { mode, uid, gid, isSymlink, isDirectory } = Deno.lstatSync(path);
    return {
      path,
      type: isSymlink ? "l" : isDirectory ? "d" : "f",
      target: isSymlink ? Deno.readLinkSync(path) : "",
      mode: isSymlink || mode === null ? 0 : mode & 0o7777,
      uid: known(uid),
      gid: known(gid),
      hasAcl: libc().lgetxattr(cString(path), cString("system.posix_acl_access"), null, 0n) > 0,
    };
  } catch {
    return null;
  }
}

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
