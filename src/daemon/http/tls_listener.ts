/**
 * A TLS listener that really releases closed connections, so that the connection limits of
 * `server.ts` work.
 *
 * When Deno closes a connection during the TLS handshake, it waits to send a close notification.
 * The file descriptor then stays open until the client disconnects. Idle clients could thus use up
 * the daemon's descriptors. To prevent that, this listener shuts down the socket itself. Measured
 * with Deno 2.4.2 and 2.9.6.
 */
import type { Millis } from "../../model/mod.ts";
import type { TlsKeyPair } from "../../host/net/tls_files.ts";
import { AF_INET, AF_INET6, type FfiByteBuffer } from "../../host/system/libc.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { type AcceptedSocket, AcceptedSocketFdFinder, shutDownSocket } from "./accepted_sockets.ts";

/** The timeout for flushing the last response and the TLS close notification. */
const CLOSE_TIMEOUT: Millis = 1000;

export class TlsListener {
  readonly #listener: Deno.TlsListener;
  readonly #sockets: AcceptedSocketFdFinder;

  /** @throws if the port is in use, or the certificate or key is unusable. */
  constructor(at: { readonly hostname: string; readonly port: number }, pair: TlsKeyPair) {
    this.#listener = Deno.listenTls({ ...at, ...pair });
    const { port } = this.addr;
    this.#sockets = new AcceptedSocketFdFinder((address) => portOf(address) === port);
    // Record the connections that a previous listener on this port left open, so that they are not
    // mistaken for newly accepted ones.
    this.#sockets.latest();
  }

  get addr(): Deno.NetAddr {
    return this.#listener.addr as Deno.NetAddr;
  }

  async accept(): Promise<TlsConnection> {
    const connection = await this.#listener.accept();
    return new TlsConnection(connection, this.#sockets.latest());
  }

  close(): void {
    this.#listener.close();
  }
}

/** Returns the port of a sockaddr_in or sockaddr_in6, or null for another address family. */
function portOf(address: FfiByteBuffer): number | null {
  const view = new DataView(address.buffer);
  const isInternet = [AF_INET, AF_INET6].includes(view.getUint16(0, true));
  return isInternet ? view.getUint16(2) : null;
}

export class TlsConnection {
  #isHandshakeDone = false;
  #isClosing = false;

  constructor(
    private readonly connection: Deno.TlsConn,
    private readonly socket: AcceptedSocket | null,
  ) {}

  get remoteAddr(): Deno.NetAddr {
    return this.connection.remoteAddr as Deno.NetAddr;
  }

  get localAddr(): Deno.NetAddr {
    return this.connection.localAddr as Deno.NetAddr;
  }

  async read(into: Uint8Array): Promise<number | null> {
    const count = await this.connection.read(into);
    this.#isHandshakeDone = true;
    return count;
  }

  write(bytes: Uint8Array): Promise<number> {
    return this.connection.write(bytes);
  }

  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#isHandshakeDone) void this.#closeGracefully();
    else this.#end();
  }

  async #closeGracefully(): Promise<void> {
    await awaitWithTimeout(CLOSE_TIMEOUT, this.connection.closeWrite().catch(() => {}));
    this.#end();
  }

  #end(): void {
    this.connection.close();
    if (this.socket !== null) shutDownSocket(this.socket);
  }
}
