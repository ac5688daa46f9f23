/**
 * Delivers datagrams between hosts over every link. It can also drop, delay or replay selected
 * datagrams.
 */
import { Random } from "../../../src/base/mod.ts";
import { instantAfter, type LinkName, type Millis, type NodeName } from "../../../src/model/mod.ts";
import type { SimulatedCluster } from "./cluster.ts";
import { TEST_LINK } from "./daemon.ts";

/**
 * The kinds of datagram that a simulated fault can drop, delay or replay. `farewell` is a daemon's
 * final heartbeat. `rest` is any fragment of a long message except the first.
 */
export const DATAGRAM_KINDS = [
  "keepalive",
  "report",
  "farewell",
  "want",
  "instruct",
  "fence",
  "write",
  "rest",
] as const;
export type DatagramKind = typeof DATAGRAM_KINDS[number];

export interface DatagramInFlight {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly link: LinkName;
  readonly bytes: Uint8Array;
  readonly kind: DatagramKind;
  /** The position of the datagram in the order of sending, counted over all hosts. */
  readonly nth: number;
}

/** Drops or delays the next `count` datagrams of one kind from one host to another. */
export interface DatagramFault {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly kind: DatagramKind;
  /** The added delay. Null if the datagrams are dropped. */
  readonly late: Millis | null;
  count: number;
}

/**
 * The maximum number of datagrams saved for replay, per message kind and recipient. Beyond it, a
 * new datagram replaces a random saved one.
 */
const MAX_RECORDED = 60;

const ascii = new TextDecoder("latin1");
/**
 * How many bytes at the start of a datagram are searched for the message kind. The kind comes after
 * the header's names and signature.
 */
const KIND_SEARCH_BYTES = 600;

/** Finds the message kind in a datagram's JSON body, without parsing the envelope. */
export function datagramKindOf(bytes: Uint8Array): DatagramKind {
  const head = ascii.decode(bytes.subarray(0, KIND_SEARCH_BYTES));
  const named = /\{"kind":"([a-z]+)"(?:,"phase":"(left)")?/.exec(head);
  if (named?.[2] !== undefined) return "farewell";
  return DATAGRAM_KINDS.find((kind) => kind === named?.[1]) ?? "rest";
}

export class DatagramTransport {
  /** If set, called with each datagram that reaches a daemon. */
  onArrival: ((datagram: DatagramInFlight) => void) | null = null;
  readonly datagramFaults = new Set<DatagramFault>();
  readonly #links: readonly LinkName[];
  /**
   * The datagrams saved for replay, by kind and recipient. Null until `startRecording` is called.
   */
  #recorded: Map<string, DatagramInFlight[]> | null = null;
  readonly #random = new Random(1);
  #sent = 0;

  constructor(private readonly cluster: SimulatedCluster) {
    const links = cluster.config.links.map(({ name }) => name);
    this.#links = links.length === 0 ? [TEST_LINK] : links;
  }

  /** Saves sent datagrams from now on, so that `replay` can deliver them again. */
  startRecording(): void {
    this.#recorded ??= new Map();
  }

  /**
   * Sends a datagram, to all hosts if `to` is null. A cloned host also receives the datagrams for
   * the node that it duplicates.
   */
  send(from: NodeName, to: NodeName | null, bytes: Uint8Array): void {
    const { hosts } = this.cluster;
    const isRead = this.#recorded !== null || this.onArrival !== null ||
      this.datagramFaults.size > 0;
    const kind = isRead ? datagramKindOf(bytes) : "rest";
    this.#sent += 1;
    for (const host of hosts.keys()) {
      if (host === from || (to !== null && this.cluster.nodeNameOf(host) !== to)) continue;
      for (const link of this.#links) {
        this.#transmit({ from, to: host, link, bytes, kind, nth: this.#sent });
      }
    }
  }

  /**
   * Delivers the `nth` saved datagram of this kind to a host again. Returns null if none is saved.
   */
  replay(to: NodeName, kind: DatagramKind, nth: number): DatagramInFlight | null {
    const kept = this.#recorded?.get(`${kind} ${to}`) ?? [];
    const datagram = kept[nth % Math.max(1, kept.length)];
    if (datagram === undefined) return null;
    this.#deliver(datagram);
    return datagram;
  }

  #transmit(datagram: DatagramInFlight): void {
    this.#record(datagram);
    const { from, to, link } = datagram;
    if (!this.cluster.network.fits(from, to, datagram.bytes)) return;
    const delays = this.cluster.network.deliveryDelays(from, to, link);
    const late = this.#applyFault(datagram);
    if (late === null) return;
    for (const delay of delays) {
      this.cluster.at(instantAfter(this.cluster.now, delay + late), () => this.#deliver(datagram));
    }
  }

  #record(datagram: DatagramInFlight): void {
    if (this.#recorded === null) return;
    const place = `${datagram.kind} ${datagram.to}`;
    const kept = this.#recorded.get(place) ?? [];
    this.#recorded.set(place, kept);
    if (kept.length < MAX_RECORDED) kept.push(datagram);
    else kept[this.#random.between(0, MAX_RECORDED - 1)] = datagram;
  }

  /**
   * Applies a matching datagram fault. Returns the added delay, or null if the datagram is dropped.
   */
  #applyFault({ from, to, kind }: DatagramInFlight): Millis | null {
    for (const one of this.datagramFaults) {
      if (one.from !== from || one.to !== to || one.kind !== kind || one.count === 0) continue;
      one.count -= 1;
      return one.late;
    }
    return 0;
  }

  /**
   * Delivers a datagram to its host. If the host is suspended, the datagram is lost. If the host is
   * a paused virtual machine, the datagram arrives when it resumes.
   */
  #deliver(datagram: DatagramInFlight): void {
    const frozen = this.cluster.hosts.get(datagram.to)?.frozen ?? null;
    if (frozen === null) return this.#arrive(datagram);
    if (frozen.clock === "stands") frozen.datagrams.push(() => this.#arrive(datagram));
  }

  #arrive(datagram: DatagramInFlight): void {
    const { to, link, bytes } = datagram;
    const daemon = this.cluster.daemons.get(to);
    if (daemon === undefined) return;
    this.onArrival?.(datagram);
    this.cluster.receive(to, daemon, { kind: "datagram", link, bytes });
  }
}
