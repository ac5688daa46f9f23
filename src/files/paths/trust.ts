/**
 * Finds out whether a non-root user could replace a file that hb runs as root. Write access to the
 * file or to any of its parent directories is enough.
 */

/** The permissions and owner of one path component: a file, directory or symbolic link. */
export interface PathPermissions {
  readonly path: string;
  /** The permission bits. A symbolic link has none, so its mode is 0. */
  readonly mode: number;
  /** The owner's user ID, or null if unknown. */
  readonly uid: number | null;
  readonly gid: number | null;
}

/** The user that hb runs as. Files owned by this user or by root are trusted. */
export interface HbProcessUidAndGid {
  readonly uid: number;
  readonly gid: number;
}

const STICKY = 0o1000;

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
  { path, mode, uid, gid }: PathPermissions,
  self: HbProcessUidAndGid,
): string | null {
  if (uid !== null && uid !== 0 && uid !== self.uid) {
    return `${path} belongs to user ${uid}; chown root ${path}`;
  }
  // In a sticky directory such as /tmp, users cannot replace each other's files (chmod(1)).
  if ((mode & STICKY) !== 0) return null;
  const shown = (mode & 0o7777).toString(8).padStart(4, "0");
  if ((mode & 0o002) !== 0) return `${path} is world-writable (mode ${shown}); chmod o-w ${path}`;
  return (mode & 0o020) !== 0 && isForeignGroup(gid, self)
    ? `${path} is writable by group ${gid} (mode ${shown}); chmod g-w ${path}`
    : null;
}

/**
 * True if the file is readable by everyone, or by a group other than root's and hb's own.
 * @param way the components of the file's path. The last one is the file itself.
 */
export function isReadableByOthers(
  way: readonly PathPermissions[],
  self: HbProcessUidAndGid,
): boolean {
  const { mode, gid } = way.at(-1) ?? { mode: 0, gid: null };
  return (mode & 0o004) !== 0 || ((mode & 0o040) !== 0 && isForeignGroup(gid, self));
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
