/**
 * A test host in a container, with systemd as PID 1 and its own journal, D-Bus, network and disk.
 * The disk is an in-memory overlay of this machine's root, so the host can run this machine's
 * programs but cannot change its files.
 */
import { LabClusterNode } from "../../../src/cli/demo/lab/cluster_node.ts";
import {
  DemoLabError,
  type LabCommandResult,
  runLabCommand,
  runOrThrow,
} from "../../../src/cli/demo/lab/command.ts";
import {
  type LinuxNamespaceSet,
  pidsInNetworkNamespace,
} from "../../../src/cli/demo/lab/namespace.ts";
import type { DemoLabHost, LabInfrastructure } from "../../../src/cli/demo/lab/site.ts";
import { labNow, until } from "../../../src/cli/demo/lab/until.ts";
import { quoteShellArgument } from "../../../src/base/mod.ts";
import { UNCOMPILED_DIRECTORY } from "../../../tools/uncompiled.ts";
import { HOST_ROOT } from "./host_root.ts";
import { enterContainer } from "./enter_container.ts";
import { PRODUCTION_HOST_SCRIPT } from "./real_host.ts";

/**
 * The time in milliseconds that a host may take to boot. It is long because the test machine may be
 * busy.
 */
const BOOT_WITHIN = 120_000;

/**
 * A script that creates the container's root file system in $1/disk, as an overlay of the test
 * machine's root. It disables the systemd and SysV services that the test machine enables. It also
 * writes a machine ID, because without one systemd would enable all services again.
 */
const DISK = `
disk=$1/disk root=$1/disk/root
mkdir $disk
mount -t tmpfs -o size=2g tmpfs $disk
mkdir $disk/upper $disk/work $root
mount -t overlay -o lowerdir=${
  quoteShellArgument(Deno.env.get(HOST_ROOT) ?? "/")
},upperdir=$disk/upper,workdir=$disk/work overlay $root
rm -rf $root/etc/systemd/system/*.wants $root/etc/rc?.d/S* $root/var/log/journal
rm -rf $root/etc/hb $root/var/lib/hb $root/usr/local/bin/hb
mkdir $root/var/log/journal
tr -d - </proc/sys/kernel/random/uuid >$root/etc/machine-id
hostname >$root/etc/hostname
echo "127.0.0.1 localhost $(hostname)" >$root/etc/hosts
${PRODUCTION_HOST_SCRIPT}`;

/**
 * A script that runs "$@" in a new cgroup. Each container needs its own cgroup, or systemd units of
 * the same name would share their processes across containers. The script records the cgroup for
 * later cleanup. $0 is the host's directory.
 */
const IN_OWN_CGROUP = `
site=$(dirname "$0")
for tree in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
  [ -w $tree/cgroup.procs ] || continue
  case $tree in */systemd) controller=name=systemd ;; *) controller= ;; esac
  parent=$(sed -n "s/^[0-9]*:$controller://p" /proc/self/cgroup)
  [ -d "$tree$parent" ] || parent=
  cgroup=$tree$parent/$(basename "$site")-$$
  mkdir -p "$cgroup" && echo "$cgroup" >>"$site/cgroups" && echo $$ >"$cgroup/cgroup.procs" || exit
done
exec "$@"
`;

/** The path at which every container mounts the directory that the lab's hosts share. */
export const SHARED_MOUNT = "/mnt/lab";

/** With --keep-unit, systemd-nspawn exits with this status when the container reboots. */
const REBOOT = 133;

const WRITE = 'cat >"$0" && chmod "$1" "$0"';

export class BootedHost extends LabClusterNode {
  /** Resolves when the host powers off, but not when it reboots. Null while the host is off. */
  #running: Promise<void> | null = null;
  #losingPower = false;
  #init = 0;

  private constructor(labHost: DemoLabHost, private readonly shared: string) {
    super(labHost);
  }

  /** Creates the host `n<number>`, powered off. */
  static async install(site: LabInfrastructure, number: number): Promise<BootedHost> {
    const labHost = await site.add({ name: `n${number}`, octet: number, script: DISK });
    return new BootedHost(labHost, site.shared);
  }

  get isOff(): boolean {
    return this.#running === null;
  }

  /**
   * The PID of the container's init process, as seen from outside the container. It is 0 if init is
   * not running.
   */
  get init(): number {
    if (this.isOff) return 0;
    if (!isInit(this.#init)) this.#init = pidsInNetworkNamespace(this.space.net).find(isInit) ?? 0;
    return this.#init;
  }

  override get socket(): string {
    return `/proc/${this.init}/root/run/hb/hb.sock`;
  }

  /** The host's network namespace, for access from outside the container. */
  get space(): LinuxNamespaceSet {
    return this.labHost.space;
  }

  /** Switches the host on, if it is off, and does not wait for the boot. */
  switchOn(): void {
    this.#running ??= this.#runUntilOff().finally(() => {
      this.#running = null;
      this.#losingPower = false;
    });
  }

  async #runUntilOff(): Promise<void> {
    await this.reconnectSilently();
    while (!this.#losingPower && (await this.#spawn().status).code === REBOOT) {
      // The network namespace outlives a reboot, but a real host's addresses do not.
      await this.removeAddedAddresses();
    }
  }

  #spawn(): Deno.ChildProcess {
    const { space, directory, name } = this.labHost;
    const [program = "", ...args] = space.enter([
      ...["sh", "-c", IN_OWN_CGROUP, directory],
      "systemd-nspawn",
      "--quiet",
      `--directory=${directory}/disk/root`,
      `--machine=${name}`,
      `--hostname=${name}`,
      `--network-namespace-path=/proc/${space.pid}/ns/net`,
      `--bind-ro=${this.shared}:${SHARED_MOUNT}`,
      // The launcher needs these files, which the overlay lacks if they are on another file system.
      ...Deno.env.has("HB_UNCOMPILED") ? [`--bind-ro=${UNCOMPILED_DIRECTORY}`] : [],
      "--capability=all",
      "--register=no",
      "--keep-unit",
      "--console=pipe",
      "--boot",
    ]);
    return new Deno.Command(program, {
      args,
      stdin: "null",
      stdout: "null",
      stderr: "null",
      detached: true,
    }).spawn();
  }

  /** Waits until the host has finished booting or rebooting. */
  async booted(): Promise<void> {
    let state = "it has no PID 1";
    await until(
      `${this.name} has booted`,
      BOOT_WITHIN,
      async () => {
        state = (await this.run("systemctl", "is-system-running")).output.trim();
        return state === "running" || state === "degraded";
      },
      () => state,
    );
  }

  /**
   * Simulates a power loss, which kills all of the host's processes and disconnects its links
   * simultaneously. Returns the time of the power loss.
   */
  async powerOff(): Promise<number> {
    const at = labNow();
    if (this.isOff) return at;
    this.#losingPower = true;
    const cut = this.disconnectSilently();
    // A host that has only begun to boot has no PID 1 yet, so the kill is repeated.
    const off = until(`${this.name} is off`, BOOT_WITHIN, () => {
      this.#killProcesses();
      return this.isOff;
    });
    // Remove the addresses immediately, because another host may take them over within deadtime.
    await Promise.all([cut, this.removeAddedAddresses(), off]);
    return at;
  }

  /**
   * Kills every process in the container, not only PID 1. Killing PID 1 ends the other processes
   * only after a delay. During that delay hb's daemon, which has real-time priority, would restore
   * the IP addresses that `powerOff` removes.
   */
  #killProcesses(): void {
    for (const pid of this.processes()) unlessGone(() => Deno.kill(pid, "SIGKILL"));
  }

  /** The container's processes as seen from outside, beginning with PID 1. */
  processes(): readonly number[] {
    const { init } = this;
    const namespace = unlessGone(() => Deno.readLinkSync(`/proc/${init}/ns/pid`));
    if (namespace === null) return [];
    const members = pidsInNetworkNamespace(this.space.net)
      .filter((pid) => unlessGone(() => Deno.readLinkSync(`/proc/${pid}/ns/pid`)) === namespace);
    return [init, ...members];
  }

  /** Switches the host on and waits until it has booted. The disk keeps its contents. */
  async powerOn(): Promise<void> {
    this.switchOn();
    await this.booted();
  }

  /** Runs a command in all of the host's namespaces. Exits 255, like ssh, if the host is down. */
  async run(...argv: readonly string[]): Promise<LabCommandResult> {
    const { init } = this;
    if (init === 0) return { code: 255, output: `${this.name} is down` };
    return await runLabCommand(this.#enter(argv, init));
  }

  /** Runs a shell script that must succeed, and returns its output. @throws {DemoLabError} */
  async shell(script: string): Promise<string> {
    return await runOrThrow(this.#enter(["sh", "-c", script]));
  }

  /**
   * Writes a file on the container's disk. The write runs inside the container, because from
   * outside it could follow a symbolic link and overwrite a file of the real machine.
   *
   * @param mode permission bits.
   */
  async write(path: string, text: string, mode = 0o644): Promise<void> {
    await runOrThrow(this.#enter(["sh", "-c", WRITE, path, mode.toString(8)]), text);
  }

  /** Copies this machine's file `from` to `path` on the host. */
  async copy(from: string, path: string, mode = 0o644): Promise<void> {
    const write = this.#enter(["sh", "-c", WRITE, path, mode.toString(8)]);
    await runOrThrow(["sh", "-c", 'exec "$@" <"$0"', from, ...write]);
  }

  override async hb(...args: readonly string[]): Promise<LabCommandResult> {
    return await this.run("hb", ...args);
  }

  /** The journal of all boots. It is read from the disk, so the host may be off. */
  async journal(): Promise<string> {
    const directory = `--directory=${this.labHost.directory}/disk/root/var/log/journal`;
    const argv = ["journalctl", directory, "--no-pager", "--utc", "--output=short-precise"];
    return (await runLabCommand(this.space.enter(argv))).output;
  }

  protected override async log(): Promise<string> {
    return (await this.run("journalctl", "--no-pager", "--lines=25", "--output=cat")).output;
  }

  #enter(argv: readonly string[], init: number = this.init): readonly string[] {
    if (init === 0) throw new DemoLabError(`Cannot run ${argv[0]}: ${this.name} is off`);
    return enterContainer(init, argv);
  }
}

/**
 * True if the process is PID 1 of a container. NSpid in proc_pid_status(5) lists the PID in each
 * namespace, outermost first.
 */
function isInit(pid: number): boolean {
  try {
    return /^NSpid:\t\d+\t1$/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}

/** Returns the reason why this machine cannot boot hosts, or null if it can. */
export async function bootProblem(): Promise<string | null> {
  if (Deno.uid() !== 0) return "it needs root";
  const { code } = await runLabCommand(["systemd-nspawn", "--version"]);
  return code === 0 ? null : "systemd-nspawn is not installed (package systemd-container)";
}

/**
 * Returns the result of `access`, or null if it throws. Any error is taken to mean that the process
 * has exited, because /proc reports that with several error codes.
 */
export function unlessGone<Value>(access: () => Value): Value | null {
  try {
    return access();
  } catch {
    return null;
  }
}
