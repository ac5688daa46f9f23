/**
 * Reads keys and certificates, and tests them before they are used.
 *
 * Deno 2.4.2 aborts the process if an HTTP client gets a pair that its TLS library rejects. A TLS
 * listener makes the same test and throws. Another parser would disagree with that library about
 * key types and certificate versions, so a listener is the judge. Callers must use the returned
 * text, because a renewal may change the files at any time.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { readTextSync } from "../file/text_file.ts";

/** A certificate and its private key, in PEM format. */
export interface TlsKeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The TLS library's errors, in an administrator's terms. */
const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  [/KeyMismatch/, "the key does not match the first certificate in the file"],
  [/No keys found|Unable to decode key/, "the key is incomplete, encrypted or not in PEM format"],
  [
    /failed to parse private key/,
    "the key is damaged or of an unsupported type; use RSA with 2048 to 8192 bits, ECDSA with " +
    "P-256, P-384 or P-521, or Ed25519",
  ],
  [
    /No certificates found|Unable to decode certificate|Unable to add pem file|BadEncoding/,
    "a certificate is incomplete or not in PEM format",
  ],
  [/UnsupportedCertVersion/, "the certificate is not X.509 version 3; reissue it with extensions"],
];

const explain = ({ message }: Error): string =>
  EXPLANATIONS.find(([pattern]) => pattern.test(message))?.[1] ?? message;

/** Returns a pair that the runtime accepts, or a reason that names the files. */
export function readKeyPair(certFile: string, keyFile: string): Result<TlsKeyPair, string> {
  const [cert, key] = [readTextSync(certFile), readTextSync(keyFile)];
  if (!cert.ok) return refuse(`${certFile}: ${cert.problem}`);
  if (!key.ok) return refuse(`${keyFile}: ${key.problem}`);
  const pair = { cert: cert.value, key: key.value };
  try {
    Deno.listenTls({ hostname: "127.0.0.1", port: 0, ...pair }).close();
    return ok(pair);
  } catch (error) {
    return refuse(`certificate ${certFile} with key ${keyFile}: ${explain(error as Error)}`);
  }
}

/**
 * Returns CA certificates that the runtime accepts, or a reason that names the file. A file without
 * certificates is accepted, because the runtime's public CAs may verify the server.
 */
export function readCaFile(path: string): Result<string, string> {
  const text = readTextSync(path);
  if (!text.ok) return refuse(`${path}: ${text.problem}`);
  try {
    Deno.createHttpClient({ caCerts: [text.value] }).close();
    return text;
  } catch (error) {
    return refuse(`${path}: ${explain(error as Error)}`);
  }
}
