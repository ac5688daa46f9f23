/**
 * Limits an HTTP server's connections, in total and per client, so that the daemon does not run out
 * of file descriptors.
 *
 * At a limit, the connection that has been idle longest is closed. Idle clients therefore cannot
 * lock out a client that sends a request.
 */

export interface OpenConnection {
  /** Identifies the client. Connections with the same value count toward one per-peer limit. */
  readonly peer: string;
  /** Closes the connection immediately. */
  disconnect(): void;
}

export interface ConnectionLimits {
  readonly maxTotal: number;
  readonly maxPerPeer: (peer: string) => number;
}

export class HttpConnectionLimiter {
  /** Connections whose request is being answered. */
  readonly #busy = new Set<OpenConnection>();
  /** Connections without a request, the oldest first. */
  readonly #idle = new Set<OpenConnection>();
  #rejected = 0;

  constructor(private readonly bounds: ConnectionLimits) {}

  /** The number of connections that were evicted or refused at a limit. */
  get rejected(): number {
    return this.#rejected;
  }

  /**
   * Registers a connection. Returns false if a limit is reached and no idle connection can be
   * evicted.
   */
  accept(client: OpenConnection): boolean {
    const { maxTotal, maxPerPeer } = this.bounds;
    const ofPeer = ({ peer }: OpenConnection) => peer === client.peer;
    const hasCapacity = this.#freeSlot(ofPeer, maxPerPeer(client.peer)) &&
      this.#freeSlot(() => true, maxTotal);
    if (hasCapacity) this.#idle.add(client);
    else this.#rejected += 1;
    return hasCapacity;
  }

  /** Marks the connection as busy, after a complete request has arrived. */
  markBusy(client: OpenConnection): void {
    if (this.#idle.delete(client)) this.#busy.add(client);
  }

  /** Marks the connection as idle, after its response was sent. */
  markIdle(client: OpenConnection): void {
    if (this.#busy.delete(client)) this.#idle.add(client);
  }

  remove(client: OpenConnection): void {
    this.#busy.delete(client);
    this.#idle.delete(client);
  }

  disconnectAll(): void {
    for (const client of [...this.#busy, ...this.#idle]) this.#disconnect(client);
  }

  /** Closes all connections that have no request in progress. */
  disconnectIdle(): void {
    for (const client of [...this.#idle]) this.#disconnect(client);
  }

  get count(): number {
    return this.#busy.size + this.#idle.size;
  }

  #freeSlot(which: (client: OpenConnection) => boolean, most: number): boolean {
    const awaited = [...this.#idle].filter(which);
    const served = [...this.#busy].filter(which).length;
    if (awaited.length + served < most) return true;
    const [oldest] = awaited;
    if (oldest === undefined) return false;
    this.#rejected += 1;
    this.#disconnect(oldest);
    return true;
  }

  #disconnect(client: OpenConnection): void {
    this.remove(client);
    client.disconnect();
  }
}
