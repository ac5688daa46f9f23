/**
 * Decides if a network interface is ready for a virtual IP. It must have a carrier and the host's
 * own IP address.
 *
 * The reason is NetworkManager, which deactivates a device after a few seconds without a carrier.
 * If hb then added a virtual IP, NetworkManager would treat the device as externally configured. It
 * would never activate the device's profile again, and the host would not get its own address back.
 *
 * Some interfaces never have a host address. hb requires one only if this process has seen one on
 * the interface, or if a unicast heartbeat link specifies one.
 */
import {
  type Instant,
  isAttachedToLink,
  type LinkConfig,
  linkInterfaceOnNode,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type {
  InterfaceAddress,
  NetworkInterface,
  NetworkInterfaces,
} from "../../host/net/interfaces.ts";
import { isSameIpAddress } from "../../host/net/ip.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { findVipInterface, type VipParams } from "./params.ts";
import { haveSameNetworkPrefix, type IpAddress, parseIp } from "../../base/mod.ts";

/**
 * Why an interface is not ready. "settling" means that the carrier has just returned, and the
 * interface may be about to get an address.
 */
export type InterfaceNotReadyReason = "noCarrier" | "noHostAddress" | "settling";

export const INTERFACE_NOT_READY_TEXTS: Readonly<Record<InterfaceNotReadyReason, string>> = {
  noCarrier: "has no carrier",
  noHostAddress: "has lost the host's own address",
  settling: "has only just regained its carrier",
};

/**
 * How long hb waits before it adds a virtual IP to an interface that has just regained its carrier.
 * The wait lets the host's own IP address arrive first. It applies only if hb knows of no host
 * address for that interface.
 */
const SETTLING_TIME: Millis = 2000;

type HostAddress = Pick<InterfaceAddress<IpAddress>, "address" | "prefix">;

interface LinkAddress extends HostAddress {
  readonly interface: string;
}

export class VipInterfaceReadinessTracker {
  /**
   * All virtual IPs ever configured. The set never shrinks, because an address can outlive its
   * removal from the configuration.
   */
  readonly #virtual = new Set<number | string>();
  /**
   * The host's own addresses that this process has seen, by interface name. Only one address is
   * kept for each subnet.
   */
  readonly #seen = new Map<string, HostAddress[]>();
  /** When each interface regained its carrier, by name. Null while it has none. */
  readonly #carrierSince = new Map<string, Instant | null>();
  #current = new WeakMap<NetworkInterface, readonly InterfaceAddress<IpAddress>[]>();
  #links: readonly LinkAddress[] = [];
  #hasOtherLinks = false;
  /** The interfaces of this node's broadcast and IPv4 multicast links. */
  #sharedLinks: readonly string[] = [];
  /** The virtual IPs that this process has added. */
  readonly #added = new Set<number | string>();

  configure(virtualIps: Iterable<string>, links: readonly LinkConfig[], self: NodeName): void {
    for (const address of virtualIps) {
      const parsed = parseIp(address);
      if (parsed !== null) this.noteVirtual(parsed);
    }
    const own = links.filter((link) => isAttachedToLink(link, self));
    this.#links = own.flatMap((link) => {
      if (link.kind !== "ucast") return [];
      const text = link.addresses[self] ?? "";
      const address = parseIp(text);
      const prefix = typeof address === "number" ? 32 : 128;
      return address === null
        ? []
        : [{ interface: linkInterfaceOnNode(link, self), address, prefix }];
    });
    this.#hasOtherLinks = own.length > this.#links.length;
    this.#sharedLinks = own.flatMap((link) =>
      link.kind === "bcast" || (link.kind === "mcast" && !link.group.includes(":"))
        ? [linkInterfaceOnNode(link, self)]
        : []
    );
  }

  noteAdded(address: IpAddress): void {
    this.#added.add(keyOf(address));
  }

  /**
   * True if the virtual IP is really the host's only IPv4 address, which hb must not remove. Only a
   * link without configured addresses can hide that mistake. A host that has merely lost its own
   * address must still give up the virtual IP.
   */
  isOnlyHostAddress(
    { address }: VipParams,
    place: NetworkInterface,
    interfaces: NetworkInterfaces,
  ): boolean {
    return typeof address === "number" && !this.#added.has(address) &&
      this.#sharedLinks.includes(place.name) &&
      matchingInterfaceAddresses(place, address).some(({ isSecondary }) => !isSecondary) &&
      ![...interfaces.values()].flatMap((one) => [...this.on(one), ...this.#expectedOn(one.name)])
        .some((own) => typeof own.address === "number");
  }

  /**
   * Records that the address is a virtual IP, so that it never counts as one of the host's own
   * addresses.
   */
  noteVirtual(address: IpAddress): void {
    if (this.#virtual.has(keyOf(address))) return;
    this.#virtual.add(keyOf(address));
    this.#current = new WeakMap();
    for (const [name, seen] of this.#seen) {
      this.#seen.set(name, seen.filter((one) => !isSameIpAddress(one.address, address)));
    }
  }

  /**
   * Records each interface's carrier and the host's own addresses on it. Call it whenever the
   * interfaces may have changed.
   */
  observe(interfaces: NetworkInterfaces): void {
    for (const name of this.#carrierSince.keys()) {
      if (!interfaces.has(name)) this.#carrierSince.delete(name);
    }
    for (const place of interfaces.values()) {
      const { name, carrier } = place;
      if (!carrier) this.#carrierSince.set(name, null);
      else if (this.#carrierSince.get(name) === null) this.#carrierSince.set(name, bootNow());
      // Skip lo, dummy and tunnel interfaces, because their addresses come and go with services.
      if (place.mac === null && !place.isInfiniBand) continue;
      for (const own of this.on(place)) this.#remember(name, own);
    }
  }

  #remember(name: string, own: InterfaceAddress<IpAddress>): void {
    const seen = this.#seen.get(name) ?? [];
    const isKnown = seen.some((one) => one.prefix === own.prefix && contains(one, own.address));
    if (!isKnown && !own.isSecondary) this.#seen.set(name, [...seen, own]);
  }

  /** The interface's current addresses that are neither virtual nor link-local. */
  on(place: NetworkInterface): readonly InterfaceAddress<IpAddress>[] {
    const own = this.#current.get(place) ?? [...place.addresses, ...place.ipv6Addresses]
      .filter(({ address, scope }) => scope === 0 && !this.#virtual.has(keyOf(address)));
    this.#current.set(place, own);
    return own;
  }

  /**
   * Finds the network interface for a virtual IP. Unlike `findVipInterface`, it also finds an
   * interface that should have an address in the virtual IP's subnet but has lost it.
   */
  placeOf(vip: VipParams, interfaces: NetworkInterfaces): NetworkInterface | undefined {
    const found = findVipInterface(vip, interfaces);
    if (found !== undefined || vip.interface !== null) return found;
    return [...interfaces.values()].find(({ name }) =>
      this.#expectedOn(name).some((own) => sharesSubnet(vip, own))
    );
  }

  /**
   * Returns why the interface is not ready for the virtual IP, or null if the address may be added
   * now.
   */
  obstacle(vip: VipParams, place: NetworkInterface): InterfaceNotReadyReason | null {
    if (!place.carrier) return "noCarrier";
    const present = relevance(vip, this.on(place));
    if (present < relevance(vip, this.#expectedOn(place.name))) return "noHostAddress";
    const returned = this.#carrierSince.get(place.name);
    const isRecent = returned === null ||
      (returned !== undefined && millisBetween(returned, bootNow()) < SETTLING_TIME);
    return present === 0 && isRecent ? "settling" : null;
  }

  /**
   * Returns true if all heartbeat links of this node are unicast links on this interface, and the
   * interface has lost all their IP addresses.
   */
  hasLostAllLinks(place: NetworkInterface): boolean {
    return !this.#hasOtherLinks &&
      this.#links.every((link) =>
        link.interface === place.name &&
        matchingInterfaceAddresses(place, link.address).length === 0
      );
  }

  #expectedOn(name: string): readonly HostAddress[] {
    // Skip link-local IP addresses (169.254.0.0/16, fe80::/10). hb never counts them as the host's
    // own addresses, so it must not wait for them.
    const links = this.#links.filter((link) => link.interface === name && !isLinkLocal(link));
    return [...this.#seen.get(name) ?? [], ...links];
  }
}

/**
 * Rates how well the host's own addresses on an interface match the virtual IP:
 * - 2: the virtual IP is IPv4, and the host has an address in the same subnet. The host's address
 *   is then the subnet's primary address.
 * - 1: the host has another address that is usable.
 * - 0: the host has no usable address.
 */
function relevance(vip: VipParams, addresses: readonly HostAddress[]): number {
  if (vip.version === 6) return Math.min(1, addresses.length);
  if (addresses.some((own) => sharesSubnet(vip, own))) return 2;
  return addresses.some(({ address }) => typeof address === "number") ? 1 : 0;
}

const sharesSubnet = ({ address, prefix }: VipParams, own: HostAddress): boolean =>
  contains(own, address) || (prefix !== null && contains({ address, prefix }, own.address));

const contains = (subnet: HostAddress, address: IpAddress): boolean =>
  haveSameNetworkPrefix(address, subnet.address, subnet.prefix);

/** True for an address in 169.254.0.0/16 or fe80::/10. */
const isLinkLocal = ({ address }: HostAddress): boolean =>
  typeof address === "number"
    ? address >>> 16 === 0xa9fe
    : address[0] === 0xfe && ((address[1] ?? 0) & 0xc0) === 0x80;

const keyOf = (address: IpAddress): number | string =>
  typeof address === "number" ? address : String(address);
