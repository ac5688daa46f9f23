/**
 * An HTTP server on a Deno listener. It replaces Deno.serve, which limits neither the number of
 * connections nor the time that a request may take to arrive.
 *
 * The server checks each new connection against the connection limits. A connection can carry
 * several requests (keep-alive). Receiving a request and sending a response each have a timeout. If
 * no file descriptors are left, the server pauses before it accepts again.
 */
import { escapeUnprintable } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { serializeRejection, serializeResponse } from "./response.ts";
import { isServerSentEventsResponse, sendServerSentEventsResponse } from "./event_stream.ts";
import { type DuplexByteStream, HttpRequestReader } from "./request.ts";
import { BlockingRateLimiter } from "./throttle.ts";
import {
  type ConnectionLimits,
  HttpConnectionLimiter,
  type OpenConnection,
} from "./connections.ts";
import { writeAllBytes } from "../../host/file/durable_file.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { workQueue } from "../../host/system/work_queue.ts";

/** The sender of a request. */
export interface HttpCaller {
  /** The caller's name, such as `alice (uid 1001)`, or null if it is unknown. */
  readonly by: string | null;
  readonly uid: number | null;
}

export const UNKNOWN_HTTP_CALLER: HttpCaller = { by: null, uid: null };

/** Answers a request. */
export type HttpHandler = (request: Request, caller: HttpCaller) => Response | Promise<Response>;

/** The timeout for receiving a complete request. It is also the idle timeout. */
const ARRIVES_WITHIN: Millis = 10_000;

/** The timeout for the client to read a response. */
const READ_WITHIN: Millis = 10_000;

/** The delay before accepting again if the host has no file descriptors left. */
const ACCEPTS_AGAIN_AFTER: Millis = 200;

/** The maximum rate of new connections. Further ones wait in the kernel's backlog. */
const MAX_ACCEPTS_PER_SECOND = 1000;

/** How long `close` waits for clients that do not read their responses. */
const CLOSE_WITHIN: Millis = 1000;

type Connection = DuplexByteStream & { close(): void };

interface Listener<Peer extends Connection> {
  accept(): Promise<Peer>;
  close(): void;
}

export interface HttpCallerWithConnectionLimitKey {
  /**
   * Identifies the client for the per-client connection limit, for example by user ID or IP
   * address. Null if the client may not connect.
   */
  readonly peer: string | null;
  readonly caller: HttpCaller;
}

export interface HttpServerOptions<Peer extends Connection> {
  readonly listener: Listener<Peer>;
  readonly handler: HttpHandler;
  readonly bounds: ConnectionLimits;
  readonly clientOf: (connection: Peer) => HttpCallerWithConnectionLimitKey;
  readonly arrivesWithin?: Millis;
  /** Limits the request rate. Without it, requests are handled as they arrive. */
  readonly throttle?: BlockingRateLimiter;
  /**
   * Separate limits for the requests of load balancers, which other clients must not crowd out. A
   * connection counts against them until it sends another request.
   */
  readonly probes?: {
    readonly matches: (request: Request) => boolean;
    readonly bounds: ConnectionLimits;
    readonly throttle: BlockingRateLimiter;
  };
}

export class HttpServer<Peer extends Connection> {
  readonly #connections: HttpConnectionLimiter;
  /** The pool of new connections and probes. It is `#connections` if there are no probes. */
  readonly #arrivals: HttpConnectionLimiter;
  readonly #pools: readonly HttpConnectionLimiter[];
  readonly #over = Promise.withResolvers<void>();
  /** Resolves when the port is free again. */
  readonly #accepting: Promise<void>;
  #isOpen = true;
  #forbidden = 0;

  constructor(private readonly options: HttpServerOptions<Peer>) {
    this.#connections = new HttpConnectionLimiter(options.bounds);
    this.#arrivals = options.probes
      ? new HttpConnectionLimiter(options.probes.bounds)
      : this.#connections;
    this.#pools = [...new Set([this.#arrivals, this.#connections])];
    this.#accepting = this.#acceptAll();
  }

  /**
   * The number of connections that were evicted or refused, because of a limit or because the
   * client is not allowed.
   */
  get rejected(): number {
    return this.#pools.reduce((sum, { rejected }) => sum + rejected, this.#forbidden);
  }

  get #isEmpty(): boolean {
    return this.#pools.every(({ count }) => count === 0);
  }

  /** Finishes the responses in progress, then closes all connections. */
  async close(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.options.listener.close();
    for (const pool of this.#pools) pool.disconnectIdle();
    if (!this.#isEmpty) await awaitWithTimeout(CLOSE_WITHIN, this.#over.promise);
    for (const pool of this.#pools) pool.disconnectAll();
    await this.#accepting;
  }

  async #acceptAll(): Promise<void> {
    const throttle = new BlockingRateLimiter(MAX_ACCEPTS_PER_SECOND, MAX_ACCEPTS_PER_SECOND / 10);
    while (this.#isOpen) {
      await throttle.turn();
      const connection = await this.options.listener.accept().catch(() => null);
      if (connection === null) {
        if (this.#isOpen) await new Promise((again) => setTimeout(again, ACCEPTS_AGAIN_AFTER));
      } else if (this.#isOpen) this.#receive(connection);
      else connection.close();
    }
  }

  #receive(connection: Peer): void {
    const { peer, caller } = this.options.clientOf(connection);
    if (peer === null) {
      this.#forbidden += 1;
      return connection.close();
    }
    const client = { peer, disconnect: () => connection.close() };
    if (!this.#arrivals.accept(client)) return connection.close();
    this.#serve(connection, client, caller)
      // The client has gone, or was disconnected.
      .catch(() => {})
      .finally(() => {
        for (const pool of this.#pools) pool.remove(client);
        close(connection);
        if (!this.#isOpen && this.#isEmpty) this.#over.resolve();
      });
  }

  async #serve(connection: Peer, client: OpenConnection, caller: HttpCaller): Promise<void> {
    const { handler, throttle, probes, arrivesWithin = ARRIVES_WITHIN } = this.options;
    const reader = new HttpRequestReader(connection);
    let pool = this.#arrivals;
    for (;;) {
      const read = await awaitWithTimeout(arrivesWithin, reader.next());
      if (read === null) return;
      const isProbe = read.ok && probes?.matches(read.value.request);
      if (!isProbe && pool !== this.#connections) {
        pool.remove(client);
        pool = this.#connections;
        if (!pool.accept(client)) return;
      }
      pool.markBusy(client);
      if (!read.ok) return await send(connection, serializeRejection(read.problem));
      const { request, keepAlive } = read.value;
      const again = keepAlive && this.#isOpen;
      await (isProbe ? probes?.throttle : throttle)?.turn();
      // Most responses need a snapshot of all resources, which takes time to build. Run the handler
      // through the daemon's work queue, so that it does not delay heartbeats.
      const answer = await new Promise<Response>((resolve) =>
        workQueue.add("result", () => resolve(answerOf(request, caller, handler)))
      );
      if (isServerSentEventsResponse(answer)) {
        // Mark the event stream's connection as idle, so that it can be closed to make room for a
        // new client.
        pool.markIdle(client);
        return await sendServerSentEventsResponse(
          connection,
          answer,
          (bytes) => send(connection, bytes),
        );
      }
      await send(connection, await serializeResponse(answer, request.method, again));
      if (!again || !this.#isOpen) return;
      pool.markIdle(client);
    }
  }
}

const answerOf = async (
  request: Request,
  caller: HttpCaller,
  handler: HttpHandler,
): Promise<Response> => {
  try {
    return await handler(request, caller);
  } catch (error) {
    return new Response(`Internal server error: ${escapeUnprintable(String(error))}\n`, {
      status: 500,
    });
  }
};

/** @throws if the client has disconnected or does not read. */
async function send(connection: Connection, bytes: Uint8Array): Promise<void> {
  const sent = await awaitWithTimeout(
    READ_WITHIN,
    writeAllBytes(connection, bytes).then(() => true),
  );
  if (sent === null) throw new Error("the client is not reading the response");
}

function close(connection: Connection): void {
  try {
    connection.close();
  } catch {
    // It was closed already.
    return;
  }
}
