/**
 * Builds a Debian 13 root file system for the test containers. It is the closest available
 * substitute for RHEL 10: it has systemd 257, cgroup v2, and current firewalld and NetworkManager.
 */
import { fileURLToPath } from "node:url";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";

/**
 * The environment variable that names a directory for the containers to boot from, instead of the
 * test machine's own root.
 */
export const HOST_ROOT = "HB_HOST_ROOT";

const ROOT = fileURLToPath(new URL("../../../.cache/debian-13", import.meta.url));

const PACKAGES =
  "systemd-sysv dbus nginx haproxy iproute2 iputils-ping procps psmisc curl openssl " +
  "hostname python3 perl network-manager firewalld nftables sudo openssh-server openssh-client " +
  "rpm man-db resource-agents";

const BUILD = `root=$0
rm -rf --one-file-system "$root"
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --include="$1" trixie "$root" "$mirror"`;

/**
 * Builds the Debian 13 root file system if it is missing or outdated. Returns the environment
 * variables that make the lab's containers boot from it.
 */
export async function prepareDebian13(): Promise<Record<string, string>> {
  const stamp = `${ROOT}.inputs`;
  if (await Deno.readTextFile(stamp).catch(() => null) !== BUILD + PACKAGES) {
    console.log(`Preparing Debian 13 in ${ROOT}. This takes a few minutes, and needs mmdebstrap.`);
    await runOrThrow(["rm", "-f", stamp]);
    await runOrThrow(["sh", "-ec", BUILD, ROOT, PACKAGES]);
    await Deno.writeTextFile(stamp, BUILD + PACKAGES);
  }
  return { [HOST_ROOT]: ROOT, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" };
}
