/**
 * A client for etcd's HTTP/JSON gateway, with endpoint failover, TLS and token authentication. One
 * timeout covers all attempts. Source: etcd.io, "gRPC gateway" (`/v3/…`: etcd 3.4 and later).
 */
import type { Result } from "../../base/mod.ts";
import { type ArbiterConfig, type Millis, truncateWithEllipsis } from "../../model/mod.ts";
import { fileFingerprintOf } from "../../host/file/stat.ts";
import { readText, readTextSync } from "../../host/file/text_file.ts";
import { createHttpClientIgnoringProxyEnv } from "../../host/net/proxy.ts";
import { readCaFile, readKeyPair } from "../../host/net/tls_files.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

export type UntypedJsonObject = Readonly<Record<string, unknown>>;

/** Calls one method of etcd's API. @throws if the request fails. */
export type EtcdCall = (method: string, body: unknown) => Promise<UntypedJsonObject>;

/** The size limit of a response. The expected responses have a few hundred bytes. */
const MAX_ANSWER = 64 * 1024;
const MAX_PROBLEM = 300;
const MAX_QUOTE = 110;

export class EtcdGateway {
  #client: Deno.HttpClient | null = null;
  /** The metadata of the files from which `#client` was made. Null once etcd has responded to it. */
  #untriedFiles: string | null = null;
  #token: string | null = null;
  /** The index of the endpoint to try first, normally the last one that responded. */
  #first = 0;
  readonly #inFlight = new Set<Promise<unknown>>();

  constructor(
    private readonly config: ArbiterConfig,
    private readonly caBundles: readonly string[],
  ) {}

  /**
   * Runs `work` against each endpoint until one succeeds. If none does, returns the errors of all
   * attempts.
   */
  async within<Value>(work: (call: EtcdCall) => Promise<Value>): Promise<Result<Value, string>> {
    const turn = this.#tryEndpoints(work);
    this.#inFlight.add(turn);
    try {
      return await turn;
    } finally {
      this.#inFlight.delete(turn);
    }
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#inFlight);
    this.#client?.close();
    this.#client = null;
  }

  async #tryEndpoints<Value>(
    work: (call: EtcdCall) => Promise<Value>,
  ): Promise<Result<Value, string>> {
    const { endpoints, timeout } = this.config;
    const problems: string[] = [];
    const from = this.#first;
    const begunAt = performance.now();
    for (let nth = 0; nth < endpoints.length; nth++) {
      const at = (from + nth) % endpoints.length;
      const left = nth === 0 ? timeout : timeout - (performance.now() - begunAt);
      if (left <= 0) break;
      // Give each endpoint except the last only half of the remaining time. If an endpoint hangs,
      // there is still time to try the others.
      const limit = nth === endpoints.length - 1 ? left : left / 2;
      const tried = await this.#tryOne(endpoints[at] ?? "", limit, work);
      if (tried.ok) {
        this.#first = at;
        return tried;
      }
      problems.push(tried.problem);
      this.#first = (at + 1) % endpoints.length;
    }
    return { ok: false, problem: problems.join("; ").slice(0, MAX_PROBLEM) };
  }

  async #tryOne<Value>(
    endpoint: string,
    limit: Millis,
    work: (call: EtcdCall) => Promise<Value>,
  ): Promise<Result<Value, string>> {
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(), limit);
    try {
      const call: EtcdCall = (method, body) => this.#call(endpoint, method, body, abort.signal);
      return { ok: true, value: await work(call) };
    } catch (error) {
      const why = abort.signal.aborted
        ? `no response within ${Math.round(limit)}ms`
        : reasonOf(error as Error);
      return { ok: false, problem: `${endpoint}: ${why}` };
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Authenticates first if a user is configured, and once more if etcd no longer accepts the token.
   */
  async #call(
    endpoint: string,
    method: string,
    body: unknown,
    signal: AbortSignal,
  ): Promise<UntypedJsonObject> {
    const { username } = this.config;
    if (username === null) return await this.#post(endpoint, method, body, signal);
    const hadToken = this.#token !== null;
    this.#token ??= await this.#authenticate(endpoint, username, signal);
    try {
      return await this.#post(endpoint, method, body, signal);
    } catch (error) {
      if (!(error instanceof TokenRefused) || !hadToken) throw error;
      this.#token = await this.#authenticate(endpoint, username, signal);
      return await this.#post(endpoint, method, body, signal);
    }
  }

  async #authenticate(endpoint: string, name: string, signal: AbortSignal): Promise<string> {
    this.#token = null;
    const { passwordFile } = this.config;
    const password = passwordFile === null ? "" : await readPassword(passwordFile);
    const { token } = await this.#post(endpoint, "auth/authenticate", { name, password }, signal);
    if (typeof token !== "string") throw new Error("etcd returned no authentication token");
    return token;
  }

  async #post(
    endpoint: string,
    method: string,
    body: unknown,
    signal: AbortSignal,
  ): Promise<UntypedJsonObject> {
    const client = this.#currentClient();
    const response = await fetch(`${endpoint}/v3/${method}`, {
      method: "POST",
      body: JSON.stringify(body),
      headers: this.#token === null ? {} : { authorization: this.#token },
      redirect: "error",
      signal,
      client,
    });
    if (client === this.#client) this.#untriedFiles = null;
    const fields = readFields(await readBounded(response), response.status);
    // A streaming method wraps its message in `result`, or returns an `error` with status 200.
    const { error, result } = fields;
    if (!response.ok || error !== undefined) throw refusal(response.status, fields);
    return isUntypedJsonObject(result) ? result : fields;
  }

  /**
   * Follows changes of the files until etcd has responded, so that a repair needs no reload. A
   * client that has worked is kept, so that a half-finished renewal cannot cost the vote.
   */
  #currentClient(): Deno.HttpClient {
    if (this.#client !== null && this.#untriedFiles === null) return this.#client;
    const { caFile, certFile, keyFile } = this.config;
    const paths = [caFile ?? this.caBundles, certFile ?? [], keyFile ?? []].flat();
    const files = JSON.stringify(paths.map(fileFingerprintOf));
    if (this.#client !== null && this.#untriedFiles === files) return this.#client;
    const client = openClient(this.config, this.caBundles);
    this.#client?.close();
    this.#client = client;
    this.#untriedFiles = files;
    return client;
  }
}

class TokenRefused extends Error {}

/** Returns the innermost cause of a failed fetch, without the URL, which the caller adds. */
function reasonOf(error: Error): string {
  if (error.cause instanceof Error) return reasonOf(error.cause);
  return error.message.replace(/^error sending request for url \(\S*\): /, "")
    .replace(/^client error \(\w+\): /, "").replace(/: (.+): \1$/, ": $1");
}

/**
 * Uses HTTP/1, so that aborting a hung request closes its connection and the next request opens a
 * new one.
 */
function openClient(
  { endpoints, caFile, certFile, keyFile }: ArbiterConfig,
  caBundles: readonly string[],
): Deno.HttpClient {
  const own = certFile === null || keyFile === null ? {} : usable(readKeyPair(certFile, keyFile));
  const bundles = endpoints.some((url) => url.startsWith("https:")) ? caBundles : [];
  const caCerts = caFile === null
    ? bundles.map((path) => readTextSync(path)).flatMap((text) => text.ok ? [text.value] : [])
    : [usable(readCaFile(caFile))];
  return createHttpClientIgnoringProxyEnv({ caCerts, ...own, http1: true, http2: false });
}

/** True if a new gateway could load the files now. */
export function canLoadTlsFiles({ caFile, certFile, keyFile }: ArbiterConfig): boolean {
  return (caFile === null || readCaFile(caFile).ok) &&
    (certFile === null || keyFile === null || readKeyPair(certFile, keyFile).ok);
}

function usable<Value>(read: Result<Value, string>): Value {
  if (!read.ok) throw new Error(`Cannot use ${read.problem}`);
  return read.value;
}

async function readBounded(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  for await (const part of response.body ?? []) {
    text += decoder.decode(part, { stream: true });
    if (text.length > MAX_ANSWER) {
      throw new Error("invalid etcd response: the body is too large");
    }
  }
  return text;
}

function readFields(text: string, status: number): UntypedJsonObject {
  try {
    const fields: unknown = JSON.parse(text);
    if (isUntypedJsonObject(fields)) return fields;
  } catch {
    // Invalid JSON is reported below.
  }
  const body = JSON.stringify(truncateWithEllipsis(text.trim(), MAX_QUOTE));
  throw new Error(
    `invalid etcd response (HTTP status ${status}): ${body}${adviceOn(status, text)}`,
  );
}

/**
 * Returns advice for two errors that etcd sends as plain text: a disabled gateway, and a client
 * certificate with a CN. Returns "" for other errors.
 */
function adviceOn(status: number, body: string): string {
  if (status === 404) return "; check the URL, and set enable-grpc-gateway: true in etcd";
  return body.includes("CommonName") ? "; use username and a client certificate without a CN" : "";
}

export const isUntypedJsonObject = (value: unknown): value is UntypedJsonObject =>
  typeof value === "object" && value !== null;

/**
 * Converts an error response from etcd to an `Error`. Returns a `TokenRefused` in these cases
 * (source: etcd's api/v3rpc/rpctypes/error.go):
 * - The token is unknown: gRPC status 16, Unauthenticated.
 * - The token was issued before etcd's users changed: "revision of auth store is old".
 * - The token is missing: "user name is empty".
 */
function refusal(status: number, { message, error }: UntypedJsonObject): Error {
  const errorMessage = message ?? (isUntypedJsonObject(error) ? error.message : error);
  const why = typeof errorMessage === "string"
    ? errorMessage.slice(0, MAX_PROBLEM)
    : `HTTP status ${status}`;
  const isToken = status === 401 || /auth token|auth store is old|user name is empty/.test(why);
  return isToken ? new TokenRefused(why) : new Error(why);
}

/** Strips the trailing newline that editors add. */
async function readPassword(path: string): Promise<string> {
  const text = await readText(path);
  if (!text.ok) throw new Error(`Cannot read ${path}: ${text.problem}`);
  return text.value.replace(/\r?\n$/, "");
}
