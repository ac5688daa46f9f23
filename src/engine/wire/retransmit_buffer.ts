/** Keeps recently sent datagrams, so that a peer can request only the fragments that it lost. */

/** How long sent datagrams stay available for retransmission, in milliseconds. */
const RETENTION = 10_000;
/** The limit on buffered datagrams over all messages, about 5 MB. */
const MAX_DATAGRAMS = 4096;

interface BufferedMessage {
  /** The sequence number of the first datagram. */
  readonly from: number;
  readonly datagrams: readonly Uint8Array[];
  readonly at: number;
}

export class RetransmitBuffer {
  #kept: readonly BufferedMessage[] = [];

  /** Stores a message's datagrams. `at` is a monotonic time in milliseconds. */
  keep(from: number, datagrams: readonly Uint8Array[], at: number): void {
    let capacity = MAX_DATAGRAMS - datagrams.length;
    const others = this.#kept.filter((message) => {
      capacity -= message.datagrams.length;
      return capacity >= 0 && message.at > at - RETENTION;
    });
    this.#kept = [{ from, datagrams, at }, ...others];
  }

  /**
   * The datagrams with these sequence numbers. Null if any is no longer buffered, or if `seqs` is
   * empty.
   */
  find(seqs: readonly number[]): readonly Uint8Array[] | null {
    const found = seqs.flatMap((seq) =>
      this.#kept.flatMap(({ from, datagrams }) => datagrams[seq - from] ?? [])
    );
    return found.length > 0 && found.length === seqs.length ? found : null;
  }
}
