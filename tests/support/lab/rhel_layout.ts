/**
 * Hosts that resemble RHEL: a Debian release with similar programs, and RHEL's layout. Do not
 * distribute the roots, which contain other projects' packages.
 */
import { Buffer } from "node:buffer";
import { DEBIAN_13, UNIFIED_CGROUPS } from "./debian_13.ts";
import { HOST_ROOT, prepareRoot } from "./host_root.ts";
import GLIBC from "./rhel_8_glibc.sh" with { type: "text" };
import LAYOUT from "./rhel_layout.sh" with { type: "text" };

const PACKAGES = "usrmerge systemd-sysv libpam-systemd dbus firewalld nftables iproute2 procps " +
  "iputils-ping gawk sudo openssh-server openssh-client curl openssl nginx-light";

/** Debian 11 has the same series of firewalld, sudo and OpenSSL, but systemd 247 instead of 239. */
export const prepareRhel8 = async (): Promise<Record<string, string>> => ({
  [HOST_ROOT]: await prepareRoot("rhel-8", {
    release: "bullseye",
    packages: PACKAGES,
    script: `version=8.10\n${GLIBC}${LAYOUT}`,
  }),
});

/** Debian 13 has the same series of systemd, firewalld, NetworkManager and nginx. */
export const prepareRhel10 = async (): Promise<Record<string, string>> => ({
  [HOST_ROOT]: await prepareRoot("rhel-10", {
    release: DEBIAN_13.release,
    packages: `${DEBIAN_13.packages} libpam-systemd gawk`,
    script: `version=10.0\n${LAYOUT}`,
  }),
  ...UNIFIED_CGROUPS,
});

/** The major version that the hosts resemble, or null if they have Debian's layout. */
export function rhelVersion(): number | null {
  const version = /\/rhel-(\d+)$/.exec(Deno.env.get(HOST_ROOT) ?? "")?.[1];
  return version === undefined ? null : Number(version);
}

/** The copy differs only in the name of its loader, and runs only on hosts like RHEL 8. */
export async function copyForRhelGlibc(executable: string, copy: string): Promise<void> {
  const bytes = Buffer.from(await Deno.readFile(executable));
  bytes.write("/lib64/ld-rhel8", bytes.indexOf("/lib64/ld-linux-x86-64"));
  await Deno.writeFile(copy, bytes);
}
