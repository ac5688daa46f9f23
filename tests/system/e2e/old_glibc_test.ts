/** The daemon runs on RHEL 8's version of glibc, in a chroot that has no other libraries. */
import { assertEquals, assertMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import { runLabCommand, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { UNCOMPILED_COMMAND, UNCOMPILED_DIRECTORY } from "../../../tools/uncompiled.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  COMPILED_HB,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  HB,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const CACHE = fileURLToPath(new URL("../../../.cache/glibc-2.28", import.meta.url));

const DOWNLOAD = `[ ! -e "$0/complete" ] || exit 0
rm -rf "$0"
CONDA_OVERRIDE_GLIBC=2.28 micromamba create -q -y -p "$0" -c conda-forge sysroot_linux-64=2.28 libgcc
touch "$0/complete"`;

/**
 * A shell script that builds a chroot with glibc 2.28 and runs the daemon in it. It needs a private
 * mount namespace.
 */
const DAEMON = `cache=$0 files=$1 lab=$2 node_dir=$3 log=$4
shift 4
mkdir "$node_dir/chroot"
mount -t tmpfs tmpfs "$node_dir/chroot"
cd "$node_dir/chroot"
mkdir -p lib64 proc sys dev run ".$lab"
cp -d "$cache"/*/sysroot/lib64/*.so* "$cache/lib/libgcc_s.so.1" lib64
cp -p "$lab/keys" ".$lab"
cp -r --parents "$files" .
cp "$node_dir/cluster.toml" .
for directory in proc sys dev run; do mount --rbind /$directory $directory; done
echo $$ >/run/daemon.pid
PATH=$PATH:/usr/sbin exec chroot . "$@" run --config /cluster.toml --state /state >"$log" 2>&1`;

const micromamba = (await runLabCommand(["sh", "-c", "command -v micromamba"])).output.trim();

scenario(
  "with glibc 2.28, the daemon starts a virtual IP, which moves to the peer when the daemon stops",
  {
    needs: { [micromamba || "micromamba"]: "micromamba" },
    cluster: {
      deadtime: "10s",
      initdead: "60s",
      groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n1"] }],
    },
  },
  async (lab) => {
    await runOrThrow(["sh", "-ec", DOWNLOAD, CACHE]);
    const [n1, addressMonitor] = [lab.node(1), monitorAddresses(lab)];
    const [files, command] = HB === COMPILED_HB
      ? [HB[0], HB]
      : [UNCOMPILED_DIRECTORY, UNCOMPILED_COMMAND];
    const args = [CACHE, files, lab.directory, n1.directory, n1.logFile, ...command];
    const daemon = runLabCommand(
      n1.space.enter(["unshare", "--mount", "sh", "-ec", DAEMON, ...args]),
    );
    lab.node(2).start();
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    assertMatch(await n1.shell("cat /proc/$(cat /run/daemon.pid)/maps"), /libc-2\.28\.so/);
    await n1.shell("kill $(cat /run/daemon.pid)");
    assertEquals(await daemon, { code: 0, output: "" });
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  },
);
