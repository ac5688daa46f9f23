/**
 * Decides whether a path is *trusted*: only root can change it and the way to it. Write access to
 * the file or to any of its parent directories is enough to replace it. `trust.sh` has the same rule.
 */
import { MAX_LINKS, type Walk } from "./walk.ts";

/** The permissions and owner of one path component: a file, directory or symbolic link. */
export interface PathPermissions {
  readonly path: string;
  /** As in `Component`. */
  readonly type?: string;
  /** The permission bits. A symbolic link has none, so its mode is 0. */
  readonly mode: number;
  /** The owner's user ID, or null if unknown. */
  readonly uid: number | null;
  readonly gid: number | null;
  /** With an ACL, the group's bits are the most that any of its entries grants (acl(5)). */
  readonly hasAcl?: boolean;
}

/** The user that hb runs as. Files owned by this user or by root are trusted. */
export interface HbProcessUidAndGid {
  readonly uid: number;
  readonly gid: number;
}

const STICKY = 0o1000;
const ROOT: HbProcessUidAndGid = { uid: 0, gid: 0 };

/** A missing path is trusted if only root can create it, which rules out a sticky directory. */
export const isTrusted = ({ way, links }: Pick<Walk<PathPermissions>, "way" | "links">): boolean =>
  links.length <= MAX_LINKS && explainUntrustedPath(way, ROOT) === null &&
  !way.slice(-1).some(({ type, mode }) => type !== "f" && (mode & STICKY) !== 0);

/**
 * Explains how an untrusted user could modify the file, and how to fix it. Returns null if no such
 * user can.
 * @param way the path components from the root directory to the file, with symbolic links followed.
 */
export function explainUntrustedPath(
  way: readonly PathPermissions[],
  self: HbProcessUidAndGid,
): string | null {
  for (const each of way) {
    const why = explainOne(each, self);
    if (why !== null) return why;
  }
  return null;
}

function explainOne(
  { path, type, mode, uid, gid, hasAcl }: PathPermissions,
  self: HbProcessUidAndGid,
): string | null {
  if (uid !== null && uid !== 0 && uid !== self.uid) {
    return `${path} belongs to user ${uid}; chown root ${path}`;
  }
  // In a sticky directory such as /tmp, users can add files but cannot replace root's (chmod(1)).
  if ((mode & STICKY) !== 0 && type !== "f") return null;
  const shown = (mode & 0o7777).toString(8).padStart(4, "0");
  if ((mode & 0o002) !== 0) return `${path} is world-writable (mode ${shown}); chmod o-w ${path}`;
  if ((mode & 0o020) === 0) return null;
  if (hasAcl) return `${path} has an ACL that allows writing (mode ${shown}); chmod g-w ${path}`;
  return isForeignGroup(gid, self)
    ? `${path} is writable by group ${gid} (mode ${shown}); chmod g-w ${path}`
    : null;
}

/**
 * True if the file is readable by everyone, through an ACL, or by a group other than root's and hb's own.
 * @param way the components of the file's path. The last one is the file itself.
 */
export function isReadableByOthers(
  way: readonly PathPermissions[],
  self: HbProcessUidAndGid,
): boolean {
  const { mode, gid, hasAcl = false } = way.at(-1) ?? { mode: 0, gid: null };
  return (mode & 0o004) !== 0 || ((mode & 0o040) !== 0 && (hasAcl || isForeignGroup(gid, self)));
}

const isForeignGroup = (gid: number | null, self: HbProcessUidAndGid): boolean =>
  gid !== null && gid !== 0 && gid !== self.gid;

/**
 * Returns the reason why a file is unsafe for a secret, or null if only root can read it.
 * @param mode null if unknown.
 */
export function explainExposedSecretFile(
  path: string,
  mode: number | null,
  owner: number | null,
): string | null {
  if (mode !== null && (mode & 0o177) !== 0) {
    const shown = (mode & 0o7777).toString(8).padStart(4, "0");
    return `its mode is ${shown}, which is too permissive for a secret; chmod 600 ${path}`;
  }
  return owner === null || owner === 0
    ? null
    : `it belongs to user ${owner} instead of root; chown root ${path}`;
}
