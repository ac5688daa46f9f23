/** Tests the HTTP server's parsing, error responses and limits over real connections. */
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import {
  HttpServer,
  type HttpServerOptions,
  UNKNOWN_HTTP_CALLER,
} from "../../../src/daemon/http/server.ts";
import { awaitWithTimeout } from "../../../src/host/system/time_limit.ts";

const HERE = "127.0.0.1";

type Options = Partial<HttpServerOptions<Deno.TcpConn>>;

/** Responds with the request's method, path and body. */
const echo = async (request: Request): Promise<Response> => {
  const { pathname, search } = new URL(request.url);
  return new Response(`${request.method} ${pathname}${search} ${await request.text()}`);
};

async function withServer(
  options: Options,
  act: (port: number, server: HttpServer<Deno.TcpConn>) => Promise<void>,
): Promise<void> {
  const own = options.listener === undefined ? Deno.listen({ hostname: HERE, port: 0 }) : null;
  const server = new HttpServer<Deno.TcpConn>({
    listener: own ?? options.listener!,
    handler: echo,
    bounds: { maxTotal: 100, maxPerPeer: () => 100 },
    clientOf: () => ({ peer: "test", caller: UNKNOWN_HTTP_CALLER }),
    ...options,
  });
  try {
    await act(own?.addr.port ?? 0, server);
  } finally {
    await server.close();
  }
}

const connect = (port: number) => Deno.connect({ hostname: "127.0.0.1", port });

const bytes = (text: string) => new TextEncoder().encode(text);

async function readToEnd(connection: Deno.Conn): Promise<string> {
  let text = "";
  const buffer = new Uint8Array(65536);
  for (;;) {
    const count = await connection.read(buffer).catch(() => null);
    if (count === null) return text;
    text += new TextDecoder().decode(buffer.subarray(0, count));
  }
}

/** Sends `parts` in order on one connection, and returns everything that the server sends back. */
async function sendRaw(port: number, ...parts: readonly string[]): Promise<string> {
  const connection = await connect(port);
  for (const part of parts) await connection.write(bytes(part));
  await connection.closeWrite();
  const output = await readToEnd(connection);
  connection.close();
  return output;
}

const statusOf = (answer: string): string => answer.split("\r\n", 1)[0]!.split(" ")[1] ?? "";

Deno.test("pipelined requests are answered in order, even if they arrive in fragments", () =>
  withServer({}, async (port) => {
    const answers = await sendRaw(
      port,
      "GET /one HTTP/1.1\r\nHost: a\r\n\r\nPOST /two?x=1 HTTP/1.1\r\nHost: a\r\nContent-Le",
      "ngth: 4\r\n\r\nbo",
      "dyHEAD /three HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
    );
    const [one, two, three, ...more] = answers.split(/(?=HTTP\/1\.1 )/);
    assertMatch(one!, /^HTTP\/1\.1 200 OK\r\n[^]*connection: keep-alive\r\n\r\nGET \/one $/);
    assertMatch(two!, /\r\n\r\nPOST \/two\?x=1 body$/);
    assertMatch(three!, /^HTTP\/1\.1 200 OK\r\n[^]*connection: close\r\n\r\n$/);
    assertEquals(more, []);
  }));

Deno.test("an invalid request is rejected with a reason, and the connection is closed", () =>
  withServer({}, async (port) => {
    const cases: readonly (readonly [string, string])[] = [
      ["SSH-2.0-OpenSSH\r\n\r\n", "400"],
      ["GET / HTTP/1.1\r\n\r\n", "400"],
      ["GET / HTTP/2.0\r\nHost: a\r\n\r\n", "505"],
      ["GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", "400"],
      ["GET / HTTP/1.1\r\nHost: a/b?\r\n\r\n", "400"],
      ["GET / HTTP/1.1\r\nHost: a\r\n folded: x\r\n\r\n", "400"],
      ["GET / HTTP/1.1\r\nHost : a\r\n\r\n", "400"],
      ["GET / HTTP/1.1\r\nHost: a\r\nX: \x01\r\n\r\n", "400"],
      ["GET a HTTP/1.1\r\nHost: a\r\n\r\n", "400"],
      ["TRACE / HTTP/1.1\r\nHost: a\r\n\r\n", "400"],
      ["POST / HTTP/1.1\r\nHost: a\r\nContent-Length: -1\r\n\r\n", "400"],
      ["POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\nContent-Length: 5\r\n\r\n", "400"],
      ["POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nshort", "400"],
      ["POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "411"],
      ["POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 67585\r\n\r\n", "413"],
      [`GET / HTTP/1.1\r\nHost: a\r\nX: ${"x".repeat(9000)}\r\n\r\n`, "431"],
    ];
    for (const [request, status] of cases) {
      const answer = await sendRaw(port, request);
      assertEquals([request.slice(0, 80), statusOf(answer)], [request.slice(0, 80), status]);
      assertMatch(answer, /\r\nconnection: close\r\n\r\nInvalid request: .+\n$/);
    }
  }));

Deno.test("the server accepts HTTP/1.0, 100-continue, absolute URLs and a 64 KiB body", () =>
  withServer({}, async (port) => {
    assertMatch(await sendRaw(port, "GET / HTTP/1.0\r\n\r\n"), /connection: close\r\n\r\nGET \/ $/);
    const expecting =
      "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n";
    assertMatch(await sendRaw(port, expecting, "hi"), /^HTTP\/1\.1 (100|200) [^]*POST \/ hi$/);
    const proxied = await sendRaw(port, "GET http://b/x HTTP/1.1\r\nHost: a\r\n\r\n");
    assertMatch(proxied, /GET \/x $/);
    const largest = "x".repeat(65536);
    const post = `POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 65536\r\n\r\n${largest}`;
    assertEquals(statusOf(await sendRaw(port, post)), "200");
  }));

Deno.test("the server closes a connection if a request does not arrive in time", () =>
  withServer({ arrivesWithin: 100 }, async (port) => {
    for (
      const begun of ["", "GET / HTTP/1.1\r\nHost: a\r\n", "GET / HTTP/1.1\r\nHost: a\r\n\r\n"]
    ) {
      const connection = await connect(port);
      if (begun !== "") await connection.write(bytes(begun));
      const end = await awaitWithTimeout(30_000, readToEnd(connection).then(() => "closed"));
      connection.close();
      assertEquals(end, "closed");
    }
  }));

Deno.test("the HTTP server closes and counts excess idle connections, so that a new client can still connect", () =>
  withServer({ bounds: { maxTotal: 20, maxPerPeer: () => 5 } }, async (port, server) => {
    const idle: Deno.Conn[] = [];
    for (let count = 0; count < 30; count++) {
      const connection = await connect(port);
      await connection.write(bytes("GET / HTTP/1.1\r\nHost: a\r\n"));
      idle.push(connection);
    }
    assertEquals(statusOf(await sendRaw(port, "GET / HTTP/1.1\r\nHost: a\r\n\r\n")), "200");
    assertEquals(server.rejected, 26);
    for (const connection of idle) connection.close();
  }));

Deno.test("the server closes the connection of a client that is not allowed to connect", () =>
  withServer(
    { clientOf: () => ({ peer: null, caller: UNKNOWN_HTTP_CALLER }) },
    async (port, server) => {
      assertEquals(await sendRaw(port, "GET / HTTP/1.1\r\nHost: a\r\n\r\n"), "");
      assertEquals(server.rejected, 1);
    },
  ));

Deno.test("the server retries accept while it is out of file descriptors", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  let refusals = 3;
  const poor = {
    accept: () =>
      refusals-- > 0 ? Promise.reject(new Error("Too many open files")) : listener.accept(),
    close: () => listener.close(),
  };
  await withServer({ listener: poor }, async () => {
    const answer = await sendRaw(listener.addr.port, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    assertEquals(statusOf(answer), "200");
    assertLess(refusals, 0);
  });
});

Deno.test("a client that disconnects or stops reading does not block other clients", () =>
  withServer({
    handler: (request) =>
      new Response(request.url.endsWith("/long") ? "x".repeat(50_000_000) : "well"),
  }, async (port) => {
    const stalledClient = await connect(port);
    await stalledClient.write(bytes("GET /long HTTP/1.1\r\nHost: a\r\n\r\n"));
    const gone = await connect(port);
    await gone.write(bytes("GET /long HTTP/1.1\r\nHost: a\r\n\r\n"));
    gone.close();
    assertMatch(await sendRaw(port, "GET / HTTP/1.1\r\nHost: a\r\n\r\n"), /well$/);
    stalledClient.close();
  }));

Deno.test("a closing server answers pending requests and closes idle connections", async () => {
  const { promise, resolve } = Promise.withResolvers<Response>();
  const asked = Promise.withResolvers<void>();
  const handler = () => (asked.resolve(), promise);
  await withServer({ handler }, async (port, server) => {
    // The server accepts in order, so it has this connection when the request arrives.
    const idle = await connect(port);
    const asking = sendRaw(port, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    await asked.promise;
    const closing = server.close();
    assertEquals(await readToEnd(idle), "");
    resolve(new Response("last"));
    assertMatch(await asking, /connection: [^]*last$/);
    await closing;
    idle.close();
    const refused = await connect(port).then((made) => made.close(), (error) => error);
    assert(refused instanceof Deno.errors.ConnectionRefused);
    await server.close();
  });
});
