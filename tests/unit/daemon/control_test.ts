/** The control socket and its client, over real sockets. */
import { assert, assertEquals, assertLess, assertMatch } from "@std/assert";
import { parseIpNetwork } from "../../../src/config/mod.ts";
import { parseHttpResponse, sendControlRequest } from "../../../src/daemon/http/control_client.ts";
import { openControlSocket } from "../../../src/daemon/http/control_server.ts";
import {
  connectionLimitKeyOf,
  StatusHttpServer,
} from "../../../src/daemon/http/status_endpoint.ts";
import { app, inDirectory, open } from "./control_rig.ts";

Deno.test("the control client receives short, long, streamed and error responses", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/run/hb.sock`;
    const server = await open(path, app.fetch);
    const get = async (what: string) => {
      const answer = await sendControlRequest(path, "GET", what);
      assert(answer.ok);
      return answer.value;
    };
    assertEquals(await get("/hello"), { status: 200, body: "hello" });
    assertEquals((await get("/long")).body.length, 300_000);
    assertEquals((await get("/stream")).body, "one two three");
    assertEquals((await get("/fault")).status, 500);
    assertEquals(await sendControlRequest(path, "POST", "/echo", { node: "n1" }), {
      ok: true,
      value: { status: 409, body: '{"node":"n1"}' },
    });
    await server.close();
  }));

Deno.test("a stale control socket is replaced, but the socket of a running daemon is not", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    // Closing a listener removes only the name that it was bound to.
    const stale = Deno.listen({ transport: "unix", path: `${path}.old` });
    await Deno.link(`${path}.old`, path);
    stale.close();
    const server = await open(path, app.fetch);
    const other = await openControlSocket(path, app.fetch);
    assert(!other.ok);
    assertMatch(other.problem, /another hb daemon is using it; .*--socket/);
    assert((await sendControlRequest(path, "GET", "/hello")).ok);
    await server.close();
  }));

Deno.test("many idle connections to the control socket do not block a new request", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    const server = await open(path, app.fetch);
    const idle: Deno.Conn[] = [];
    for (let count = 0; count < 100; count++) {
      idle.push(await Deno.connect({ transport: "unix", path }));
    }
    assert((await sendControlRequest(path, "GET", "/hello")).ok);
    assert(server.rejected > 30);
    for (const connection of idle) connection.close();
    await server.close();
  }));

Deno.test("a regular file at the control socket's path is reported and not removed", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    await Deno.writeTextFile(path, "precious");
    const server = await openControlSocket(path, app.fetch);
    assert(!server.ok);
    assertMatch(server.problem, /^Cannot listen on control socket .*not a socket; remove it$/);
    assertEquals(await Deno.readTextFile(path), "precious");
  }));

Deno.test("the control client suggests hb run if no daemon is running", () =>
  inDirectory(async (directory) => {
    const answer = await sendControlRequest(`${directory}/none.sock`, "GET", "/");
    assert(!answer.ok);
    assertEquals(answer.problem.kind, "noDaemon");
    assertMatch(answer.problem.why, /^Cannot connect to the daemon on .*; start it with: hb run/);
  }));

Deno.test("the control client times out if the daemon does not respond", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    const { promise, resolve } = Promise.withResolvers<Response>();
    const server = await open(path, () => promise);
    const answer = await sendControlRequest(path, "GET", "/", undefined, 50);
    assert(!answer.ok);
    assertEquals(answer.problem.kind, "broken");
    assertMatch(answer.problem.why, /timed out after 0.05s$/);
    resolve(new Response());
    await server.close();
  }));

Deno.test("an oversized request body is rejected with status 413", () =>
  inDirectory(async (directory) => {
    const path = `${directory}/hb.sock`;
    const server = await open(path, app.fetch);
    const answer = await sendControlRequest(path, "POST", "/echo", "x".repeat(100_000));
    assert(answer.ok);
    assertEquals(answer.value.status, 413);
    await server.close();
  }));

Deno.test("the response parser returns null if the response is truncated or not HTTP", async () => {
  assertEquals(await readBytewise(""), null);
  assertEquals(await readBytewise("SSH-2.0-OpenSSH\r\n\r\n"), null);
  assertEquals(await readBytewise("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nfour"), null);
  assertEquals(
    await readBytewise("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n5\r\nfour"),
    null,
  );
  assertEquals(
    await readBytewise("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n"),
    null,
  );
  assertEquals((await readBytewise("HTTP/1.1 200 OK\r\n\r\nto the end"))?.body, "to the end");
});

Deno.test("parseHttpResponse decodes a UTF-8 character that is split between reads", async () => {
  const chunked =
    "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\n…\r\n1\r\n!\r\n0\r\n\r\n";
  assertEquals(await readBytewise(chunked), { status: 200, body: "…!" });
});

function readBytewise(text: string): ReturnType<typeof parseHttpResponse> {
  const bytes = [...new TextEncoder().encode(text)];
  return parseHttpResponse({
    read: (buffer) => {
      const byte = bytes.shift();
      buffer[0] = byte ?? 0;
      return Promise.resolve(byte === undefined ? null : 1);
    },
  });
}

Deno.test("if the status port is already in use, hb reports the error once, and listens after another port is configured", async () => {
  const taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = taken.addr as Deno.NetAddr;
  const problems: string[] = [];
  const endpoint = new StatusHttpServer(app.fetch, (problem) => problems.push(problem));
  await endpoint.configure({ listen: { hostname: "127.0.0.1", port } });
  assertEquals(endpoint.address(), null);
  assertLess(problems.length, 2);
  assertMatch(
    problems[0]!,
    /^Cannot serve the status endpoint on 127\.0\.0\.1:\d+: Address already in use/,
  );
  taken.close();
  await endpoint.configure({ listen: { hostname: "127.0.0.1", port: 0 } });
  const address = endpoint.address();
  assertEquals(await (await fetch(`http://127.0.0.1:${address?.port}/hello`)).text(), "hello");
  await endpoint.configure({});
  assertEquals(endpoint.address(), null);
});

Deno.test("the status port accepts a local client regardless of the allow list, unless its Host header is unknown", async () => {
  const endpoint = new StatusHttpServer(app.fetch, (problem) => assertEquals(problem, ""));
  const listen = { hostname: "0.0.0.0", port: 0 };
  await endpoint.configure({ listen, hosts: ["Status.Example.org"], allow: ["192.0.2.0/24"] }, [
    "n1",
  ]);
  const { port } = endpoint.address()!;
  const ask = async (address: string, ...host: readonly string[]) => {
    const connection = await Deno.connect({ hostname: address, port });
    const head = host.length === 0
      ? "GET /hello HTTP/1.0"
      : `GET /hello HTTP/1.1\r\nHost: ${host[0]}\r\nConnection: close`;
    await connection.write(new TextEncoder().encode(`${head}\r\n\r\n`));
    const answer = await new Response(connection.readable).text().catch(() => "");
    return answer.split(" ")[1] ?? "closed";
  };
  for (const host of [[], ["n1:1"], ["localhost"], ["127.0.0.1:7"], ["status.example.org"]]) {
    assertEquals([host, await ask("127.0.0.1", ...host)], [host, "200"]);
  }
  assertEquals(await ask("127.0.0.1", "rebound.example.com"), "421");
  await endpoint.close();
});

Deno.test("the status port accepts remote clients only if they are in the allow list, but always accepts local clients", () => {
  const allowed = ["10.0.0.0/24", "fd00::/8"].flatMap((text) => parseIpNetwork(text) ?? []);
  const peer = (remote: string, local = "10.0.0.1") => connectionLimitKeyOf(remote, local, allowed);
  for (const own of ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", "10.0.0.1"]) {
    assertEquals([own, peer(own)], [own, "this host"]);
  }
  assertEquals(peer("192.0.2.7", "192.0.2.7"), "this host");
  assertEquals(peer("192.0.2.8", "192.0.2.7"), null);
  assertEquals(peer("2001:db8::1"), null);
  assertEquals(peer("fd00::1"), peer("fd00::a:b:c:d"));
  assertEquals(peer("10.0.0.7"), peer("::ffff:10.0.0.7"));
  const peers = ["fd00::1", "fd00:0:0:1::1", "10.0.0.7", "10.0.0.8"].map((each) => peer(each));
  assertEquals(new Set([...peers, "this host", null]).size, 6);
  assertEquals(typeof connectionLimitKeyOf("192.0.2.8", "10.0.0.1", null), "string");
});
