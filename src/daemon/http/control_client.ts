/**
 * Sends a request to a daemon over its control socket.
 *
 * It does not use fetch, which takes 20 to 60 ms. Writing HTTP/1.1 directly takes 2 ms, and `hb
 * status` is run often.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { writeAll } from "../../host/file/durable_file.ts";
import { within } from "../../host/system/time_limit.ts";

export interface Answer {
  readonly status: number;
  readonly body: string;
}

/**
 * A failed request. `noDaemon`: no process listens. `refused`: this user may not connect. `broken`:
 * the response is missing or invalid.
 */
export interface NoAnswer {
  readonly kind: "noDaemon" | "refused" | "broken";
  /** The error message for the user. */
  readonly why: string;
}

const ANSWER_WITHIN: Millis = 10_000;
const MAX_ANSWER = 64 * 1024 * 1024;

/** Sends one request with `body` as JSON. `limit` is the timeout for the complete response. */
export async function request(
  socket: string,
  method: "GET" | "POST",
  path: string,
  body?: unknown,
  limit: Millis = ANSWER_WITHIN,
): Promise<Result<Answer, NoAnswer>> {
  const connected = await connect(socket);
  if (!connected.ok) return connected;
  const connection = connected.value;
  try {
    const bytes = await within(limit, exchange(connection, method, path, body));
    if (bytes === null) {
      return broken(socket, `timed out after ${limit / 1000}s`);
    }
    const answer = readAnswer(bytes);
    return answer === null ? broken(socket, "the response is truncated or not HTTP") : ok(answer);
  } catch (error) {
    return broken(socket, (error as Error).message);
  } finally {
    connection.close();
  }
}

const broken = (socket: string, why: string): Result<never, NoAnswer> =>
  refuse({ kind: "broken", why: `Cannot get a response from the daemon on ${socket}: ${why}` });

async function connect(socket: string): Promise<Result<Deno.Conn, NoAnswer>> {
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
): Promise<Uint8Array> {
  const content = body === undefined ? "" : JSON.stringify(body);
  const bytes = new TextEncoder().encode(content);
  const head = new TextEncoder().encode(
    `${method} ${path} HTTP/1.1\r\nhost: hb\r\nconnection: close\r\n` +
      (body === undefined ? "" : "content-type: application/json\r\n") +
      `content-length: ${bytes.length}\r\n\r\n`,
  );
  // A server that rejects a large body responds and closes the connection before it has read the
  // whole body.
  await writeAll(connection, joined([head, bytes])).catch(() => undefined);
  return await readToEnd(connection);
}

/** Reads until EOF. The request asks the daemon to close the connection after its response. */
async function readToEnd(connection: Deno.Conn): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  const buffer = new Uint8Array(64 * 1024);
  for (;;) {
    const count = await connection.read(buffer).catch((error) => {
      if (parts.length === 0) throw error;
      return null;
    });
    if (count === null) return joined(parts);
    length += count;
    if (length > MAX_ANSWER) throw new Error("the response is larger than 64 MiB");
    parts.push(buffer.slice(0, count));
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/**
 * Parses an HTTP/1.1 response. Returns null if it is invalid or truncated. Source: RFC 9112, 6.3
 * and 7.1.
 */
export function readAnswer(bytes: Uint8Array): Answer | null {
  const end = indexOf(bytes, "\r\n\r\n", 0);
  if (end < 0) return null;
  const [first = "", ...fields] = decode(bytes.subarray(0, end)).split("\r\n");
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(first)?.[1];
  if (status === undefined) return null;
  const headers = new Map(fields.map((field) => {
    const colon = field.indexOf(":");
    return [field.slice(0, colon).toLowerCase(), field.slice(colon + 1).trim()];
  }));
  const body = readBody(bytes.subarray(end + 4), headers);
  return body === null ? null : { status: Number(status), body: decode(body) };
}

function readBody(bytes: Uint8Array, headers: ReadonlyMap<string, string>): Uint8Array | null {
  if (/\bchunked\b/i.test(headers.get("transfer-encoding") ?? "")) return readChunks(bytes);
  const length = headers.get("content-length");
  if (length === undefined) return bytes;
  return bytes.length < Number(length) ? null : bytes.subarray(0, Number(length));
}

function readChunks(bytes: Uint8Array): Uint8Array | null {
  const chunks: Uint8Array[] = [];
  for (let at = 0;;) {
    const lineEnd = indexOf(bytes, "\r\n", at);
    if (lineEnd < 0) return null;
    const size = Number.parseInt(decode(bytes.subarray(at, lineEnd)), 16);
    if (size === 0) return joined(chunks);
    const start = lineEnd + 2;
    if (!(size > 0) || bytes.length < start + size + 2) return null;
    chunks.push(bytes.subarray(start, start + size));
    at = start + size + 2;
  }
}

const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

function indexOf(bytes: Uint8Array, text: string, from: number): number {
  const sought = new TextEncoder().encode(text);
  for (let at = from; at + sought.length <= bytes.length; at++) {
    if (sought.every((byte, index) => bytes[at + index] === byte)) return at;
  }
  return -1;
}
