/** Runs the script of ocf:hb:Filesystem against loop devices, in a private mount namespace. */
import { assertEquals } from "@std/assert";
import { runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { filesystemScriptOf } from "../../../src/engine/executor/agent/filesystem.ts";

/** `agent ACTION DEVICE` prints the exit status, and what is mounted afterwards. */
const PRELUDE = `work=$(mktemp -d); cd "$work"; point="$work/my data/disk"
for name in own other; do mkfs.ext4 -qF -L $name $name.img 8M >/dev/null; done
own=$(losetup -f --show own.img) other=$(losetup -f --show other.img) locked=$(losetup -rf --show own.img)
trap 'losetup -d $own $other $locked; cd /; umount -Rq "$point"; rm -r "$work"' EXIT
agent() {
  OCF_RESKEY_device=$2 OCF_RESKEY_directory=$point sh -c "$0" agent $1 2>/dev/null
  echo $1 $? $(for one in $(findmnt -n -o SOURCE --mountpoint "$point"); do e2label $one; done)
}
`;

const CASES = {
  "it mounts once, and unmounts": [
    "for action in monitor start start monitor stop stop monitor; do agent $action $own; done",
    "monitor 7,start 0 own,start 0 own,monitor 0 own,stop 0,stop 0,monitor 7",
  ],
  "another disk on the directory is a failure, which a stop removes": [
    'agent start $own; mount $other "$point"; for action in monitor start stop; do agent $action $own; done',
    "start 0 own,monitor 1 own other,start 1 own other,stop 0",
  ],
  "a mount whose device has lost its name is not stopped": [
    "agent start $own; agent monitor /dev/gone; agent stop /dev/gone; agent start /dev/gone",
    "start 0 own,monitor 0 own,stop 0,start 1",
  ],
  "a busy mount fails its stop": [
    'agent start $own; (cd "$point"; agent stop $own)',
    "start 0 own,stop 1 own",
  ],
  "a write-protected device does not start": ["agent start $locked", "start 1"],
} as const;

for (const [name, [script, expected]] of Object.entries(CASES)) {
  Deno.test({
    name: `ocf:hb:Filesystem: ${name}`,
    ignore: Deno.uid() !== 0,
    fn: async () => {
      const [agent = ""] = filesystemScriptOf("start");
      const { output } = await runLabCommand([
        "unshare",
        "-m",
        "sh",
        "-c",
        PRELUDE + script,
        agent,
      ]);
      assertEquals(output.trim().replaceAll("\n", ","), expected);
    },
  });
}
