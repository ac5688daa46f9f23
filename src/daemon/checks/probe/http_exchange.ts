/** Sends a health check's GET request and evaluates the response (RFC 9112). */
import { Buffer } from "node:buffer";
import type { HealthCheckResult, SingleHealthCheckRunSettings } from "../../../model/mod.ts";
import { writeAllBytes } from "../../../host/file/durable_file.ts";
import { HttpResponseReader } from "../../../host/net/http_response.ts";

/**
 * The maximum number of accepted status codes that a failure message lists. A longer list would
 * bury the result.
 */
const MAX_LISTED = 3;

/** The maximum size of a response, including headers and chunk framing. */
const MAX_BYTES = 64 * 1024;

export interface CheckConnection {
  read(buffer: Uint8Array<ArrayBuffer>): Promise<number | null>;
  write(data: Uint8Array<ArrayBuffer>): Promise<number>;
  close(): void;
}

/**
 * Sends the GET request, and reads only as much of the response as is needed to pass or fail the
 * check. Throws if the response is not valid HTTP.
 */
export async function performHttpHealthCheck(
  connection: CheckConnection,
  url: URL,
  check: SingleHealthCheckRunSettings,
): Promise<HealthCheckResult> {
  await writeAllBytes(connection, Buffer.from(requestText(url, check)));
  const buffer = new Uint8Array(2048);
  let received = 0;
  const response = new HttpResponseReader(async () => {
    if (received >= MAX_BYTES) return null;
    // Yield to the event loop between reads. Reads of buffered data complete immediately, so a long
    // response could delay heartbeats.
    if (received >= buffer.length) await new Promise((next) => setTimeout(next, 0));
    const count = await connection.read(buffer);
    received += count ?? 0;
    return count === null ? null : buffer.subarray(0, count);
  });
  let read = await response.head();
  while (read.ok && read.value.status < 200) read = await response.head();
  if (!read.ok) throw new Error(read.problem);
  const head = read.value;
  const detail = `HTTP status ${head.status}`;
  // A server that limits the rate of hb's requests is working.
  if (head.status === 429) {
    return {
      verdict: "passed",
      cause: null,
      detail: `${detail}: a rate limit hides the page`,
      ...!check.status?.includes(429) && { isLimited: true },
    };
  }
  if (!(check.status?.includes(head.status) ?? head.status < 400)) {
    const accepted = check.status ?? ["200 to 399"];
    const expected = accepted.length > MAX_LISTED ? "" : `, expected ${accepted.join(" or ")}`;
    const temporary = head.status === 503 ? { isTemporary: true } as const : {};
    return {
      verdict: "failed",
      cause: "status",
      detail: `${detail}${expected}`,
      ...temporary,
      ...head.status >= 400 && head.status < 500 && { isClientError: true },
    };
  }
  if (check.body === undefined || await contains(response.body(head), check.body)) {
    return { verdict: "passed", cause: null, detail };
  }
  const part = received >= MAX_BYTES ? "first 64 KiB of the response" : "response body";
  return { verdict: "failed", cause: "body", detail: `the expected text is not in the ${part}` };
}

function requestText(
  url: URL,
  { host = url.host, headers = {} }: SingleHealthCheckRunSettings,
): string {
  const all = { Host: host, "User-Agent": "hb", Accept: "*/*", Connection: "close", ...headers };
  const lines = new Map(
    Object.entries(all).map(([name, value]) => [name.toLowerCase(), `${name}: ${value}\r\n`]),
  );
  return `GET ${url.pathname}${url.search} HTTP/1.1\r\n${[...lines.values()].join("")}\r\n`;
}

async function contains(parts: AsyncIterable<Uint8Array>, text: string): Promise<boolean> {
  const wanted = Buffer.from(text).toString("latin1");
  let recent = "";
  for await (const part of parts) {
    recent = recent.slice(-wanted.length) + Buffer.from(part).toString("latin1");
    if (recent.includes(wanted)) return true;
  }
  return false;
}
