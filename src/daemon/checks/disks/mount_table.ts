/** Parses /proc/PID/mountinfo; see proc_pid_mountinfo(5). */

export interface MountEntry {
  readonly id: number;
  readonly parent: number;
  /** The superblock's `MAJOR:MINOR`. That of btrfs or FUSE names no block device. */
  readonly superblock: string;
  /** The directory of the file system that the mount shows. */
  readonly root: string;
  readonly path: string;
  /** The peer groups whose unmounts reach it. Empty for a private mount. */
  readonly groups: readonly string[];
  /** The peer group that its own mounts reach, if it has one. */
  readonly peers: string | undefined;
  readonly type: string;
  readonly source: string;
  /** Those of the superblock, which all its mounts share. */
  readonly options: readonly string[];
}

export const parseMountTable = (text: string): readonly MountEntry[] =>
  text.split("\n").filter((line) => line !== "").map((line) => {
    const [mount = [], [type = "", source = "", options = ""] = []] = line.split(" - ")
      .map((half) => half.split(" ").map(unescaped));
    const [id, parent, superblock = "", root = "", path = "", , ...tags] = mount;
    const groups = tags.flatMap((tag) => tag.split(":")[1] ?? []);
    return {
      ...{ id: Number(id), parent: Number(parent), superblock, root, path, groups, type, source },
      peers: tags.find((tag) => tag.startsWith("shared:")),
      options: options.split(","),
    };
  });

/** A subvolume has a root of its own too. */
export const isBind = ({ root, type }: MountEntry): boolean => root !== "/" && type !== "btrfs";

export const isWritable = ({ options }: MountEntry): boolean => options[0] === "rw";

const unescaped = (field: string): string =>
  field.replaceAll(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
