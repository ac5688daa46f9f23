/**
 * Finds the processes that keep mounts busy.
 *
 * A path proves nothing: the directory may be deleted, covered, or lie beneath the mount point. The
 * kernel names the mount of each open file instead. A mount that `umount -l` has detached is in no
 * table, so its files are recognized by their device.
 */
import { PROCESS_TREE_ID_VARIABLE } from "../../../../host/process/kill.ts";
import type { Target, User } from "./format.ts";
import type { Namespace, Selection } from "./namespaces.ts";
import { deviceOfFile, linkOf, mountIdAt, mountIdIn, namesIn, textOf } from "./procfs.ts";

export function findUsers(
  { device, path }: Target,
  { mounts, superblocks }: Selection,
  namespaces: readonly Namespace[],
): readonly User[] {
  const selected = new Set([...mounts.values()].flat().map(({ id }) => id));
  const attached = new Set(namespaces.flatMap(({ table }) => table.map(({ id }) => id)));
  const isSelected = (id: number, link: string): boolean =>
    selected.has(id) ||
    (device !== null && !attached.has(id) && superblocks.has(deviceOfFile(link) ?? ""));
  const isMapped = (line: string): boolean => {
    const [, major = "", minor = "", file = ""] = /^\S+ \S+ \S+ (\w+):(\w+) \d+ +(.*)/.exec(line) ??
      [];
    return superblocks.has(`${parseInt(major, 16)}:${parseInt(minor, 16)}`) &&
      (device !== null || file.startsWith(`${path}/`));
  };
  const uses = (proc: string): boolean =>
    ["cwd", "root", "exe"].map((name) => `${proc}/${name}`)
      .some((link) => isSelected(mountIdAt(link), link)) ||
    namesIn(`${proc}/fd`).some((fd) =>
      linkOf(`${proc}/fd/${fd}`).startsWith("/") &&
      isSelected(mountIdIn(`${proc}/fdinfo/${fd}`), `${proc}/fd/${fd}`)
    ) || textOf(`${proc}/maps`).split("\n").some(isMapped);
  // A locked copy ends only with its namespace, unless the host's own unmount will reach it.
  const groups = [...mounts].flatMap(([{ isOwn }, all]) => isOwn ? all : [])
    .flatMap((one) => one.groups);
  const isPinned = (namespace: Namespace): boolean =>
    namespace.isLocked &&
    (mounts.get(namespace) ?? []).some((one) =>
      superblocks.has(one.superblock) && !one.groups.some((group) => groups.includes(group))
    );
  if (device === null && selected.size === 0) return [];
  return namespaces.flatMap((one) =>
    isPinned(one) ? one.pids : one.pids.filter((pid) => uses(`/proc/${pid}`))
  ).sort((a, b) => a - b).map(userOf);
}

/** The fields of /proc/PID/stat after the name: the state, the parent, and so on. */
const statOf = (pid: number): readonly string[] =>
  textOf(`/proc/${pid}/stat`).split(") ").at(-1)?.split(" ") ?? [];

function userOf(pid: number): User {
  // A server that rewrites its title loses its environment, but its parent may have kept it.
  const lineage = new Set([pid]);
  for (const one of lineage) lineage.add(Number(statOf(one)[1]) || pid);
  const variables = [...lineage].filter((one) => one !== 1)
    .flatMap((one) => textOf(`/proc/${one}/environ`).split("\0"));
  const valueOf = (name: string): string | null =>
    variables.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1, 300) ?? null;
  return {
    pid,
    name: textOf(`/proc/${pid}/comm`).trim(),
    cgroup: cgroupOf(pid),
    resource: valueOf("OCF_RESOURCE_INSTANCE"),
    isFromHb: valueOf(PROCESS_TREE_ID_VARIABLE) !== null || pid === Deno.ppid ||
      isInOwnService(pid),
    hasTerminal: Number(statOf(pid)[4]) !== 0,
  };
}

function cgroupOf(pid: number): string {
  const text = textOf(`/proc/${pid}/cgroup`);
  return ((/:name=systemd:(.*)/.exec(text) ?? /^0::(.*)/m.exec(text))?.[1] ?? "").slice(0, 500);
}

/** A daemon in the foreground shares its control group with a login. */
const isInOwnService = (pid: number): boolean =>
  cgroupOf(pid).endsWith(".service") && cgroupOf(pid) === cgroupOf(Deno.pid);
