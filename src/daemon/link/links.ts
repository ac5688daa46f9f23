/**
 * Manages all links of this node.
 *
 * An interface may be missing at startup, disappear and return, or lose its carrier or address.
 * After each change, and periodically, every link is reconciled with the kernel's state. No problem
 * is fatal, and a send never throws: errors are counted.
 */
import {
  isAttachedToLink,
  type LinkConfig,
  type LinkName,
  type NodeName,
} from "../../model/mod.ts";
import type { ReceivedLinkDatagram } from "../../engine/node/mod.ts";
import { type NetworkInterfaces, readNetworkInterfaces } from "../../host/net/interfaces.ts";
import type { LinkEventHandlers, LinkTransport, OutgoingMessageKind } from "./transport.ts";
import { NetworkLink } from "./network_link.ts";
import { SerialLink } from "./serial_link.ts";
import { NetworkInterfaceChangeWatcher } from "./monitor.ts";

/**
 * The maximum number of datagrams to buffer until `listen` is called. The kernel buffers about the
 * same number.
 */
const MAX_KEPT = 1000;

export class LinkManager {
  readonly #monitor: NetworkInterfaceChangeWatcher;
  #events: LinkEventHandlers | null = null;
  /** Datagrams and state changes that arrived before `listen`. */
  readonly #buffered: ((events: LinkEventHandlers) => void)[] = [];
  #links: ReadonlyMap<LinkName, LinkTransport> = new Map();
  #self: NodeName | null = null;
  #watch: (interfaces: NetworkInterfaces) => void = () => {};

  constructor() {
    this.#monitor = new NetworkInterfaceChangeWatcher(() => this.#review());
  }

  /** Starts delivering events, beginning with the buffered ones. */
  listen(events: LinkEventHandlers): void {
    this.#events = events;
    for (const deliver of this.#buffered.splice(0)) deliver(events);
  }

  /** Calls `watch` whenever this host's interfaces may have changed. */
  watchInterfaces(watch: (interfaces: NetworkInterfaces) => void): void {
    this.#watch = watch;
  }

  /**
   * Opens the given links that this node is attached to, and closes all others. A link with an
   * unchanged configuration stays open. The state of each new link is reported before this method
   * returns.
   */
  configure(links: readonly LinkConfig[], self: NodeName): void {
    const before = this.#links;
    const kept = (config: LinkConfig): LinkTransport => {
      const known = before.get(config.name);
      const isSame = self === this.#self && known !== undefined && isEqual(known.config, config);
      if (isSame) return known;
      return config.kind === "serial"
        ? new SerialLink(config, self, this.#forwarder)
        : new NetworkLink(config, self, this.#forwarder);
    };
    const own = links.filter((config) => isAttachedToLink(config, self));
    this.#links = new Map(own.map((config) => [config.name, kept(config)]));
    this.#self = self;
    for (const [name, link] of before) if (this.#links.get(name) !== link) link.close();
    this.#review();
  }

  /**
   * Sends on all links. A ucast link sends to `to`, or to all peers if it is null. Other links
   * always reach every peer.
   */
  send(
    bytes: Uint8Array,
    to: NodeName | null,
    kind: OutgoingMessageKind,
    confirmed: readonly NodeName[] = [],
  ): void {
    for (const link of this.#links.values()) link.send(bytes, to, kind, confirmed);
  }

  /** Returns the datagrams that have arrived on any link but have not been delivered yet. */
  waiting(): readonly ReceivedLinkDatagram[] {
    return [...this.#links.values()].flatMap((link) =>
      link.waiting().map((bytes) => ({ link: link.config.name, bytes }))
    );
  }

  /**
   * Returns the counters of all links, with names such as `bcast:eth0.sentPackets` and
   * `bcast:eth0.sendErrors.ENETUNREACH`.
   */
  counters(): Record<string, number> {
    const all = [...this.#links].flatMap(([name, link]) => {
      link.countDrops();
      return link.counters.entries().map(([what, count]) => [`${name}.${what}`, count] as const);
    });
    return Object.fromEntries(all);
  }

  close(): void {
    this.#monitor.close();
    for (const link of this.#links.values()) link.close();
    this.#links = new Map();
  }

  readonly #forwarder: LinkEventHandlers = {
    onDatagram: (link, bytes) => {
      if (this.#events !== null) return this.#events.onDatagram(link, bytes);
      if (this.#buffered.length < MAX_KEPT) {
        this.#buffered.push((events) => events.onDatagram(link, bytes));
      }
      return false;
    },
    onFlood: (kind) => this.#emit((events) => events.onFlood(kind)),
    onState: (link, state, why) => this.#emit((events) => events.onState(link, state, why)),
  };

  #emit(deliver: (events: LinkEventHandlers) => void): void {
    if (this.#events === null) this.#buffered.push(deliver);
    else deliver(this.#events);
  }

  #review(): void {
    const interfaces = readNetworkInterfaces();
    // If the query fails, the links keep their last known state.
    if (!interfaces.ok) return;
    for (const link of this.#links.values()) link.review(interfaces.value);
    this.#watch(interfaces.value);
  }
}

/** Compares two link configurations, ignoring the order of their fields. */
const isEqual = (one: LinkConfig, other: LinkConfig): boolean => textOf(one) === textOf(other);

const textOf = (link: LinkConfig): string => JSON.stringify(Object.entries(link).toSorted());
