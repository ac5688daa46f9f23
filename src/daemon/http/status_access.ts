/** Who may read the status port: its certificate and its token, read from their files. */
import { Buffer } from "node:buffer";
import { createHash, timingSafeEqual } from "node:crypto";
import { explainOpenSecret } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { StatusConfig } from "../../model/mod.ts";
import { isProbe } from "../../views/status/mod.ts";
import { statOf } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import type { Asker, Handler } from "./server.ts";
import { explainKeyPair, type TlsKeyPair } from "./tls_listener.ts";

export interface Access {
  readonly tls: TlsKeyPair | null;
  /** Null: whoever may connect may read. */
  readonly token: string | null;
}

/** The problem is a sentence's end: `Cannot serve the status: …`. */
export function readAccess({ tls, tokenFile }: StatusConfig): Result<Access, string> {
  const pair = tls === undefined ? ok(null) : readPair(tls);
  if (!pair.ok) return pair;
  const token = tokenFile === undefined ? ok(null) : readToken(tokenFile);
  return token.ok ? ok({ tls: pair.value, token: token.value }) : token;
}

function readPair(
  { certificate, key }: NonNullable<StatusConfig["tls"]>,
): Result<TlsKeyPair, string> {
  const [cert, secret] = [readTextSync(certificate), readTextSync(key)];
  if (!cert.ok) return refuse(`${certificate}: ${cert.problem}`);
  if (!secret.ok) return refuse(`${key}: ${secret.problem}`);
  const pair = { cert: cert.value, key: secret.value };
  const why = explainKeyPair(pair);
  return why === null
    ? ok(pair)
    : refuse(`cannot use certificate ${certificate} with key ${key}: ${why}`);
}

/** Characters. A shorter token could be guessed, at 50 requests a second. */
const SHORTEST = 16;

function readToken(path: string): Result<string, string> {
  const found = statOf(path);
  const open = found &&
    explainOpenSecret(path, found.mode, found.uid === Deno.uid() ? 0 : found.uid);
  if (open) return refuse(`${path}: ${open}`);
  const text = readTextSync(path);
  if (!text.ok) return refuse(`${path}: ${text.problem}`);
  const token = text.value.trim();
  return /^[!-~]+$/.test(token) && token.length >= SHORTEST ? ok(token) : refuse(
    `${path}: the file must contain one token of at least ${SHORTEST} characters; create one ` +
      `with (umask 077; openssl rand -hex 32 > ${path})`,
  );
}

/**
 * `handler` for those who have the token.
 *
 * Load balancers have none. So probes are answered to all that may connect, but with `ok` or `no` alone:
 * the status code is what they go by, and no name of the cluster is in it.
 */
export async function answerWith(
  token: string | null,
  request: Request,
  asker: Asker,
  handler: Handler,
): Promise<Response> {
  if (token === null || hasToken(request, token)) return await handler(request, asker);
  const headers = { "cache-control": "no-store", "content-type": "text/plain; charset=utf-8" };
  if (isProbe(new URL(request.url).pathname)) {
    const { status } = await handler(request, asker);
    return new Response(status === 204 ? null : status === 200 ? "ok\n" : "no\n", {
      status,
      headers,
    });
  }
  const text =
    "Token required: send it as Authorization: Bearer TOKEN, or as the basic authentication " +
    "password with any user name\n";
  return new Response(text, {
    status: 401,
    headers: [...Object.entries(headers), ["www-authenticate", 'Basic realm="hb", Bearer']],
  });
}

/** As a bearer (RFC 6750), or as browsers send a password (RFC 7617). */
function hasToken(request: Request, token: string): boolean {
  const [, scheme = "", word = ""] = /^(Bearer|Basic) +(\S+)$/i.exec(
    request.headers.get("authorization") ?? "",
  ) ?? [];
  const given = scheme.toLowerCase() === "basic"
    ? Buffer.from(word, "base64").toString().replace(/^[^:]*:/, "")
    : word;
  return timingSafeEqual(digestOf(given), digestOf(token));
}

/** Of one length, so that the time of comparing tells nothing. */
const digestOf = (text: string): Uint8Array => createHash("sha256").update(text).digest();
