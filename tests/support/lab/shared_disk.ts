/**
 * A shared disk for booted hosts, and the things that use such a disk on a production host
 * without hb's knowledge.
 */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { type BootedHost, unlessGone } from "./booted_host.ts";

/** The disk's device on every host. */
export const DISK_DEVICE = "/dev/san";
export const MOUNT_POINT = "/srv/data";
export const MOUNT_UNIT = "srv-data.mount";

const UNITS = "/etc/systemd/system";
/** A file that the disk has from the start. */
const ARCHIVE = "archive";

/** Each host has its own loop device over one image, and so its own cache, as on a SAN. */
export class SharedDisk implements AsyncDisposable {
  readonly #loops = new Map<BootedHost, string>();

  private constructor(private readonly directory: string) {}

  /** Creates an empty disk, or a clone with the UUID and contents of `original`. */
  static async create(original?: SharedDisk): Promise<SharedDisk> {
    const disk = new SharedDisk(await Deno.makeTempDir({ prefix: "hb-disk-" }));
    if (original !== undefined) {
      await Deno.copyFile(original.#image, disk.#image);
      return disk;
    }
    const files = `${disk.directory}/files`;
    await Deno.mkdir(files);
    await Deno.writeTextFile(`${files}/${ARCHIVE}`, "The only copy\n");
    await runOrThrow(["mkfs.ext4", "-qF", "-d", files, disk.#image, "32M"]);
    return disk;
  }

  /** Creates a disk without a file system, large enough for XFS. */
  static async blank(): Promise<SharedDisk> {
    const disk = new SharedDisk(await Deno.makeTempDir({ prefix: "hb-disk-" }));
    await runOrThrow(["truncate", "--size=400M", disk.#image]);
    return disk;
  }

  get #image(): string {
    return `${this.directory}/image`;
  }

  /** Gives the host the device, also after a reboot. */
  async attachDevice(host: BootedHost, device = DISK_DEVICE): Promise<void> {
    const loop = this.#loops.get(host) ??
      (await runOrThrow(["losetup", "--find", "--show", this.#image])).trim();
    this.#loops.set(host, loop);
    const numbers = (await runOrThrow(["stat", "-c", "%Hr:%Lr", loop])).trim();
    const file = `/etc/tmpfiles.d/${device.replace("/dev/", "")}.conf`;
    await host.write(file, `b+ ${device} 0600 - - - ${numbers}\n`);
    await host.shell(`rm -f ${device} && systemd-tmpfiles --create ${file}`);
  }

  /** Also gives the host a mount unit that is not started. */
  async attach(host: BootedHost): Promise<void> {
    await this.attachDevice(host);
    await host.write(
      `${UNITS}/${MOUNT_UNIT}`,
      `[Mount]\nWhat=${DISK_DEVICE}\nWhere=${MOUNT_POINT}\nType=ext4\n`,
    );
    await host.shell(`mkdir -p ${MOUNT_POINT} && systemctl daemon-reload`);
  }

  /**
   * The names of the hosts that have the file system open, in any namespace or after a lazy
   * unmount. It reads sysfs, because an exclusive open of the device could fail a mount by hb.
   */
  openOn(): readonly string[] {
    return [...this.#loops]
      .filter(([, loop]) =>
        ["ext4", "xfs"].some((type) =>
          unlessGone(() => Deno.statSync(loop.replace("/dev", `/sys/fs/${type}`)))
        )
      )
      .map(([{ name }]) => name).sort();
  }

  /** The kernel detaches a device that is still mounted when its host has gone. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const loop of this.#loops.values()) await runOrThrow(["losetup", "--detach", loop]);
    await Deno.remove(this.directory, { recursive: true });
  }
}

/** A user is a process or a mount that keeps the disk open, and that hb does not manage. */
export const DISK_USERS = ["container", "bindMount", "backup", "logReader", "login"] as const;
export type DiskUser = typeof DISK_USERS[number];

const BIND_POINT = "/srv/export";
const READY = "systemd-notify --ready";

/** The script of each user that is a process. It runs in the unit of the user's name. */
const SCRIPTS: Readonly<Record<Exclude<DiskUser, "bindMount">, string>> = {
  // It is idle: it has a private copy of the mounts, but no open file.
  container: `exec unshare --mount --propagation private sh -c '${READY}; exec sleep infinity'`,
  // It ignores SIGTERM.
  backup: `trap '' TERM; cd ${MOUNT_POINT} && exec <${ARCHIVE} && ${READY} && exec sleep infinity`,
  logReader: `exec <${MOUNT_POINT}/${ARCHIVE} && ${READY} && exec tail -f`,
  // PAM gives a login its UID.
  login: `exec script -c 'echo 0 >/proc/self/loginuid && cd ${MOUNT_POINT} && ${READY} &&
    exec sleep infinity' /dev/null`,
};

/** Returns once the user has the disk open. The host must have mounted the disk. */
export async function startUser(host: BootedHost, user: DiskUser): Promise<void> {
  if (user === "bindMount") {
    await host.shell(`mkdir -p ${BIND_POINT} && mount --bind ${MOUNT_POINT} ${BIND_POINT}`);
    return;
  }
  await host.write(`/run/${user}.sh`, SCRIPTS[user]);
  await host.shell(`systemd-run --collect --unit=${user} --slice=user.slice \
    -p Type=notify -p NotifyAccess=all -p KillSignal=KILL sh /run/${user}.sh`);
}

/** True if the user's process still runs, or if its mount still exists. */
export async function hasUser(host: BootedHost, user: DiskUser): Promise<boolean> {
  const argv = user === "bindMount" ? ["mountpoint", BIND_POINT] : ["systemctl", "is-active", user];
  return (await host.run(...argv)).code === 0;
}

/** Ends the user, unless it has already ended. */
export async function stopUser(host: BootedHost, user: DiskUser): Promise<void> {
  await host.run(...user === "bindMount" ? ["umount", BIND_POINT] : ["systemctl", "stop", user]);
}

const MIRROR = "/var/mirror";

/**
 * Installs the job `mirror.service`, and the result of its previous run. Like `rsync --delete`, it
 * erases its copy if it runs on the empty mount point. Only `RequiresMountsFor=` prevents that.
 */
export async function installMirror(host: BootedHost): Promise<void> {
  await host.write(
    "/usr/local/bin/mirror",
    `#!/bin/sh -e
cp -a ${MOUNT_POINT}/. ${MIRROR}
cd ${MIRROR}
for name in *; do [ -e "${MOUNT_POINT}/$name" ] || rm -rf "$name"; done
`,
    0o755,
  );
  await host.write(
    `${UNITS}/mirror.service`,
    `[Unit]
RequiresMountsFor=${MOUNT_POINT}
StartLimitIntervalSec=0
[Service]
Type=oneshot
ExecStart=/usr/local/bin/mirror
`,
  );
  await host.shell(`mkdir -p ${MIRROR} && touch ${MIRROR}/${ARCHIVE} && systemctl daemon-reload`);
}

/** True if the mirror job has erased its copy on the host. */
export const isMirrorErased = async (host: BootedHost): Promise<boolean> =>
  (await host.run("test", "-e", `${MIRROR}/${ARCHIVE}`)).code === 1;
