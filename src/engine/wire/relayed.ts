/**
 * The format of a relayed datagram. A third node relays datagrams between two nodes that have no
 * direct path.
 *
 *     "HB" "R" | hop count | the original datagram
 *
 * Only the original sender signs the datagram, so a relay can drop it but cannot alter it.
 */
const MARK = [0x48, 0x42, 0x52] as const;

/** The length of the relay header in bytes. */
export const RELAY_HEADER_LENGTH = MARK.length + 1;

export interface RelayedDatagram {
  /** The number of relays that forwarded the datagram. 0 if it came directly. */
  readonly hops: number;
  readonly datagram: Uint8Array;
}

/** Wraps a direct or already relayed datagram for forwarding, and increments its hop count. */
export function wrapForRelay(bytes: Uint8Array): Uint8Array {
  const { hops, datagram } = unwrapRelayedDatagram(bytes);
  return Uint8Array.of(...MARK, hops + 1, ...datagram);
}

export function unwrapRelayedDatagram(bytes: Uint8Array): RelayedDatagram {
  const isRelayed = bytes.length > RELAY_HEADER_LENGTH &&
    MARK.every((byte, index) => bytes[index] === byte);
  if (!isRelayed) return { hops: 0, datagram: bytes };
  return { hops: bytes[MARK.length] ?? 0, datagram: bytes.subarray(RELAY_HEADER_LENGTH) };
}
