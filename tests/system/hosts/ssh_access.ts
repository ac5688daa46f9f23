/**
 * Gives the test hosts SSH access to each other. The keys and accounts exist only on those hosts.
 */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";

export const labAddress = (octet: number): string => SERVICE_ADDRESS.replace(/\d+$/, String(octet));

/** The SSH and sudo password of the user `alice`. The user `deploy` and root use a key. */
export const SUDO_PASSWORD = `it's a "$ecret" \\`;

/** A log file with one line for each password prompt of ssh. */
export const SSH_PROMPT_LOG = "/run/ssh-prompts";

const KEY = "/etc/ssh/lab_key";

const SERVER = `HostKey ${KEY}
AuthorizedKeysFile ${KEY}.pub
PermitRootLogin yes
UsePAM no
KexAlgorithms curve25519-sha256
MaxSessions 3
Match User alice
  PubkeyAuthentication no
`;

const CLIENT = `Host alice-n2
  HostName n2
  User alice
  RequestTTY force
Host *
  IdentityFile ${KEY}
  IdentityAgent none
  HostKeyAlias lab
  UserKnownHostsFile /etc/ssh/lab_known_hosts
`;

export async function enableSsh(hosts: readonly BootedHost[]): Promise<void> {
  const key = await hosts[0]!.shell(`ssh-keygen -q -t ed25519 -N '' -f ${KEY} && cat ${KEY}`);
  const names = hosts.map(({ name }, index) => `${labAddress(index + 1)} ${name}\n`).join("");
  await Promise.all(hosts.map(async (host) => {
    await host.write(KEY, key, 0o600);
    await host.write("/etc/hosts", `127.0.0.1 localhost\n${names}`);
    await host.write("/etc/ssh/sshd_config", SERVER);
    await host.write("/etc/ssh/ssh_config", CLIENT);
    await host.write("/etc/ssh/password", `${SUDO_PASSWORD}\n`);
    await host.write(
      "/etc/ssh/askpass",
      `#!/bin/sh\necho >>${SSH_PROMPT_LOG}; cat /etc/ssh/password`,
      0o755,
    );
    await host.write(
      "/etc/sudoers",
      "alice ALL=(ALL) ALL\ndeploy ALL=(ALL) NOPASSWD: ALL\n",
      0o440,
    );
    await host.shell(`set -e
      mount -t tmpfs -o mode=700 tmpfs /root
      ssh-keygen -y -f ${KEY} >${KEY}.pub; chmod 644 ${KEY}.pub
      echo "lab $(cat ${KEY}.pub)" >/etc/ssh/lab_known_hosts
      usermod -p '*' root
      useradd -m -p '*' -s /bin/bash deploy
      echo 'echo Welcome' >~deploy/.bashrc
      useradd -m -p "$(openssl passwd -6 -in /etc/ssh/password)" alice
      systemctl start ssh`);
  }));
}

/** Runs a command on a pseudo-terminal, and types the lines. */
export const runOnTerminal = (
  host: BootedHost,
  command: string,
  ...lines: readonly string[]
): ReturnType<BootedHost["run"]> =>
  host.run(
    ...["env", "SHELL=/bin/sh", "SSH_ASKPASS=/etc/ssh/askpass", "SSH_ASKPASS_REQUIRE=force"],
    ...["sh", "-c", `printf '%s\\n' "$@" | script -qec "$0" /dev/null`, command, ...lines],
  );
