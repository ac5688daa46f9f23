/**
 * Sends a request to a daemon over its control socket.
 *
 * It does not use fetch, which takes 20 to 60 ms. Writing HTTP/1.1 directly takes 2 ms, and `hb
 * status` is run often.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { writeAllBytes } from "../../host/file/durable_file.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { HttpResponseReader } from "../../host/net/http_response.ts";

export interface ControlResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * A failed request. `noDaemon`: no process listens. `refused`: this user may not connect. `broken`:
 * the response is missing or invalid.
 */
export interface ControlRequestError {
  readonly kind: "noDaemon" | "refused" | "broken";
  /** The error message for the user. */
  readonly why: string;
}

const RESPONSE_TIMEOUT: Millis = 10_000;
const MAX_ANSWER = 64 * 1024 * 1024;

/** Sends one request with `body` as JSON. `limit` is the timeout for the complete response. */
export async function sendControlRequest(
  socket: string,
  method: "GET" | "POST",
  path: string,
  body?: unknown,
  limit: Millis = RESPONSE_TIMEOUT,
): Promise<Result<ControlResponse, ControlRequestError>> {
  const connected = await connect(socket);
  if (!connected.ok) return connected;
  const connection = connected.value;
  try {
    const answer = await awaitWithTimeout(limit, exchange(connection, method, path, body));
    return answer === null ? broken(socket, `timed out after ${limit / 1000}s`) : ok(answer);
  } catch (error) {
    return broken(socket, (error as Error).message);
  } finally {
    connection.close();
  }
}

const broken = (socket: string, why: string): Result<never, ControlRequestError> =>
  refuse({ kind: "broken", why: `Cannot get a response from the daemon on ${socket}: ${why}` });

async function connect(socket: string): Promise<Result<Deno.Conn, ControlRequestError>> {
  try {
    return ok(await Deno.connect({ transport: "unix", path: socket }));
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) {
      const why = "permission denied; run as root or as a member of the group haclient";
      return refuse({ kind: "refused", why: `Cannot connect to the daemon on ${socket}: ${why}` });
    }
    const isThere = !(error instanceof Deno.errors.NotFound);
    const why = isThere ? "connection refused" : "the socket does not exist";
    const advice = "start it with: hb run (or: systemctl start hb)";
    return refuse({
      kind: "noDaemon",
      why: `Cannot connect to the daemon on ${socket}: ${why}; ${advice}`,
    });
  }
}

async function exchange(
  connection: Deno.Conn,
  method: string,
  path: string,
  body: unknown,
): Promise<ControlResponse> {
  const content = body === undefined ? "" : JSON.stringify(body);
  const encoder = new TextEncoder();
  const head = `${method} ${path} HTTP/1.1\r\nhost: hb\r\nconnection: close\r\n` +
    (body === undefined ? "" : "content-type: application/json\r\n") +
    `content-length: ${encoder.encode(content).length}\r\n\r\n`;
  // A server that rejects a large body responds and closes the connection before it has read the
  // whole body.
  await writeAllBytes(connection, encoder.encode(head + content)).catch(() => undefined);
  const answer = await parseHttpResponse(connection);
  if (answer === null) throw new Error("the response is truncated or not HTTP");
  return answer;
}

/** Reads an HTTP response from the connection. Returns null if it is truncated or not HTTP. */
export async function parseHttpResponse(
  connection: Pick<Deno.Conn, "read">,
): Promise<ControlResponse | null> {
  const buffer = new Uint8Array(64 * 1024);
  let received = 0;
  const response = new HttpResponseReader(async () => {
    const count = await connection.read(buffer).catch((error) => {
      if (received === 0) throw error;
      return null;
    });
    received += count ?? 0;
    if (received > MAX_ANSWER) throw new Error("the response is larger than 64 MiB");
    return count === null ? null : buffer.subarray(0, count);
  });
  const head = await response.head();
  if (!head.ok) return null;
  const decoder = new TextDecoder();
  let body = "";
  for await (const part of response.body(head.value)) {
    body += decoder.decode(part, { stream: true });
  }
  return response.isComplete ? { status: head.value.status, body: body + decoder.decode() } : null;
}
