/** Health checks that need a certificate, another user or a network namespace. */
import { assertEquals, assertMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import { runHealthCheckOnce } from "../../../src/daemon/checks/probe/run_check.ts";
import { openSsl } from "../../../src/daemon/checks/probe/unverified_tls.ts";
import { awaitWithTimeout } from "../../../src/host/system/time_limit.ts";
import { NEEDS_OPENSSL, withCertificate } from "./certificate.ts";
import { namespaceTest, TestNamespaces } from "./namespaces.ts";
import { eventually } from "../../support/eventually.ts";
import { LOOPBACK, timeout } from "../../unit/daemon/run_check_rig.ts";

// Like libc, OpenSSL is never unloaded, which the first test to load it would report as a leak.
if (!NEEDS_OPENSSL.ignore) openSsl();

Deno.test(
  "a frozen server passes a TCP check and fails HTTP and HTTPS checks",
  NEEDS_OPENSSL,
  () =>
    withCertificate(async ({ certificate: caFile }) => {
      using listener = Deno.listen(LOOPBACK);
      const tcp = `127.0.0.1:${listener.addr.port}`;
      assertEquals((await runHealthCheckOnce({ tcp, timeout })).verdict, "passed");
      for (const http of [`http://${tcp}`, `https://${tcp}`]) {
        // Retry until the check reports a timeout. If the test process stalls, the check reports a
        // different cause.
        await eventually(async () =>
          (await runHealthCheckOnce({ http, caFile, timeout: 200 })).cause === "timeout"
        );
      }
      const insecure = { http: `https://${tcp}`, insecure: true, timeout: 200 };
      await eventually(async () => (await runHealthCheckOnce(insecure)).cause === "timeout");
      const controller = new AbortController();
      const pending = runHealthCheckOnce({ http: `http://${tcp}`, timeout: 3_600_000 }, controller);
      controller.abort();
      assertEquals((await pending).cause, "cancelled");
    }),
);

Deno.test(
  "if an HTTPS health check is cancelled while the TLS handshake hangs, the check closes its connection",
  NEEDS_OPENSSL,
  () =>
    withCertificate(async ({ certificate: caFile }) => {
      for (const trust of [{ caFile }, { insecure: true }]) {
        using listener = Deno.listen(LOOPBACK);
        const controller = new AbortController();
        const http = `https://127.0.0.1:${listener.addr.port}/`;
        const result = runHealthCheckOnce({ http, ...trust, timeout }, controller);
        using connection = await listener.accept();
        const buffer = new Uint8Array(65_536);
        await connection.read(buffer);
        controller.abort();
        await result;
        const readToEnd = async (): Promise<string> =>
          await connection.read(buffer) === null ? "closed" : readToEnd();
        assertEquals(await awaitWithTimeout(timeout, readToEnd()), "closed");
      }
    }),
);

Deno.test("a command check runs as its user", { ignore: Deno.uid() !== 0 }, async () => {
  const run = (...command: string[]) => runHealthCheckOnce({ command, user: "daemon", timeout });
  const { detail } = await run("sh", "-c", 'echo "$(id -un) $(id -Gn) $USER"; exit 1');
  assertEquals(detail, "exit status 1: daemon daemon daemon");
  assertEquals((await run("true")).verdict, "passed");
  assertEquals((await run("/no/such/program")).cause, "setup");
});

Deno.test(
  "an HTTPS check verifies the certificate",
  NEEDS_OPENSSL,
  () =>
    withCertificate(async ({ cert, key, certificate: caFile, renew }) => {
      await using server = Deno.serve(
        { ...LOOPBACK, cert, key, onListen() {} },
        () => new Response("up"),
      );
      const check = { http: `https://127.0.0.1:${server.addr.port}/`, body: "up", caFile, timeout };
      assertEquals((await runHealthCheckOnce(check)).verdict, "passed");
      assertEquals((await runHealthCheckOnce({ ...check, host: "other" })).cause, "tls");
      assertEquals(
        (await runHealthCheckOnce({ ...check, caFile: `${caFile}.missing` })).cause,
        "setup",
      );
      await renew();
      assertEquals((await runHealthCheckOnce(check)).cause, "tls");
    }),
);

Deno.test(
  "an HTTPS check explains why it rejects a certificate that lacks subjectAltName or is marked as a CA",
  NEEDS_OPENSSL,
  async () => {
    const cases = [
      [["basicConstraints=CA:FALSE"], /failed: the certificate has no subjectAltName/],
      [["basicConstraints=CA:TRUE", "subjectAltName=DNS:localhost"], /is marked as a CA/],
    ] as const;
    for (const [extensions, expected] of cases) {
      await withCertificate(async ({ cert, key, certificate: caFile }) => {
        await using server = Deno.serve(
          { ...LOOPBACK, cert, key, onListen() {} },
          () => new Response(),
        );
        const http = `https://127.0.0.1:${server.addr.port}/`;
        assertMatch(
          (await runHealthCheckOnce({ http, host: "localhost", caFile, timeout })).detail,
          expected,
        );
      }, extensions);
    }
  },
);

Deno.test(
  "an insecure HTTPS check accepts an untrusted certificate, and still judges the response",
  NEEDS_OPENSSL,
  () =>
    withCertificate(async ({ cert, key }) => {
      const respond = ({ url, headers }: Request): Response =>
        new Response(`${"x".repeat(40_000)} ${headers.get("user-agent")}.`, {
          status: url.endsWith("/down") ? 502 : 200,
        });
      await using server = Deno.serve({ ...LOOPBACK, cert, key, onListen() {} }, respond);
      await using plain = Deno.serve({ ...LOOPBACK, onListen() {} }, respond);
      const http = `https://127.0.0.1:${server.addr.port}/`;
      const check = { http, host: "shop.example", body: " hb.", insecure: true, timeout };
      const cases = [
        [{}, null],
        [{ insecure: false }, "tls"],
        [{ body: "absent" }, "body"],
        [{ http: `${http}down` }, "status"],
        [{ http: `https://127.0.0.1:${plain.addr.port}/` }, "tls"],
      ] as const;
      const results = await Promise.all(
        cases.map(([change]) => runHealthCheckOnce({ ...check, ...change })),
      );
      assertEquals(results.map(({ cause }) => cause), cases.map(([, cause]) => cause));
    }, ["basicConstraints=CA:TRUE"]),
);

Deno.test("an insecure HTTPS check sends its host name as SNI", NEEDS_OPENSSL, async () => {
  using listener = Deno.listen(LOOPBACK);
  const http = `https://127.0.0.1:${listener.addr.port}/`;
  const result = runHealthCheckOnce({ http, host: "shop.example", insecure: true, timeout });
  {
    using connection = await listener.accept();
    const hello = new Uint8Array(65_536);
    await connection.read(hello);
    assertMatch(new TextDecoder().decode(hello), /shop\.example/);
  }
  assertEquals((await result).cause, "tls");
});

namespaceTest(
  "if a health check targets a virtual IP that this node does not have, the check tests the local service instead",
  async () => {
    await using namespaces = await TestNamespaces.open(
      ["a"],
      "ip -n a addr add 192.0.2.1/32 dev lo",
    );
    const child = fileURLToPath(
      new URL("./local_check_child.ts", import.meta.url),
    );
    const output = await namespaces.sh([
      `ip netns exec a '${Deno.execPath()}' run -A --no-check '${child}'`,
    ]);
    assertEquals(output.trim().split("\n"), [
      "passed: connected",
      "failed: connection refused",
      "passed: connected on loopback; 192.0.2.2 is not on this node",
      "passed: listening; no request sent because 192.0.2.2 is not on this node",
      "failed: connection refused on loopback; 192.0.2.2 is not on this node",
      ...Array(2).fill("silent on 127.0.0.1: failed"),
      ...Array(2).fill("silent on 192.0.2.1: passed"),
      "silent stranger: passed",
    ]);
  },
);
