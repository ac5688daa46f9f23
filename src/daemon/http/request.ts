/**
 * Reads HTTP/1.1 requests, as far as the status port and the control socket need them. Each part of
 * a request is bounded. Source: RFC 9112.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { MAX_HTTP_REQUEST_BODY_BYTES } from "../../model/mod.ts";

/** The size limit for the request line and headers. Browsers with many cookies send a few KiB. */
const MAX_HEAD = 8 * 1024;

export interface ParsedHttpRequest {
  readonly request: Request;
  /** True if the connection may carry another request. */
  readonly keepAlive: boolean;
}

/** The reason why a request is rejected. The connection is closed afterwards. */
export interface HttpRequestRejection {
  readonly status: 400 | 411 | 413 | 431 | 505;
  readonly why: string;
}

/** The reading and writing side of a connection. */
export interface DuplexByteStream {
  read(into: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
}

interface Head {
  readonly method: string;
  readonly target: string;
  readonly isOld: boolean;
  readonly headers: Headers;
}

export class HttpRequestReader {
  /**
   * The receive buffer. It initially has room for the request line, the headers and the empty line
   * after them. It grows only for a large body, which is rare.
   */
  #buffer = new Uint8Array(MAX_HEAD + 4);
  /**
   * The number of buffered bytes that are not parsed yet. The next request may arrive before the
   * response is sent.
   */
  #length = 0;

  constructor(private readonly line: DuplexByteStream) {}

  /** Returns the next request, or null if the client closed the connection without sending one. */
  async next(): Promise<Result<ParsedHttpRequest, HttpRequestRejection> | null> {
    const end = await this.#headEnd();
    if (end === null) return this.#length === 0 ? null : refused(400, "the request is truncated");
    if (end < 0) return refused(431, `the headers are longer than ${MAX_HEAD} bytes`);
    const head = readHead(new TextDecoder("latin1").decode(this.#buffer.subarray(0, end)));
    this.#drop(end + 4);
    if (!head.ok) return head;
    const length = bodyLength(head.value.headers);
    if (!length.ok) return length;
    if (length.value > this.#length && head.value.headers.get("expect") === "100-continue") {
      await this.line.write(new TextEncoder().encode("HTTP/1.1 100 Continue\r\n\r\n"));
    }
    this.#reserve(length.value);
    while (this.#length < length.value) {
      if (!await this.#fill()) return refused(400, "the body is truncated");
    }
    const body = this.#buffer.slice(0, length.value);
    this.#drop(length.value);
    return requestOf(head.value, body);
  }

  /**
   * Returns the offset of the end of the headers, -1 if they are too long, or null if the client
   * closed the connection.
   */
  async #headEnd(): Promise<number | null> {
    for (let sought = 0;;) {
      // Empty lines before a request are ignored (RFC 9112, 2.2).
      while (this.#buffer[0] === CR && this.#buffer[1] === LF && this.#length >= 2) this.#drop(2);
      const end = endOfHead(this.#buffer.subarray(0, this.#length), sought);
      if (end !== null) return end > MAX_HEAD ? -1 : end;
      if (this.#length > MAX_HEAD) return -1;
      sought = Math.max(0, this.#length - 3);
      if (!await this.#fill()) return null;
    }
  }

  #reserve(size: number): void {
    if (size <= this.#buffer.length) return;
    const larger = new Uint8Array(size);
    larger.set(this.#buffer);
    this.#buffer = larger;
  }

  async #fill(): Promise<boolean> {
    const count = await this.line.read(this.#buffer.subarray(this.#length));
    this.#length += count ?? 0;
    return count !== null;
  }

  #drop(count: number): void {
    this.#buffer.copyWithin(0, count, this.#length);
    this.#length -= count;
  }
}

const refused = (
  status: HttpRequestRejection["status"],
  why: string,
): Result<never, HttpRequestRejection> => refuse({ status, why });

const CR = 13;
const LF = 10;

function endOfHead(bytes: Uint8Array, from: number): number | null {
  for (let at = from; at + 3 < bytes.length; at++) {
    const ends = bytes[at] === CR && bytes[at + 1] === LF && bytes[at + 2] === CR &&
      bytes[at + 3] === LF;
    if (ends) return at;
  }
  return null;
}

function readHead(text: string): Result<Head, HttpRequestRejection> {
  const [first = "", ...fields] = text.split("\r\n");
  const [, method, target, version] = /^([A-Za-z]+) ([\x21-\x7e]+) HTTP\/(\d\.\d)$/.exec(first) ??
    [];
  if (method === undefined || target === undefined) {
    return refused(400, "it does not begin with METHOD PATH HTTP/1.1");
  }
  if (version !== "1.1" && version !== "1.0") return refused(505, "only HTTP/1.1 is supported");
  const headers = new Headers();
  for (const field of fields) {
    const [, name, value = ""] = FIELD.exec(field) ?? [];
    if (name === undefined || UNPRINTABLE.test(value)) {
      return refused(400, "a header field is not of the form NAME: VALUE");
    }
    // Reject a repeated Content-Length, Host or Transfer-Encoding header. A proxy in front of hb
    // might use a different one of the values than hb does.
    if (ONLY_ONCE.test(name) && headers.has(name)) return refused(400, `duplicate ${name} header`);
    headers.append(name, value.trim());
  }
  const isOld = version === "1.0";
  const host = headers.get("host");
  if (host === null ? !isOld : !HOST.test(host)) {
    return refused(400, "the Host header is missing or invalid");
  }
  return ok({ method, target, isOld, headers });
}

/** Matches a header's name and value (RFC 9110, 5.1). */
const FIELD = /^([!#$%&'*+.^_`|~0-9A-Za-z-]+):(.*)$/s;

/** Matches a character that a header value must not contain (RFC 9110, 5.5). */
const UNPRINTABLE = /[^\x20-\x7e\t\x80-\xff]/;

/** The valid characters of a Host header. Others could be parsed as the beginning of a path. */
const HOST = /^[A-Za-z0-9._:%[\]-]+$/;

const ONLY_ONCE = /^(content-length|host|transfer-encoding)$/i;

function bodyLength(headers: Headers): Result<number, HttpRequestRejection> {
  if (headers.has("transfer-encoding")) {
    return refused(411, "chunked encoding is not supported; send the body with a Content-Length");
  }
  const length = headers.get("content-length") ?? "0";
  if (!/^\d{1,15}$/.test(length)) return refused(400, "Content-Length is not a number");
  return Number(length) > MAX_HTTP_REQUEST_BODY_BYTES
    ? refused(413, `the body is larger than ${MAX_HTTP_REQUEST_BODY_BYTES} bytes`)
    : ok(Number(length));
}

function requestOf(
  { method, target, isOld, headers }: Head,
  body: Uint8Array<ArrayBuffer>,
): Result<ParsedHttpRequest, HttpRequestRejection> {
  const hasBody = method !== "GET" && method !== "HEAD" && body.length > 0;
  try {
    const request = new Request(urlOf(target, headers.get("host") ?? "localhost"), {
      method,
      headers,
      ...hasBody ? { body } : {},
    });
    const ends = /\bclose\b/i.test(headers.get("connection") ?? "");
    return ok({ request, keepAlive: !isOld && !ends });
  } catch {
    return refused(400, "the method, path or Host header is invalid");
  }
}

/**
 * Builds the URL from a path, `*`, or an absolute URL, whose host then overrides the Host header
 * (RFC 9112, 3.2).
 */
function urlOf(target: string, host: string): string {
  if (/^http:\/\//i.test(target)) return target;
  if (target === "*") return `http://${host}/`;
  if (!target.startsWith("/")) throw new TypeError("no path");
  return `http://${host}${target}`;
}
