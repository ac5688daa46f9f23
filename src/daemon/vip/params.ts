/** Parses the parameters of `hb:vip`, and selects the interface for each address. */
import {
  configuredVipInterface,
  parseGarpRefresh,
  parseIpv6PreferredLifetime,
  parseVipRoutes,
  type VipRoute,
} from "../../config/mod.ts";
import {
  broadcastAddressOf,
  haveSameNetworkPrefix,
  type IpAddress,
  ok,
  parseCidr,
  refuse,
  type Result,
} from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import type {
  InterfaceAddress,
  NetworkInterface,
  NetworkInterfaces,
} from "../../host/net/interfaces.ts";
import { formatIp, isSameIpAddress } from "../../host/net/ip.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import type { FfiByteBuffer } from "../../host/system/libc.ts";

export type VipParams = Ipv4Vip | Ipv6Vip;

interface VipBase {
  /** The part of the address's label after `INTERFACE:`, or null if it has no label. */
  readonly label: string | null;
  /**
   * True if the virtual IP is the source address of traffic that uses the interface's default
   * route.
   */
  readonly isSource: boolean;
  /**
   * The behaviour of a start if another host has the address: `warn` adds it anyway, and `refuse`
   * fails.
   */
  readonly conflict: "warn" | "refuse";
  /** The interval of periodic gratuitous ARP. Infinity disables it. */
  readonly refresh: Millis;
  /** The preferred lifetime of an IPv6 address in seconds. Infinity for IPv4. */
  readonly preferredLifetime: number;
  readonly resetsConnections: boolean;
  /** The time after a start at which gratuitous ARP is repeated. Infinity disables it. */
  readonly garpDelay: Millis;
  /**
   * The routes that move with the address. If a resource has several addresses, only the last has
   * them, because a route may need all of the addresses.
   */
  readonly routes: readonly VipRoute[];
}

export interface Ipv4Vip extends VipBase {
  readonly version: 4;
  readonly address: number;
  /** The prefix length. If null, hb uses that of the subnet that contains the address. */
  readonly prefix: number | null;
  /** The network interface. If null, hb uses the one whose subnet contains the address. */
  readonly interface: string | null;
}

export interface Ipv6Vip extends VipBase {
  readonly version: 6;
  readonly address: FfiByteBuffer;
  readonly prefix: number;
  readonly interface: string | null;
}

type Params = Readonly<Record<string, string>>;
type Parsed = Result<readonly VipParams[], string>;

const parsed = new WeakMap<Params, { readonly node: string; readonly vips: Parsed }>();

/**
 * Parses a resource's `params` into one entry for each of its space-separated addresses. The result
 * is cached.
 */
export function readVipParams(params: Params, node: string): Parsed {
  const known = parsed.get(params);
  if (known?.node === node) return known.vips;
  const vips = parseVipParams(params, node);
  parsed.set(params, { node, vips });
  return vips;
}

function parseVipParams(params: Params, node: string): Parsed {
  const { address = "", conflict = "warn", label = null, source } = params;
  if (conflict !== "warn" && conflict !== "refuse") {
    return refuse(`Cannot use params.conflict: got "${conflict}"; expected "warn" or "refuse"`);
  }
  const at = configuredVipInterface(params, node) ?? null;
  const refresh = parseGarpRefresh(params["garp_refresh"]);
  const garpDelay = parseGarpRefresh(params["garp_delay"] ?? "off");
  if (refresh === null || garpDelay === null) {
    const name = refresh === null ? "garp_refresh" : "garp_delay";
    return refuse(`Cannot use params.${name}: expected "off" or a duration from "1s" to "24h"`);
  }
  const routes = parseVipRoutes(params["routes"]);
  if (!routes.ok) return refuse(`Cannot use params.routes: ${routes.problem}`);
  const lifetime = parseIpv6PreferredLifetime(params["preferred_lft"]);
  if (lifetime === null) {
    return refuse('Cannot use params.preferred_lft: expected seconds or "forever"');
  }
  const resetsConnections = params["reset_connections"] !== "false";
  const common = { interface: at, conflict, label, refresh, garpDelay, resetsConnections } as const;
  const vips: VipParams[] = [];
  const texts = address.trim().split(/\s+/);
  for (const text of texts) {
    const one = readAddress(text);
    if (one === null) {
      const problem = text === "" ? "it is missing" : `got "${text}"`;
      return refuse(
        `Cannot use params.address: ${problem}; expected an address such as 10.0.0.5, ` +
          "10.0.0.5/24 or fd00::5/64",
      );
    }
    const isSource = source === "true" && one.version === 4 && !vips.some((vip) => vip.isSource);
    const preferredLifetime = one.version === 6 ? lifetime : Infinity;
    const own = vips.length === texts.length - 1 ? routes.value : [];
    vips.push({ ...one, ...common, isSource, preferredLifetime, routes: own });
  }
  return ok(vips);
}

type AddressFields = "version" | "address" | "prefix";

function readAddress(
  text: string,
): Pick<Ipv4Vip, AddressFields> | Pick<Ipv6Vip, AddressFields> | null {
  const cidr = parseCidr(text);
  if (cidr === null) return null;
  const { address, prefix } = cidr;
  return typeof address === "number"
    ? { version: 4, address, prefix }
    : { version: 6, address, prefix: prefix ?? 128 };
}

/**
 * Selects the network interface for a virtual IP. A configured interface takes precedence. The next
 * choice is the interface with the narrowest subnet that contains the IP, and then an interface
 * that already has the IP.
 */
export function findVipInterface(
  params: VipParams,
  interfaces: NetworkInterfaces,
): NetworkInterface | undefined {
  if (params.interface !== null) return interfaces.get(params.interface);
  const all = [...interfaces.values()];
  const fitting = all.flatMap((each) => {
    const prefix = networkPrefix(params, each);
    return prefix === null ? [] : [{ each, prefix }];
  });
  const narrowest = Math.max(...fitting.map(({ prefix }) => prefix));
  return fitting.find(({ prefix }) => prefix === narrowest)?.each ??
    all.find((each) => matchingInterfaceAddresses(each, params.address).length > 0);
}

/**
 * Returns the kernel entry to add for a virtual IP, with its prefix, broadcast address and label.
 */
export function buildVipInterfaceAddress(
  params: VipParams,
  place: NetworkInterface,
): InterfaceAddress<IpAddress> {
  const { address } = params;
  const rest = { scope: 0, refused: false, preferredLifetime: params.preferredLifetime };
  if (params.version === 6) {
    return { address, prefix: params.prefix, broadcast: null, label: null, ...rest };
  }
  const prefix = params.prefix ?? networkPrefix(params, place) ?? 32;
  const broadcast = prefix <= 30 ? broadcastAddressOf(params.address, prefix) : null;
  const label = params.label === null ? null : `${place.name}:${params.label}`;
  return { address, prefix, broadcast, label, ...rest };
}

/** Formats the virtual IP without its prefix length. */
export const formatVipAddress = ({ address }: VipParams): string => formatIp(address);

/** Explains why `findVipInterface` found no interface. */
export function explainMissingInterface(params: VipParams): string {
  if (params.interface !== null) {
    return `interface ${params.interface} does not exist`;
  }
  return `no interface is on a subnet that contains ${
    formatVipAddress(params)
  }; set params.interface`;
}

/**
 * Returns the prefix of the interface's narrowest subnet that contains the virtual IP, ignoring the
 * virtual IP's own entry.
 */
function networkPrefix({ address: wanted }: VipParams, place: NetworkInterface): number | null {
  let longest = -1;
  for (const { address, prefix } of sameFamily(place, wanted)) {
    if (prefix <= longest || isSameIpAddress(address, wanted)) continue;
    if (haveSameNetworkPrefix(wanted, address, prefix)) longest = prefix;
  }
  return longest < 0 ? null : longest;
}

export const sameFamily = (
  place: NetworkInterface,
  address: IpAddress,
): readonly InterfaceAddress<IpAddress>[] =>
  typeof address === "number" ? place.addresses : place.ipv6Addresses;

/** A resource's addresses on a node. Empty if its parameters are invalid. */
export function vipsOf(params: Params, node: string): readonly VipParams[] {
  const vips = readVipParams(params, node);
  return vips.ok ? vips.value : [];
}
