/** Reads on which storage one host keeps a service's data, and which mounts its unit requires. */
import { knownServiceOf, scriptCommand } from "../../model/mod.ts";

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
}

const NETWORK =
  /^(nfs\d?|cifs|smb3|ceph|glusterfs|gfs2|ocfs2|lustre|gpfs|beegfs|virtiofs|9p|autofs|fuse(\..*)?)$/;

const LIST_MOUNTS = `findmnt -rn -o TARGET,FSTYPE | sed 's/^/mounted /'
show() { systemctl show --value -p "$1" -- "$2"; }
visit() {
  case " $seen " in *" $1 "*) return; esac
  seen="$seen $1"
  for needed in $(show Requires,BindsTo,Wants "$1" | sed 's/"//g; s/\\\\\\\\/\\\\/g'); do
    case $needed in -.mount) ;; *.mount) visit "$needed"; esac
  done
  case $1 in *.mount) ;; *) return; esac
  what=$(show What "$1") uuid= block= start=demand
  if [ -b "$what" ]; then
    what=$(realpath "$what")
    uuid=$(blkid -p -s UUID -o value "$what")
    block=$(dd if="$what" iflag=direct bs=4k count=1 | cksum)
  fi
  # Once mounted, a bind mount shows the device. Only its unit file has the source directory.
  if systemctl cat -- "$1" | grep -Eq '^(Options|Type)=(.*,)?r?bind(,|$)'; then
    source=$(systemctl cat -- "$1" | sed -n 's/^What=//p' | tail -n 1)
    printf 'bind %s|%s\\n' "$1" "$(realpath -m -- "$source")"
  fi
  case $(show SourcePath "$1"):$(show WantedBy,RequiredBy "$1") in *fstab:*-fs.target*) start=boot; esac
  [ -z "$(show TriggeredBy "$1")" ] || start=access
  printf 'required %s|%s|%s|%s|%s|%s|%s|%s\\n' "$1" "$(show Type "$1")" "$(show ActiveState "$1")" \\
    $start "$uuid" "$block" "$what" "$(show Where "$1")"
}
for part in "$unit" $(show ConsistsOf "$unit"); do visit "$part"; done`;

const TAGS = ["data ", "mounted ", "required ", "bind "] as const;

type RunTool = (argv: readonly [string, ...string[]]) => Promise<{ readonly output: string }>;

export async function readUnitStorage(unit: string, run: RunTool): Promise<UnitStorage> {
  const script = `(${knownServiceOf(unit)?.directories ?? ":"}
) | grep '^/' | while read -r path; do echo "data $(realpath -m -- "$path")"; done
${LIST_MOUNTS}`;
  const lines = (await run(scriptCommand("hb-data", script, unit))).output.split("\n");
  const [paths = [], mounted = [], required = [], binds = []] = TAGS.map((tag) =>
    lines.flatMap((line) => line.startsWith(tag) ? line.slice(tag.length) : [])
  );
  // A later mount on the same directory hides the earlier one.
  const storages = new Map(mounted.map((line): [string, DataPlace["storage"]] => {
    const [target = "", type = ""] = line.split(" ");
    return [target.replaceAll("\\x20", " "), NETWORK.test(type) ? "network" : "local"];
  }));
  const holderOf = (path: string): readonly [string, DataPlace["storage"]] | undefined =>
    [...storages].filter(([point]) => isBelow(path, point))
      .sort(([one], [other]) => other.length - one.length)[0];
  const mounts: RequiredMount[] = [];
  for (const line of required) {
    const [unit = "", type = "", state, start, uuid, superblock = "", device = "", ...rest] = line
      .split("|");
    const mountPoint = rest.join("|");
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
  const places = [...new Set(paths)].flatMap((path): readonly DataPlace[] => {
    const mount = holderOf(path);
    return mount === undefined ? [] : [{ path, mountPoint: mount[0], storage: mount[1] }];
  });
  return { places, mounts };
}

export const isBelow = (path: string, mountPoint: string): boolean =>
  mountPoint === "/" || `${path}/`.startsWith(`${mountPoint}/`);
