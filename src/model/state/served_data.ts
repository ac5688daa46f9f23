/**
 * Decides whether a standby would serve the data that the active node serves.
 *
 * A standby cannot read a shared disk, and units may differ in many harmless ways. hb therefore
 * compares only the paths that lead to shared storage on the active node. The standby has *other
 * data* only if it reaches none of them, and its own configuration names a substitute. The mere
 * absence of a path is at most a *doubt*, because a file that hb does not read may name it.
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
export interface DataSurvey extends Infer<typeof DATA_SURVEY> {}

export const SERVED_DATA_SCHEMA = v.object({
  /** The node that ran the resource last, and its boot ID at that time. */
  node: brandedNameSchema<NodeName>(),
  boot: v.string(),
  /** The first survey of that run. A later edit does not affect the running service. */
  started: DATA_SURVEY,
  /** The node's latest survey, if it differs. The service may have reloaded that configuration. */
  edited: v.optional(DATA_SURVEY),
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

/** A unit usually names programs and configuration files there. */
const INSTALLATION = /^\/(etc|usr|opt|run|dev)\//;

function comparePaths(name: string, active: Side, standby: Side): DataMismatch | null {
  const shared = active.paths.filter(isOnSharedStorage);
  const isDirectory = ({ setting }: DataPath): boolean => setting === DATA_DIRECTORY;
  // The service's own configuration outranks whatever else its unit names.
  const wanted = shared.some(isDirectory) ? shared.filter(isDirectory) : shared;
  const isReached = ({ path, mountPoint }: DataPath): boolean =>
    standby.paths.some((one) =>
      one.path === path && (one.storage !== "local" || one.mountPoint === mountPoint)
    );
  const reachesAny = wanted.some((one) => one.setting !== REQUIRED_MOUNT && isReached(one));
  const mismatches = wanted.filter((one) => !isReached(one)).flatMap((one): DataMismatch | [] => {
    const substitute = standby.paths.find(({ setting, path }) =>
      setting === one.setting && (path === one.path || !active.paths.some((it) => it.path === path))
    );
    if (substitute === undefined && one.setting !== REQUIRED_MOUNT) {
      if (isDirectory(one) || reachesAny) return [];
    }
    const isOther = substitute !== undefined && !reachesAny && isOtherData(one, substitute);
    const text = describePaths(name, [active.node, one], [standby.node, substitute]);
    return { kind: isOther ? "otherData" : "doubt", text };
  });
  return mismatches.find(({ kind }) => kind === "otherData") ?? mismatches[0] ?? null;
}

function isOtherData({ setting, mountPoint }: DataPath, substitute: DataPath): boolean {
  // Another mount point may lead to the same storage.
  if (setting === DATA_DIRECTORY) {
    return substitute.storage === "local" || substitute.mountPoint === mountPoint;
  }
  return substitute.storage === "local" && setting !== "WorkingDirectory" &&
    !INSTALLATION.test(substitute.path);
}

function describePaths(
  name: string,
  [active, { setting, path, mountPoint }]: readonly [string, DataPath],
  [standby, substitute]: readonly [string, DataPath | undefined],
): string {
  if (substitute?.path === path || setting === REQUIRED_MOUNT) {
    return `${name} uses ${mountPoint} on ${active}, but ${standby} does not mount it. Give ` +
      `${standby} that mount, and give the unit RequiresMountsFor=${mountPoint}`;
  }
  const theirs = substitute === undefined
    ? "does not name it"
    : `is ${substitute.path}${substitute.storage === "local" ? " on a local disk" : ""}`;
  const remedy = setting === DATA_DIRECTORY
    ? `Copy the service's configuration from ${active}`
    : `Copy the unit, its drop-ins and its environment files from ${active}, and run: systemctl ` +
      "daemon-reload";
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
