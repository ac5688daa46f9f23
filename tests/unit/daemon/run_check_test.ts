/** Single health check attempts against real sockets and programs. */
import { assertEquals, assertMatch } from "@std/assert";
import { createOneOffOperation } from "../../../src/engine/executor/mod.ts";
import { resumeSuspendedService } from "../../../src/daemon/agent/resume_service.ts";
import { runHealthCheckOnce } from "../../../src/daemon/checks/probe/run_check.ts";
import type { SingleHealthCheckRunSettings } from "../../../src/model/mod.ts";
import { dummyResource } from "../engine/executor/executor_rig.ts";
import { eventually } from "../../support/eventually.ts";
import { LOOPBACK, timeout } from "./run_check_rig.ts";

const OK = "HTTP/1.1 200 OK\r\n";
const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;

/**
 * Runs an HTTP check against a server that responds with `parts` and keeps the connection open
 * until hb closes it. Returns the check's result and the request that it sent.
 */
async function exchange(
  parts: Iterable<string>,
  options: Partial<SingleHealthCheckRunSettings> = {},
) {
  using listener = Deno.listen(LOOPBACK);
  const http = `http://localhost:${listener.addr.port}/a?b`;
  const result = runHealthCheckOnce({ http, timeout, ...options });
  using connection = await listener.accept();
  const buffer = new Uint8Array(4096);
  const request = new TextDecoder().decode(buffer.subarray(0, await connection.read(buffer) ?? 0));
  try {
    for (const part of parts) await connection.write(new TextEncoder().encode(part));
  } catch {
    // hb has read enough and closed the connection.
  }
  return { ...await result, request };
}

function* endless(first: string, repeated: string): Iterable<string> {
  yield first;
  for (;;) yield repeated.repeat(1000);
}

Deno.test("an HTTP health check passes only if the response has an accepted status code and the required body text", async () => {
  const cases: readonly [Iterable<string>, Partial<SingleHealthCheckRunSettings>, string | null][] =
    [
      [["HTTP/1.0 302 Found\nLocation: /b\n\n"], {}, null],
      [["HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 503 No\r\n\r\n"], {}, "status"],
      [["HTTP/1.1 403\r\n\r\n"], { status: [200, 403] }, null],
      [["HTTP/1.1 429\r\n\r\n"], { status: [200], body: "up" }, null],
      [[`${OK}\r\n`], { status: [204] }, "status"],
      [`${CHUNKED}2;x\r\ngr\r\n3\r\nün\r\n`, { body: "grün" }, null],
      [[`${CHUNKED}2\r\nno\r\n0\r\n\r\n`], { body: "2" }, "body"],
      [[`${OK}Content-Length: 2\r\n\r\nno`], { body: "OK" }, "body"],
      [endless(`${OK}\r\n`, "data"), { body: "ready" }, "body"],
      [endless(OK, "A: b\r\n"), {}, "protocol"],
      [["SSH-2.0-OpenSSH\r\n"], {}, "protocol"],
    ];
  for (const [index, [parts, options, cause]] of cases.entries()) {
    assertEquals((await exchange(parts, options)).cause, cause, `case ${index}`);
  }
});

Deno.test("an HTTP check sends the configured host and headers", async () => {
  const { request } = await exchange([`${OK}\r\n`], { host: "shop", headers: { "X-Key": "k" } });
  assertMatch(request, /^GET \/a\?b HTTP\/1.1\r\nHost: shop\r\n.*X-Key: k\r\n\r\n$/s);
});

Deno.test("an HTTP health check times out even if the server keeps sending a slow, endless response body", async () => {
  const body = (): ReadableStream<Uint8Array> => {
    let timer: ReturnType<typeof setInterval>;
    return new ReadableStream({
      start: (stream) => void (timer = setInterval(() => stream.enqueue(Uint8Array.of(46)), 20)),
      cancel: () => clearInterval(timer),
    });
  };
  await using server = Deno.serve({ ...LOOPBACK, onListen() {} }, () => new Response(body()));
  const check = { http: `http://127.0.0.1:${server.addr.port}/`, body: "up", timeout: 200 };
  // Retry until the check reports a timeout. If the test process stalls, the check reports a
  // different cause.
  await eventually(async () => (await runHealthCheckOnce(check)).cause === "timeout");
});

Deno.test("a command health check reports different causes for a nonzero exit status, a timeout and a command that cannot start", async () => {
  const run = (command: string[], more: Partial<SingleHealthCheckRunSettings> = {}) =>
    runHealthCheckOnce({ command, timeout, ...more });
  assertEquals((await run(["true"])).verdict, "passed");
  const failed = await run(["sh", "-c", 'echo "$0"; exit 3', "password=hunter2"]);
  assertEquals([failed.cause, failed.detail], ["exit", "exit status 3: password=****"]);
  assertEquals((await run(["sleep", "600"], { timeout: 50 })).cause, "timeout");
  assertEquals((await run(["/no/such/program"])).cause, "setup");
  assertEquals((await run(["true"], { user: "no-such-user" })).cause, "setup");
});

Deno.test("resumeSuspendedService sends SIGCONT only to the stopped processes of the given service", async () => {
  const marks = [crypto.randomUUID(), crypto.randomUUID()];
  const children = marks.map((HB_RUN) =>
    new Deno.Command("sh", { args: ["-c", "kill -STOP $$; exec sleep 600"], env: { HB_RUN } })
      .spawn()
  );
  const stopped = () =>
    children.map(({ pid }) => Deno.readTextFileSync(`/proc/${pid}/stat`).includes(") T "));
  try {
    await eventually(() => stopped().every(Boolean));
    await resumeSuspendedService(
      createOneOffOperation(dummyResource("a"), "stop", timeout),
      marks[0],
    );
    assertEquals(stopped(), [false, true]);
  } finally {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map(({ status }) => status));
  }
});

Deno.test("a TCP check tests the port, but the server sees no connection", async () => {
  // If this process stalls, the kernel completes the handshake.
  await eventually(async () => {
    const listener = Deno.listen(LOOPBACK);
    const check = { tcp: `127.0.0.1:${listener.addr.port}`, timeout };
    assertEquals((await runHealthCheckOnce(check)).verdict, "passed");
    using client = await Deno.connect({ ...LOOPBACK, port: listener.addr.port });
    using first = await listener.accept().catch(() => null);
    listener.close();
    return (await runHealthCheckOnce(check)).cause === "refused" &&
      first?.remoteAddr.port === client.localAddr.port;
  });
});

Deno.test("the ping of a MariaDB without a free connection only warns", async () => {
  const directory = await Deno.makeTempDir();
  const program = `${directory}/mariadb-admin`;
  await Deno.symlink("/bin/sh", program);
  const ping = async (error: string) => {
    const command = [program, "-c", `echo "error: ${error}"; echo Check the socket; exit 1`];
    return (await runHealthCheckOnce({ command, timeout: 60_000 })).verdict;
  };
  const results = [await ping("1040 - Too many connections"), await ping("Can't connect")];
  await Deno.remove(directory, { recursive: true });
  assertEquals(results, ["unknown", "failed"]);
});
