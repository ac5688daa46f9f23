/** Sends a health check's GET request and evaluates the response (RFC 9112). */
import { Buffer } from "node:buffer";
import type { CheckRequest, CheckResult } from "../../../model/mod.ts";

/**
 * The maximum number of accepted status codes that a failure message lists. A longer list would
 * bury the result.
 */
const MAX_LISTED = 3;

/** The maximum size of a response, including headers and chunk framing. */
const MAX_BYTES = 64 * 1024;

/** Reads only as much as the verdict needs. Throws if the response is not valid HTTP. */
export async function exchangeHttp(
  connection: Deno.Conn,
  url: URL,
  check: CheckRequest,
): Promise<CheckResult> {
  let unsent = Buffer.from(requestText(url, check));
  while (unsent.length > 0) unsent = unsent.subarray(await connection.write(unsent));
  const input = new Input(connection);
  let head = await readHead(input);
  while (head.status < 200) head = await readHead(input);
  const detail = `HTTP status ${head.status}`;
  if (!(check.status?.includes(head.status) ?? head.status < 400)) {
    const accepted = check.status ?? ["200 to 399"];
    const expected = accepted.length > MAX_LISTED ? "" : `, expected ${accepted.join(" or ")}`;
    const temporary = head.status === 503 ? { isTemporary: true } as const : {};
    return {
      verdict: "failed",
      cause: "status",
      detail: `${detail}${expected}`,
      ...temporary,
    };
  }
  if (check.body === undefined || await contains(readBody(input, head), check.body)) {
    return { verdict: "passed", cause: null, detail };
  }
  const part = input.isAtLimit ? "first 64 KiB of the response" : "response body";
  return { verdict: "failed", cause: "body", detail: `the expected text is not in the ${part}` };
}

function requestText(url: URL, { host = url.host, headers = {} }: CheckRequest): string {
  const all = { Host: host, "User-Agent": "hb", Accept: "*/*", Connection: "close", ...headers };
  const lines = new Map(
    Object.entries(all).map(([name, value]) => [name.toLowerCase(), `${name}: ${value}\r\n`]),
  );
  return `GET ${url.pathname}${url.search} HTTP/1.1\r\n${[...lines.values()].join("")}\r\n`;
}

interface Head {
  readonly status: number;
  readonly chunked: boolean;
  readonly length: number;
}

async function readHead(input: Input): Promise<Head> {
  const first = await input.line();
  if (first === null) throw new Error("the server sent no HTTP response");
  const status = Number(/^HTTP\/1\.\d ([1-9]\d\d)(?: |$)/.exec(first)?.[1]);
  if (Number.isNaN(status)) throw new Error("the response is not HTTP/1");
  const head = { status, chunked: false, length: Infinity };
  for (let line = await input.line(); line !== ""; line = await input.line()) {
    if (line === null) throw new Error("the response headers are incomplete or too long");
    head.chunked ||= /^transfer-encoding:.*chunked/i.test(line);
    head.length = Number(/^content-length:\s*(\d+)/i.exec(line)?.[1] ?? head.length);
  }
  return head;
}

async function* readBody(input: Input, { chunked, length }: Head): AsyncIterable<string> {
  if (!chunked) return yield* input.take(length);
  for (;;) {
    const size = parseInt(await input.line() ?? "0", 16);
    if (!(size > 0)) return;
    yield* input.take(size);
    await input.line();
  }
}

async function contains(parts: AsyncIterable<string>, text: string): Promise<boolean> {
  const wanted = Buffer.from(text).toString("latin1");
  let recent = "";
  for await (const part of parts) {
    recent = recent.slice(-wanted.length) + part;
    if (recent.includes(wanted)) return true;
  }
  return false;
}

/** The response, with one character per byte. It ends after `MAX_BYTES`. */
class Input {
  readonly #buffer = Buffer.alloc(2048);
  #unread = "";
  #received = 0;

  constructor(private readonly connection: Deno.Conn) {}

  get isAtLimit(): boolean {
    return this.#received >= MAX_BYTES;
  }

  /** Returns null if the input ends before the line does. */
  async line(): Promise<string | null> {
    let line = "";
    while (this.#unread !== "" || await this.#fill()) {
      const end = this.#unread.indexOf("\n");
      line += this.#consume(end < 0 ? Infinity : end + 1);
      if (end >= 0) return line.trimEnd();
    }
    return null;
  }

  async *take(length: number): AsyncIterable<string> {
    while (length > 0 && (this.#unread !== "" || await this.#fill())) {
      const part = this.#consume(length);
      length -= part.length;
      yield part;
    }
  }

  #consume(length: number): string {
    const part = this.#unread.slice(0, length);
    this.#unread = this.#unread.slice(length);
    return part;
  }

  async #fill(): Promise<boolean> {
    if (this.isAtLimit) return false;
    // Yield to the event loop. Reads of buffered data never do, and would delay heartbeats.
    if (this.#received >= this.#buffer.length) await new Promise((next) => setTimeout(next, 0));
    const count = await this.connection.read(this.#buffer);
    if (count === null) return false;
    this.#received += count;
    this.#unread = this.#buffer.toString("latin1", 0, count);
    return true;
  }
}
