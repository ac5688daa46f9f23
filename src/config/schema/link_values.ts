/**
 * Parses and validates the values of a [[link]] table: node addresses, the multicast group and the
 * baud rate.
 */
import { explainInvalidIpv4Host, isIpv6, parseIpv4Cidr } from "./address.ts";
import { rejectTomlValue, type TomlValueReader, withConfigValueHelp } from "./decode.ts";
import { tomlStringReader } from "./values.ts";

/**
 * Reads a node's address on a link, without a prefix length. A link-local IPv6 address uses the
 * link's interface as its zone.
 */
export const linkAddressReader = tomlStringReader(
  (value) => {
    if (isIpv6(value)) {
      if (value.includes("%")) return "remove the zone after %; hb uses the link's interface";
      return /^(::1?|ff.*)$/i.test(value)
        ? "it must be a unicast address other than loopback"
        : null;
    }
    return explainInvalidIpv4Host(value, 'it must be an address, e.g. "192.168.1.1" or "fd00::1"');
  },
  "IPv4 or IPv6 address",
  "192.168.1.1",
);

/** The default multicast group, from the organization-local scope (RFC 2365). */
export const DEFAULT_MULTICAST_GROUP = "239.192.6.94";

export const multicastGroupReader = tomlStringReader(
  (value) =>
    /^ff[0-9a-f]{2}:/i.test(value) && isIpv6(value) && !value.includes("%") ||
      (parseIpv4Cidr(value)?.prefix === null && /^2(2[4-9]|3\d)\./.test(value))
      ? null
      : 'it must be a multicast address, e.g. "239.192.6.94" or "ff05::694"',
  "multicast address",
  DEFAULT_MULTICAST_GROUP,
);

const BAUD_RATES = [1200, 2400, 4800, 9600, 19200, 38400, 57600, 115200, 230400, 460800, 921600];

export const baudRateReader: TomlValueReader<number> = withConfigValueHelp(
  (tree, reading) =>
    tree.kind === "number" && BAUD_RATES.includes(tree.value)
      ? tree.value
      : rejectTomlValue(tree, reading, `it must be one of ${BAUD_RATES.join(", ")}`),
  {
    is: `one of ${BAUD_RATES.join(", ")}`,
    example: 19200,
    json: { enum: BAUD_RATES },
  },
);
