/** The service under test: a mount, a process that keeps the mount busy, and a virtual IP. */
import { labClusterToml } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { ClusterShape } from "./plan.ts";

export const MOUNT_POINT = "/srv/data";
export const PROCESS_NAME = "database";
export const VIRTUAL_IP = "10.77.0.200";
export const CONFIG_PATH = "/etc/hb/cluster.toml";
export const DEADTIME = 4000;

const AGENTS = "/usr/lib/ocf/resource.d/test";

/**
 * Returns the script of a resource agent that mounts the test disk. Unlike
 * ocf:heartbeat:Filesystem, it neither retries an unmount nor kills processes. The unmount
 * therefore fails if resources stop in the wrong order.
 */
const diskAgent = ({ monitorSeconds }: ClusterShape): string =>
  `#!/bin/sh
mounted() { grep -q ' ${MOUNT_POINT} ' /proc/mounts; }
case $1 in
start) mounted || mount -t tmpfs -o size=$OCF_RESKEY_size data ${MOUNT_POINT} || exit 1 ;;
stop) ! mounted || umount ${MOUNT_POINT} || exit 1 ;;
monitor) sleep ${monitorSeconds}; mounted || exit 7 ;;
validate-all) ;;
meta-data) echo '<resource-agent name="disk"><version>1.0</version>
<parameters><parameter name="size"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/></actions></resource-agent>' ;;
*) exit 3 ;;
esac
`;

const DATABASE_UNIT = `[Unit]
StartLimitIntervalSec=0
[Service]
Type=exec
WorkingDirectory=${MOUNT_POINT}
ExecStart=/usr/local/bin/${PROCESS_NAME} infinity
ExecStop=/bin/sleep 0.3
`;

/**
 * Returns the fencing tables of cluster.toml. They set `panic`, the command with which a node
 * fences itself, to reboot only that test host. The default would reset the kernel that all test
 * hosts share.
 */
const fencingTables = (command: string): string =>
  `[fencing]
panic = ["/bin/systemctl", "reboot", "--force"]
[[fence]]
name = "power"
agent = "command"
command = ["${command}"]
random_delay = "500ms"
`;

/** Otherwise the service would wait for an administrator after most faults. */
const ACCEPT_TIMEOUTS = "[fencing]\nenabled = false\n";

const dependency = (first: string, then: string): string =>
  `[[order]]
first = "${first}"
then = "${then}"
[[colocation]]
resource = "${then}"
with = "${first}"
`;

/**
 * Returns the cluster.toml for the service under test. If `megabytes` changes, hb restarts the disk
 * resource and the resources that depend on it.
 */
export function workloadConfig(
  shape: ClusterShape,
  fenceCommand: string,
  megabytes: number,
): string {
  const cluster = labClusterToml({
    nodes: Array.from({ length: shape.nodes }, (_, index) => `n${index + 1}`),
    directory: "/etc/hb",
    keepalive: "400ms",
    deadtime: `${DEADTIME}ms`,
    initdead: `${2 * DEADTIME}ms`,
    more: shape.fencing ? fencingTables(fenceCommand) : ACCEPT_TIMEOUTS,
    defaults: 'monitor = "3s"',
    groups: [],
  });
  const constraints = shape.grouped
    ? `[[group]]\nname = "service"\nmembers = ["database", "vip"]\n${dependency("disk", "service")}`
    : dependency("disk", "database") + dependency("database", "vip");
  return `${cluster}
[[resource]]
name = "disk"
agent = "ocf:test:disk"
params = { size = "${megabytes}m" }
[[resource]]
name = "database"
agent = "systemd:database"
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${VIRTUAL_IP}/24", interface = "eth0" }
${constraints}`;
}

export async function installWorkload(host: BootedHost, shape: ClusterShape): Promise<void> {
  await host.shell(
    `mkdir -p ${MOUNT_POINT} ${AGENTS} && cp /bin/sleep /usr/local/bin/${PROCESS_NAME}`,
  );
  await host.write(`${AGENTS}/disk`, diskAgent(shape), 0o755);
  await host.write("/etc/systemd/system/database.service", DATABASE_UNIT);
}
