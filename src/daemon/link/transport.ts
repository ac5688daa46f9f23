/** The interface that all kinds of link implement, and the events that they report. */
import type { LinkConfig, LinkName, NodeName } from "../../model/mod.ts";
import type { WireMessage } from "../../engine/wire/mod.ts";
import type { NetworkInterfaces } from "../../host/net/interfaces.ts";
import type { LinkCounters } from "./counters.ts";

export interface LinkEventHandlers {
  /** Returns true if the datagram has a peer's valid signature. */
  onDatagram(link: LinkName, bytes: Uint8Array): boolean;
  /** Receives a log message when a flood of datagrams from outside the cluster begins or ends. */
  onFlood(warning: string): void;
  /**
   * Called when the link's state changes. `why` explains why the link is down, and is empty if it
   * is up.
   */
  onState(link: LinkName, state: "up" | "down", why: string): void;
}

/** The kind of an outgoing message. Undefined for a datagram that is relayed for another node. */
export type OutgoingMessageKind = WireMessage["kind"] | undefined;

export interface LinkTransport {
  readonly config: LinkConfig;
  readonly counters: LinkCounters;
  /**
   * Updates the link after a check of the host's network interfaces. Reports an event if the link's
   * state has changed.
   */
  review(interfaces: NetworkInterfaces): void;
  /**
   * Sends a datagram to the node `to`, or to all peers if `to` is null. A send error only
   * increments a counter.
   * @param messageKind the kind of message, which a slow link uses to prioritize datagrams.
   * @param confirmed the peers that are known to receive this link's datagrams.
   */
  send(
    datagram: Uint8Array,
    to: NodeName | null,
    messageKind: OutgoingMessageKind,
    confirmed: readonly NodeName[],
  ): void;
  /** Datagrams that have arrived and were not delivered yet. */
  waiting(): readonly Uint8Array[];
  /** Updates the drop counters from the kernel. */
  countDrops(): void;
  close(): void;
}
