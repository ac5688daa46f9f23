/**
 * Builds a Debian 13 root file system for the test containers. It is the closest available
 * substitute for RHEL 10: it has systemd 257, cgroup v2, and current firewalld and NetworkManager.
 */
import { HOST_ROOT, prepareRoot } from "./host_root.ts";

const PACKAGES =
  "systemd-sysv dbus nginx haproxy iproute2 iputils-ping procps psmisc curl openssl " +
  "hostname python3 perl network-manager firewalld nftables sudo openssh-server openssh-client " +
  "rpm man-db resource-agents";

/** Returns the environment variables that make the hosts boot from Debian 13. */
export async function prepareDebian13(): Promise<Record<string, string>> {
  const root = await prepareRoot("debian-13", { release: "trixie", packages: PACKAGES });
  return { [HOST_ROOT]: root, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" };
}
