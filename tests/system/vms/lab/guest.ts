/** One QEMU guest. Guest N has eth0 192.168.1.N, eth1 192.168.2.N and a BMC at 192.168.9.N. */
import { fileURLToPath } from "node:url";
import {
  DemoLabError,
  type LabCommandResult,
  runLabCommand,
  runOrThrow,
} from "../../../../src/cli/demo/lab/command.ts";
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import type { LinuxNamespaceSet } from "../../../../src/cli/demo/lab/namespace.ts";

export const POWER_SCRIPT = fileURLToPath(new URL("power.sh", import.meta.url));
/**
 * How long a test waits for an expected condition. It is long because emulated virtual machines are
 * slow.
 */
export const VM_EVENTUAL_TIMEOUT_MS = 420_000;

export interface VmHost {
  readonly space: LinuxNamespaceSet;
  /** The lab's temporary directory. */
  readonly room: string;
  /** The directory that build_image.sh filled. */
  readonly image: string;
}

export class Guest {
  readonly directory: string;
  #connection = 0;

  constructor(private readonly machine: VmHost, readonly number: number, readonly name: string) {
    this.directory = `${machine.room}/${number}`;
  }

  /** Creates the disks and interfaces. The root disk is an overlay on `base`. */
  async create(base: string, kernelOptions: string): Promise<void> {
    const { directory, number, machine: { space, room, image } } = this;
    await Deno.mkdir(directory);
    await runOrThrow(space.enter(["sh", "-ec", CREATE, "sh", directory, base, String(number)]));
    const disk = (options: string) => ["-drive", `if=virtio,cache=unsafe,${options}`];
    const options = [
      ..."-accel tcg -cpu Nehalem -m 1G -nodefaults -display none".split(" "),
      ...["-kernel", `${image}/kernel`, "-initrd", `${image}/initrd`, "-append"],
      `root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off no_timer_check ` +
      // `norandmaps` disables address randomization, so that QEMU translates a program's code once
      // instead of at every start.
      `norandmaps cryptomgr.notests systemd.hostname=${this.name} ${kernelOptions}`,
      ...disk(`file=${directory}/root.qcow2`),
      ...disk(`format=raw,file=${directory}/data.raw`),
      ...disk(`format=raw,file.locking=off,file=${room}/shared.raw`),
      ...disk(`format=raw,readonly=on,file=${room}/executable.raw`),
      ...["-device", "i6300esb", "-device", "virtio-rng-pci"],
      ...[0, 1].flatMap((eth) => [
        ...["-netdev", `tap,id=eth${eth},ifname=g${number}eth${eth},script=no,downscript=no`],
        "-device",
        `virtio-net-pci,netdev=eth${eth},romfile=,mac=52:54:00:00:0${eth + 1}:0${number}`,
      ]),
      ...["-chardev", `file,id=log,append=on,path=${directory}/console`, "-serial", "chardev:log"],
      ...["-monitor", `unix:${directory}/monitor,server,nowait`],
    ];
    await Deno.writeTextFile(`${directory}/options`, options.join("\n"));
  }

  /** Runs a bash script as root. It stops at the first failing command. */
  try(script: string, input = ""): Promise<LabCommandResult> {
    const { space, image } = this.machine;
    const options = [...SSH_OPTIONS, `ControlPath=${this.directory}/ssh${this.#connection}`];
    const ssh = ["ssh", "-F", "none", "-i", `${image}/key`, ...options.map((one) => `-o${one}`)];
    return runLabCommand(
      space.enter([...ssh, `root@192.168.1.${this.number}`, `set -e\n${script}`]),
      input,
    );
  }

  /** Like `try`, but returns the trimmed output, and throws if the script fails. */
  async sh(script: string, input = ""): Promise<string> {
    const { code, output } = await this.try(script, input);
    if (code !== 0) {
      throw new DemoLabError(`${this.name}: status ${code} from ${script}\n${output}`);
    }
    return output.trim();
  }

  async write(path: string, text: string, mode = "644"): Promise<void> {
    await this.sh(`install -D -m ${mode} /dev/stdin '${path}'`, text);
  }

  /** Repeats a script until it succeeds, and returns its output. */
  async until(script: string, bound = VM_EVENTUAL_TIMEOUT_MS): Promise<string> {
    let last = { code: 1, output: "" };
    const succeeds = async () => (last = await this.try(script)).code === 0;
    await until(`${this.name} passes: ${script}`, bound, succeeds, () => last.output, 2000);
    return last.output.trim();
  }

  /** True if the guest's kernel has the address. Throws if the guest does not respond. */
  async hasAddress(address: string): Promise<boolean> {
    return await this.sh(`ip -o address show to ${address}`) !== "";
  }

  /**
   * Cuts the guest's power, so unsynced data is lost. The guest then stays off until `powerOn` is
   * called, even if a fence agent switches it on.
   */
  async powerOff(): Promise<void> {
    await Deno.writeTextFile(`${this.directory}/stay-down`, "");
    await this.#power("0");
  }

  /** Boots the guest, or resumes a saved memory image, and waits for SSH. */
  async powerOn(memory?: string, bound = VM_EVENTUAL_TIMEOUT_MS): Promise<void> {
    await this.powerOff();
    await Deno.remove(`${this.directory}/stay-down`);
    await this.#power("1", ...memory === undefined ? [] : ["-incoming", `exec:cat '${memory}'`]);
    await this.until("true", bound);
  }

  async #power(...args: string[]): Promise<void> {
    this.#connection += 1;
    await runOrThrow(
      this.machine.space.enter([POWER_SCRIPT, this.directory, "set", "power", ...args]),
    );
  }

  /**
   * Connects or disconnects a guest's interface at the virtual switch. The guest does not see a
   * loss of carrier.
   */
  async link(eth: "eth0" | "eth1", state: "up" | "down"): Promise<void> {
    await runOrThrow(
      this.machine.space.enter(["ip", "link", "set", `g${this.number}${eth}`, state]),
    );
  }

  /** Runs a QEMU monitor command, such as `stop` or `cont`. */
  monitor(command: string): Promise<string> {
    return runOrThrow(["socat", "-", `unix-connect:${this.directory}/monitor`], `${command}\n`);
  }
}

const SSH_OPTIONS = [
  "BatchMode=yes",
  "ConnectTimeout=20",
  "ControlMaster=auto",
  "ControlPersist=yes",
  "KexAlgorithms=curve25519-sha256",
  "LogLevel=error",
  "ServerAliveInterval=15",
  "StrictHostKeyChecking=no",
  "UserKnownHostsFile=/dev/null",
];

const CREATE = `
qemu-img create -q -f qcow2 -b "$2" -F "\${2##*.}" "$1/root.qcow2"
truncate -s 512M "$1/data.raw"
for eth in eth0 eth1; do
  ip tuntap add g$3$eth mode tap
  ip link set g$3$eth up master $eth
done`;
