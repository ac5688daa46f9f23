/** Creates a self-signed certificate for 127.0.0.1 with openssl, for the duration of one test. */
import { assert } from "@std/assert";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";

export const NEEDS_OPENSSL = { ignore: findProgram("openssl") === null };

export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
  /** The path of the certificate file. */
  readonly certificate: string;
  readonly keyFile: string;
  /** Replaces the certificate and key files with new ones. */
  readonly renew: () => Promise<void>;
}

const SERVER_EXTENSIONS: readonly string[] = [
  "subjectAltName=IP:127.0.0.1",
  "basicConstraints=CA:FALSE",
];

export async function withCertificate(
  act: (made: TestCertificate) => Promise<void>,
  extensions: readonly string[] = SERVER_EXTENSIONS,
  days = 2,
): Promise<void> {
  const directory = await Deno.makeTempDir();
  const [certificate, keyFile] = [`${directory}/cert.pem`, `${directory}/key.pem`];
  const renew = () => make(certificate, keyFile, extensions, days);
  try {
    await renew();
    const [cert, key] = [certificate, keyFile].map((path) => Deno.readTextFileSync(path));
    await act({ cert: cert!, key: key!, certificate, keyFile, renew });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

async function make(
  certificate: string,
  key: string,
  extensions: readonly string[],
  days: number,
): Promise<void> {
  const { success, stderr } = await new Deno.Command("openssl", {
    args: [
      ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes".split(" "),
      ...["-days", String(days), "-subj", "/CN=localhost"],
      ...extensions.flatMap((extension) => ["-addext", extension]),
      ...["-keyout", key, "-out", certificate],
    ],
  }).output();
  assert(success, new TextDecoder().decode(stderr));
}
