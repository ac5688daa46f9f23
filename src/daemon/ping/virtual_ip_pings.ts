/**
 * Pings the virtual IPs that are not assigned to this host. A reply shows that the peer still has
 * the address, so this node postpones its takeover. See `engine/node/safeguards/address_hold.ts`.
 */
import { isLinkLocalIpv6 } from "../../config/mod.ts";
import { asPingNodeName, type NodeName, type ResourceConfig } from "../../model/mod.ts";
import { VIRTUAL_IP_PING_INTERVAL } from "../../engine/node/mod.ts";
import { type NetworkInterfaces, readNetworkInterfaces } from "../../host/net/interfaces.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { findVipInterface, formatVipAddress, type VipParams, vipsOf } from "../vip/params.ts";
import { PingNodeMonitor } from "./pings.ts";

/**
 * The maximum number of virtual IPs to ping. One reply is enough to show that the peer is still
 * active. Each ping to an unused address causes ARP broadcasts.
 */
const MAX_ADDRESSES = 16;

export class VirtualIpPinger {
  readonly #pings: PingNodeMonitor;
  #problem: string | null = null;

  constructor(
    private readonly self: NodeName,
    onAnswer: (address: string) => void,
    private readonly warn: (problem: string) => void,
  ) {
    this.#pings = new PingNodeMonitor({ onAnswer, onProblem: (problem) => this.#warn(problem) });
  }

  ask(resources: readonly ResourceConfig[]): void {
    const interfaces = readNetworkInterfaces();
    if (!interfaces.ok) {
      const problem = `Cannot list this host's addresses: ${interfaces.problem.text}`;
      if (problem !== this.#problem) this.#warn(problem);
      this.#problem = problem;
      return;
    }
    const places = [...interfaces.value.values()];
    const vips = resources.flatMap(({ params }) => vipsOf(params, this.self)).filter((
      { address },
    ) => places.every((place) => matchingInterfaceAddresses(place, address).length === 0));
    for (const vip of vips.slice(0, MAX_ADDRESSES)) {
      const address = targetOf(vip, interfaces.value);
      this.#pings.ask({
        name: asPingNodeName(address),
        addresses: [address],
        interval: VIRTUAL_IP_PING_INTERVAL,
      });
    }
  }

  close(): void {
    this.#pings.close();
  }

  #warn(problem: string): void {
    this.warn(`${problem}. hb cannot check if the peer has a virtual IP before it takes over`);
  }
}

/**
 * Returns the virtual IP as a ping target. A link-local IPv6 address gets its interface as the
 * zone, as in `fe80::1%eth0`.
 */
function targetOf(vip: VipParams, interfaces: NetworkInterfaces): string {
  const name = formatVipAddress(vip);
  const zone = isLinkLocalIpv6(name) ? findVipInterface(vip, interfaces)?.name : undefined;
  return zone === undefined ? name : `${name}%${zone}`;
}
