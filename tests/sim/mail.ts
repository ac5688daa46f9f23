/**
 * Delivers datagrams between hosts over every link. It can also drop, delay or replay selected
 * datagrams.
 */
import { Random } from "../../src/base/mod.ts";
import { later, type LinkName, type Millis, type NodeName } from "../../src/model/mod.ts";
import type { Cluster } from "./cluster.ts";
import { LINK } from "./daemon.ts";

/**
 * The kinds of datagram that a fault can select. `farewell` is a daemon's final heartbeat, and
 * `rest` is a later fragment of a long message.
 */
export const MAIL_KINDS = [
  "keepalive",
  "report",
  "farewell",
  "want",
  "instruct",
  "fence",
  "write",
  "rest",
] as const;
export type MailKind = typeof MAIL_KINDS[number];

export interface Letter {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly link: LinkName;
  readonly bytes: Uint8Array;
  readonly kind: MailKind;
  /** The position of the datagram in the order of sending, counted over all hosts. */
  readonly nth: number;
}

/** Drops or delays the next `count` datagrams of one kind from one host to another. */
export interface Mishandling {
  readonly from: NodeName;
  readonly to: NodeName;
  readonly kind: MailKind;
  /** The added delay. Null if the datagrams are dropped. */
  readonly late: Millis | null;
  count: number;
}

/**
 * The number of datagrams that are saved for replay, per kind and recipient. A further datagram
 * replaces a random one.
 */
const KEPT = 60;

const ascii = new TextDecoder("latin1");
/**
 * The number of bytes to search for the message kind, which follows the names and the signature.
 */
const HEAD = 600;

/** Finds the message kind in a datagram's JSON body, without parsing the envelope. */
export function kindOf(bytes: Uint8Array): MailKind {
  const head = ascii.decode(bytes.subarray(0, HEAD));
  const named = /\{"kind":"([a-z]+)"(?:,"phase":"(left)")?/.exec(head);
  if (named?.[2] !== undefined) return "farewell";
  return MAIL_KINDS.find((kind) => kind === named?.[1]) ?? "rest";
}

export class Mail {
  /** If set, called with each datagram that reaches a daemon. */
  onArrival: ((addressed: Letter) => void) | null = null;
  readonly mishandlings = new Set<Mishandling>();
  readonly #links: readonly LinkName[];
  /**
   * The datagrams saved for replay, by kind and recipient. Null until `startRecording` is called.
   */
  #bag: Map<string, Letter[]> | null = null;
  readonly #random = new Random(1);
  #sent = 0;

  constructor(private readonly cluster: Cluster) {
    const links = cluster.config.links.map(({ name }) => name);
    this.#links = links.length === 0 ? [LINK] : links;
  }

  /** Saves sent datagrams from now on, so that `replay` can deliver them again. */
  keep(): void {
    this.#bag ??= new Map();
  }

  /**
   * Sends a datagram, to all hosts if `to` is null. A cloned host also receives the datagrams for
   * the node that it duplicates.
   */
  send(from: NodeName, to: NodeName | null, bytes: Uint8Array): void {
    const { hosts } = this.cluster;
    const isRead = this.#bag !== null || this.onArrival !== null || this.mishandlings.size > 0;
    const kind = isRead ? kindOf(bytes) : "rest";
    this.#sent += 1;
    for (const host of hosts.keys()) {
      if (host === from || (to !== null && this.cluster.selfOf(host) !== to)) continue;
      for (const link of this.#links) {
        this.#post({ from, to: host, link, bytes, kind, nth: this.#sent });
      }
    }
  }

  /**
   * Delivers the `nth` saved datagram of this kind to a host again. Returns null if none is saved.
   */
  replay(to: NodeName, kind: MailKind, nth: number): Letter | null {
    const kept = this.#bag?.get(`${kind} ${to}`) ?? [];
    const addressed = kept[nth % Math.max(1, kept.length)];
    if (addressed === undefined) return null;
    this.#bring(addressed);
    return addressed;
  }

  #post(addressed: Letter): void {
    this.#keep(addressed);
    const { from, to, link } = addressed;
    if (!this.cluster.network.fits(from, to, addressed.bytes)) return;
    const delays = this.cluster.network.carry(from, to, link);
    const late = this.#mishandle(addressed);
    if (late === null) return;
    for (const delay of delays) {
      this.cluster.at(later(this.cluster.now, delay + late), () => this.#bring(addressed));
    }
  }

  #keep(addressed: Letter): void {
    if (this.#bag === null) return;
    const place = `${addressed.kind} ${addressed.to}`;
    const kept = this.#bag.get(place) ?? [];
    this.#bag.set(place, kept);
    if (kept.length < KEPT) kept.push(addressed);
    else kept[this.#random.between(0, KEPT - 1)] = addressed;
  }

  /**
   * Applies a matching datagram fault. Returns the added delay, or null if the datagram is dropped.
   */
  #mishandle({ from, to, kind }: Letter): Millis | null {
    for (const one of this.mishandlings) {
      if (one.from !== from || one.to !== to || one.kind !== kind || one.count === 0) continue;
      one.count -= 1;
      return one.late;
    }
    return 0;
  }

  /**
   * Delivers a datagram. A suspended host loses it, and a paused virtual machine receives it after
   * resuming.
   */
  #bring(addressed: Letter): void {
    const frozen = this.cluster.hosts.get(addressed.to)?.frozen ?? null;
    if (frozen === null) return this.#arrive(addressed);
    if (frozen.clock === "stands") frozen.mail.push(() => this.#arrive(addressed));
  }

  #arrive(addressed: Letter): void {
    const { to, link, bytes } = addressed;
    const daemon = this.cluster.daemons.get(to);
    if (daemon === undefined) return;
    this.onArrival?.(addressed);
    this.cluster.give(to, daemon, { kind: "datagram", link, bytes });
  }
}
