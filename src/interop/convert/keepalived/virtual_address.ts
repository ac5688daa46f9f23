/** Parses a line of `virtual_ipaddress`: an address followed by options of `ip address add`. */
import { parseIpNetwork } from "../../../config/mod.ts";
import type { KeepalivedDirective } from "./entry.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";

export interface KeepalivedVirtualIp {
  /** The address in the format of `hb:vip`, such as `10.0.0.5/24` or `fd00::5/64`. */
  readonly address: string;
  /** The `dev` option, or null to use the instance's interface. */
  readonly interface: string | null;
  /** The part of the `label` option after the colon, or null. */
  readonly label: string | null;
  /** The `preferred_lft` option, in seconds or "forever". Null selects the default of `hb:vip`. */
  readonly preferredLifetime: string | null;
  readonly entry: KeepalivedDirective;
}

const WITH_VALUE = ["dev", "label", "brd", "broadcast", "scope", "peer", "preferred_lft"];

const UNSUPPORTED_FLAGS = ["home", "-nodad", "autojoin", "noprefixroute", "mngtmpaddr"];

/** Parses an address line. Reports an error and returns null if the address is invalid. */
export function parseKeepalivedVirtualIp(
  entry: KeepalivedDirective,
  reporter: KeepalivedConversionReporter,
): KeepalivedVirtualIp | null {
  const { keyword, args } = entry;
  const [plain = "", prefix] = keyword.split("/");
  const isAddress = parseIpNetwork(keyword) !== null;
  // Reject text that resembles an IP address but is invalid. Keep any other text, because it may be
  // a template placeholder such as <VIP>, {{ vip }} or KEEPALIVED_VIP.
  if (!isAddress && /^[\da-fA-F.:/]*$/.test(keyword)) {
    reporter.refused(entry, `${keyword} is not a valid address; keepalived ignores it`);
    return null;
  }
  const options = new Map<string, string>();
  for (let at = 0; at < args.length; at += 1) {
    const word = args[at] ?? "";
    if (WITH_VALUE.includes(word)) options.set(word, args[at += 1] ?? "");
    else if (word === "use_vmac") options.set(word, "");
    else if (word === "no_track") {
      reporter.left(entry, "hb restores a removed address despite no_track");
    } else if (UNSUPPORTED_FLAGS.includes(word)) {
      reporter.left(entry, `hb:vip does not support the address flag ${word}`);
    } else reporter.refused(entry, `hb convert does not recognize the address option ${word}`);
  }
  for (const word of WITH_VALUE.filter((each) => options.get(each) === "")) {
    reporter.refused(entry, `the address option ${word} needs a value`);
    options.delete(word);
  }
  const label = /^[^:]+:([\w.-]+)$/.exec(options.get("label") ?? "")?.[1] ?? null;
  reportUnsupportedOptions(entry, options, label, reporter);
  // Without a prefix length, keepalived uses /32 or /128.
  const isIpv6 = plain.includes(":");
  const length = prefix ?? (isIpv6 ? "128" : "32");
  if (!isIpv6 && options.delete("preferred_lft")) {
    reporter.refused(entry, "preferred_lft requires an IPv6 address");
  }
  const broadcast = options.get("brd") ?? options.get("broadcast") ?? "+";
  if (broadcast !== "+" && broadcast !== subnetBroadcast(plain, Number(length))) {
    reporter.left(entry, `hb:vip uses the subnet's broadcast address, not ${broadcast}`);
  }
  return {
    address: isAddress ? `${plain.toLowerCase()}/${length}` : keyword,
    // By default, keepalived gives a /128 address a preferred lifetime of 0, which marks it as
    // deprecated.
    preferredLifetime: options.get("preferred_lft") ?? (length === "128" ? "0" : null),
    interface: options.get("dev") ?? null,
    label,
    entry,
  };
}

const subnetBroadcast = (address: string, length: number): string =>
  address.split(".")
    .map((octet, index) => Number(octet) | 255 >> Math.min(8, Math.max(0, length - 8 * index)))
    .join(".");

function reportUnsupportedOptions(
  entry: KeepalivedDirective,
  options: ReadonlyMap<string, string>,
  label: string | null,
  reporter: KeepalivedConversionReporter,
): void {
  if (options.has("label") && label === null) {
    reporter.left(entry, `invalid label ${options.get("label")}; expected INTERFACE:NAME`);
  }
  const scope = options.get("scope") ?? "global";
  if (scope !== "global") {
    reporter.left(entry, `hb adds the address with scope global, not ${scope}`);
  }
  if (options.has("peer")) {
    reporter.left(
      entry,
      "hb:vip does not support peer addresses; use your own agent for a tunnel endpoint",
    );
  }
  if (options.has("use_vmac")) {
    reporter.left(
      entry,
      "hb does not support virtual MAC addresses; the virtual IP uses the " +
        "interface's MAC address, and hb sends gratuitous ARP",
    );
  }
}
