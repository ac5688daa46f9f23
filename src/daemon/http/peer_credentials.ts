/**
 * Identifies the user at the other end of a Unix socket, as the kernel recorded it at connect time
 * (SO_PEERCRED, unix(7)).
 */
import { AF_UNIX, type FfiByteBuffer, SO_PEERCRED } from "../../host/system/libc.ts";
import { readSocketOption } from "../../host/net/socket.ts";
import { AcceptedSocketFdFinder } from "./accepted_sockets.ts";

export class UnixSocketPeerUidReader {
  readonly #sockets: AcceptedSocketFdFinder;

  /** @param path where the socket was bound. */
  constructor(path: string) {
    const bytes: FfiByteBuffer = new Uint8Array(new TextEncoder().encode(path));
    this.#sockets = new AcceptedSocketFdFinder((address) => isNamed(address, bytes));
  }

  /**
   * Returns the user ID of the connection that was just accepted, or null if it is unknown. Call it
   * after every accept.
   */
  uidOfLatest(): number | null {
    const latest = this.#sockets.latest();
    // struct ucred: pid, uid, gid.
    return latest && (readSocketOption(latest.fd, SO_PEERCRED, 12)?.getUint32(4, true) ?? null);
  }
}

/** True if the address (struct sockaddr_un) is a Unix socket with this path. */
const isNamed = (address: FfiByteBuffer, path: FfiByteBuffer): boolean =>
  address[0] === AF_UNIX && address[1] === 0 && address[2 + path.length] === 0 &&
  path.every((byte, at) => address[2 + at] === byte);
