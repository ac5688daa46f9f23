/**
 * Compares the nodes' storage, to find out whether each node would reach the same data.
 *
 * A *shared disk* has an ordinary file system, which only one node may mount. systemd mounts it for
 * a unit that requires it, but never unmounts it, so it must be a resource of its own.
 */
import { readUnitStorage, type RequiredMount, type UnitStorage } from "../../host/mod.ts";
import {
  type DataMismatch,
  findDataMismatch,
  isOnSharedStorage,
  REQUIRED_MOUNT,
} from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";

export type Sharing = "shared" | "local" | "unknown";

/** A required mount of a block device that is not known to be each node's own. */
export interface SharedDisk extends Pick<RequiredMount, "unit" | "mountPoint"> {
  /** The nodes that would mount it without hb. */
  readonly automaticOn: readonly RootShellHost[];
}

export interface ServiceStorage {
  /** The directories of the data. Empty if hb cannot find them. */
  readonly paths: ReadonlyMap<string, Sharing>;
  readonly disks: readonly SharedDisk[];
  /** A proven difference between two nodes, as their daemons would report it. */
  readonly mismatch?: DataMismatch;
  /** A mount that holds the data on one node only, and that the unit does not require. */
  readonly loneMount?: Readonly<Record<"mountPoint" | "node" | "device", string>>;
  /** The mount points on shared storage to which its settings lead. */
  readonly reached?: readonly string[];
  /** The local directories that the unit names, if it names none on shared storage. */
  readonly ownDirectories?: readonly string[];
}

/** @param managed the mount points that the configuration provides. */
export async function surveyStorage(
  unit: string,
  hosts: readonly RootShellHost[],
  managed: readonly string[] = [],
): Promise<ServiceStorage> {
  const survey = async (): Promise<ServiceStorage> => {
    const nodes = await runAllOrAbort(hosts, async (host) => ({
      ...await readUnitStorage(unit, host.runUtility, { managed, readsDevices: true }),
      node: host.name,
    }));
    const mismatch = findMismatch(unit, nodes);
    const named = nodes.flatMap(({ survey }) => survey?.paths ?? []);
    const own = named.some(isOnSharedStorage)
      ? []
      : named.filter((one) => !one.isAuxiliary && one.setting !== "WorkingDirectory");
    return {
      ...compare(nodes, hosts),
      mismatch,
      loneMount: await findLoneMount(nodes, hosts, managed),
      reached: named.filter(isOnSharedStorage).map(({ mountPoint }) => mountPoint),
      ownDirectories: [...new Set(own.map(({ path }) => path))],
    };
  };
  const first = await survey();
  // The active node may have written the superblock between the nodes' readings.
  return [...first.paths.values()].includes("unknown") ? await survey() : first;
}

interface NodeStorage extends UnitStorage {
  readonly node: string;
}

function findMismatch(unit: string, nodes: readonly NodeStorage[]): DataMismatch | undefined {
  const sides = nodes.flatMap(({ survey, node }) => survey ? { ...survey, node } : []);
  const all = sides.flatMap((one) =>
    sides.flatMap((other) => findDataMismatch(unit, one, other) ?? [])
  );
  return all.find(({ kind }) => kind === "otherData") ?? all.find(({ kind }) => kind === "owner");
}

/** The hosts may differ in these partitions. */
const OF_HOST = /^\/(var|home|usr|opt)?$/;

async function findLoneMount(
  nodes: readonly NodeStorage[],
  hosts: readonly RootShellHost[],
  managed: readonly string[],
): Promise<ServiceStorage["loneMount"]> {
  const all = nodes.flatMap(({ places, node }) => places.map((place) => ({ ...place, node })));
  const lone = all.find(({ storage, mountPoint, node }) =>
    storage === "local" && !OF_HOST.test(mountPoint) && !managed.includes(mountPoint) &&
    all.every((other) => other.node === node || other.mountPoint !== mountPoint)
  );
  const host = hosts.find(({ name }) => name === lone?.node);
  if (lone === undefined || host === undefined) return undefined;
  const source = await host.run(
    sh`findmnt -nv -o SOURCE --mountpoint ${lone.mountPoint} | tail -n 1`,
  );
  return { ...lone, device: source.trim() || "DEVICE" };
}

function compare(nodes: readonly UnitStorage[], hosts: readonly RootShellHost[]): ServiceStorage {
  const mountsOn = (point: string): readonly (RequiredMount | undefined)[] =>
    nodes.map(({ mounts }) => mounts.find(({ mountPoint }) => mountPoint === point));
  const sharingOfPath = (path: string): Sharing => {
    const all = nodes.map(({ places }): Sharing => {
      const place = places.find((one) => one.path === path);
      if (place?.storage === "disk") return sharingOf(mountsOn(place.mountPoint));
      return place?.storage === "network" ? "shared" : "local";
    });
    return all.includes("local") ? "local" : all.includes("unknown") ? "unknown" : "shared";
  };
  const required = new Map(
    nodes.flatMap(({ mounts }) => mounts).map(({ mountPoint, unit }) => [mountPoint, unit]),
  );
  const known = nodes.flatMap(({ places }) => places);
  // A path in a unit may name only a part of the data, so it can only disprove the sharing.
  const onOwnDisks = nodes.flatMap(({ survey }) => survey?.paths ?? []).filter((one) =>
    one.setting !== REQUIRED_MOUNT && one.storage === "disk" &&
    new Set(mountsOn(one.mountPoint).flatMap((mount) => mount?.uuid ?? [])).size > 1
  );
  return {
    paths: new Map(
      known.length > 0
        ? known.map(({ path }) => [path, sharingOfPath(path)])
        : onOwnDisks.map(({ path }) => [path, "local"]),
    ),
    disks: [...required].filter(([point]) => sharingOf(mountsOn(point)) !== "local")
      .map(([mountPoint, unit]) => ({
        unit,
        mountPoint,
        automaticOn: hosts.filter((_, at) => mountsOn(mountPoint)[at]?.isAutomatic),
      })),
  };
}

/** @param mounts each node's mount on one directory. */
function sharingOf(mounts: readonly (RequiredMount | undefined)[]): Sharing {
  // An ordinary file system that several nodes have mounted at once is a different disk on each.
  if (mounts.filter((one) => one?.isMounted).length > 1) return "local";
  // A secondary cannot read its device.
  if (mounts.some((one) => one?.device.startsWith("/dev/drbd"))) return "shared";
  // The hosts may be partitioned differently, as if only one has a separate /var.
  if (!mounts.every((one) => one?.device.startsWith("/dev/"))) return "local";
  const uuids = new Set(mounts.flatMap((one) => one?.uuid ?? []));
  if (uuids.size > 1) return "local";
  const isSame = mounts.every((one) => one?.uuid && one.superblock === mounts[0]?.superblock);
  return isSame ? "shared" : "unknown";
}

/** Aborts if a standby would mount one of the disks. */
export async function requireMountsOnDemand(disks: readonly SharedDisk[]): Promise<void> {
  await runAllOrAbort(
    disks.flatMap(({ mountPoint, automaticOn }) =>
      automaticOn.map((host) => ({ host, mountPoint }))
    ),
    ({ host, mountPoint }) =>
      host.fail(
        `systemd mounts the shared disk ${mountPoint} at boot or on access, so two nodes could ` +
          "mount it. Give it the option noauto in /etc/fstab, remove any automount, and run: " +
          "systemctl daemon-reload",
      ),
  );
}
