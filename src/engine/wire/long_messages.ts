/** The datagrams of long messages, kept for a while: whoever lost some of them asks for those alone. */

/** Milliseconds. */
const KEPT_FOR = 10_000;
/** Datagrams, of all messages together; about 5 MB. */
const MAX_KEPT = 4096;

interface Long {
  /** The sequence number of the first. */
  readonly from: number;
  readonly datagrams: readonly Uint8Array[];
  readonly at: number;
}

export class LongMessages {
  #kept: readonly Long[] = [];

  /** @param at in milliseconds, of a clock that only goes forward. */
  keep(from: number, datagrams: readonly Uint8Array[], at: number): void {
    let room = MAX_KEPT - datagrams.length;
    const others = this.#kept.filter((long) => {
      room -= long.datagrams.length;
      return room >= 0 && long.at > at - KEPT_FOR;
    });
    this.#kept = [{ from, datagrams, at }, ...others];
  }

  /** Null: not all are kept, or none is asked for. */
  find(seqs: readonly number[]): readonly Uint8Array[] | null {
    const found = seqs.flatMap((seq) =>
      this.#kept.flatMap(({ from, datagrams }) => datagrams[seq - from] ?? [])
    );
    return found.length > 0 && found.length === seqs.length ? found : null;
  }
}
