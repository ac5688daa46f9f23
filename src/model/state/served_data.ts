/**
 * Decides whether a standby would serve the data that the active node serves.
 *
 * A standby cannot read a shared disk, and units may differ in many harmless ways. hb therefore
 * compares only the paths that lead to shared storage on the active node. The standby has *other
 * data* only if its own configuration names a substitute for one, and it reaches none of the others
 * in a setting of equal weight. The mere absence of a path is at most a *doubt*, because a file that
 * hb does not read may name it.
 */
import * as v from "valibot";
import type { NodeName } from "../names.ts";
import { brandedNameSchema, type Infer, WHOLE_NUMBER_SCHEMA } from "../schema.ts";

/** The `setting` of a directory that a known service's own configuration names. */
export const DATA_DIRECTORY = "data directory";
/** The `setting` of a disk that only the unit mounts. */
export const REQUIRED_MOUNT = "required mount";

const DATA_PATH = v.object({
  /** One of the two constants, `ExecStart`, `WorkingDirectory`, or an environment variable. */
  setting: v.string(),
  path: v.string(),
  mountPoint: v.string(),
  /** A `disk` is mounted only for the service. `network` includes cluster file systems. */
  storage: v.picklist(["disk", "network", "local", "unknown"]),
  /** The path in the configuration, if a local link leads from there to `path`. */
  written: v.optional(v.string()),
  /** That link is not older than the start of the running group, which may thus have made it. */
  hasNewLink: v.optional(v.boolean()),
  /** A local program, text file, device or socket. */
  isAuxiliary: v.optional(v.boolean()),
});
export interface DataPath extends Infer<typeof DATA_PATH> {}

const DATA_SURVEY = v.object({
  paths: v.array(DATA_PATH),
  /** The account of a service that uses a disk. */
  user: v.optional(v.object({ name: v.string(), uid: WHOLE_NUMBER_SCHEMA })),
  /** Of the file system, if the resource is a mount. */
  uuid: v.optional(v.string()),
  /** systemd's invocation ID, if the unit is active. */
  run: v.optional(v.string()),
});
/** Where one resource finds its data on one node. */
export interface DataSurvey extends Infer<typeof DATA_SURVEY> {
  /**
   * The `hashOfWord` of each word that begins with a slash, but whose top directory does not exist.
   * It may be a password, or the path of a mount that the node lacks. No record stores it.
   */
  readonly words?: readonly number[];
  /** The service has no data directory besides those in `paths`. No record stores it. */
  readonly isComplete?: boolean;
}

export const hashOfWord = (setting: string, word: string): number =>
  [...`${setting} ${word}`].reduce((hash, one) => Math.imul(hash ^ one.charCodeAt(0), 16777619), 1);

const SERVED_DISK = v.object({
  mountPoint: v.string(),
  uuid: v.string(),
  /** Two nodes have once reported the same file system. Until then, each may have its own disk. */
  isShared: v.boolean(),
  /** A node has taken over with another file system. */
  hasDiffered: v.boolean(),
});
export interface ServedDisk extends Infer<typeof SERVED_DISK> {}

export const SERVED_DATA_SCHEMA = v.object({
  /** The node that ran the resource last, and its boot ID at that time. */
  node: brandedNameSchema<NodeName>(),
  boot: v.string(),
  /** The first survey of that run. A later edit does not affect the running service. */
  started: DATA_SURVEY,
  /** The node's latest survey, if it differs. The service may have reloaded that configuration. */
  edited: v.optional(DATA_SURVEY),
  /** The disks that the resource mounts or requires, if the node has read their UUIDs. */
  disks: v.array(SERVED_DISK),
  /** An administrator lets this node start with whatever data it has. */
  accepted: v.optional(brandedNameSchema<NodeName>()),
});
export interface ServedData extends Infer<typeof SERVED_DATA_SCHEMA> {}

export interface DataMismatch {
  readonly kind: "otherData" | "owner" | "doubt";
  /** The difference and its remedy. */
  readonly text: string;
}

export const isOnSharedStorage = ({ storage }: DataPath): boolean =>
  storage === "disk" || storage === "network";

interface Side extends DataSurvey {
  readonly node: string;
}

/** @param name of the service or mount, for the text. */
export function findDataMismatch(name: string, active: Side, standby: Side): DataMismatch | null {
  const paths = comparePaths(name, active, standby);
  return paths?.kind === "otherData"
    ? paths
    : compareDisks(name, active, standby) ?? compareUsers(active, standby) ?? paths;
}

function comparePaths(name: string, active: Side, standby: Side): DataMismatch | null {
  const shared = active.paths.filter(isOnSharedStorage);
  const isDirectory = ({ setting }: DataPath): boolean => setting === DATA_DIRECTORY;
  // The service's own configuration outranks whatever else its unit names.
  const wanted = shared.some(isDirectory) ? shared.filter(isDirectory) : shared;
  const theirs = [...standby.paths, ...wanted.flatMap((one) => asMissingPath(one, standby))];
  const reached = theirs.filter((one) =>
    one.setting !== REQUIRED_MOUNT && wanted.some((it) => reaches(one, it))
  );
  const mismatches = wanted.flatMap((one): DataMismatch | [] => {
    const alike = theirs.filter(({ setting }) => setting === one.setting);
    if (alike.some((it) => reaches(it, one))) return [];
    const substitutes = alike.filter(({ path }) =>
      path === one.path || !active.paths.some((it) => it.path === path)
    );
    const other = substitutes.find((it) => isOtherData(one, it));
    if (other === undefined && theirs.some((it) => reaches(it, one))) return [];
    const substitute = other ?? substitutes[0];
    if (substitute === undefined && one.setting !== REQUIRED_MOUNT) {
      if (isDirectory(one) ? !standby.isComplete : reached.length > 0) return [];
    }
    const isOther = other !== undefined && reached.every((it) => weightOf(it) < weightOf(one));
    const text = describePaths(name, [active.node, one], [standby.node, substitute]);
    return { kind: isOther ? "otherData" : "doubt", text };
  });
  return mismatches.find(({ kind }) => kind === "otherData") ?? mismatches[0] ?? null;
}

/** The standby's counterpart of a path, if the standby names it but lacks even its top directory. */
function asMissingPath(
  { setting, path, written = path }: DataPath,
  { words }: Side,
): DataPath | [] {
  return words?.includes(hashOfWord(setting, written))
    ? { setting, path: written, mountPoint: "/", storage: "local" }
    : [];
}

function reaches(own: DataPath, wanted: DataPath): boolean {
  // The standby's start may make the same link.
  if (wanted.hasNewLink && isSamePath(own.written ?? own.path, wanted.written)) return true;
  return own.path === wanted.path &&
    (own.storage !== "local" || own.mountPoint === wanted.mountPoint);
}

const isSamePath = (one: string, other: string | undefined): boolean =>
  one.split("/").filter(Boolean).join("/") === other?.split("/").filter(Boolean).join("/");

/** A program may ignore its environment, and its working directory matters least. */
const weightOf = ({ setting }: DataPath): number =>
  setting === "WorkingDirectory"
    ? 0
    : setting === "ExecStart" || setting === DATA_DIRECTORY
    ? 2
    : 1;

function isOtherData({ setting, mountPoint }: DataPath, substitute: DataPath): boolean {
  // Another mount point may lead to the same storage.
  if (setting === DATA_DIRECTORY) {
    return substitute.storage === "local" || substitute.mountPoint === mountPoint;
  }
  return substitute.storage === "local" && setting !== "WorkingDirectory" &&
    !substitute.isAuxiliary;
}

function describePaths(
  name: string,
  [active, { setting, path, mountPoint, written }]: readonly [string, DataPath],
  [standby, substitute]: readonly [string, DataPath | undefined],
): string {
  if (substitute?.path === path || setting === REQUIRED_MOUNT) {
    return `${name} uses ${mountPoint} on ${active}, but ${standby} does not mount it. Give ` +
      `${standby} that mount, and give the unit RequiresMountsFor=${mountPoint}`;
  }
  if (substitute !== undefined && isSamePath(substitute.path, written)) {
    return `${name} uses ${written}, which links to ${path} on ${active}, but not on ${standby}. ` +
      "Create that link there";
  }
  const theirs = substitute === undefined
    ? "does not name it"
    : `is ${substitute.path}${substitute.storage === "local" ? " on a local disk" : ""}`;
  const remedy = setting === DATA_DIRECTORY
    ? `Copy the service's configuration from ${active}`
    : `Copy the unit, its drop-ins and its environment files from ${active}, and run: systemctl ` +
      "daemon-reload";
  if (setting === DATA_DIRECTORY && substitute === undefined) {
    return `${name} uses ${path} on ${active}, but not on ${standby}. ${remedy}`;
  }
  const what = setting === DATA_DIRECTORY ? setting : `setting ${setting}`;
  return `the ${what} of ${name} ${substitute ? "is" : "names"} ${path} on ${active}, but on ` +
    `${standby} it ${theirs}. ${remedy}`;
}

function compareDisks(name: string, active: Side, standby: Side): DataMismatch | null {
  if (!active.uuid || !standby.uuid || active.uuid === standby.uuid) return null;
  return {
    kind: "otherData",
    text: `${name} mounts the file system ${active.uuid} on ${active.node}, but its device on ` +
      `${standby.node} has ${standby.uuid}. Attach the shared disk there, or correct the device`,
  };
}

/** root can use any owner's files. */
function compareUsers({ node, user }: Side, standby: Side): DataMismatch | null {
  if (!user?.uid || !standby.user?.uid || user.uid === standby.user.uid) return null;
  const { name, uid } = standby.user;
  return {
    kind: "owner",
    text: `the user ${user.name} has the UID ${user.uid} on ${node}, but ${name} has ${uid} on ` +
      `${standby.node}, so it would not own its files on the shared disk. Run there: usermod -u ` +
      `${user.uid} ${name}, and chown its local files`,
  };
}
