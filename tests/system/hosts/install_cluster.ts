/** Installs hb on booted test hosts by following the steps in the README. */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";

/** Installs `executable` with `file` as cluster.toml, and starts hb on all hosts. */
export async function installCluster(
  hosts: readonly BootedHost[],
  executable: string,
  file: string,
): Promise<void> {
  const keys = await runOrThrow([executable, "keygen"]);
  await Promise.all(hosts.map(async (host) => {
    await host.copy(executable, "/root/hb", 0o755);
    await host.shell("/root/hb install && rm /root/hb");
    await host.write("/etc/hb/keys", keys, 0o600);
    await host.write("/etc/hb/cluster.toml", file, 0o640);
  }));
  await hosts[0]?.shell("hb check /etc/hb/cluster.toml");
  await Promise.all(hosts.map((host) => host.shell("systemctl enable --now hb")));
}
