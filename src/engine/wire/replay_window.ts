/**
 * Tells a new datagram of one life of its sender from one seen before, though they may overtake each
 * other: the sliding window of RFC 4303 (3.4.3).
 */
export class ReplayWindow {
  /** As many as the longest message has, so that a lost part may be sent once more. */
  static readonly SIZE = 16_384;
  /** Of so many it is known what they were. */
  static readonly MARKED = 1024;

  #highest = -1;
  /** A bit for each sequence number above `highest - SIZE`. */
  readonly #seen = new Uint32Array(ReplayWindow.SIZE / 32);
  /** By which the last of them would be known again. */
  #marks: Uint32Array | null = null;

  /** @param floor the last sequence number that is too old in any case. */
  constructor(private readonly floor = -1) {}

  /** The highest sequence number so far; -1 before the first. */
  get highest(): number {
    return this.#highest;
  }

  /** Whether another datagram of this number has been seen: two hosts say that they are this life. */
  isTwin(seq: number, mark: number): boolean {
    return this.#marks !== null && seq > this.#highest - ReplayWindow.MARKED && this.has(seq) &&
      this.#marks[seq % ReplayWindow.MARKED] !== mark;
  }

  /** Whether this has not been seen before; from then on it has. */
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

  /** Whether this has been seen, and is not too old to be known. */
  has(seq: number): boolean {
    const place = seq % ReplayWindow.SIZE;
    return seq <= this.#highest && seq > this.#highest - ReplayWindow.SIZE &&
      ((this.#seen[place >>> 5] ?? 0) >>> (place & 31) & 1) === 1;
  }

  #set(seq: number, isSeen: boolean): void {
    const place = seq % ReplayWindow.SIZE;
    const [word, bit] = [place >>> 5, 1 << (place & 31)];
    const others = (this.#seen[word] ?? 0) & ~bit;
    this.#seen[word] = isSeen ? others | bit : others;
  }
}
