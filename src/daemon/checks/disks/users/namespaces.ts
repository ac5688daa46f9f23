/** Finds the mounts of a target in every mount namespace, and unmounts them there. */
import { isWithin } from "../../../../base/mod.ts";
import { statOrNull } from "../../../../host/file/stat.ts";
import { cString, libc, O_CLOEXEC, O_PATH, O_RDWR } from "../../../../host/system/libc.ts";
import { majorOf, minorOf } from "../devices.ts";
import { type MountEntry, parseMountTable } from "../mount_table.ts";
import type { Target } from "./format.ts";
import { allPids, linkOf, mountIdAt, textOf } from "./procfs.ts";

export interface Namespace {
  /** The file through which a process can enter it. */
  readonly handle: string;
  readonly pids: readonly number[];
  readonly isOwn: boolean;
  /** Another user namespace owns it, so the kernel forbids even root to unmount its copies. */
  readonly isLocked: boolean;
  readonly table: readonly MountEntry[];
}

const CLONE_FS = 0x200;
const CLONE_NEWNS = 0x20000;
const MS_RDONLY = 1;
const MS_REMOUNT = 0x20;
const MS_BIND = 0x1000;
const MS_REC = 0x4000;
const MS_PRIVATE = 0x40000;
const UMOUNT_NOFOLLOW = 8;
const NS_GET_USERNS = 0xb701n;

/**
 * Runs `work` on this thread inside the namespace, with /proc as the working directory. It executes
 * no program there, because a container's user controls those. Returns null if the namespace is gone.
 */
function inside<Value>(handle: string, work: () => Value): Value | null {
  const { open, close, unshare, setns, fchdir } = libc();
  const [home, proc, there] = [
    open(cString("/proc/self/ns/mnt"), O_CLOEXEC, 0),
    open(cString("/proc"), O_PATH | O_CLOEXEC, 0),
    open(cString(handle), O_CLOEXEC, 0),
  ];
  try {
    if (unshare(CLONE_FS) !== 0 || setns(there, CLONE_NEWNS) !== 0) return null;
    fchdir(proc);
    return work();
  } finally {
    setns(home, CLONE_NEWNS);
    [home, proc, there].forEach((fd) => close(fd));
  }
}

function ownerOf(handle: string): string {
  const fd = libc().open(cString(handle), O_CLOEXEC, 0);
  const owner = libc().ioctl(fd, NS_GET_USERNS, null);
  const name = linkOf(`/proc/self/fd/${owner}`);
  [fd, owner].forEach((one) => libc().close(one));
  return name;
}

export function readNamespaces(): readonly Namespace[] {
  const [own, ownUsers] = ["mnt", "user"].map((kind) => linkOf(`/proc/self/ns/${kind}`));
  const table = parseMountTable(textOf("/proc/self/mountinfo"));
  const members = Map.groupBy(allPids(), (pid) => linkOf(`/proc/${pid}/ns/mnt`));
  // A bind mount can keep a namespace without processes.
  const handles = new Map([
    ...table.filter(({ root }) => root.startsWith("mnt:"))
      .map(({ root, path }) => [root, path] as const),
    ...[...members].map(([name, [pid]]) => [name, `/proc/${pid}/ns/mnt`] as const),
  ]);
  handles.delete("");
  return [...handles].map(([name, handle]) => {
    const [pids, isOwn] = [members.get(name) ?? [], name === own];
    const isLocked = !isOwn && (ownerOf(handle) || ownUsers) !== ownUsers;
    // The table of a process omits the mounts outside its root directory.
    const text = isOwn ? null : inside(handle, () => textOf("self/mountinfo")) ?? "";
    return { handle, pids, isOwn, isLocked, table: text === null ? table : parseMountTable(text) };
  });
}

export interface Selection {
  /** The superblocks of the target's file system. */
  readonly superblocks: ReadonlySet<string>;
  /** The target's mounts and the mounts on them, each before its parent. */
  readonly mounts: ReadonlyMap<Namespace, readonly MountEntry[]>;
  /** The peer groups of the daemon's namespace. */
  readonly ownPeers: ReadonlySet<string | undefined>;
  /** The peer groups to which the target's next mount will propagate. */
  readonly reached: ReadonlySet<string>;
}

export function select({ path, device }: Target, namespaces: readonly Namespace[]): Selection {
  const all = namespaces.flatMap(({ table }) => table);
  const own = namespaces.flatMap(({ isOwn, table }) => isOwn ? table : []);
  const tops = own.filter((one) => one.path === path);
  const ownPeers = new Set(own.flatMap(({ peers }) => peers ?? []));
  const superblocks = new Set(
    device === null ? tops.map(({ superblock }) => superblock) : [
      `${majorOf(device.number)}:${minorOf(device.number)}`,
      ...all.filter((one) => isOnDevice(one, device.number)).map(({ superblock }) => superblock),
    ],
  );
  const isCopy = (one: MountEntry): boolean =>
    one.path === path &&
    tops.some((top) => top === one || top.groups.some((group) => one.groups.includes(group)));
  const mounts = namespaces.map((namespace) => {
    const children = Map.groupBy(namespace.table, ({ parent }) => parent);
    const found = new Set(
      namespace.table.filter((one) => superblocks.has(one.superblock) && (device || isCopy(one))),
    );
    for (const { id } of found) for (const child of children.get(id) ?? []) found.add(child);
    const order = [...found].reverse().sort((a, b) => b.path.length - a.path.length);
    return [namespace, order] as const;
  });
  const reached = new Set(own.flatMap((one) => isWithin(path, one.path) ? one.groups : []));
  return {
    superblocks,
    ownPeers,
    reached,
    mounts: new Map(mounts.filter(([, found]) => found.length > 0)),
  };
}

function isOnDevice({ superblock, source }: MountEntry, number: number): boolean {
  if (!superblock.startsWith("0:") || !source.startsWith("/dev/")) return false;
  try {
    const { isBlockDevice, rdev } = Deno.statSync(source);
    return isBlockDevice === true && rdev === number;
  } catch {
    return false;
  }
}

/** Returns the mounts that it has unmounted. A busy or covered one stays. */
export function unmount(
  { handle, isOwn, table }: Namespace,
  mounts: readonly MountEntry[],
  { superblocks, ownPeers, reached }: Selection,
): readonly MountEntry[] {
  // A container may have no such device.
  const fuse = isOwn
    ? []
    : mounts.map(() => libc().open(cString("/dev/fuse"), O_RDWR | O_CLOEXEC, 0));
  const gone = inside(handle, () => {
    const isReachable = ({ id, path }: MountEntry): boolean => mountIdAt(path, ".") === id;
    // Otherwise the unmount of a chroot's dev/pts would propagate to the host's own /dev/pts.
    for (const nested of mounts.filter(({ superblock }) => !superblocks.has(superblock))) {
      if (!isReachable(nested)) continue;
      libc().mount(null, cString(nested.path), null, BigInt(MS_REC | MS_PRIVATE), null);
    }
    const gone = mounts.filter((one) =>
      isReachable(one) && libc().umount2(cString(one.path), UMOUNT_NOFOLLOW) === 0
    );
    for (const [at, { path, parent }] of (isOwn ? [] : gone).entries()) {
      const above = table.find(({ id }) => id === parent);
      if (!above || ownPeers.has(above.peers) || mounts.includes(above)) continue;
      cover(path, above.groups.some((one) => reached.has(one)) ? null : fuse[at] ?? -1);
    }
    return gone;
  });
  for (const fd of fuse) libc().close(fd);
  return gone ?? [];
}

/**
 * Keeps a container from what lies beneath its lost volume. A mirror job would copy an empty
 * directory over its backup, and only a FUSE mount without a server fails for root too.
 *
 * @param fuse a descriptor of /dev/fuse. Null if the disk can return here by propagation, which only
 * a bind mount lets through.
 */
function cover(path: string, fuse: number | null): void {
  const place = cString(path);
  const mount = (type: string, options: string): boolean =>
    libc().mount(cString("hb"), place, cString(type), BigInt(MS_RDONLY), cString(options)) === 0;
  const mode = statOrNull(path)?.isDirectory ? "40000" : "100000";
  const isCovered = fuse !== null &&
    (mount("fuse", `fd=${fuse},rootmode=${mode},user_id=0,group_id=0`) || mount("tmpfs", "mode=0"));
  if (isCovered || libc().mount(place, place, null, BigInt(MS_BIND), null) !== 0) return;
  libc().mount(null, place, null, BigInt(MS_BIND | MS_REMOUNT | MS_RDONLY), null);
}
