/**
 * TLS for the server of `server.ts`, with the same bounds.
 *
 * A connection that Deno closes during its handshake keeps its descriptor until the client goes: Deno
 * first wants to say goodbye to it. So it is cut here, and nobody takes descriptors from the engine by
 * doing nothing. Measured with Deno 2.4.2 and 2.9.6.
 */
import type { Millis } from "../../model/mod.ts";
import { AF_INET, AF_INET6, type Bytes } from "../../host/system/libc.ts";
import { within } from "../../host/system/time_limit.ts";
import { type AcceptedSocket, AcceptedSockets, cut } from "./accepted_sockets.ts";

/** PEM. */
export interface TlsKeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The time for the last bytes of an answer to leave, and for the goodbye. */
const LEAVES_WITHIN: Millis = 1000;

export class TlsListener {
  readonly #listener: Deno.TlsListener;
  readonly #sockets: AcceptedSockets;

  /** @throws if the port is taken, or certificate and key cannot be used. */
  constructor(at: { readonly hostname: string; readonly port: number }, pair: TlsKeyPair) {
    this.#listener = Deno.listenTls({ ...at, ...pair });
    const { port } = this.addr;
    this.#sockets = new AcceptedSockets((address) => portOf(address) === port);
    // Those of a listener that was here before.
    this.#sockets.latest();
  }

  get addr(): Deno.NetAddr {
    return this.#listener.addr as Deno.NetAddr;
  }

  async accept(): Promise<TlsLine> {
    const connection = await this.#listener.accept();
    return new TlsLine(connection, this.#sockets.latest());
  }

  close(): void {
    this.#listener.close();
  }
}

/** Of an internet socket (struct sockaddr_in, sockaddr_in6); null: it is another one. */
function portOf(address: Bytes): number | null {
  const view = new DataView(address.buffer);
  const isInternet = [AF_INET, AF_INET6].includes(view.getUint16(0, true));
  return isInternet ? view.getUint16(2) : null;
}

export class TlsLine {
  #isGreeted = false;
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
    this.#isGreeted = true;
    return count;
  }

  write(bytes: Uint8Array): Promise<number> {
    return this.connection.write(bytes);
  }

  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#isGreeted) void this.#takeLeave();
    else this.#end();
  }

  async #takeLeave(): Promise<void> {
    await within(LEAVES_WITHIN, this.connection.closeWrite().catch(() => {}));
    this.#end();
  }

  #end(): void {
    this.connection.close();
    if (this.socket !== null) cut(this.socket);
  }
}

/** Why certificate and key cannot be used; null: they can. */
export function explainKeyPair(pair: TlsKeyPair): string | null {
  try {
    Deno.listenTls({ hostname: "127.0.0.1", port: 0, ...pair }).close();
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
