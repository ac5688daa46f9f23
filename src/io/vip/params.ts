/** The parameters of `hb:vip`: its address, and the interface for it. */
import { ok, refuse, type Result } from "../../model/mod.ts";
import type { Address, Interface, Interfaces } from "../net/interfaces.ts";
import {
  broadcastOf,
  formatIpv4,
  formatIpv6,
  type IpAddress,
  isInNetwork,
  parseIpv4,
  parseIpv6,
} from "../net/ip.ts";
import type { Bytes } from "../host/libc.ts";

export type VipParams = Ipv4Vip | Ipv6Vip;

interface VipBase {
  /** What stands behind the interface and a colon in the address's label; null: it has none. */
  readonly label: string | null;
  /** What this host sends by the interface's default route comes from this address. */
  readonly isSource: boolean;
  /** What a start does if another host has the address: takes it all the same, or fails. */
  readonly conflict: "warn" | "refuse";
}

export interface Ipv4Vip extends VipBase {
  readonly version: 4;
  readonly address: number;
  /** Null: the prefix of the network that has the address. */
  readonly prefix: number | null;
  /** Null: the interface on that network. */
  readonly interface: string | null;
}

export interface Ipv6Vip extends VipBase {
  readonly version: 6;
  readonly address: Bytes;
  readonly prefix: number;
  readonly interface: string | null;
}

/** Reads a resource's `params`: one address, or several with spaces. The problem is a sentence. */
export function readVipParams(
  params: Readonly<Record<string, string>>,
): Result<readonly VipParams[], string> {
  const { address = "", interface: at = null, conflict = "warn", label = null, source } = params;
  if (conflict !== "warn" && conflict !== "refuse") {
    return refuse(`Cannot use params.conflict: got "${conflict}"; expected "warn" or "refuse"`);
  }
  const vips: VipParams[] = [];
  for (const text of address.trim().split(/\s+/)) {
    const one = readAddress(text);
    if (one === null) {
      const said = text === "" ? "it is missing" : `got "${text}"`;
      return refuse(
        `Cannot use params.address: ${said}; expected an address such as 10.0.0.5, ` +
          "10.0.0.5/24 or fd00::5/64",
      );
    }
    const isSource = source === "true" && one.version === 4 && !vips.some((vip) => vip.isSource);
    vips.push({ ...one, interface: at, conflict, label, isSource });
  }
  return ok(vips);
}

type Given = "version" | "address" | "prefix";

function readAddress(text: string): Pick<Ipv4Vip, Given> | Pick<Ipv6Vip, Given> | null {
  const [alone = "", prefixText, ...more] = text.split("/");
  const ipv4 = parseIpv4(alone);
  const ipv6 = ipv4 === null ? parseIpv6(alone) : null;
  const prefix = prefixText === undefined ? null : readPrefix(prefixText, ipv4 === null ? 128 : 32);
  if (prefix === undefined || more.length > 0) return null;
  if (ipv4 !== null) return { version: 4, address: ipv4, prefix };
  return ipv6 === null ? null : { version: 6, address: ipv6, prefix: prefix ?? 128 };
}

function readPrefix(text: string, longest: number): number | undefined {
  return /^\d{1,3}$/.test(text) && Number(text) <= longest ? Number(text) : undefined;
}

/** The named interface; else that with the narrowest network; else the one with the address. */
export function findPlace(params: VipParams, interfaces: Interfaces): Interface | undefined {
  if (params.interface !== null) return interfaces.get(params.interface);
  const all = [...interfaces.values()];
  const fitting = all.flatMap((each) => {
    const prefix = networkPrefix(params, each);
    return prefix === null ? [] : [{ each, prefix }];
  });
  const narrowest = Math.max(...fitting.map(({ prefix }) => prefix));
  return fitting.find(({ prefix }) => prefix === narrowest)?.each ??
    all.find((each) =>
      addressesOf(params, each).some(({ address }) => isSame(address, params.address))
    );
}

/** The address as it is to be added. */
export function newAddress(params: VipParams, place: Interface): Address<IpAddress> {
  const { address } = params;
  const rest = { scope: 0, refused: false };
  if (params.version === 6) {
    return { address, prefix: params.prefix, broadcast: null, label: null, ...rest };
  }
  const prefix = params.prefix ?? networkPrefix(params, place) ?? 32;
  const broadcast = prefix <= 30 ? broadcastOf(params.address, prefix) : null;
  const label = params.label === null ? null : `${place.name}:${params.label}`;
  return { address, prefix, broadcast, label, ...rest };
}

/** The address as text. */
export const nameOf = (params: VipParams): string =>
  params.version === 4 ? formatIpv4(params.address) : formatIpv6(params.address);

/** Why `findPlace` has found no interface. */
export function whyNoPlace(params: VipParams): string {
  if (params.interface !== null) {
    return `interface ${params.interface} does not exist`;
  }
  return `no interface is on a subnet that contains ${nameOf(params)}; set params.interface`;
}

/** The prefix of the narrowest network on the interface. The address itself does not count. */
function networkPrefix(wanted: VipParams, place: Interface): number | null {
  const prefixes = addressesOf(wanted, place)
    .filter(({ address, prefix }) =>
      !isSame(address, wanted.address) && isInNetwork(wanted.address, address, prefix)
    )
    .map(({ prefix }) => prefix);
  return prefixes.length === 0 ? null : Math.max(...prefixes);
}

const addressesOf = (
  { version }: VipParams,
  { addresses, ipv6Addresses }: Interface,
): readonly Address<IpAddress>[] => version === 4 ? addresses : ipv6Addresses;

const isSame = (one: IpAddress, other: IpAddress): boolean => String(one) === String(other);
