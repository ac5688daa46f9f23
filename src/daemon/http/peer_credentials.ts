/**
 * The user at the other end of a unix socket, as the kernel has noted it at the connection
 * (SO_PEERCRED, unix(7)).
 */
import { AF_UNIX, type Bytes, SO_PEERCRED } from "../../host/system/libc.ts";
import { socketOption } from "../../host/net/socket.ts";
import { AcceptedSockets } from "./accepted_sockets.ts";

export class PeerCredentials {
  readonly #sockets: AcceptedSockets;

  /** @param path where the socket was bound. */
  constructor(path: string) {
    const bytes: Bytes = new Uint8Array(new TextEncoder().encode(path));
    this.#sockets = new AcceptedSockets((address) => isNamed(address, bytes));
  }

  /** The user id behind the last accepted connection, to be asked after each one. Null: unknown. */
  uidOfLatest(): number | null {
    const latest = this.#sockets.latest();
    // struct ucred: pid, uid, gid.
    return latest && (socketOption(latest.fd, SO_PEERCRED, 12)?.getUint32(4, true) ?? null);
  }
}

/** Whether it is a unix socket of this name (struct sockaddr_un). */
const isNamed = (address: Bytes, path: Bytes): boolean =>
  address[0] === AF_UNIX && address[1] === 0 && address[2 + path.length] === 0 &&
  path.every((byte, at) => address[2 + at] === byte);
