/** A veth link between a node's interface and a switch, with methods that inject link faults. */
import { runOrThrow } from "./command.ts";
import type { LinuxNamespaceSet } from "./namespace.ts";

/** One test network: a Linux bridge in the lab's outer namespace, and its subnet. */
export interface LabNetwork {
  /** The bridge's name: `sw0`. */
  readonly bridge: string;
  /** The first three octets of the network's IP addresses, such as `10.77.0`. */
  readonly prefix: string;
}

export interface VethLinkEnds {
  readonly outside: LinuxNamespaceSet;
  readonly inside: LinuxNamespaceSet;
  readonly network: LabNetwork;
  /** The interface's name in the node: `eth0`. */
  readonly interface: string;
  /** The name of the switch port, which is unique in the lab. */
  readonly port: string;
  /** The node's IP address with its prefix length: `10.77.0.1/24`. */
  readonly address: string;
}

export class VethLink {
  constructor(private readonly ends: VethLinkEnds) {}

  get interface(): string {
    return this.ends.interface;
  }

  get address(): string {
    return this.ends.address.split("/")[0] ?? "";
  }

  /** Creates the veth pair, connects it to the switch and configures the node's address. */
  async create(): Promise<void> {
    const { port, network, inside } = this.ends;
    await this.#outside(
      `link add name ${port} type veth peer name ${port}i address ${macAddressOf(this.address)}
       link set ${port}i netns ${inside.pid} name ${this.interface}
       link set ${port} master ${network.bridge}
       link set ${port} up`,
    );
    await this.#inside(
      `link set lo up
       addr add ${this.ends.address} dev ${this.interface}
       link set ${this.interface} up`,
    );
  }

  /** Takes the switch port down, so that both ends lose the carrier. */
  async unplug(): Promise<void> {
    await this.#outside(`link set ${this.ends.port} down`);
  }

  async plug(): Promise<void> {
    await this.#outside(`link set ${this.ends.port} up`);
  }

  /** Detaches the port from the bridge. No traffic passes, but the carrier stays up. */
  async disconnectSilently(): Promise<void> {
    await this.#outside(`link set ${this.ends.port} nomaster`);
  }

  async reconnectSilently(): Promise<void> {
    await this.#outside(`link set ${this.ends.port} master ${this.ends.network.bridge}`);
  }

  /**
   * Drops all packets sent to the node, by giving its switch port a queue of length 0. The node can
   * still send.
   */
  async dropIncoming(): Promise<void> {
    await runOrThrow(this.ends.outside.enter(dropAll(this.ends.port)));
  }

  async restoreIncoming(): Promise<void> {
    await runOrThrow(this.ends.outside.enter(dropNothing(this.ends.port)));
  }

  /** Drops all packets from the node. The node can still receive. */
  async mute(): Promise<void> {
    await runOrThrow(this.ends.inside.enter(dropAll(this.interface)));
  }

  async unmute(): Promise<void> {
    await runOrThrow(this.ends.inside.enter(dropNothing(this.interface)));
  }

  /**
   * Adds static ARP entries for the peers. A dynamic entry would expire during a one-way link
   * fault, and traffic would then stop in both directions.
   */
  async pinNeighbors(peers: readonly VethLink[]): Promise<void> {
    const entries = peers.map(({ address }) =>
      `neigh replace ${address} lladdr ${macAddressOf(address)} dev ${this.interface} nud permanent`
    );
    await this.#inside(entries.join("\n"));
  }

  /** Deletes the interface and its addresses. `create` restores it. */
  async remove(): Promise<void> {
    await this.#inside(`link del ${this.interface}`);
  }

  /** Removes all IP addresses except the node's static one, as a power loss would. */
  async removeAddedAddresses(): Promise<void> {
    await this.#inside(
      `addr flush dev ${this.interface} scope global
       addr add ${this.ends.address} dev ${this.interface}`,
    );
  }

  async #outside(lines: string): Promise<void> {
    await runOrThrow(this.ends.outside.enter(["ip", "-batch", "-"]), batch(lines));
  }

  async #inside(lines: string): Promise<void> {
    await runOrThrow(this.ends.inside.enter(["ip", "-batch", "-"]), batch(lines));
  }
}

/**
 * Derives the MAC address from the IP address, so that the peers' ARP caches stay valid if the
 * interface is recreated.
 */
const macAddressOf = (address: string): string =>
  ["02", "68", ...address.split(".").map((octet) => Number(octet).toString(16).padStart(2, "0"))]
    .join(":");

const batch = (lines: string): string => `${lines.replaceAll(/^\s+/gm, "")}\n`;
const dropAll = (
  port: string,
) => ["tc", "qdisc", "replace", "dev", port, "root", "pfifo", "limit", "0"];
const dropNothing = (port: string) => ["tc", "qdisc", "del", "dev", port, "root"];
