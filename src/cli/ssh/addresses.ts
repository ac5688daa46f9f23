/** Reads the IP addresses of a host. */
import type { RootShellHost } from "./host.ts";

export interface InspectedHostAddress {
  readonly interface: string;
  readonly address: string;
  readonly prefix: number;
  /** True if the address was assigned by DHCP or SLAAC. */
  readonly isDynamic: boolean;
}

export const readAddresses = async (
  host: RootShellHost,
): Promise<readonly InspectedHostAddress[]> =>
  parseAddresses(await host.run("ip -o address show up scope global"));

/** Parses the output of `ip -o address`, and sorts static addresses first. */
const parseAddresses = (listing: string): readonly InspectedHostAddress[] =>
  [...listing.matchAll(/^\d+: (\S+) +inet6? ([\da-f.:]+)\/(\d+) (?!.* temporary )(.*)$/gm)]
    .map(([, name = "", address = "", prefix, flags = ""]) => ({
      interface: name,
      address,
      prefix: Number(prefix),
      isDynamic: flags.includes(" dynamic "),
    })).sort((one, other) => Number(one.isDynamic) - Number(other.isDynamic));
