/** The ground of a lab: switches, and hosts that are plugged into them. */
import { Cable, type Network } from "./cable.ts";
import { networkPrefix } from "./cluster_file.ts";
import { must } from "./command.ts";
import { Namespace } from "./namespace.ts";

/** A host as the site makes it: namespaces, cables and a directory. */
export interface Ground {
  readonly name: string;
  /** A directory of its own. */
  readonly room: string;
  readonly space: Namespace;
  /** eth0, eth1 … */
  readonly cables: readonly Cable[];
}

export interface Plot {
  readonly name: string;
  /** The last one of its addresses. */
  readonly octet: number;
  /** Run as root in its namespaces before its cables are laid; $1 is its directory. */
  readonly script?: string;
  /** On how many of the networks it is; on all where nothing is said. */
  readonly networks?: number;
}

export class Site {
  private constructor(
    /** All its files; gone when it is closed. */
    readonly room: string,
    private readonly outside: Namespace,
    private readonly networks: readonly Network[],
  ) {}

  /** A directory that every booted host can read. */
  get shared(): string {
    return `${this.room}/shared`;
  }

  static async open(networkCount: number): Promise<Site> {
    const room = await Deno.makeTempDir({ prefix: "hb-lab-" });
    const outside = await Namespace.outermost(FAREWELL, [room]);
    const networks = Array.from({ length: networkCount }, (_, index): Network => ({
      bridge: `sw${index}`,
      prefix: networkPrefix(index),
    }));
    for (const { bridge } of networks) {
      await must(
        outside.enter(["ip", "-batch", "-"]),
        `link add name ${bridge} type bridge\nlink set ${bridge} up\n`,
      );
    }
    const site = new Site(room, outside, networks);
    await Deno.mkdir(site.shared);
    return site;
  }

  async add({ name, octet, script = "", networks: count }: Plot): Promise<Ground> {
    const room = `${this.room}/${name}`;
    await Deno.mkdir(room);
    const space = await this.outside.inner(`hostname ${name}; ${script}`, [room]);
    await must(this.outside.enter(["sh", "-c", PIN, `${room}.net`, String(space.pid)]));
    const cables = this.networks.slice(0, count).map((network, index) =>
      new Cable({
        outside: this.outside,
        inside: space,
        network,
        interface: `eth${index}`,
        port: `${name}p${index}`,
        address: `${network.prefix}.${octet}/24`,
      })
    );
    for (const cable of cables) await cable.lay();
    return { name, room, space, cables };
  }

  /** Ends every process in it, whoever started it, and removes its files. */
  async close(): Promise<void> {
    await this.outside.close();
  }
}

/** A host that is in no cluster, on the first network; its address is above all nodes'. */
export const addClient = async (site: Site): Promise<Namespace> =>
  (await site.add({ name: "client", octet: 100, networks: 1 })).space;

/**
 * Run when the site closes or its process dies: kills what runs in its namespaces until nothing
 * does, then removes its cgroups and files.
 */
const FAREWELL = `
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
 * Keeps a namespace, $1's, for as long as the site is there. Without that its number would be free
 * while FAREWELL still looks for it, and the kernel gives it to the next one at once.
 */
const PIN = 'touch "$0" && mount --bind "/proc/$1/ns/net" "$0"';
