/**
 * Hosts that resemble RHEL 8. Debian 11 has the same series of firewalld, sudo and OpenSSL, but
 * systemd 247 instead of 239. Do not distribute the root, which contains other projects' packages.
 */
import { Buffer } from "node:buffer";
import { prepareRoot } from "./host_root.ts";
import LAYOUT from "./rhel_layout.sh" with { type: "text" };

const PACKAGES = "usrmerge systemd-sysv libpam-systemd dbus firewalld nftables iproute2 procps " +
  "iputils-ping gawk sudo openssh-server openssh-client curl openssl nginx-light";

export const prepareRhelLayout = (): Promise<string> =>
  prepareRoot("rhel-layout", { release: "bullseye", packages: PACKAGES, script: LAYOUT });

/** The copy differs only in the name of its loader, and runs only on these hosts. */
export async function copyForRhelGlibc(executable: string, copy: string): Promise<void> {
  const bytes = Buffer.from(await Deno.readFile(executable));
  bytes.write("/lib64/ld-rhel8", bytes.indexOf("/lib64/ld-linux-x86-64"));
  await Deno.writeFile(copy, bytes);
}
