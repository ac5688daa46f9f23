/**
 * Runs Debian's Heartbeat 3 on a lab node.
 *
 * Heartbeat kills processes by name and reboots its host if a stop fails. It therefore runs in its
 * own PID namespace, in which the reboot commands are disabled.
 */
import type { LabCommandResult, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { PidNamespace } from "./pid_namespace.ts";

export const HEARTBEAT_EXECUTABLE = "/usr/libexec/heartbeat/heartbeat";
const SCRIPTS = "/usr/share/heartbeat";
const SECRET = "s3cret-of-the-lab";

export interface HeartbeatSettings {
  readonly autoFailback: "on" | "off" | "legacy";
  /** The lines of haresources, such as `n1 IPaddr::10.77.0.200/24/eth0 nginx`. */
  readonly haresources: readonly string[];
  /** Each node's address on eth0. */
  readonly addresses: readonly string[];
  /** The deadtime in seconds. */
  readonly deadtime: number;
}

/**
 * Writes Heartbeat's files to the node's directory and mounts them at /etc/ha.d, where hb also
 * finds them.
 */
export async function installHeartbeat(
  node: LabNode,
  { autoFailback, haresources, addresses, deadtime }: HeartbeatSettings,
): Promise<void> {
  const { directory } = node;
  await node.shell(`
set -e
cp -a /etc/ha.d ${directory}/ha.d && mount --bind ${directory}/ha.d /etc/ha.d
cp -a /var/lib/heartbeat ${directory}/heartbeat && mount --bind ${directory}/heartbeat /var/lib/heartbeat
rm -f /var/lib/heartbeat/hb_generation /var/lib/heartbeat/hb_uuid /var/lib/heartbeat/hostcache
`);
  const files = {
    "ha.cf": [
      `logfile ${directory}/ha-log`,
      "keepalive 200ms",
      `warntime ${deadtime * 500}ms`,
      `deadtime ${deadtime}`,
      `initdead ${deadtime * 2}`,
      "udpport 694",
      ...addresses.map((address) => `ucast eth0 ${address}`),
      `auto_failback ${autoFailback}`,
      "node n1 n2",
      "crm off",
    ],
    haresources,
    authkeys: ["auth 1", `1 sha1 ${SECRET}`],
  };
  for (const [name, lines] of Object.entries(files)) {
    await Deno.writeTextFile(`${directory}/ha.d/${name}`, `${lines.join("\n")}\n`, { mode: 0o600 });
  }
}

/** The script that runs as PID 1 of Heartbeat's namespace. */
const INIT_SCRIPT = `
set -e
mount -t tmpfs tmpfs /dev/shm
# its number is another process's in a new namespace
rm -f /run/heartbeat.pid
mkdir -p /run/heartbeat
chown hacluster:haclient /run/heartbeat
for resets in /sbin/reboot /sbin/shutdown /usr/bin/systemctl; do
  if [ -e $resets ]; then mount --bind /bin/false $resets; fi
done
set +e
${HEARTBEAT_EXECUTABLE}
`;

export class HeartbeatNode {
  readonly #own: PidNamespace;

  constructor(private readonly node: LabNode) {
    this.#own = new PidNamespace(node);
  }

  /** Starts Heartbeat and returns immediately. */
  start(): void {
    this.#own.start(INIT_SCRIPT);
  }

  /** Runs a command in the namespace of the running Heartbeat. */
  async run(...argv: readonly string[]): Promise<LabCommandResult> {
    return await this.#own.run(...argv);
  }

  /** Returns the output of `cl_status nodestatus`. */
  async statusOf(name: string): Promise<string> {
    return (await this.run("cl_status", "nodestatus", name)).output.trim();
  }

  async resourceStatus(): Promise<string> {
    return (await this.run("cl_status", "rscstatus")).output.trim();
  }

  standby(what: string): Promise<LabCommandResult> {
    return this.run(`${SCRIPTS}/hb_standby`, what);
  }

  takeover(what: string): Promise<LabCommandResult> {
    return this.run(`${SCRIPTS}/hb_takeover`, what);
  }

  /** Runs `heartbeat -k`, which releases the resources and stops Heartbeat. */
  async stop(): Promise<void> {
    await this.run(HEARTBEAT_EXECUTABLE, "-k");
    await this.end();
  }

  /** Kills Heartbeat's remaining processes. */
  async end(): Promise<void> {
    await this.#own.end();
  }

  async log(): Promise<string> {
    const text = await Deno.readTextFile(`${this.node.directory}/ha-log`).catch(() => "(no log)");
    return text.split("\n").slice(-60).map((line) => `  ${this.node.name}| ${line}`).join("\n");
  }
}
