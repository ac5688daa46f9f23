/**
 * The descriptors of accepted connections, which Deno does not tell. Each is found by three facts: only
 * accepted connections have the listener's name; each socket has a number that is never used again
 * (SO_COOKIE, socket(7)); and one connection is accepted at a time. So it is the one with a new number.
 */
import { type Bytes, libc, SO_ACCEPTCONN, SO_COOKIE } from "../../host/system/libc.ts";
import { ownSockets, socketOption } from "../../host/net/socket.ts";

export interface AcceptedSocket {
  readonly fd: number;
  readonly cookie: bigint;
}

export class AcceptedSockets {
  #known: ReadonlySet<bigint> = new Set();

  /** @param isNamed whether an address (struct sockaddr) is the listener's. */
  constructor(private readonly isNamed: (address: Bytes) => boolean) {}

  /** The last accepted connection, to be asked after each one. Null: unknown. */
  latest(): AcceptedSocket | null {
    const all = ownSockets().filter(({ address }) => this.isNamed(address))
      .flatMap(({ fd }) => readAccepted(fd) ?? []);
    const fresh = all.filter(({ cookie }) => !this.#known.has(cookie));
    this.#known = new Set(all.map(({ cookie }) => cookie));
    return fresh.length === 1 ? fresh[0] ?? null : null;
  }
}

/** Null: this is the listener itself. */
function readAccepted(fd: number): AcceptedSocket | null {
  if (socketOption(fd, SO_ACCEPTCONN, 4)?.getInt32(0, true) !== 0) return null;
  const cookie = cookieOf(fd);
  return cookie === null ? null : { fd, cookie };
}

const cookieOf = (fd: number): bigint | null =>
  socketOption(fd, SO_COOKIE, 8)?.getBigUint64(0, true) ?? null;

const SHUT_RDWR = 2;

/** Ends the connection, if it is still there: what waits for the other side waits no more. */
export function cut({ fd, cookie }: AcceptedSocket): void {
  if (cookieOf(fd) === cookie) libc().shutdown(fd, SHUT_RDWR);
}
