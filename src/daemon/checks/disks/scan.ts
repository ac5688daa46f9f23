/** Reads from the kernel which of the resources' disks this node has, and which are not free. */
import { ok, type Result } from "../../../base/mod.ts";
import type { ResourceReadinessProblem } from "../../../engine/node/mod.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import type { Disk, Millis } from "../../../model/mod.ts";
import {
  describeAbsentDevice,
  type Device,
  findDevice,
  isDrbdDevice,
  readKernelMounts,
} from "./devices.ts";
import { type Identity, readIdentity, UNKNOWN_IDENTITY } from "./identity.ts";
import { isBind, isWritable, type MountEntry } from "./mount_table.ts";
import { isMountedAtBoot, type Mount } from "./mounts.ts";
import type { AskKernel } from "./users/client.ts";
import { type Finding, stillClaimed } from "./users/format.ts";

/** A disk that only one node may mount. */
export interface LocalDisk {
  readonly mount: Mount;
  readonly device: Device | null;
  /** The device's mounts in the daemon's namespace. */
  readonly places: readonly MountEntry[];
  /** Set if the device is not free although it has no such mount. */
  readonly hidden: Finding | null;
  readonly identity: Identity;
}

export const isMounted = ({ places, hidden }: LocalDisk): boolean =>
  hidden !== null || places.some(isWritable);

export interface ScanContext {
  /** Also tests the devices that were free. */
  readonly isThorough: boolean;
  readonly last: readonly LocalDisk[];
  readonly peers: readonly Disk[];
  /** True for a disk that hb has mounted or adopted, and has not seen free since. */
  readonly isOwed: (mount: Mount) => boolean;
  /** Each instance of a clone has its own disk, or a cluster file system. */
  readonly isCloned: (mount: Mount) => boolean;
  /** Runs work that opens an unmounted device. Returns null if that could disturb an agent now. */
  readonly whenIdle: <Value>(work: () => Promise<Value>) => Promise<Value | null>;
  readonly run: RunUtility;
  readonly ask: AskKernel;
}

export interface Scan {
  readonly disks: readonly LocalDisk[];
  readonly absent: readonly ResourceReadinessProblem[];
}

/** Several nodes may mount these at once. */
const CLUSTER_FILE_SYSTEM = /^(gfs2|ocfs2|gpfs|lustre|vxfs|cvfs|acfs)$/;
const TIMEOUT: Millis = 5000;

export async function scanDisks(
  mounts: readonly Mount[],
  context: ScanContext,
): Promise<Result<Scan, string>> {
  if (mounts.length === 0) return ok({ disks: [], absent: [] });
  const { run, last } = context;
  const kernel = await readKernelMounts(run);
  if (!kernel.ok) return kernel;
  const disks: LocalDisk[] = [];
  const absent: ResourceReadinessProblem[] = [];
  for (const mount of mounts) {
    const { resource, path } = mount;
    const before = last.find((one) => one.mount.path === path);
    const found = await findDevice(mount.source, run);
    if (found === null && mount.isRequired) {
      absent.push({ resource, ...describeAbsentDevice(mount) });
    }
    if (context.isCloned(mount) || mount.isReadOnly || CLUSTER_FILE_SYSTEM.test(mount.type)) {
      continue;
    }
    // A file system outlives the name of its device, as after a lost path.
    const device = found ?? (before && isMounted(before) ? before.device : null);
    const places = kernel.value.get(device?.number ?? -1) ?? [];
    if (await isOwn(mount, places, run)) continue;
    const twin = disks.find((one) => one.mount.path === path && one.device?.path === device?.path);
    const seen = { mount, device, places, hidden: null, identity: UNKNOWN_IDENTITY };
    const hidden = twin ? twin.hidden : await findHidden(seen, before, context);
    const identity = twin?.identity ?? await identify({ ...seen, hidden }, before, context);
    if (!CLUSTER_FILE_SYSTEM.test(identity.type ?? "")) disks.push({ ...seen, hidden, identity });
  }
  return ok({ disks, absent });
}

/** True if the mount shows only a part of a file system, or of one that the host needs itself. */
async function isOwn(
  { path }: Mount,
  places: readonly MountEntry[],
  run: RunUtility,
): Promise<boolean> {
  if (places.some((one) => one.path === "/" || (one.path === path && isBind(one)))) return true;
  const others = places.filter((one) => one.path !== path && !isBind(one));
  return await isMountedAtBoot(others.map((one) => one.path), run);
}

async function findHidden(
  { mount, device, places }: LocalDisk,
  before: LocalDisk | undefined,
  { isThorough, isOwed, peers, whenIdle, ask }: ScanContext,
): Promise<Finding | null> {
  if (device === null || device.number === null || places.length > 0) return null;
  const { path } = mount;
  const wasMounted = isOwed(mount) || (before !== undefined && isMounted(before));
  if (!wasMounted && (!isThorough || isDrbdDevice(device))) return null;
  const targets = [{ path, device: { path: device.path, number: device.number } }];
  const answers = await whenIdle(() => ask({ kind: "inspect", targets }, TIMEOUT));
  const finding = answers?.find((one) => one.kind === "finding");
  if (finding === undefined) return wasMounted ? before?.hidden ?? stillClaimed(path) : null;
  // Nodes that are containers share a kernel, and so each sees the claim of the other.
  const others = peers.filter((one) => one.path === path);
  const mayBePeers = !wasMounted && finding.users.length + finding.mounts.length === 0 &&
    (others.length === 0 || others.some((one) => one.isMounted));
  return finding.isClaimed && !mayBePeers ? finding : null;
}

/** A disk is read again when it is mounted or unmounted. */
async function identify(
  disk: LocalDisk,
  before: LocalDisk | undefined,
  { isThorough, peers, whenIdle, run }: ScanContext,
): Promise<Identity> {
  const { mount: { path, unit, startsAtBoot }, device } = disk;
  if (device === null || device.number === null) return UNKNOWN_IDENTITY;
  const last = before?.device?.number === device.number && before.identity.uuid !== null
    ? before.identity
    : undefined;
  const isInUse = ({ places, hidden }: LocalDisk): boolean => hidden !== null || places.length > 0;
  const isSame = before !== undefined && isInUse(before) === isInUse(disk);
  if (!isInUse(disk)) {
    const isDue = isThorough || !isSame || last === undefined;
    const read = isDue ? await whenIdle(() => readIdentity(device, run)) : null;
    return read ?? last ?? UNKNOWN_IDENTITY;
  }
  // The second mount leaves its trace on the node that mounted first.
  const isSuspect = !startsAtBoot && peers.some((one) => one.path === path && one.isMounted);
  // This node's next write can erase that trace, so the result stands.
  const stands = unit === null || !(isThorough || isSuspect) || last?.hasForeignMount;
  if (isSame && stands && last !== undefined) return last;
  const read = await readIdentity(device, run);
  // A mounted disk keeps its identity if its path fails.
  return read.uuid === null ? last ?? read : read;
}
