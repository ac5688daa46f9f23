/** A UDP link on one interface: its socket, its destinations and its state. */
import {
  linkInterfaceOnNode,
  LOOPBACK_INTERFACE,
  type NetworkLinkConfig,
  type NodeName,
} from "../../model/mod.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import { ipv4SocketAddress, ipv6SocketAddress, type SocketAddress } from "../../host/net/ip.ts";
import { bootNow } from "../../host/system/clock.ts";
import { LinkCounters } from "./counters.ts";
import { FLOOD_CHECK_INTERVAL, FloodGuard } from "./flood_guard.ts";
import {
  interfaceOf,
  interfaceProblem,
  isIpv6Link,
  ownAddressOf,
  whyNotOwn,
} from "./link_interface.ts";
import type { LinkEventHandlers, LinkTransport, OutgoingMessageKind } from "./transport.ts";
import { LinkSocket } from "./socket.ts";
import { broadcastAddressOf, parseIpv4, parseIpv6 } from "../../base/mod.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/**
 * The maximum number of datagrams that one call reads directly from the socket's queue. No cluster
 * sends this many in several seconds. Datagrams beyond the limit stay queued for normal delivery.
 */
const MAX_WAITING = 1000;

/**
 * The limited broadcast address 255.255.255.255, which reaches hosts in any subnet on the segment.
 */
const LIMITED_BROADCAST = 0xffffffff;

export class NetworkLink implements LinkTransport {
  readonly counters = new LinkCounters();
  #socket: LinkSocket | null = null;
  /** The broadcast address or the multicast group. */
  #everyone: SocketAddress | null = null;
  #peers: ReadonlyMap<NodeName, SocketAddress> = new Map();
  readonly #guard: FloodGuard;
  /** The timer that checks for the end of a flood. It is set while the flood filter is active. */
  #flood: ReturnType<typeof setTimeout> | undefined;
  /** The kernel's drop counter at the last reading. */
  #dropped = 0;
  /** Why the link is down. Empty if it is up, and null before its interface was first checked. */
  #why: string | null = null;

  constructor(
    readonly config: NetworkLinkConfig,
    private readonly self: NodeName,
    private readonly events: LinkEventHandlers,
  ) {
    const { [self]: _, ...peers } = config.kind === "ucast" ? config.addresses : {};
    this.#guard = new FloodGuard(Object.values(peers));
  }

  review(interfaces: NetworkInterfaces): void {
    const at = interfaceOf(this.config, this.self, interfaces);
    const why = this.#open(at) ?? interfaceProblem(this.config, this.self, interfaces) ?? "";
    if (why === "" && at !== undefined) this.#updateBroadcast(at);
    if (why === this.#why) return;
    this.#why = why;
    this.events.onState(this.config.name, why === "" ? "up" : "down", why);
  }

  /**
   * Sends a datagram to the node `to`, or to all peers if `to` is null. A broadcast or multicast
   * link always sends to all peers.
   */
  send(
    bytes: Uint8Array,
    to: NodeName | null,
    _kind: OutgoingMessageKind,
    confirmed: readonly NodeName[],
  ): void {
    for (const address of this.#targets(to)) {
      if (this.#socket === null) {
        this.counters.notSent("ENODEV");
        continue;
      }
      const isConfirmed = confirmed.some((name) => this.#peers.get(name) === address);
      const refusal = this.#socket.send(bytes, address, isConfirmed);
      if (refusal === null) this.counters.sent(bytes.length);
      else this.counters.notSent(refusal.name);
    }
  }

  /** Datagrams that have arrived and were not delivered yet. */
  waiting(): readonly Uint8Array[] {
    const found = this.#socket?.waiting(MAX_WAITING) ?? [];
    for (const { length } of found) this.counters.received(length);
    return found;
  }

  countDrops(): void {
    const dropped = this.#socket?.drops() ?? 0;
    const more = (dropped - this.#dropped) >>> 0;
    this.#dropped = dropped;
    if (this.#flood === undefined) this.counters.receiveDrops += more;
    else this.counters.filteredPackets += more;
  }

  close(): void {
    this.countDrops();
    this.#dropped = 0;
    clearTimeout(this.#flood);
    this.#flood = undefined;
    this.#socket?.close();
    this.#socket = null;
  }

  #receive(bytes: Uint8Array, sender: string): void {
    this.counters.received(bytes.length);
    const isFromPeer = this.events.onDatagram(this.config.name, bytes);
    const isFlood = this.#guard.note(sender, isFromPeer, bootNow());
    if (isFlood && this.#flood === undefined) this.#filterFlood();
  }

  /**
   * Handles a packet flood. Until the flood ends, a socket filter drops all datagrams except those
   * from known peers.
   */
  #filterFlood(): void {
    const { senders } = this.#guard;
    if (this.#socket?.acceptOnlyFrom(senders) !== null) return;
    this.countDrops();
    const { name } = this.config;
    const allowed = senders.join(", ");
    this.events.onFlood(
      `Packet flood on ${name}: until it ends, hb accepts datagrams only from ${allowed}`,
    );
    const scheduleCheck = () => {
      const before = this.counters.filteredPackets;
      this.#flood = setTimeout(() => {
        this.countDrops();
        if (!this.#guard.isOver(this.counters.filteredPackets - before)) return scheduleCheck();
        this.#flood = undefined;
        this.#socket?.acceptOnlyFrom(null);
        this.events.onFlood(
          `Packet flood ended on ${name}: hb accepts datagrams from all hosts again`,
        );
      }, FLOOD_CHECK_INTERVAL);
    };
    scheduleCheck();
  }

  /** Opens the socket if necessary. Returns null on success, or the error. */
  #open(at: NetworkInterface | undefined): string | null {
    if (this.#socket !== null && this.#socket.index === at?.index) return null;
    this.close();
    const { config } = this;
    if (at === undefined) {
      return `interface ${linkInterfaceOnNode(config, this.self)} does not exist`;
    }
    const routedFrom = at.name === LOOPBACK_INTERFACE
      ? ownAddressOf(config, this.self) ?? null
      : null;
    const opened = LinkSocket.open(
      at,
      { port: config.port, isIpv6: isIpv6Link(config), routedFrom },
      (bytes, sender) => this.#receive(bytes, sender),
    );
    if (!opened.ok) return whyNotOwn(routedFrom ?? undefined, at) ?? opened.problem;
    this.#socket = opened.value;
    // A link-local peer address needs the interface's index as its scope.
    this.#peers = peerAddresses(config, this.self, at);
    if (config.kind !== "mcast") return null;
    this.#everyone = socketAddress(config.group, config.port, at);
    return opened.value.join(config.group, config.ttl, at);
  }

  #updateBroadcast({ addresses: [first] }: NetworkInterface): void {
    if (this.config.kind !== "bcast" || first === undefined) return;
    const broadcast = first.prefix <= 30
      ? broadcastAddressOf(first.address, first.prefix)
      : LIMITED_BROADCAST;
    this.#everyone = ipv4SocketAddress(first.broadcast ?? broadcast, this.config.port);
  }

  #targets(to: NodeName | null): Iterable<SocketAddress> {
    if (this.config.kind !== "ucast") return this.#everyone === null ? [] : [this.#everyone];
    if (to === null) return this.#peers.values();
    const peer = this.#peers.get(to);
    return peer === undefined ? [] : [peer];
  }
}

/** Returns the peers' addresses of a ucast link, without this node's own. */
function peerAddresses(
  config: NetworkLinkConfig,
  self: NodeName,
  at: NetworkInterface,
): ReadonlyMap<NodeName, SocketAddress> {
  const addresses = config.kind === "ucast" ? config.addresses : {};
  const known = Object.entries(addresses) as [NodeName, string][];
  return new Map(known.flatMap(([node, text]) => {
    const address = socketAddress(text, config.port, at);
    return node === self || address === null ? [] : [[node, address]];
  }));
}

/**
 * Builds a socket address from an IPv4 or IPv6 address and a port. Returns null if `text` is not an
 * IP address.
 */
function socketAddress(text: string, port: number, at: NetworkInterface): SocketAddress | null {
  const ipv4 = parseIpv4(text);
  if (ipv4 !== null) return ipv4SocketAddress(ipv4, port);
  const ipv6 = parseIpv6(text);
  return ipv6 === null ? null : ipv6SocketAddress(ipv6, at.index, port);
}
