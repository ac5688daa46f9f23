/**
 * Heartbeat 3 itself, as Debian has it, on a node of the lab.
 *
 * It kills by name, and resets its host where a stop fails: so it has processes of its own (a PID
 * namespace), and what would reset the machine does nothing there.
 */
import type { CommandResult, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { OwnProcesses } from "./own_processes.ts";

export const HEARTBEAT = "/usr/libexec/heartbeat/heartbeat";
const SCRIPTS = "/usr/share/heartbeat";
const SECRET = "s3cret-of-the-lab";

export interface HeartbeatSettings {
  readonly autoFailback: "on" | "off" | "legacy";
  /** A line each, e.g. `n1 IPaddr::10.77.0.200/24/eth0 nginx`. */
  readonly haresources: readonly string[];
  /** Each node's address on eth0. */
  readonly addresses: readonly string[];
  /** In seconds. */
  readonly deadtime: number;
}

/** Its files in the node's room, where hb finds them, too. */
export async function installHeartbeat(
  node: LabNode,
  { autoFailback, haresources, addresses, deadtime }: HeartbeatSettings,
): Promise<void> {
  const { room } = node;
  await node.shell(`
set -e
cp -a /etc/ha.d ${room}/ha.d && mount --bind ${room}/ha.d /etc/ha.d
cp -a /var/lib/heartbeat ${room}/heartbeat && mount --bind ${room}/heartbeat /var/lib/heartbeat
rm -f /var/lib/heartbeat/hb_generation /var/lib/heartbeat/hb_uuid /var/lib/heartbeat/hostcache
`);
  const files = {
    "ha.cf": [
      `logfile ${room}/ha-log`,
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
    await Deno.writeTextFile(`${room}/ha.d/${name}`, `${lines.join("\n")}\n`, { mode: 0o600 });
  }
}

/** The first of its processes. */
const FIRST = `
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
${HEARTBEAT}
`;

export class HeartbeatNode {
  readonly #own: OwnProcesses;

  constructor(private readonly node: LabNode) {
    this.#own = new OwnProcesses(node);
  }

  /** Does not wait for anything. */
  start(): void {
    this.#own.start(FIRST);
  }

  /** A command on the node while Heartbeat runs there. */
  async run(...argv: readonly string[]): Promise<CommandResult> {
    return await this.#own.run(...argv);
  }

  /** `cl_status nodestatus`. */
  async statusOf(name: string): Promise<string> {
    return (await this.run("cl_status", "nodestatus", name)).output.trim();
  }

  async resourceStatus(): Promise<string> {
    return (await this.run("cl_status", "rscstatus")).output.trim();
  }

  standby(what: string): Promise<CommandResult> {
    return this.run(`${SCRIPTS}/hb_standby`, what);
  }

  takeover(what: string): Promise<CommandResult> {
    return this.run(`${SCRIPTS}/hb_takeover`, what);
  }

  /** `heartbeat -k`: gives its resources up and ends. */
  async stop(): Promise<void> {
    await this.run(HEARTBEAT, "-k");
    await this.end();
  }

  /** What is left of it. */
  async end(): Promise<void> {
    await this.#own.end();
  }

  async log(): Promise<string> {
    const text = await Deno.readTextFile(`${this.node.room}/ha-log`).catch(() => "(no log)");
    return text.split("\n").slice(-60).map((line) => `  ${this.node.name}| ${line}`).join("\n");
  }
}
