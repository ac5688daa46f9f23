/** Compares two readings of a service's TCP connections, to see whether it still works on them. */
import type { TcpSocket } from "../../../host/net/connections.ts";

/** The accepted connections by their id. `age` counts the earlier readings that had them. */
export type Reading = ReadonlyMap<number, TcpSocket & { readonly age: number }>;

export interface Progress {
  readonly reading: Reading;
  /** The service has sent data to an existing client, or keeps receiving an upload. */
  readonly serves: boolean;
  /** Data flows in one direction only, so it is no mere rejection of new requests. */
  readonly streams: boolean;
  readonly reads: boolean;
  /** It has taken a request on a new connection. */
  readonly accepts: boolean;
  /** Most connections are waiting for a response. A single one says little about the others. */
  readonly isAwaited: boolean;
  /** It has answered a connection that is still open. */
  readonly hasClients: boolean;
}

/** A deadlocked server may still complete a TLS handshake, so a younger connection proves less. */
const SETTLED = 2;

/** @param isComplete false if the readings are samples, in which a connection may only seem new. */
export function progressOf(
  before: Reading | null,
  sockets: readonly TcpSocket[],
  isComplete: boolean,
  /** How long the check has been failing, in milliseconds. */
  lasted: number,
): Progress {
  const reading = new Map<number, TcpSocket & { age: number }>();
  let [serves, streams, reads, accepts, unanswered] = [false, false, false, false, 0];
  for (const now of sockets.filter(({ isAccepted }) => isAccepted)) {
    const old = before?.get(now.id);
    const age = old === undefined ? (before === null ? SETTLED : 0) : old.age + 1;
    reading.set(now.id, { ...now, age });
    const hasRead = old !== undefined && now.read > old.read;
    if (!hasRead && awaitsResponse(now, lasted)) unanswered += 1;
    if (old === undefined) {
      accepts ||= before !== null && isComplete && now.read > 0;
      continue;
    }
    reads ||= hasRead;
    const isUpload = hasRead && old.receivedAgo < Math.min(old.sentAgo, lasted);
    serves ||= age >= SETTLED && (now.written > old.written || isUpload);
    streams ||= age >= SETTLED && (now.written > old.written ? !hasRead : isUpload);
  }
  const hasClients = reading.values().some((one) => one.written > 0 && !one.isHalfClosed);
  const isAwaited = 2 * unanswered > reading.size;
  return { reading, serves, streams, reads, accepts, hasClients, isAwaited };
}

/** True if the client has given up, was never answered, or was not answered since the failure. */
const awaitsResponse = (socket: TcpSocket, lasted: number): boolean =>
  socket.isHalfClosed ||
  (socket.written === 0 ? socket.hasInput : socket.receivedAgo < lasted && lasted < socket.sentAgo);
