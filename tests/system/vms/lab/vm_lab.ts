/**
 * A test lab of virtual machines (guests), connected to two switches in a private network
 * namespace. The test clients run in that namespace, which is also the guests' gateway
 * (192.168.1.254). Each guest has a watchdog, an empty private disk (/dev/vdb) and an empty shared
 * disk (/dev/vdc).
 */
import {
  type LabCommandResult,
  runLabCommand,
  runOrThrow,
} from "../../../../src/cli/demo/lab/command.ts";
import { LinuxNamespaceSet } from "../../../../src/cli/demo/lab/namespace.ts";
import { Guest, type VmHost } from "./guest.ts";

export class VmLab implements VmHost {
  readonly guests: readonly Guest[];

  private constructor(
    readonly space: LinuxNamespaceSet,
    readonly room: string,
    readonly image: string,
    names: readonly string[],
  ) {
    this.guests = names.map((name, index) => new Guest(this, index + 1, name));
  }

  /** Creates the network. The guests can read `executable` from /dev/vdd. */
  static async open(image: string, names: readonly string[], executable: string): Promise<VmLab> {
    const room = await Deno.makeTempDir({ prefix: "hb-vms-" });
    const space = await LinuxNamespaceSet.outermost(CLEAN_UP, [room]);
    await runOrThrow(space.enter(["sh", "-ec", SET_UP, "sh", room, executable]));
    return new VmLab(space, room, image, names);
  }

  guest(number: number): Guest {
    const guest = this.guests[number - 1];
    if (guest === undefined) throw new Error(`The lab has no guest ${number}`);
    return guest;
  }

  /**
   * Runs a bash script in the lab's gateway namespace. The script sees the real host's file system,
   * so it must write only to the lab's temporary directory, `room`.
   */
  try(script: string, input = ""): Promise<LabCommandResult> {
    return runLabCommand(this.space.enter(["bash", "-ec", script]), input);
  }

  /**
   * Runs a bash script in the lab's gateway namespace, and returns its output. Throws if the script
   * fails. Its background processes are killed when the lab closes.
   */
  async sh(script: string, input = ""): Promise<string> {
    return (await runOrThrow(this.space.enter(["bash", "-ec", script]), input)).trim();
  }

  close(): Promise<void> {
    return this.space.close();
  }
}

/**
 * A script that creates the shared disks and the two bridges. The MAC addresses and disk sizes are
 * fixed, because the guests' saved memory images contain them.
 */
const SET_UP = `
cp "$2" "$1/executable.raw"
truncate -s 512M "$1/executable.raw" "$1/shared.raw"
ip link set lo up
for eth in 0 1; do
  ip link add eth$eth address 52:54:00:00:0$((eth + 1)):fe up type bridge
  ip address add 192.168.$((eth + 1)).254/24 dev eth$eth
done`;

/**
 * A script that kills all processes in the test's network namespace and deletes its directory. It
 * runs when the `VmLab` closes or the test process dies.
 */
const CLEAN_UP = `
for process in /proc/[0-9]*; do
  pid=\${process#/proc/}
  if [ $pid != $$ ] && [ $process/ns/net -ef /proc/$$/ns/net ]; then kill -KILL $pid; fi
done 2>/dev/null
rm -rf --one-file-system "$1"`;
