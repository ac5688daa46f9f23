/** Traffic counters of one link, since it was first opened. */
export class LinkCounters {
  sentPackets = 0;
  sentBytes = 0;
  receivedPackets = 0;
  receivedBytes = 0;
  /** Datagrams that the kernel dropped because this process did not read them in time. */
  receiveDrops = 0;
  /** Datagrams that the kernel discarded during a packet flood. */
  filteredPackets = 0;
  /** Send errors by name, such as ENETUNREACH. */
  readonly #sendErrors = new Map<string, number>();

  sent(bytes: number): void {
    this.sentPackets++;
    this.sentBytes += bytes;
  }

  received(bytes: number): void {
    this.receivedPackets++;
    this.receivedBytes += bytes;
  }

  notSent(error: string): void {
    this.#sendErrors.set(error, (this.#sendErrors.get(error) ?? 0) + 1);
  }

  /**
   * Returns the counters as name-value pairs, for `Links.counters`. Each send error has its own
   * name, such as `sendErrors.ENETUNREACH`.
   */
  entries(): (readonly [string, number])[] {
    return [
      ["sentPackets", this.sentPackets],
      ["sentBytes", this.sentBytes],
      ["receivedPackets", this.receivedPackets],
      ["receivedBytes", this.receivedBytes],
      ["receiveDrops", this.receiveDrops],
      ["filteredPackets", this.filteredPackets],
      ...[...this.#sendErrors].map(([error, count]) => [`sendErrors.${error}`, count] as const),
    ];
  }
}
