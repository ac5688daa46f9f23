/**
 * Limits a server's connections, in total and per peer, so that the cluster always has file
 * descriptors for itself.
 *
 * At a limit, the connection that has been idle longest is evicted. So a client that sends its
 * request gets a response, however many idle clients are connected.
 */

export interface OpenConnection {
  /** Connections from the same peer share a limit. */
  readonly peer: string;
  /** Closes the connection immediately. */
  disconnect(): void;
}

export interface Bounds {
  readonly most: number;
  readonly mostOf: (peer: string) => number;
}

export class Connections {
  /** Connections whose request is being answered. */
  readonly #served = new Set<OpenConnection>();
  /** Connections without a request, the oldest first. */
  readonly #awaited = new Set<OpenConnection>();
  #rejected = 0;

  constructor(private readonly bounds: Bounds) {}

  /** The number of connections that were evicted or refused at a limit. */
  get rejected(): number {
    return this.#rejected;
  }

  /**
   * Registers a connection. Returns false if a limit is reached and no idle connection can be
   * evicted.
   */
  accept(client: OpenConnection): boolean {
    const { most, mostOf } = this.bounds;
    const ofPeer = ({ peer }: OpenConnection) => peer === client.peer;
    const room = this.#makeRoom(ofPeer, mostOf(client.peer)) && this.#makeRoom(() => true, most);
    if (room) this.#awaited.add(client);
    else this.#rejected += 1;
    return room;
  }

  /** Marks the connection as busy, after a complete request has arrived. */
  serve(client: OpenConnection): void {
    if (this.#awaited.delete(client)) this.#served.add(client);
  }

  /** Marks the connection as idle, after its response was sent. */
  await(client: OpenConnection): void {
    if (this.#served.delete(client)) this.#awaited.add(client);
  }

  remove(client: OpenConnection): void {
    this.#served.delete(client);
    this.#awaited.delete(client);
  }

  disconnectAll(): void {
    for (const client of [...this.#served, ...this.#awaited]) this.#disconnect(client);
  }

  /** Closes all connections without a request. */
  disconnectIdle(): void {
    for (const client of [...this.#awaited]) this.#disconnect(client);
  }

  get count(): number {
    return this.#served.size + this.#awaited.size;
  }

  #makeRoom(which: (client: OpenConnection) => boolean, most: number): boolean {
    const awaited = [...this.#awaited].filter(which);
    const served = [...this.#served].filter(which).length;
    if (awaited.length + served < most) return true;
    const [longest] = awaited;
    if (longest === undefined) return false;
    this.#rejected += 1;
    this.#disconnect(longest);
    return true;
  }

  #disconnect(client: OpenConnection): void {
    this.remove(client);
    client.disconnect();
  }
}
