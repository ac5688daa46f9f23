/** Runs Pacemaker and Corosync on a booted host. */
import type { BootedHost } from "../support/lab/booted_host.ts";

/** Enables and starts both services. The host must be one of the nodes in `corosyncConf`. */
export async function startPacemaker(
  host: BootedHost,
  corosyncConf: string,
  cib: string,
): Promise<void> {
  // The test containers lack Pacemaker's executables, so copy them from this machine.
  for (const path of ["/usr/sbin/pacemakerd", "/usr/sbin/crm_resource"]) {
    await host.copy(path, path, 0o755);
  }
  await host.write("/etc/corosync/corosync.conf", corosyncConf);
  await host.shell("rm -f /var/lib/pacemaker/cib/*");
  await host.write("/var/lib/pacemaker/cib/cib.xml", cib, 0o600);
  await host.shell(`set -e
    chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml
    firewall-cmd --add-port=5405/udp
    firewall-cmd --permanent --add-port=5405/udp
    systemctl add-wants multi-user.target pacemaker
    systemctl start pacemaker`);
}
