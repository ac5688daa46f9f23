/** What every kind of link can do, whatever it speaks over. */
import type { LinkConfig, LinkName, NodeName } from "../../model/mod.ts";
import type { SentMessage } from "../../engine/wire/mod.ts";
import type { Interfaces } from "../../host/net/interfaces.ts";
import type { LinkCounters } from "./counters.ts";

export interface LinkEvents {
  /** True: a peer has signed it. */
  onDatagram(link: LinkName, bytes: Uint8Array): boolean;
  /** A flood of foreign datagrams has begun or ended; a sentence. */
  onFlood(says: string): void;
  /** `why`: empty if the link is up. */
  onState(link: LinkName, state: "up" | "down", why: string): void;
}

/** Undefined: it is another node's, and is handed on. */
export type MessageKind = SentMessage["kind"] | undefined;

export interface Medium {
  readonly config: LinkConfig;
  readonly counters: LinkCounters;
  /** Adapts the link to the present state of this host, and tells its own. */
  review(interfaces: Interfaces): void;
  /**
   * Sends a datagram, or counts why it cannot. `to` null: to all peers. By what it says a slow link chooses
   * what goes first.
   */
  send(datagram: Uint8Array, to: NodeName | null, says: MessageKind): void;
  /** Datagrams that have arrived and were not delivered yet. */
  waiting(): readonly Uint8Array[];
  /** Brings the counters up to date with the kernel's. */
  countDrops(): void;
  close(): void;
}
