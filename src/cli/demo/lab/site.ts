/** The network infrastructure of a lab: switches and the hosts that are connected to them. */
import { type LabNetwork, VethLink } from "./veth_link.ts";
import { labNetworkPrefix } from "./cluster_file.ts";
import { runOrThrow } from "./command.ts";
import { LinuxNamespaceSet } from "./namespace.ts";

/** The namespaces, links and directory of one lab host. */
export interface DemoLabHost {
  readonly name: string;
  /** The host's private directory. */
  readonly directory: string;
  readonly space: LinuxNamespaceSet;
  /** The host's virtual network links (veth pairs), in the order eth0, eth1 and so on. */
  readonly vethLinks: readonly VethLink[];
}

export interface DemoLabHostOptions {
  readonly name: string;
  /** The last octet of the host's IP addresses. */
  readonly octet: number;
  /**
   * A shell script that runs as root in the host's namespaces before its links are created. $1 is
   * the host's directory.
   */
  readonly script?: string;
  /** The number of networks that the host is connected to (default: all). */
  readonly networks?: number;
}

export class LabInfrastructure {
  private constructor(
    /** The lab's temporary directory, which `close` removes. */
    readonly directory: string,
    private readonly outside: LinuxNamespaceSet,
    private readonly networks: readonly LabNetwork[],
  ) {}

  /** A directory that every host booted with systemd-nspawn can read. */
  get shared(): string {
    return `${this.directory}/shared`;
  }

  static async open(networkCount: number): Promise<LabInfrastructure> {
    const directory = await Deno.makeTempDir({ prefix: "hb-lab-" });
    const outside = await LinuxNamespaceSet.outermost(CLEANUP_SCRIPT, [directory]);
    const networks = Array.from({ length: networkCount }, (_, index): LabNetwork => ({
      bridge: `sw${index}`,
      prefix: labNetworkPrefix(index),
    }));
    for (const { bridge } of networks) {
      await runOrThrow(
        outside.enter(["ip", "-batch", "-"]),
        `link add name ${bridge} type bridge\nlink set ${bridge} up\n`,
      );
    }
    const site = new LabInfrastructure(directory, outside, networks);
    await Deno.mkdir(site.shared);
    return site;
  }

  async add(
    { name, octet, script = "", networks: count }: DemoLabHostOptions,
  ): Promise<DemoLabHost> {
    const directory = `${this.directory}/${name}`;
    await Deno.mkdir(directory);
    const space = await this.outside.inner(`hostname ${name}; ${script}`, [directory]);
    await runOrThrow(this.outside.enter(["sh", "-c", PIN, `${directory}.net`, String(space.pid)]));
    const vethLinks = this.networks.slice(0, count).map((network, index) =>
      new VethLink({
        outside: this.outside,
        inside: space,
        network,
        interface: `eth${index}`,
        port: `${name}p${index}`,
        address: `${network.prefix}.${octet}/24`,
      })
    );
    for (const link of vethLinks) await link.create();
    return { name, directory, space, vethLinks };
  }

  /**
   * Kills every process in the lab's namespaces, including those that the lab did not start, and
   * removes the lab's files.
   */
  async close(): Promise<void> {
    await this.outside.close();
  }
}

/** Adds a client host to the first network, with an address above those of all nodes. */
export const addClientHostToLab = async (site: LabInfrastructure): Promise<LinuxNamespaceSet> =>
  (await site.add({ name: "client", octet: 100, networks: 1 })).space;

/**
 * The shell script that runs when the lab closes or its process dies. It kills the processes in the
 * lab's namespaces until none remain, then removes the cgroups and files.
 */
const CLEANUP_SCRIPT = `
killed=1
while [ $killed = 1 ]; do
  killed=0
  for process in /proc/[0-9]*; do
    for pinned in "$1"/*.net; do
      [ $process/ns/net -ef "$pinned" ] && kill -9 \${process#/proc/} 2>/dev/null && killed=1
    done
  done
done
[ -e "$1/cgroups" ] && while read -r cgroup; do
  for attempt in 1 2 3 4 5; do
    find "$cgroup" -depth -type d -delete 2>/dev/null && break
    sleep 0.2
  done
done <"$1/cgroups"
umount "$1"/*.net
rm -rf "$1"
`;

/**
 * A shell command that keeps the network namespace of process $1 alive, by bind-mounting it at $0.
 * `CLEANUP_SCRIPT` finds the processes to kill by the namespace's inode number, so the kernel must
 * not reuse that number.
 */
const PIN = 'touch "$0" && mount --bind "/proc/$1/ns/net" "$0"';
