import { assert, assertEquals } from "@std/assert";
import { HttpRequestReader } from "../../../src/daemon/http/request.ts";
import { MAX_HTTP_REQUEST_BODY_BYTES } from "../../../src/model/mod.ts";

const post = (body: string): string =>
  `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

/**
 * Delivers `text` in reads of at most `chunk` bytes, and records the size of each read's buffer.
 */
function connect(text: string, chunk = Infinity): { reader: HttpRequestReader; sizes: number[] } {
  let unread = new TextEncoder().encode(text);
  const sizes: number[] = [];
  const reader = new HttpRequestReader({
    read(into) {
      assert(into.length > 0, "the reader's buffer is full");
      sizes.push(into.buffer.byteLength);
      const part = unread.subarray(0, Math.min(chunk, into.length));
      into.set(part);
      unread = unread.subarray(part.length);
      return Promise.resolve(part.length === 0 ? null : part.length);
    },
    write: (bytes) => Promise.resolve(bytes.length),
  });
  return { reader, sizes };
}

Deno.test("a small request does not allocate a buffer for the maximum body size", async () => {
  const { reader, sizes } = connect(post("{}"));
  assert((await reader.next())?.ok);
  assert(Math.max(...sizes) < MAX_HTTP_REQUEST_BODY_BYTES / 4);
});

Deno.test("pipelined request bodies arrive intact while the read buffer grows", async () => {
  const bodies = [2, 8196, 8197, 0, MAX_HTTP_REQUEST_BODY_BYTES, 5].map((size) =>
    "".padEnd(size, `${size},`)
  );
  for (const chunk of [1000, Infinity]) {
    const { reader } = connect(bodies.map(post).join(""), chunk);
    for (const body of bodies) {
      const read = await reader.next();
      assert(read?.ok);
      assertEquals(await read.value.request.text(), body);
    }
    assertEquals(await reader.next(), null);
  }
});

Deno.test("an HTTP request's headers are accepted up to 8 KiB and rejected above that", async () => {
  for (const [size, isAccepted] of [[8192, true], [8193, false], [20_000, false]] as const) {
    const head = "GET / HTTP/1.1\r\nHost: a\r\nCookie: ".padEnd(size, "x");
    assertEquals((await connect(`${head}\r\n\r\n`).reader.next())?.ok, isAccepted);
  }
});
