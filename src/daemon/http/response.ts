/** Serializes HTTP responses. Source: RFC 9112, 6. */
import type { HttpRequestRejection } from "./request.ts";

/** Serializes a complete response. `event_stream.ts` sends streaming responses. */
export async function serializeResponse(
  response: Response,
  method: string,
  keepAlive: boolean,
): Promise<Uint8Array> {
  const body = new Uint8Array(await response.arrayBuffer());
  const { status } = response;
  const hasBody = method !== "HEAD" && status !== 204 && status !== 304;
  const length = hasBody ? [`content-length: ${body.length}`] : [];
  const head = serializeResponseHead(response, length, keepAlive);
  if (!hasBody) return head;
  const all = new Uint8Array(head.length + body.length);
  all.set(head);
  all.set(body, head.length);
  return all;
}

/**
 * Serializes the status line and headers. `framing` holds the headers that give the body's length.
 */
export function serializeResponseHead(
  { status, headers }: Response,
  framing: readonly string[],
  keepAlive = false,
): Uint8Array {
  const fields = [
    ...[...headers].filter(([name]) => !FRAMING.has(name))
      .map(([name, value]) => `${name}: ${value}`),
    `date: ${new Date().toUTCString()}`,
    ...framing,
    `connection: ${keepAlive ? "keep-alive" : "close"}`,
  ];
  return new TextEncoder().encode(
    `HTTP/1.1 ${status} ${REASON_PHRASES[status] ?? ""}\r\n${fields.join("\r\n")}\r\n\r\n`,
  );
}

export const serializeRejection = ({ status, why }: HttpRequestRejection): Uint8Array => {
  const text = new TextEncoder().encode(`Invalid request: ${why}\n`);
  const head = new TextEncoder().encode(
    `HTTP/1.1 ${status} ${REASON_PHRASES[status]}\r\ncontent-type: text/plain; charset=utf-8\r\n` +
      `content-length: ${text.length}\r\nconnection: close\r\n\r\n`,
  );
  return new Uint8Array([...head, ...text]);
};

/** Headers that the server sets itself. A handler's values for them are dropped. */
const FRAMING: ReadonlySet<string> = new Set(["connection", "content-length", "transfer-encoding"]);

const REASON_PHRASES: Readonly<Record<number, string>> = {
  200: "OK",
  204: "No Content",
  400: "Bad Request",
  401: "Unauthorized",
  404: "Not Found",
  405: "Method Not Allowed",
  409: "Conflict",
  411: "Length Required",
  413: "Content Too Large",
  421: "Misdirected Request",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  503: "Service Unavailable",
  505: "HTTP Version Not Supported",
};
