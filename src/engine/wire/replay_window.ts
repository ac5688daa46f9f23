/**
 * Detects replayed datagrams, but accepts datagrams that arrive out of order. One instance covers
 * one run of one sender's daemon. The algorithm is the sliding window of RFC 4303, section 3.4.3.
 */
export class ReplayWindow {
  /**
   * The size of the replay window, in sequence numbers. The window is large enough for all
   * fragments of the longest message, so a retransmitted fragment is not rejected as too old.
   */
  static readonly SIZE = 16_384;
  /**
   * The number of recent datagrams for which the start of the signature is kept. Two different
   * signatures for one sequence number reveal a cloned host.
   */
  static readonly MARKED = 1024;

  #highest = -1;
  /**
   * A bitmap of the sequence numbers in the window. A bit is set if that number has been received.
   */
  readonly #seen = new Uint32Array(ReplayWindow.SIZE / 32);
  /** The start of the signature of each recent datagram. The array has `MARKED` entries. */
  #marks: Uint32Array | null = null;

  /** @param floor sequence numbers up to this one are always rejected. */
  constructor(private readonly floor = -1) {}

  /** The highest sequence number accepted, or -1 before the first. */
  get highest(): number {
    return this.#highest;
  }

  /**
   * Whether this sequence number was already received with a different signature prefix (`mark`).
   * If so, two hosts are sending under the same node name and generation.
   */
  conflictsWithSeen(seq: number, mark: number): boolean {
    return this.#marks !== null && seq > this.#highest - ReplayWindow.MARKED && this.has(seq) &&
      this.#marks[seq % ReplayWindow.MARKED] !== mark;
  }

  /** Records the sequence number. Returns false if it is a duplicate or too old. */
  accept(seq: number, mark: number | null = null): boolean {
    const { SIZE, MARKED } = ReplayWindow;
    if (seq <= Math.max(this.floor, this.#highest - SIZE) || this.has(seq)) return false;
    if (seq - this.#highest >= SIZE) this.#seen.fill(0);
    else for (let next = this.#highest + 1; next < seq; next += 1) this.#set(next, false);
    this.#set(seq, true);
    this.#highest = Math.max(this.#highest, seq);
    const isMarked = mark !== null && seq > this.#highest - MARKED;
    if (isMarked) (this.#marks ??= new Uint32Array(MARKED))[seq % MARKED] = mark;
    return true;
  }

  /** Whether the sequence number is inside the window and has been seen. */
  has(seq: number): boolean {
    const slot = seq % ReplayWindow.SIZE;
    return seq <= this.#highest && seq > this.#highest - ReplayWindow.SIZE &&
      ((this.#seen[slot >>> 5] ?? 0) >>> (slot & 31) & 1) === 1;
  }

  #set(seq: number, isSeen: boolean): void {
    const slot = seq % ReplayWindow.SIZE;
    const [word, bit] = [slot >>> 5, 1 << (slot & 31)];
    const others = (this.#seen[word] ?? 0) & ~bit;
    this.#seen[word] = isSeen ? others | bit : others;
  }
}
