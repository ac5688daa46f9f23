/**
 * A non-blocking socket for ICMP echo. Replies stay in its buffer until they are polled.
 *
 * It is a raw socket if permitted (root or CAP_NET_RAW). A raw socket receives the replies to all
 * pings of this host, so a kernel filter admits only those with its identifier. The fallback is a
 * ping socket (icmp(7), net.ipv4.ping_group_range), whose identifier the kernel chooses.
 */
import { ok, parseIpv4, parseIpv6, refuse, type Result } from "../../base/mod.ts";
import {
  buildEchoRequest,
  ICMP_ECHO_REPLY_TYPES,
  type IcmpEcho,
  type IpVersion,
  readEchoReply,
} from "./icmp_echo.ts";
import {
  AF_INET,
  AF_INET6,
  cString,
  libc,
  SOCK_DGRAM,
  SOCK_RAW,
  type SystemError,
} from "../../host/system/libc.ts";
import { openSocket, readQueuedDatagrams, sendSocketDatagram } from "../../host/net/socket.ts";
import {
  attachSocketFilter,
  BPF_ACCEPT_PACKET,
  BPF_DROP_PACKET,
  BPF_JUMP_IF_EQUAL,
  BPF_LOAD_BYTE,
  BPF_LOAD_BYTE_INDEXED,
  BPF_LOAD_HALFWORD,
  BPF_LOAD_HALFWORD_INDEXED,
  BPF_LOAD_IPV4_HEADER_LENGTH,
  type BpfInstruction,
} from "../../host/net/socket_filter.ts";
import { ipv4SocketAddress, ipv6SocketAddress, type SocketAddress } from "../../host/net/ip.ts";

const FAMILY: Readonly<Record<IpVersion, number>> = { 4: AF_INET, 6: AF_INET6 };
/** IPPROTO_ICMP, IPPROTO_ICMPV6 */
const PROTOCOL: Readonly<Record<IpVersion, number>> = { 4: 1, 6: 58 };

/** A buffer size that fits a reply and an IP header with all options. */
const REPLY = 256;

export class IcmpSocket {
  /** True if received packets begin with the IPv4 header. */
  readonly #hasHeader: boolean;

  private constructor(
    private readonly version: IpVersion,
    private readonly fd: number,
    private readonly identifier: number,
    isRaw: boolean,
  ) {
    this.#hasHeader = isRaw && version === 4;
  }

  /**
   * Opens an ICMP socket.
   * @param identifier the 16-bit ICMP echo identifier. It should differ from those of other pings
   * on this host.
   */
  static open(version: IpVersion, identifier: number): Result<IcmpSocket, SystemError> {
    const raw = openSocket(FAMILY[version], SOCK_RAW, PROTOCOL[version]);
    if (!raw.ok) {
      const ping = openSocket(FAMILY[version], SOCK_DGRAM, PROTOCOL[version]);
      return ping.ok ? ok(new IcmpSocket(version, ping.value, identifier, false)) : raw;
    }
    const refusal = attachSocketFilter(raw.value, repliesTo(version, identifier));
    if (refusal === null) return ok(new IcmpSocket(version, raw.value, identifier, true));
    libc().close(raw.value);
    return refuse(refusal);
  }

  /** Sends an echo request. Returns null on success. */
  send(echo: IcmpEcho, to: SocketAddress): SystemError | null {
    return sendSocketDatagram(this.fd, buildEchoRequest(this.version, this.identifier, echo), to);
  }

  /** Returns the replies that have arrived since the last call. */
  receive(): readonly IcmpEcho[] {
    return readQueuedDatagrams(this.fd, REPLY).flatMap((bytes) => {
      const begin = this.#hasHeader ? 4 * ((bytes[0] ?? 0) & 15) : 0;
      return readEchoReply(this.version, bytes.subarray(begin)) ?? [];
    });
  }

  close(): void {
    libc().close(this.fd);
  }
}

/**
 * Builds a BPF filter that accepts only ICMP echo replies with this identifier. The filter skips
 * the IP header only for IPv4, because a raw IPv6 socket does not receive that header.
 */
function repliesTo(version: IpVersion, identifier: number): readonly BpfInstruction[] {
  const [first, byte, half]: [BpfInstruction[], number, number] = version === 4
    ? [[[BPF_LOAD_IPV4_HEADER_LENGTH, 0, 0, 0]], BPF_LOAD_BYTE_INDEXED, BPF_LOAD_HALFWORD_INDEXED]
    : [[], BPF_LOAD_BYTE, BPF_LOAD_HALFWORD];
  return [
    ...first,
    [byte, 0, 0, 0],
    [BPF_JUMP_IF_EQUAL, 0, 3, ICMP_ECHO_REPLY_TYPES[version]],
    [half, 0, 0, 4],
    [BPF_JUMP_IF_EQUAL, 0, 1, identifier],
    BPF_ACCEPT_PACKET,
    BPF_DROP_PACKET,
  ];
}

/** The target of a ping. */
export interface PingTargetAddress {
  readonly version: IpVersion;
  readonly to: SocketAddress;
}

/**
 * Parses an IP address, which may have a zone as in `fe80::1%eth0`. Returns null if it is invalid
 * or the interface does not exist.
 */
export function parsePingAddress(text: string): PingTargetAddress | null {
  const ipv4 = parseIpv4(text);
  if (ipv4 !== null) return { version: 4, to: ipv4SocketAddress(ipv4, 0) };
  const [address = "", zone] = text.split("%");
  const scope = zone === undefined ? 0 : libc().if_nametoindex(cString(zone));
  const bytes = parseIpv6(address);
  if (bytes === null) return null;
  return zone !== undefined && scope === 0
    ? null
    : { version: 6, to: ipv6SocketAddress(bytes, scope) };
}
