/** Builds a Debian 13 root file system for the test containers. It has systemd 257 and cgroup v2. */
import { HOST_ROOT, prepareRoot } from "./host_root.ts";

export const DEBIAN_13 = {
  release: "trixie",
  packages: "systemd-sysv dbus nginx haproxy iproute2 iputils-ping procps psmisc curl openssl " +
    "hostname python3 perl network-manager firewalld nftables sudo openssh-server openssh-client " +
    "rpm man-db resource-agents",
} as const;

export const UNIFIED_CGROUPS = { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" } as const;

/** Returns the environment variables that make the hosts boot from Debian 13. */
export const prepareDebian13 = async (): Promise<Record<string, string>> => ({
  [HOST_ROOT]: await prepareRoot("debian-13", DEBIAN_13),
  ...UNIFIED_CGROUPS,
});
