/**
 * The *survey*: reads on which storage one host keeps a service's data, and which mounts its unit
 * requires. The set-up and the daemon share it.
 *
 * It follows no link on storage that may be shared, so an active node and a standby get the same
 * result.
 */
import { isWithin, shellProgram } from "../../base/mod.ts";
import {
  DATA_DIRECTORY,
  type DataPath,
  type DataSurvey,
  hashOfWord,
  knownServiceOf,
  REQUIRED_MOUNT,
} from "../../model/mod.ts";
import { runForParsing, type RunUtility } from "../system/utility.ts";
import SURVEY from "./unit_storage.sh" with { type: "text" };

/** A directory of a service's data. */
export interface DataPlace {
  readonly path: string;
  /** `network` includes cluster file systems. A `disk` is one that the unit requires. */
  readonly storage: "local" | "network" | "disk";
  readonly mountPoint: string;
}

/**
 * A mount that the unit requires, other than a network or cluster file system. A bind mount has the
 * device and the state of the mount that holds its source.
 */
export interface RequiredMount {
  readonly unit: string;
  readonly mountPoint: string;
  readonly device: string;
  readonly isMounted: boolean;
  /** systemd also mounts it without the service: at boot, or on the first access. */
  readonly isAutomatic: boolean;
  /** Null if the host cannot read the device. */
  readonly uuid: string | null;
  /** The checksum of the first block. It tells a copy of a disk from the disk itself. */
  readonly superblock: string;
}

export interface UnitStorage {
  /** Empty if hb cannot find the service's data. */
  readonly places: readonly DataPlace[];
  /** Each follows the mounts that it requires. */
  readonly mounts: readonly RequiredMount[];
  /** For the comparison with another node. Null if the unit is missing, or the survey has failed. */
  readonly survey: DataSurvey | null;
}

interface Options {
  /** The mount points of the cluster's resources. They count as shared, also while unmounted. */
  readonly managed?: readonly string[];
  /** Reads `uuid` and `superblock`. The daemon must not, because an open can disturb DRBD. */
  readonly readsDevices?: boolean;
}

const NETWORK_TYPES =
  "nfs[0-9]?|cifs|smb3|ceph|glusterfs|gfs2|ocfs2|lustre|gpfs|beegfs|virtiofs|9p|autofs|fuse([.].*)?";
const NETWORK = new RegExp(`^(${NETWORK_TYPES})$`);

const MAX_OUTPUT = 64 * 1024;

export async function readUnitStorage(
  unit: string,
  run: RunUtility,
  { managed = [], readsDevices = false }: Options = {},
): Promise<UnitStorage> {
  const known = knownServiceOf(unit);
  const script = `exec 2>/dev/null; unit=$1 network=$2 account=$3 reads_devices=$4; shift 4
directories() {
${known?.directories ?? ":"}
}
${shellProgram(SURVEY)}`;
  const values = [unit, NETWORK_TYPES, known?.client?.user ?? "", readsDevices ? "yes" : ""];
  const argv = ["sh", "-c", script, "hb-data", ...values, ...managed] as const;
  const { status, output } = await runForParsing(run, argv, MAX_OUTPUT);
  const lines = status === 0 ? output.split("\n") : [];
  const tagged = (tag: string): readonly string[] =>
    lines.flatMap((line) => line.startsWith(`${tag} `) ? line.slice(tag.length + 1) : []);
  const { holderOf, mounts, isDeclared } = parseMounts(tagged);
  const placeOf = (path: string): DataPlace | [] => {
    const holder = holderOf(path);
    return holder === undefined ? [] : { path, mountPoint: holder[0], storage: holder[1] };
  };
  const places = [...new Set(tagged("data").map((line) => line.split("\t")[0] ?? ""))]
    .flatMap(placeOf);
  if (tagged("mounted").length === 0) return { places, mounts, survey: null };

  const onDemand = mounts.filter((one) => !one.isAutomatic && one.device.startsWith("/dev/"))
    .map(({ mountPoint }) => mountPoint);
  const pathOf = (setting: string, { path, mountPoint, storage }: DataPlace): DataPath => {
    const [point] = managed.filter((one) => isWithin(path, one)).sort(longestFirst);
    if (storage === "network" && mountPoint.length >= (point?.length ?? 0)) {
      const isKnown = point === mountPoint || isDeclared(mountPoint);
      return { setting, path, mountPoint, storage: isKnown ? "network" : "unknown" };
    }
    if (point !== undefined) return { setting, path, mountPoint: point, storage: "disk" };
    return { setting, path, mountPoint, storage: onDemand.includes(mountPoint) ? "disk" : "local" };
  };
  const parsePath = (setting: string, line: string): readonly DataPath[] => {
    const [path = "", written, trait] = line.split("\t");
    return [placeOf(path)].flat().map((place) => ({
      ...pathOf(setting, place),
      ...written && { written },
      ...trait === "new-link" && { hasNewLink: true },
      ...trait === "auxiliary" && { isAuxiliary: true },
    }));
  };
  const words = tagged("word").map((line) => hashOfWord(...splitSetting(line)));
  const paths = [
    ...[...new Set(tagged("data"))].flatMap((line) => parsePath(DATA_DIRECTORY, line)),
    ...tagged("setting").flatMap((line) => parsePath(...splitSetting(line))),
    // hb mounts a managed disk, whether or not the unit requires it.
    ...onDemand.filter((point) => !managed.includes(point)).flatMap(placeOf)
      .map((place) => pathOf(REQUIRED_MOUNT, place)),
  ];
  const [, uid, name] = /^(\d{1,10}) (.{1,64})$/.exec(tagged("user")[0] ?? "") ?? [];
  const usesDisk = onDemand.length > 0 || paths.some(({ storage }) => storage === "disk");
  return {
    places,
    mounts,
    survey: {
      paths,
      ...words.length > 0 && { words },
      ...lines.includes("complete") && { isComplete: true },
      ...usesDisk && name !== undefined && { user: { name, uid: Number(uid) } },
      ...tagged("run")[0] && { run: tagged("run")[0] },
    },
  };
}

function splitSetting(line: string): readonly [setting: string, value: string] {
  const [, setting = "", value = ""] = /^(\S+) (.*)$/.exec(line) ?? [];
  return [setting, value];
}

const longestFirst = (one: string, other: string): number => other.length - one.length;

interface Mounts extends Pick<UnitStorage, "mounts"> {
  /** The mount point and the storage of a path. */
  readonly holderOf: (path: string) => readonly [string, DataPlace["storage"]] | undefined;
  /** True if systemd provides the network mount. A script of the active node may make any other. */
  readonly isDeclared: (mountPoint: string) => boolean;
}

function parseMounts(tagged: (tag: string) => readonly string[]): Mounts {
  const [mounted, required, binds] = [tagged("mounted"), tagged("required"), tagged("bind")];
  const unescape = (point: string): string => point.replaceAll("\\x20", " ");
  const declared = new Set(tagged("boot").map(unescape));
  const automounts = mounted.flatMap((line) => /^(.*) autofs$/.exec(line)?.[1] ?? []).map(unescape);
  // A later mount on the same directory hides the earlier one.
  const storages = new Map(mounted.map((line): [string, DataPlace["storage"]] => {
    const [target = "", type = ""] = line.split(" ");
    return [unescape(target), NETWORK.test(type) ? "network" : "local"];
  }));
  const holderOf = (path: string): readonly [string, DataPlace["storage"]] | undefined =>
    [...storages].filter(([point]) => isWithin(path, point))
      .sort(([one], [other]) => longestFirst(one, other))[0];
  const mounts: RequiredMount[] = [];
  for (const line of required) {
    const [unit = "", type = "", state, start, uuid, superblock = "", device = "", ...rest] = line
      .split("|");
    const mountPoint = rest.join("|");
    declared.add(mountPoint);
    const [isMounted, isAutomatic] = [state === "active", start !== "demand"];
    const source = binds.find((one) => one.startsWith(`${unit}|`))?.slice(unit.length + 1);
    if (source !== undefined) {
      storages.delete(mountPoint);
      const [point, storage = "local"] = holderOf(source) ?? [];
      storages.set(mountPoint, storage);
      const holder = mounts.find((one) => one.mountPoint === point);
      if (holder !== undefined) mounts.push({ ...holder, unit, mountPoint, isAutomatic });
      continue;
    }
    storages.set(mountPoint, NETWORK.test(type) ? "network" : "disk");
    if (NETWORK.test(type)) continue;
    mounts.push({
      unit,
      mountPoint,
      device,
      isMounted,
      isAutomatic,
      uuid: uuid || null,
      superblock,
    });
  }
  const isDeclared = (point: string): boolean =>
    declared.has(point) || automounts.some((one) => isWithin(point, one));
  return { holderOf, mounts, isDeclared };
}
