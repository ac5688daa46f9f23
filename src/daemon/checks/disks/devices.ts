/** Finds the block device behind the source of a mount, and where it is mounted. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { O_CLOEXEC, O_EXCL, O_NONBLOCK } from "../../../host/system/libc.ts";
import { runForParsing, type RunUtility } from "../../../host/system/utility.ts";
import { type MountEntry, parseMountTable } from "./mount_table.ts";
import type { Mount } from "./mounts.ts";

export interface Device {
  readonly path: string;
  /** Null if the path is no block device. */
  readonly number: number | null;
}

/** The forms of mount(8), which the agent `Filesystem` passes on. */
const TAG = /^(?:(UUID|LABEL|PARTUUID|PARTLABEL)=|(-U|--uuid|-L|--label)[ =]*)"?(.+?)"?$/;
const UNSAFE_IN_LINK = /[^\w#+\-.:=@\x80-\u{10ffff}]/gu;

const stat = (path: string): Promise<Deno.FileInfo | null> => Deno.stat(path).catch(() => null);

function tagOf(source: string): readonly [string, string] | null {
  const [, name, option = "", value] = TAG.exec(source) ?? [];
  return value === undefined ? null : [name ?? (/U|uuid/.test(option) ? "UUID" : "LABEL"), value];
}

/** The path under which the device of a source appears. Null for a share or a directory. */
export function devicePathOf(source: string): string | null {
  const [name, value = ""] = tagOf(source) ?? [];
  if (name === undefined) return /^\/dev\/(?!shm\/)/.test(source) ? source : null;
  const link = value.replaceAll(
    UNSAFE_IN_LINK,
    (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
  return `/dev/disk/by-${name.toLowerCase()}/${link}`;
}

async function deviceAt(path: string): Promise<Device | null> {
  const found = await stat(path);
  return found && { path, number: found.isBlockDevice ? found.rdev : null };
}

/** Null if the device is absent. It opens no disk, unless only a search can resolve a tag. */
export async function findDevice(source: string, run: RunUtility): Promise<Device | null> {
  const [device, tag] = [await deviceAt(devicePathOf(source) ?? ""), tagOf(source)];
  if (device !== null || tag === null || await stat("/run/udev/control") !== null) return device;
  const { status, output } = await run(["findfs", tag.join("=")], 4096);
  return status === 0 ? await deviceAt(output) : null;
}

export function describeAbsentDevice(
  { source, path, hasProvider }: Mount,
): StandbyReadinessProblem {
  // udev does not notice a file system that another node has created.
  const hint = devicePathOf(source)?.match(/^\/dev\/disk\/by-(uuid|label)\//)
    ? "; if the disk is attached, run there: udevadm trigger --subsystem-match=block"
    : "";
  const reason = `the device ${source} of ${path} does not exist${hint}`;
  return { kind: hasProvider ? "inconclusive" : "device", reason };
}

/** The mounts of each block device in the daemon's namespace, by the device's number. */
export async function readKernelMounts(
  run: RunUtility,
): Promise<Result<ReadonlyMap<number, readonly MountEntry[]>, string>> {
  const { status, output } = await runForParsing(
    run,
    ["grep", " - [^ ]* /dev/", "/proc/self/mountinfo"],
  );
  if (status > 1) return refuse(`cannot read the mounts: ${output}`);
  const mounts = new Map<number, readonly MountEntry[]>();
  for (const [source, found] of Map.groupBy(parseMountTable(output), ({ source }) => source)) {
    const number = (await deviceAt(source))?.number ?? null;
    if (number !== null) mounts.set(number, [...mounts.get(number) ?? [], ...found]);
  }
  return ok(mounts);
}

/** These follow makedev(3), for a major number below 4096. */
export const majorOf = (number: number): number => (number >>> 8) & 0xfff;
export const minorOf = (number: number): number => (number & 0xff) | ((number >>> 12) & 0xfff00);

const DRBD_MAJOR = 147;

/** Opening a DRBD device can make a change of its role fail, also on the peer. */
export const isDrbdDevice = ({ number }: Device): boolean => majorOf(number ?? 0) === DRBD_MAJOR;

/** Each file system claims its device, so this open fails until its last mount has gone. */
export const EXCLUSIVE: number = O_EXCL | O_NONBLOCK | O_CLOEXEC;
