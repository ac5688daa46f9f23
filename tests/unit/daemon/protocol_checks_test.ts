/** The DNS and SMTP health checks, against servers on loopback. */
import { assertEquals, assertMatch } from "@std/assert";
import { runHealthCheckOnce } from "../../../src/daemon/checks/probe/run_check.ts";
import { eventually } from "../../support/eventually.ts";
import { LOOPBACK, timeout } from "./run_check_rig.ts";

const udp = (hostname: string, port = 0) => {
  const socket = Deno.listenDatagram({ transport: "udp", hostname, port });
  return {
    socket,
    port: (socket.addr as Deno.NetAddr).port,
    [Symbol.dispose]: () => socket.close(),
  };
};

const textOf = (query: Uint8Array) => new TextDecoder().decode(query.subarray(12));
const response = (query: Uint8Array, code: number) => query.with(2, 0x80).with(3, code);

Deno.test("a DNS check passes on any response to its own query", async () => {
  using server = udp("127.0.0.1");
  const result = runHealthCheckOnce({ dns: `127.0.0.1:${server.port}`, timeout });
  const [query, client] = await server.socket.receive();
  assertEquals(textOf(query), "\x09localhost\0\0\x01\0\x01");
  const foreign = response(query, 2).with(0, query[0]! ^ 1);
  for (const packet of [query, foreign, query.subarray(0, 3), response(query, 5)]) {
    await server.socket.send(packet, client);
  }
  assertEquals(await result, { verdict: "passed", cause: null, detail: "DNS response REFUSED" });
});

Deno.test("a DNS check fails if the response comes from another address", async () => {
  using server = udp("127.0.0.2");
  using other = udp("127.0.0.3", server.port);
  const result = runHealthCheckOnce({ dns: `127.0.0.2:${server.port}`, timeout });
  const [query, client] = await server.socket.receive();
  await other.socket.send(response(query, 0), client);
  const { verdict, detail } = await result;
  assertEquals([verdict, /from (\S+),/.exec(detail)?.[1]], ["failed", "127.0.0.3"]);
});

Deno.test("a DNS check does not follow a virtual IP that leaves during the attempt", async () => {
  using local = udp("127.0.0.1");
  using _departed = udp("127.0.0.2", local.port);
  const targets = ["127.0.0.2"];
  const redirect = () => targets.pop() ?? "127.0.0.1";
  await runHealthCheckOnce({ dns: `127.0.0.2:${local.port}`, timeout: 150 }, { redirect });
  await local.socket.send(new Uint8Array(1), local.socket.addr);
  assertMatch(new TextDecoder().decode((await local.socket.receive())[0]), /version/);
});

Deno.test("a frozen server fails DNS and SMTP checks, and a DNS check repeats its query", async () => {
  using server = udp("127.0.0.1");
  using listener = Deno.listen(LOOPBACK);
  const checks = [{ dns: `127.0.0.1:${server.port}` }, { smtp: `127.0.0.1:${listener.addr.port}` }];
  for (const check of checks) {
    // A stall of the test's process gives another cause.
    await eventually(async () =>
      (await runHealthCheckOnce({ ...check, timeout: 150 })).cause === "timeout"
    );
  }
  const question = async () => /[a-z]{7,}/.exec(textOf((await server.socket.receive())[0]))?.[0];
  assertEquals([await question(), await question()], ["localhost", "version"]);
});

Deno.test("a name that a living DNS server cannot resolve is a wrong response", async () => {
  for (
    const [code, cause] of [[0, null], [2, "status"], [3, "status"], [null, "status"]] as const
  ) {
    using server = udp("127.0.0.1");
    const dns = `127.0.0.1:${server.port}`;
    const result = runHealthCheckOnce({
      dns,
      lookup: "a.test",
      timeout: code === null ? 1500 : timeout,
    });
    const [local, client] = await server.socket.receive();
    await server.socket.send(response(local, 5), client);
    const [query, second] = await server.socket.receive();
    assertEquals([query[2], textOf(query)], [1, "\x01a\x04test\0\0\x01\0\x01"]);
    if (code !== null) await server.socket.send(response(query, code), second);
    assertEquals((await result).cause, cause);
  }
});

Deno.test("an SMTP check waits for the whole greeting, and then quits", async () => {
  const cases = [
    [["220 mail\r\n"], null, "QUIT\r\n"],
    [["22", "0-wait\r\n", "220 mail\r\n"], null, "QUIT\r\n"],
    [["220-wait\r\n", "554 no service\r\n"], "status", "QUIT\r\n"],
    [["SSH-2.0\r\n"], "protocol", ""],
  ] as const;
  for (const [parts, cause, request] of cases) {
    using listener = Deno.listen(LOOPBACK);
    const result = runHealthCheckOnce({ smtp: `127.0.0.1:${listener.addr.port}`, timeout });
    const connection = await listener.accept();
    for (const part of parts) await connection.write(new TextEncoder().encode(part));
    const buffer = new Uint8Array(64);
    const count = await connection.read(buffer) ?? 0;
    connection.close();
    assertEquals(new TextDecoder().decode(buffer.subarray(0, count)), request);
    assertEquals((await result).cause, cause);
  }
});
