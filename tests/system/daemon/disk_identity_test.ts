/** Mounts XFS through two loop devices, which have separate caches as two nodes do. */
import { assertEquals } from "@std/assert";
import { runLabCommand, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { readIdentity } from "../../../src/daemon/checks/disks/identity.ts";

/** Prints what `$@` finds on the first device, after the second has mounted the image `$0`. */
const SCRIPT = `set -e; work=$(mktemp -d); cd "$work"; mkdir first second
truncate --size=300M disk; mkfs.xfs -q disk; cp --sparse=always disk clone
first=$(losetup -f --show disk) second=$(losetup -f --show "$0")
trap 'umount first second; losetup -d $first $second; cd /; rm -r "$work"' EXIT
mount -o nouuid $first first; touch first/file; xfs_freeze -f first; xfs_freeze -u first
mount -o nouuid $second second; touch second/other; sync -f second
"$@" $first`;

for (const [image, expected] of [["disk", true], ["clone", null]] as const) {
  Deno.test({
    name: `a second mount of XFS ${expected ? "is found" : "is not inferred from a clone"}`,
    ignore: Deno.uid() !== 0 || (await runLabCommand(["mkfs.xfs", "-V"])).code !== 0,
    fn: async () => {
      const identity = await readIdentity({ path: "", number: 0 }, async (argv) => ({
        status: 0,
        output: await runOrThrow([
          "unshare",
          "-m",
          "sh",
          "-c",
          SCRIPT,
          image,
          ...argv.slice(0, -1),
        ]),
      }));
      assertEquals([identity.type, identity.hasForeignMount], ["xfs", expected]);
    },
  });
}
