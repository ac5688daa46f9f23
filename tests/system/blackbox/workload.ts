/**
 * The service under test: a mount, a process that keeps the mount busy, and a virtual IP. On a
 * shared disk, that process stores a record for each request.
 */
import { labClusterToml } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import {
  DISK_DEVICE,
  installMirror,
  MOUNT_POINT,
  MOUNT_UNIT,
  type SharedDisk,
} from "../../support/lab/shared_disk.ts";
import { type ClusterShape, type Job, resourcesOf } from "./plan.ts";

export const PROCESS_NAME = "database";
export const VIRTUAL_IP = "10.77.0.200";
export const CONFIG_PATH = "/etc/hb/cluster.toml";
export const DEADTIME = 4000;
export const RECORDS_PATH = `${MOUNT_POINT}/records`;

const UNITS = "/etc/systemd/system";
const AGENTS = "/usr/lib/ocf/resource.d/test";

/**
 * Returns the script of a resource agent that mounts the test disk. Unlike
 * ocf:heartbeat:Filesystem, it neither retries an unmount nor kills processes. The unmount
 * therefore fails if resources stop in the wrong order.
 */
const diskAgent = ({ monitorSeconds }: ClusterShape): string => `#!/bin/sh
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
 * An HTTP server in Perl that appends a unique record for each request, and responds with that
 * record once it is durable. The leading newline ends a record that a crash has torn.
 */
const RECORD_SERVER = String.raw`use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
open my $file, ">>", "${RECORDS_PATH}" or die $!;
chomp(my $run = qx(hostname | tr -d '\n'; date +-%T.%N));
my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 64, ReuseAddr => 1) or die $!;
for (my $count = 1; my $client = $server->accept; $count++) {
  $client->sockopt(SO_RCVTIMEO, pack("l!l!", 0, 200000));
  sysread $client, my $request, 1024 or next;
  syswrite $file, "\n$run-$count\n" and $file->sync or die $!;
  print $client "HTTP/1.0 200 OK\r\n\r\n$run-$count";
}
`;

/** The start and the stop take some time, so that faults can interrupt them. */
const recordServerUnit = ({ mount }: ClusterShape): string => `[Unit]
StartLimitIntervalSec=0
${mount === "Filesystem" ? "" : `RequiresMountsFor=${MOUNT_POINT}`}
[Service]
Type=exec
ExecStartPre=/bin/sleep 0.3
ExecStart=/usr/local/bin/${PROCESS_NAME} /usr/local/lib/records.pl
ExecStop=/bin/sleep 0.3
`;

/** Like configuration management or a timer, it keeps starting a unit, also after a reboot. */
const REPEAT_UNIT = `[Service]
ExecStart=/bin/sh -c 'while sleep 0.4; do systemctl start --no-block %i; done'
[Install]
WantedBy=multi-user.target
`;

export const jobUnit = (job: Job): string => `repeat@${job === "starter" ? "database" : job}`;

/**
 * Returns the fencing tables of cluster.toml. They set `panic`, the command with which a node
 * fences itself, to reboot only that test host. The default would reset the kernel that all test
 * hosts share.
 */
const fencingTables = (command: string): string => `[fencing]
panic = ["/bin/systemctl", "reboot", "--force"]
[[fence]]
name = "power"
agent = "command"
command = ["${command}"]
random_delay = "500ms"
`;

/** Otherwise the service would wait for an administrator after most faults. */
const ACCEPT_TIMEOUTS = "[fencing]\nenabled = false\n";

const dependency = (first: string, then: string): string => `[[order]]
first = "${first}"
then = "${then}"
[[colocation]]
resource = "${then}"
with = "${first}"
`;

function diskResource({ mount }: ClusterShape, megabytes: number): string {
  const head = '[[resource]]\nname = "disk"\n';
  return {
    tmpfs: `${head}agent = "ocf:test:disk"\nparams = { size = "${megabytes}m" }`,
    unit: `${head}agent = "systemd:${MOUNT_UNIT}"`,
    required: "",
    Filesystem: `${head}agent = "ocf:heartbeat:Filesystem"
params = { device = "${DISK_DEVICE}", directory = "${MOUNT_POINT}", fstype = "ext4" }`,
  }[mount];
}

function constraintsOf(shape: ClusterShape): string {
  const group = (members: readonly string[]): string =>
    `[[group]]\nname = "service"\nmembers = ${JSON.stringify(members)}\n`;
  // `hb setup` also makes a shared disk a member of the group.
  if (shape.mount !== "tmpfs") return group(resourcesOf(shape));
  return shape.grouped
    ? group(["database", "vip"]) + dependency("disk", "service")
    : dependency("disk", "database") + dependency("database", "vip");
}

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
  return `${cluster}
${diskResource(shape, megabytes)}
[[resource]]
name = "database"
agent = "systemd:database"
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${VIRTUAL_IP}/24", interface = "eth0" }
${constraintsOf(shape)}`;
}

export async function installWorkload(host: BootedHost, shape: ClusterShape): Promise<void> {
  await host.shell(
    `mkdir -p ${MOUNT_POINT} ${AGENTS} && cp /bin/sleep /usr/local/bin/${PROCESS_NAME}`,
  );
  await host.write(`${AGENTS}/disk`, diskAgent(shape), 0o755);
  await host.write(`${UNITS}/database.service`, DATABASE_UNIT);
}

export async function installDiskWorkload(
  host: BootedHost,
  shape: ClusterShape,
  disk: SharedDisk,
): Promise<void> {
  await disk.attach(host);
  await host.shell(`cp /usr/bin/perl /usr/local/bin/${PROCESS_NAME}`);
  if (shape.mount === "Filesystem") await host.shell(`rm ${UNITS}/${MOUNT_UNIT}`);
  await host.write("/usr/local/lib/records.pl", RECORD_SERVER);
  await host.write(`${UNITS}/database.service`, recordServerUnit(shape));
  await host.write(`${UNITS}/repeat@.service`, REPEAT_UNIT);
  await installMirror(host);
}
