/**
 * Parses `IPaddr::ADDRESS[/NETMASK[/INTERFACE[/BROADCAST]]]` as Heartbeat's IPaddr and IPaddr2
 * scripts do. Consecutive slashes count as one, and a field that starts with a digit is not an
 * interface.
 */
import { parseIpNetwork } from "../../../config/mod.ts";
import { broadcastAddressOf, ok, refuse, type Result } from "../../../base/mod.ts";
import { prefixLengthOfNetmask } from "../draft.ts";
import { stripInterfaceAlias } from "./media.ts";

export interface IpaddrArgument {
  readonly address: string;
  /**
   * The prefix length. Null if the argument has no netmask, so that the prefix length of the host's
   * subnet applies.
   */
  readonly prefix: number | null;
  readonly interface: string | null;
  /** The part of an alias such as `eth0:0` after the colon, or null. */
  readonly label: string | null;
  /**
   * An error message if the IPaddr argument contains a likely mistake, which Heartbeat would not
   * interpret as the administrator intended. Otherwise null.
   */
  readonly mistake: string | null;
  /**
   * A message for the administrator if hb treats this address differently from Heartbeat, otherwise
   * null.
   */
  readonly change: string | null;
}

/** Parses the argument of IPaddr, or returns the reason why it is invalid. */
export function parseIpaddrArgument(word: string): Result<IpaddrArgument, string> {
  const [address = "", ...fields] = word.split("/").filter((part) => part !== "");
  if (typeof parseIpNetwork(address)?.address !== "number") {
    return refuse(`${address || word} is not an IPv4 address`);
  }
  const [mask, ...behind] = fields;
  const isInterface = mask !== undefined && !/^\d/.test(mask);
  const prefix = mask === undefined || isInterface ? null : prefixOf(mask);
  if (prefix === undefined) return refuse(`${mask} is not a valid netmask`);
  const [interfaceName, broadcast] = isInterface
    ? fields
    : /^\d/.test(behind[0] ?? "")
    ? [, ...behind]
    : behind;
  return ok({
    address,
    prefix,
    interface: interfaceName === undefined ? null : stripInterfaceAlias(interfaceName),
    label: /:(.+)/.exec(interfaceName ?? "")?.[1] ?? null,
    mistake: isInterface
      ? `Heartbeat reads ${mask} as the netmask, which must come before ` +
        `the interface: ${address}/24/${mask}`
      : null,
    change: explainBroadcast(broadcast, address, prefix),
  });
}

/** Parses a netmask such as `24` or `255.255.255.0`. Undefined if it is invalid. */
function prefixOf(mask: string): number | undefined {
  if (/^\d+$/.test(mask)) return Number(mask) >= 1 && Number(mask) <= 32 ? Number(mask) : undefined;
  return prefixLengthOfNetmask(mask);
}

function explainBroadcast(
  broadcast: string | undefined,
  address: string,
  prefix: number | null,
): string | null {
  if (broadcast === undefined || prefix === null) return null;
  const own = parseIpNetwork(address)?.address;
  return typeof own === "number" &&
      parseIpNetwork(broadcast)?.address === broadcastAddressOf(own, prefix)
    ? null
    : `hb uses the last address of the /${prefix} network as the ` +
      `broadcast address, not ${broadcast}`;
}
