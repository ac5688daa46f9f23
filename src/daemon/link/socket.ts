/**
 * A UDP socket on one network interface.
 *
 * Deno opens and reads the socket, because Deno can wait for data without a thread. Two things go
 * through libc:
 * - Binding the socket to the interface. Several links can then share a port, and each receives
 *   only from its own network.
 * - Sending. A failed send then returns its error synchronously.
 *
 * The socket of a routed link is bound to an address instead, so that the routing table selects the
 * interface.
 */
import { ok, parseIpv4, parseIpv6, refuse, type Result } from "../../base/mod.ts";
import type { NetworkInterface } from "../../host/net/interfaces.ts";
import { ipv4Bytes, type SocketAddress } from "../../host/net/ip.ts";
import {
  attachSocketFilter,
  BPF_ACCEPT_PACKET,
  BPF_DROP_PACKET,
  BPF_JUMP_IF_EQUAL,
  BPF_LOAD_WORD,
  BPF_SKF_NET_OFF,
  type BpfInstruction,
} from "../../host/net/socket_filter.ts";
import {
  listSocketsOfThisProcess,
  readQueuedDatagrams,
  readSocketOption,
  sendSocketDatagram,
} from "../../host/net/socket.ts";
import {
  AF_INET,
  AF_INET6,
  cInt,
  cString,
  type FfiByteBuffer,
  IPPROTO_IP,
  IPPROTO_IPV6,
  lastSystemError,
  libc,
  SO_BINDTODEVICE,
  SO_MEMINFO,
  SO_PRIORITY,
  SO_RCVBUF,
  SO_RCVBUFFORCE,
  SO_TYPE,
  SOCK_DGRAM,
  SOL_SOCKET,
  type SystemError,
} from "../../host/system/libc.ts";

const RECEIVE_BUFFER = 1 << 20;

/**
 * TC_PRIO_INTERACTIVE, which puts heartbeats ahead of bulk traffic in this host's send queue
 * (socket(7)).
 */
const QUEUE_PRIORITY = 6;

/** A buffer size that fits any UDP datagram. */
const DATAGRAM = 65536;

/** The pause after a failed receive. Only a closed or vanished interface is known to cause one. */
const RETRY_MS = 100;

export interface LinkSocketBinding {
  readonly port: number;
  readonly isIpv6: boolean;
  /**
   * For a routed link, the local address to bind to. The routing table then selects the interface.
   * Null for other links, whose socket is bound to one interface.
   */
  readonly routedFrom: string | null;
}

export class LinkSocket {
  #isOpen = true;

  private constructor(
    /** The interface's index. It changes if the interface is deleted and recreated. */
    readonly index: number,
    private readonly socket: Deno.DatagramConn,
    private readonly fd: number,
  ) {}

  /** Opens a socket on the interface, and starts receiving. */
  static open(
    at: NetworkInterface,
    { port, isIpv6, routedFrom }: LinkSocketBinding,
    onDatagram: (bytes: Uint8Array, sender: string) => void,
  ): Result<LinkSocket, string> {
    const opened = listen(routedFrom ?? (isIpv6 ? "::" : "0.0.0.0"), port);
    if (!opened.ok) return opened;
    const { socket, fd } = opened.value;
    const name = cString(routedFrom === null ? at.name : "");
    if (libc().setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, name.length) !== 0) {
      const why = lastSystemError().text;
      socket.close();
      return refuse(`Cannot bind UDP port ${port} to ${at.name}: ${why}; run as root`);
    }
    tune(fd);
    // Discard datagrams that arrived from other interfaces before the socket was bound.
    readQueuedDatagrams(fd, 1, 1000);
    const made = new LinkSocket(at.index, socket, fd);
    made.#receive(onDatagram);
    return ok(made);
  }

  /** Joins a multicast group. Returns null on success, or the error. */
  join(group: string, ttl: number, at: NetworkInterface): string | null {
    const ipv4 = parseIpv4(group);
    const options = ipv4 === null ? ipv6Group(group, ttl, at) : ipv4Group(ipv4, ttl, at);
    for (const [level, option, value] of options) {
      if (libc().setsockopt(this.fd, level, option, value, value.length) === 0) continue;
      return `Cannot join multicast group ${group} on ${at.name}: ${lastSystemError().text}`;
    }
    return null;
  }

  /** Sends one datagram synchronously. Returns null on success. */
  send(bytes: Uint8Array, to: SocketAddress, isConfirmed = false): SystemError | null {
    return sendSocketDatagram(this.fd, bytes, to, isConfirmed);
  }

  /** Returns the number of datagrams that the kernel dropped (SK_MEMINFO_DROPS). */
  drops(): number {
    return readSocketOption(this.fd, SO_MEMINFO, 36)?.getUint32(32, true) ?? 0;
  }

  /** Reads up to `limit` queued datagrams without blocking. */
  waiting(limit: number): readonly Uint8Array[] {
    return readQueuedDatagrams(this.fd, DATAGRAM, limit);
  }

  close(): void {
    this.#isOpen = false;
    this.socket.close();
  }

  /**
   * Makes the kernel discard datagrams from all other hosts.
   * @param senders at most 200 addresses of the socket's family, or null to accept all hosts.
   */
  acceptOnlyFrom(senders: readonly string[] | null): SystemError | null {
    return attachSocketFilter(this.fd, senders === null ? [BPF_ACCEPT_PACKET] : sentBy(senders));
  }

  async #receive(onDatagram: (bytes: Uint8Array, sender: string) => void): Promise<void> {
    const buffer = new Uint8Array(DATAGRAM);
    while (this.#isOpen) {
      const received = await this.socket.receive(buffer).catch(() => null);
      if (!this.#isOpen) return;
      if (received !== null) {
        const [bytes, sender] = received;
        onDatagram(bytes.slice(), "hostname" in sender ? sender.hostname : "");
      } else await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/**
 * Builds a BPF socket filter that accepts packets only from these addresses. It compares only the
 * last 32 bits of an IPv6 address. That is enough, because the filter limits floods and is not
 * meant for authentication.
 */
function sentBy(senders: readonly string[]): readonly BpfInstruction[] {
  const [SOURCE, SOURCE_IPV6] = [12, 8 + 12];
  const known = senders.map((sender) => {
    const ipv4 = parseIpv4(sender);
    const bytes = ipv4 === null ? parseIpv6(sender) ?? new Uint8Array(16) : ipv4Bytes(ipv4);
    return Uint8Array.from(bytes.slice(-4));
  });
  const isIpv6 = senders.some((sender) => parseIpv4(sender) === null);
  return [
    [BPF_LOAD_WORD, 0, 0, BPF_SKF_NET_OFF + (isIpv6 ? SOURCE_IPV6 : SOURCE)],
    ...known.map((last, at): BpfInstruction => [
      BPF_JUMP_IF_EQUAL,
      known.length - at,
      0,
      new DataView(last.buffer).getUint32(0),
    ]),
    BPF_DROP_PACKET,
    BPF_ACCEPT_PACKET,
  ];
}

type SocketOption = readonly [level: number, option: number, value: FfiByteBuffer];

/**
 * Returns the socket options that join an IPv4 multicast group (ip(7)). With them, the socket
 * receives neither this host's own datagrams nor those for groups that other programs have joined.
 */
function ipv4Group(group: number, ttl: number, at: NetworkInterface): readonly SocketOption[] {
  // Build a `struct ip_mreqn`.
  const membership = new Uint8Array(12);
  membership.set(ipv4Bytes(group));
  new DataView(membership.buffer).setInt32(8, at.index, true);
  const [IP_MULTICAST_IF, IP_MULTICAST_TTL, IP_MULTICAST_LOOP] = [32, 33, 34];
  const [IP_ADD_MEMBERSHIP, IP_MULTICAST_ALL] = [35, 49];
  return [
    [IPPROTO_IP, IP_MULTICAST_ALL, cInt(0)],
    [IPPROTO_IP, IP_MULTICAST_LOOP, cInt(0)],
    [IPPROTO_IP, IP_MULTICAST_TTL, cInt(ttl)],
    [IPPROTO_IP, IP_MULTICAST_IF, membership],
    [IPPROTO_IP, IP_ADD_MEMBERSHIP, membership],
  ];
}

/** The options that join an IPv6 group (ipv6(7)). */
function ipv6Group(group: string, ttl: number, at: NetworkInterface): readonly SocketOption[] {
  // Build a `struct ipv6_mreq`.
  const membership = new Uint8Array(20);
  membership.set(parseIpv6(group) ?? []);
  new DataView(membership.buffer).setInt32(16, at.index, true);
  const [IPV6_MULTICAST_IF, IPV6_MULTICAST_HOPS, IPV6_MULTICAST_LOOP, IPV6_JOIN_GROUP] = [
    17,
    18,
    19,
    20,
  ];
  return [
    [IPPROTO_IPV6, IPV6_MULTICAST_LOOP, cInt(0)],
    [IPPROTO_IPV6, IPV6_MULTICAST_HOPS, cInt(ttl)],
    [IPPROTO_IPV6, IPV6_MULTICAST_IF, cInt(at.index)],
    [IPPROTO_IPV6, IPV6_JOIN_GROUP, membership],
  ];
}

interface Listening {
  readonly socket: Deno.DatagramConn;
  readonly fd: number;
}

/**
 * Opens a UDP socket and finds its file descriptor. Deno does not expose the descriptor, so this
 * compares the process's open sockets before and after the call.
 */
function listen(hostname: string, port: number): Result<Listening, string> {
  const before = new Set(udpDescriptors(port));
  let socket: Deno.DatagramConn;
  try {
    socket = Deno.listenDatagram({ transport: "udp", hostname, port, reuseAddress: true });
  } catch (error) {
    return refuse(`Cannot listen on UDP port ${port}: ${whyNotListening(error, port)}`);
  }
  const fd = udpDescriptors(port).find((each) => !before.has(each));
  if (fd !== undefined) return ok({ socket, fd });
  socket.close();
  return refuse(`Cannot listen on UDP port ${port}: /proc/self/fd does not show the socket`);
}

function whyNotListening(error: unknown, port: number): string {
  if (error instanceof Deno.errors.PermissionDenied && port < 1024) {
    return "ports below 1024 need root or CAP_NET_BIND_SERVICE";
  }
  if (error instanceof Deno.errors.AddrInUse) {
    return "the port is in use by another program; see: ss -ulpn";
  }
  return error instanceof Error ? error.message : String(error);
}

/** This process's UDP sockets on `port`. */
const udpDescriptors = (port: number): readonly number[] =>
  listSocketsOfThisProcess().filter(({ fd, address }) => {
    const name = new DataView(address.buffer);
    const family = name.getUint16(0, true);
    return (family === AF_INET || family === AF_INET6) && name.getUint16(2) === port &&
      readSocketOption(fd, SO_TYPE, 4)?.getInt32(0, true) === SOCK_DGRAM;
  }).map(({ fd }) => fd);

/**
 * Enlarges the socket's receive buffer and raises its packet priority. Errors are ignored, because
 * the link also works without this tuning.
 */
function tune(fd: number): void {
  const c = libc();
  const size = cInt(RECEIVE_BUFFER);
  if (c.setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, size, size.length) !== 0) {
    c.setsockopt(fd, SOL_SOCKET, SO_RCVBUF, size, size.length);
  }
  c.setsockopt(fd, SOL_SOCKET, SO_PRIORITY, cInt(QUEUE_PRIORITY), 4);
}
