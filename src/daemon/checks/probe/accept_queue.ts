/**
 * Finds a server that accepts no clients. The kernel completes their handshakes anyway, so a TCP
 * check passes until the queue overflows.
 *
 * The queue's length is no evidence: under load it is never empty, and a client that has given up
 * stays in it. A queue is *stalled* if one client has waited for the check's timeout, and no client
 * has left the queue meanwhile. A connection that TCP_DEFER_ACCEPT holds back is not in the queue.
 */
import { type Instant, type Millis, millisBetween } from "../../../model/mod.ts";
import { listAcceptQueues, listTcpSockets, SOCKET_SAMPLE } from "../../../host/net/connections.ts";
import { ok, type Result } from "../../../base/mod.ts";
import { isWildcard } from "../../../engine/node/mod.ts";

export class AcceptQueue {
  #length = 0;
  /** When each client was first seen in the queue. Null until the queue has lasted for two readings. */
  #waiting: ReadonlyMap<number, Instant> | null = null;
  #isStalled = false;

  /** @param addresses those on which the check reaches the server. */
  constructor(private readonly port: number, private readonly addresses: readonly string[]) {}

  isStalled(timeout: Millis, now: Instant): Result<boolean, string> {
    const queues = listAcceptQueues(this.port);
    if (!queues.ok) return queues;
    const { own = [], foreign = [] } = Object.groupBy(
      queues.value,
      ({ address }) => isWildcard(address) || this.addresses.includes(address) ? "own" : "foreign",
    );
    const before = this.#length;
    this.#length = own.reduce((sum, { length }) => sum + length, 0);
    // Listing the connections is slow, and this is the usual case.
    if (before === 0 || this.#length < before) return this.#advance();

    const found = listTcpSockets([this.port], SOCKET_SAMPLE);
    if (!found.ok) return found;
    const others = new Set(foreign.map(({ address }) => address));
    const sockets = found.value.filter((one) => others.size === 0 || !others.has(one.address()));
    const [known, queued] = [this.#waiting, sockets.filter(({ isAccepted }) => !isAccepted)];
    if (sockets.some(({ id, isAccepted }) => isAccepted && known?.has(id))) return this.#advance();
    const arrivals = queued.filter(({ id }) => known !== null && !known.has(id)).length;
    // Clients also arrive between the two queries, so only a later length can include them all.
    if (this.#lengthNow(own) < before + arrivals) return this.#advance();

    this.#waiting = new Map(queued.map(({ id }) => [id, known?.get(id) ?? now]));
    this.#isStalled ||= this.#waiting.values().some((since) =>
      millisBetween(since, now) >= timeout
    );
    return ok(this.#isStalled);
  }

  #lengthNow(own: readonly { readonly address: string }[]): number {
    const queues = listAcceptQueues(this.port);
    const addresses = new Set(own.map(({ address }) => address));
    return (queues.ok ? queues.value : [])
      .filter(({ address }) => addresses.has(address))
      .reduce((sum, { length }) => sum + length, 0);
  }

  #advance(): Result<false, string> {
    [this.#waiting, this.#isStalled] = [null, false];
    return ok(false);
  }
}
