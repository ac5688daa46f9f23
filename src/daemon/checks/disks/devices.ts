/** Finds the block device behind the source of a mount, and where it is mounted. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { runForParsing, type RunUtility } from "../../../host/system/utility.ts";
import type { Mount } from "./mounts.ts";

export interface Device {
  readonly path: string;
  /** Null if the path is no block device. */
  readonly number: number | null;
}

/** A line of mountinfo; see proc(5). */
export interface KernelMount {
  readonly path: string;
  readonly isBind: boolean;
  readonly isWritable: boolean;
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

/** The mounts of each block device, by its number. */
export async function readKernelMounts(
  run: RunUtility,
): Promise<Result<ReadonlyMap<number, readonly KernelMount[]>, string>> {
  const { status, output } = await runForParsing(
    run,
    ["grep", " - [^ ]* /dev/", "/proc/self/mountinfo"],
  );
  if (status > 1) return refuse(`cannot read the mounts: ${output}`);
  const lines = output.split("\n").filter((line) => line !== "").map((line) => {
    const [[, , , root, path = ""] = [], [type, source = "", options = ""] = []] = line.split(" - ")
      .map((half) => half.split(" ").map(unescaped));
    // A subvolume has a root of its own too.
    const isBind = root !== "/" && type !== "btrfs";
    return { source, path, isBind, isWritable: options.startsWith("rw") };
  });
  const mounts = new Map<number, readonly KernelMount[]>();
  for (const [source, found] of Map.groupBy(lines, ({ source }) => source)) {
    const number = (await deviceAt(source))?.number ?? null;
    if (number !== null) mounts.set(number, [...mounts.get(number) ?? [], ...found]);
  }
  return ok(mounts);
}

/** An unmount does not reach a container's private copy of the mount. */
export async function isMountedInAnyNamespace({ path }: Device, run: RunUtility): Promise<boolean> {
  const script = 'set -- $(stat -Lc "0x%t 0x%T" -- "$0") && [ $# = 2 ] || exit\n' +
    "cat /proc/[0-9]*/mountinfo 2>/dev/null | " +
    'grep -qE "^[0-9]+ [0-9]+ $(($1)):$(($2)) .* - [^ ]+ [^ ]+ rw"';
  return (await run(["sh", "-c", script, path], 4096)).status !== 1;
}

const unescaped = (field: string): string =>
  field.replaceAll(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
