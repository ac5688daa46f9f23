/**
 * The connections of a server. Their number is bounded, in all and for each peer, so that the
 * cluster always has descriptors for itself.
 *
 * If there is no room, the connection is closed that has been without a request for the longest. So
 * a client that sends its request gets an answer, however many others are connected and silent.
 */

export interface OpenConnection {
  /** Connections of the same peer share a bound. */
  readonly peer: string;
  /** Closes the connection at once. */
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

  /** How many connections were closed or refused for want of room. */
  get rejected(): number {
    return this.#rejected;
  }

  /** @returns false: there is no room for it. */
  accept(client: OpenConnection): boolean {
    const { most, mostOf } = this.bounds;
    const ofPeer = ({ peer }: OpenConnection) => peer === client.peer;
    const room = this.#makeRoom(ofPeer, mostOf(client.peer)) && this.#makeRoom(() => true, most);
    if (room) this.#awaited.add(client);
    else this.#rejected += 1;
    return room;
  }

  /** A whole request has arrived. */
  serve(client: OpenConnection): void {
    if (this.#awaited.delete(client)) this.#served.add(client);
  }

  /** The answer was sent. The next request may follow. */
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
