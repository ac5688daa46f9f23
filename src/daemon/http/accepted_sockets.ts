/**
 * Finds the file descriptor of an accepted connection, because Deno does not expose it.
 *
 * Accepted sockets have the same local address as the listener, so the search lists this process's
 * sockets with that address. Each socket has a unique ID (SO_COOKIE, socket(7)). Connections are
 * accepted one at a time, so the socket with a new ID is the latest connection.
 */
import { type FfiByteBuffer, libc, SO_ACCEPTCONN, SO_COOKIE } from "../../host/system/libc.ts";
import { listSocketsOfThisProcess, readSocketOption } from "../../host/net/socket.ts";

export interface AcceptedSocket {
  readonly fd: number;
  readonly cookie: bigint;
}

export class AcceptedSocketFdFinder {
  #known: ReadonlySet<bigint> = new Set();

  /**
   * @param isNamed returns true if a socket's local address (struct sockaddr) equals that of the
   * listening socket.
   */
  constructor(private readonly isNamed: (address: FfiByteBuffer) => boolean) {}

  /**
   * Returns the socket that was just accepted, or null if it cannot be identified. Call it after
   * every accept.
   */
  latest(): AcceptedSocket | null {
    const all = listSocketsOfThisProcess().filter(({ address }) => this.isNamed(address))
      .flatMap(({ fd }) => readAccepted(fd) ?? []);
    const fresh = all.filter(({ cookie }) => !this.#known.has(cookie));
    this.#known = new Set(all.map(({ cookie }) => cookie));
    return fresh.length === 1 ? fresh[0] ?? null : null;
  }
}

/** Returns the descriptor and SO_COOKIE of an accepted socket, or null for the listening socket. */
function readAccepted(fd: number): AcceptedSocket | null {
  if (readSocketOption(fd, SO_ACCEPTCONN, 4)?.getInt32(0, true) !== 0) return null;
  const cookie = cookieOf(fd);
  return cookie === null ? null : { fd, cookie };
}

const cookieOf = (fd: number): bigint | null =>
  readSocketOption(fd, SO_COOKIE, 8)?.getBigUint64(0, true) ?? null;

const SHUT_RDWR = 2;

/** Shuts down the connection if it still exists, which ends any pending read or write. */
export function shutDownSocket({ fd, cookie }: AcceptedSocket): void {
  if (cookieOf(fd) === cookie) libc().shutdown(fd, SHUT_RDWR);
}
