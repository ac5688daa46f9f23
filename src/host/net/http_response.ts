/** Reads an HTTP/1 response as it arrives (RFC 9112), for health checks and the control socket. */
import { ok, refuse, type Result } from "../../base/mod.ts";

interface Head {
  readonly status: number;
  readonly chunked: boolean;
  /** The length of the body in bytes, or Infinity if the body ends when the connection closes. */
  readonly length: number;
}

const decoder = new TextDecoder();

export class HttpResponseReader {
  #unread: Uint8Array = new Uint8Array();
  /** True once the response body has been read up to its declared end. */
  isComplete = false;

  /** @param read returns the next bytes, or null at the end. It may reuse its buffer. */
  constructor(private readonly read: () => Promise<Uint8Array | null>) {}

  async head(): Promise<Result<Head, string>> {
    const first = await this.#line();
    if (first === null) return refuse("the server sent no HTTP response");
    const status = Number(/^HTTP\/1\.\d ([1-9]\d\d)(?: |$)/.exec(first)?.[1]);
    if (Number.isNaN(status)) return refuse("the response is not HTTP/1");
    const head = { status, chunked: false, length: Infinity };
    for (let line = await this.#line(); line !== ""; line = await this.#line()) {
      if (line === null) return refuse("the response headers are incomplete or too long");
      head.chunked ||= /^transfer-encoding:.*chunked/i.test(line);
      head.length = Number(/^content-length:\s*(\d+)/i.exec(line)?.[1] ?? head.length);
    }
    return ok(head);
  }

  /** Yields the response body in parts. Each part is valid only until the next one is requested. */
  async *body({ chunked, length }: Head): AsyncIterable<Uint8Array> {
    if (!chunked) {
      const missing = yield* this.#take(length);
      this.isComplete = missing === 0 || length === Infinity;
      return;
    }
    for (;;) {
      const size = parseInt(await this.#line() ?? "", 16);
      this.isComplete = size === 0;
      if (!(size > 0)) return;
      yield* this.#take(size);
      await this.#line();
    }
  }

  /** Reads the next line of the response. Returns null if the input ends before a newline. */
  async #line(): Promise<string | null> {
    let line = "";
    while (await this.#fill()) {
      const end = this.#unread.indexOf(0x0a);
      line += decoder.decode(this.#consume(end < 0 ? Infinity : end + 1));
      if (end >= 0) return line.trimEnd();
    }
    return null;
  }

  /**
   * Yields the next `length` bytes in parts. Returns how many were missing when the input ended.
   */
  async *#take(length: number): AsyncGenerator<Uint8Array, number> {
    while (length > 0 && await this.#fill()) {
      const part = this.#consume(length);
      length -= part.length;
      yield part;
    }
    return length;
  }

  #consume(length: number): Uint8Array {
    const part = this.#unread.subarray(0, length);
    this.#unread = this.#unread.subarray(length);
    return part;
  }

  async #fill(): Promise<boolean> {
    if (this.#unread.length === 0) this.#unread = await this.read() ?? this.#unread;
    return this.#unread.length > 0;
  }
}
