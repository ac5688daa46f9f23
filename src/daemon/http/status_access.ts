/**
 * Access control for the status port: loads its certificate and token, and checks requests against
 * the token.
 */
import { Buffer } from "node:buffer";
import { createHash, timingSafeEqual } from "node:crypto";
import { explainExposedSecretFile } from "../../files/paths/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { HttpStatusEndpointConfig } from "../../model/mod.ts";
import { isHealthEndpoint } from "../../views/status/mod.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { readKeyPair, type TlsKeyPair } from "../../host/net/tls_files.ts";
import type { HttpCaller, HttpHandler } from "./server.ts";

export interface StatusPortCredentials {
  readonly tls: TlsKeyPair | null;
  /** Null if every client that can connect may read the status. */
  readonly token: string | null;
}

/** Reads the status port's certificate and token files. On failure, returns the reason. */
export function readStatusPortCredentials(
  { tls, tokenFile }: HttpStatusEndpointConfig,
): Result<StatusPortCredentials, string> {
  const pair = tls === undefined ? ok(null) : readKeyPair(tls.certificate, tls.key);
  if (!pair.ok) return refuse(`cannot use ${pair.problem}`);
  const token = tokenFile === undefined ? ok(null) : readToken(tokenFile);
  return token.ok ? ok({ tls: pair.value, token: token.value }) : token;
}

/**
 * The minimum length of the access token. A shorter token could be guessed by brute force, even at
 * only 50 requests per second.
 */
const MIN_TOKEN_LENGTH = 16;

function readToken(path: string): Result<string, string> {
  const found = statOrNull(path);
  const open = found &&
    explainExposedSecretFile(path, found.mode, found.uid === Deno.uid() ? 0 : found.uid);
  if (open) return refuse(`${path}: ${open}`);
  const text = readTextSync(path);
  if (!text.ok) return refuse(`${path}: ${text.problem}`);
  const token = text.value.trim();
  return /^[!-~]+$/.test(token) && token.length >= MIN_TOKEN_LENGTH ? ok(token) : refuse(
    `${path}: the file must contain one token of at least ${MIN_TOKEN_LENGTH} characters; create one ` +
      `with (umask 077; openssl rand -hex 32 > ${path})`,
  );
}

/**
 * Calls `handler` if the request has the access token, or if no token is configured.
 *
 * Health endpoints also accept requests without the token, because load balancers do not send it.
 * The response then keeps its status code, but its body is only `ok` or `no`, so that it reveals no
 * names.
 */
export async function serveWithTokenCheck(
  token: string | null,
  request: Request,
  caller: HttpCaller,
  handler: HttpHandler,
): Promise<Response> {
  if (token === null || hasToken(request, token)) return await handler(request, caller);
  const headers = { "cache-control": "no-store", "content-type": "text/plain; charset=utf-8" };
  if (isHealthEndpoint(new URL(request.url).pathname)) {
    const { status } = await handler(request, caller);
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

/**
 * Accepts the token as a bearer token (RFC 6750) or as a basic authentication password (RFC 7617).
 */
function hasToken(request: Request, token: string): boolean {
  const [, scheme = "", credentials = ""] = /^(Bearer|Basic) +(\S+)$/i.exec(
    request.headers.get("authorization") ?? "",
  ) ?? [];
  const given = scheme.toLowerCase() === "basic"
    ? Buffer.from(credentials, "base64").toString().replace(/^[^:]*:/, "")
    : credentials;
  return timingSafeEqual(digestOf(given), digestOf(token));
}

/**
 * Hashes a token. Hashes of tokens all have the same length, which a constant-time comparison
 * requires.
 */
const digestOf = (text: string): Uint8Array => createHash("sha256").update(text).digest();
