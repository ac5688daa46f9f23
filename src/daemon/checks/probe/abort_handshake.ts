/**
 * Aborts a TLS handshake by shutting down its socket. Closing the connection is not enough, because
 * Deno keeps the socket open until the handshake ends. Each attempt to reach a frozen server would
 * then leak a file descriptor.
 */
import { AF_INET, AF_INET6, libc } from "../../../host/system/libc.ts";
import { listSocketsOfThisProcess, readSocketOption } from "../../../host/net/socket.ts";

const SO_PEERNAME = 28;
const SHUT_RDWR = 2;

export type ConnectionEnds = Pick<Deno.TcpConn, "localAddr" | "remoteAddr">;

/** Finds the connection's socket by its local and remote ports, and shuts it down. */
export function abortTlsHandshake({ localAddr, remoteAddr }: ConnectionEnds): void {
  const [socket, another] = listSocketsOfThisProcess().filter(({ fd, address }) =>
    portOf(new DataView(address.buffer)) === localAddr.port &&
    portOf(readSocketOption(fd, SO_PEERNAME, 4)) === remoteAddr.port
  );
  if (socket !== undefined && another === undefined) libc().shutdown(socket.fd, SHUT_RDWR);
}

const portOf = (sockaddr: DataView | null): number | null =>
  sockaddr !== null && [AF_INET, AF_INET6].includes(sockaddr.getUint16(0, true))
    ? sockaddr.getUint16(2)
    : null;
