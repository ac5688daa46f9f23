/** Tests that `CertificateCache` reads the validity period of a real TLS server's certificate. */
import { assertEquals } from "@std/assert";
import { CertificateCache } from "../../../src/daemon/checks/probe/certificate_cache.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import type { Instant } from "../../../src/model/mod.ts";
import { NEEDS_OPENSSL, withCertificate } from "./certificate.ts";

// Load libc outside the test, because the test's leak check would report the library.
libc();

const DAY = 86_400_000;
const LIMIT = 30_000;

Deno.test(
  "CertificateCache picks up a TLS server's renewed certificate, and reports an error once the server is down",
  NEEDS_OPENSSL,
  async () => {
    let now = 0;
    const cache = new CertificateCache(() => now as Instant);
    const server = { address: "127.0.0.1", port: 0, name: "localhost" };
    const lifetimeInDays = (): number | string | null => {
      const reading = cache.lookUp(server);
      if (reading === null) return null;
      return reading.ok
        ? (reading.value.notAfter - reading.value.notBefore) / DAY
        : reading.problem;
    };
    let previous: number | null = null;
    for (const days of [2, 90]) {
      await withCertificate(
        async ({ cert, key }) => {
          const options = { hostname: server.address, port: server.port, cert, key, onListen() {} };
          await using listening = Deno.serve(options, () => new Response());
          server.port = listening.addr.port;
          assertEquals(lifetimeInDays(), previous, "a lookup does not wait for openssl");
          await until(`the lifetime is ${days} days`, LIMIT, () => lifetimeInDays() === days);
        },
        undefined,
        days,
      );
      previous = days;
      now += 300_000;
    }
    await until("the read fails", LIMIT, () => lifetimeInDays() !== previous);
    assertEquals(lifetimeInDays(), "openssl s_client received no certificate");
  },
);
