/** The status port: a read-only HTTP or HTTPS server. Failing to open it is never fatal. */
import { type IpNetwork, isInNetwork, parseIpNetwork } from "../../config/mod.ts";
import { escapeUnprintable } from "../../base/mod.ts";
import type { HttpStatusEndpointConfig, Millis } from "../../model/mod.ts";
import { isAllowedHostHeader, isHealthEndpoint } from "../../views/status/mod.ts";
import { type HttpHandler, HttpServer, UNKNOWN_HTTP_CALLER } from "./server.ts";
import {
  readStatusPortCredentials,
  serveWithTokenCheck,
  type StatusPortCredentials,
} from "./status_access.ts";
import { BlockingRateLimiter } from "./throttle.ts";
import { TlsConnection, TlsListener } from "./tls_listener.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

const RETRY_EVERY: Millis = 5000;

/** The connection limits, in total and per client host. A browser opens up to six connections. */
const BOUNDS = { maxTotal: 32, maxPerPeer: () => 8 };

/**
 * Limits the rate of responses, because they are rendered on the same thread that runs the cluster
 * logic.
 */
const MAX_RESPONSES_PER_SECOND = 50;

type Port = TlsListener | Deno.TcpListener;

export class StatusHttpServer {
  /** The configuration with which the port is open, or is being opened. */
  #config: HttpStatusEndpointConfig = {};
  #access: StatusPortCredentials | null = null;
  #names: readonly string[] = [];
  /** The networks that may connect, or null for all. */
  #allowed: readonly IpNetwork[] | null = null;
  #listener: Port | null = null;
  #server: HttpServer<Deno.TcpConn | TlsConnection> | null = null;
  #rejectedBefore = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #lastError = "";

  /**
   * @param logError called if the port cannot be opened. Retries that fail with the same error do
   * not call it again.
   */
  constructor(
    private readonly handler: HttpHandler,
    private readonly logError: (problem: string) => void,
  ) {}

  /**
   * Listens on the configured address, and retries until that succeeds. The certificate and token
   * are read again; if the new ones are unusable, the old ones stay in use.
   * @param nodes host names that the server accepts in addition to the configured ones.
   */
  async configure(config: HttpStatusEndpointConfig, nodes: readonly string[] = []): Promise<void> {
    const { hosts = [], allow } = config;
    this.#names = [...nodes, ...hosts];
    this.#allowed = allow?.flatMap((text) => parseIpNetwork(text) ?? []) ?? null;
    const { listen, tls, tokenFile } = this.#config;
    const isSame = isEqual([listen, tls, tokenFile], [config.listen, config.tls, config.tokenFile]);
    if (isSame && this.#server !== null) {
      const access = readStatusPortCredentials(config);
      if (!access.ok) {
        return this.#explain(access.problem, "the previously loaded settings remain in use");
      }
      const isRenewed = !isEqual(access.value.tls, this.#access?.tls);
      this.#access = access.value;
      if (!isRenewed) return;
    }
    await this.close();
    this.#config = config;
    this.#open();
  }

  /** Returns the listening address, or null if the port is not open. */
  address(): { readonly hostname: string; readonly port: number } | null {
    return this.#listener && this.#listener.addr as Deno.NetAddr;
  }

  /** The number of connections that were evicted or refused. */
  get rejected(): number {
    return this.#rejectedBefore + (this.#server?.rejected ?? 0);
  }

  async close(): Promise<void> {
    clearTimeout(this.#retry);
    const server = this.#server;
    this.#rejectedBefore = this.rejected;
    this.#server = null;
    this.#listener = null;
    this.#config = {};
    await server?.close();
  }

  #open(): void {
    const { listen } = this.#config;
    if (listen === undefined) return;
    try {
      const access = readStatusPortCredentials(this.#config);
      if (!access.ok) throw new Error(access.problem);
      this.#access = access.value;
      const { tls } = access.value;
      const listener = tls === null ? Deno.listen(listen) : new TlsListener(listen, tls);
      this.#listener = listener;
      this.#server = new HttpServer<Deno.TcpConn | TlsConnection>({
        listener,
        handler: (request, caller) =>
          this.#refusal(request) ??
            serveWithTokenCheck(this.#access?.token ?? null, request, caller, this.handler),
        bounds: BOUNDS,
        throttle: new BlockingRateLimiter(MAX_RESPONSES_PER_SECOND, MAX_RESPONSES_PER_SECOND),
        probes: {
          matches: ({ url }) => isHealthEndpoint(new URL(url).pathname),
          bounds: BOUNDS,
          throttle: new BlockingRateLimiter(MAX_RESPONSES_PER_SECOND, MAX_RESPONSES_PER_SECOND),
        },
        clientOf: ({ remoteAddr, localAddr }) => ({
          peer: connectionLimitKeyOf(remoteAddr.hostname, localAddr.hostname, this.#allowed),
          caller: UNKNOWN_HTTP_CALLER,
        }),
      });
      this.#lastError = "";
    } catch (error) {
      this.#explain((error as Error).message, `retrying every ${RETRY_EVERY / 1000}s`);
      this.#retry = setTimeout(() => this.#open(), RETRY_EVERY);
    }
  }

  #explain(why: string, consequence: string): void {
    const { hostname, port } = this.#config.listen ?? {};
    if (why !== this.#lastError) {
      this.logError(
        `Cannot serve the status endpoint on ${hostname}:${port}: ${why}; ${consequence}`,
      );
    }
    this.#lastError = why;
  }

  /**
   * Returns a 421 response unless the Host header names this cluster, which prevents DNS rebinding.
   */
  #refusal(request: Request): Response | null {
    const host = request.headers.get("host");
    // Accept a request without a Host header, because HTTP/1.0 load balancers omit it. This is
    // safe: DNS rebinding works through a browser, and browsers always send the header.
    if (host === null || isAllowedHostHeader(host, this.#names)) return null;
    const text =
      `Unknown host name ${
        escapeUnprintable(host)
      }: connect by IP address, or add the name to hosts ` +
      "in [status]\n";
    return new Response(text, { status: 421, headers: { "x-content-type-options": "nosniff" } });
  }
}

const isEqual = (one: unknown, other: unknown): boolean =>
  JSON.stringify(one) === JSON.stringify(other);

const LOOPBACK = ["127.0.0.0/8", "::1"].flatMap((text) => parseIpNetwork(text) ?? []);

/**
 * Returns the key that identifies a client for the per-client connection limit, or null if the
 * client may not connect. All addresses of this host count as one client. All addresses of an IPv6
 * /64 also count as one, because a single host may own them all.
 * @param allowed the networks that may connect besides this host, or null for all.
 */
export function connectionLimitKeyOf(
  remote: string,
  local: string,
  allowed: readonly IpNetwork[] | null,
): string | null {
  if (remote === local || LOOPBACK.some((network) => isInNetwork(remote, network))) {
    return "this host";
  }
  if (allowed?.some((network) => isInNetwork(remote, network)) === false) return null;
  const address = parseIpNetwork(remote)?.address ?? remote;
  return typeof address === "object" ? `${address.subarray(0, 8)}/64` : String(address);
}
