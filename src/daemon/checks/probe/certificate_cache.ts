/**
 * Reads the validity period of the server certificates that HTTPS health checks use.
 *
 * Deno 2.4.2 verifies a server's certificate but gives no access to it. Deno 2.9.6 gives access
 * only through node:tls. So hb fetches the certificate with `openssl s_client` on a second
 * connection. The fetch runs in the background and cannot delay or fail a health check.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  type CertificateValidity,
  type Instant,
  type Millis,
  millisBetween,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";

export interface HttpsCheckEndpoint {
  readonly address: string;
  readonly port: number;
  /**
   * The host name that the health check requested. It is sent as SNI, unless it is an IP address.
   */
  readonly name: string;
}

type Reading = Result<CertificateValidity, string>;

/**
 * How long a certificate's validity period is cached. An expiry warning clears within this time
 * after the certificate is renewed.
 */
const MAX_AGE: Millis = 5 * 60_000;
const READ_TIMEOUT: Millis = 5000;
const MAX_OUTPUT_BYTES = 64 * 1024;

export class CertificateCache {
  /**
   * The cached validity period of each server's certificate. `readAt` is null while the certificate
   * is being fetched.
   */
  readonly #entries = new Map<string, { reading: Reading | null; readAt: Instant | null }>();
  /**
   * Certificates are fetched one at a time, so that many checks do not start many openssl
   * processes.
   */
  #queue: Promise<void> = Promise.resolve();

  constructor(private readonly now: () => Instant = bootNow) {}

  /**
   * Returns the cached validity period of the server's certificate, or null before the first fetch
   * has ended. Starts a background fetch if the cached value is missing or too old.
   */
  lookUp(server: HttpsCheckEndpoint): Reading | null {
    const key = `${server.address} ${server.port} ${server.name}`;
    const entry = this.#entries.get(key);
    const reading = entry?.reading ?? null;
    if (entry && (entry.readAt === null || millisBetween(entry.readAt, this.now()) < MAX_AGE)) {
      return reading;
    }
    this.#entries.set(key, { reading, readAt: null });
    this.#queue = this.#queue.then(async () => {
      const reading = await readValidity(server).catch((error: Error) => refuse(error.message));
      this.#entries.set(key, { reading, readAt: this.now() });
    });
    return reading;
  }
}

async function readValidity({ address, port, name }: HttpsCheckEndpoint): Promise<Reading> {
  const target = `${address.includes(":") ? `[${address}]` : address}:${port}`;
  const sni = /^[\d.]+$|:/.test(name) ? ["-noservername"] : ["-servername", name];
  const { status, output } = await runHostUtility(
    ["openssl", "s_client", "-connect", target, ...sni],
    READ_TIMEOUT,
    MAX_OUTPUT_BYTES,
  );
  const pem = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(output)?.[0];
  if (pem === undefined) {
    return refuse(
      status === 127 ? "cannot run openssl" : "openssl s_client received no certificate",
    );
  }
  const { X509Certificate } = await import("node:crypto");
  const { validFrom, validTo } = new X509Certificate(pem);
  const [notBefore, notAfter] = [Date.parse(validFrom), Date.parse(validTo)];
  return Number.isNaN(notBefore + notAfter)
    ? refuse(`cannot parse the validity period ${validFrom} to ${validTo}`)
    : ok({ notBefore, notAfter });
}
