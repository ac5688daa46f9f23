/** Connects to a service from a host. bash is the client, because the host may lack hb and curl. */
import { dnsQuery, dnsResponseCode, LOCAL_QUESTIONS, shellCommand } from "../../base/mod.ts";
import type { HealthCheck, HealthCheckEndpoint } from "../../model/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";

const CONNECT = 'exec 3<>"/dev/tcp/$0/$1"';

export const canConnectOverTcp = (
  client: RootShellHost,
  { host, port }: HealthCheckEndpoint,
): Promise<boolean> => client.succeeds(sh`timeout 10 bash -c ${CONNECT} ${host} ${port}`);

const DNS_ID = 0x6862;

/** Returns the response code. The socket is connected, so a response from another address is lost. */
export async function probeDns(
  client: RootShellHost,
  { host, port }: HealthCheckEndpoint,
): Promise<string | null> {
  const exchange = 'exec 3<>"/dev/udp/$0/$1" && printf "$2" >&3 && ' +
    "timeout 2 dd bs=512 count=1 status=none <&3 | od -An -v -tu1";
  for (const question of LOCAL_QUESTIONS) {
    const query = [...dnsQuery(DNS_ID, question)]
      .map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
    const bytes = await client.run(sh`bash -c ${exchange} ${host} ${port} ${query} || true`);
    const code = dnsResponseCode(bytes.trim().split(/\s+/).map(Number), DNS_ID);
    if (code !== null) return code;
  }
  return null;
}

export function probeSmtp(
  client: RootShellHost,
  { host, port }: HealthCheckEndpoint,
): Promise<boolean> {
  const exchange = `${CONNECT} && grep -m 1 '^...[^-]' <&3 | grep ^220 && printf 'QUIT\\r\\n' >&3`;
  return client.succeeds(sh`timeout 30 bash -c ${exchange} ${host} ${port}`);
}

type HttpRequest = Pick<HealthCheck, "http" | "host" | "headers" | "status">;

export interface HttpProbeResult {
  readonly status?: number;
  /** Distinguishes the pages of two sites, as far as their headers do. */
  readonly page?: string;
  /** No response arrived in time. */
  readonly isLate: boolean;
  readonly passed: boolean;
  readonly result: string;
  readonly redirectsToHttps: boolean;
  /** The other host name to which it redirects. */
  readonly target?: string;
}

/**
 * Sends the request of an HTTP health check from the host `client` to `target`. Returns null for
 * HTTPS and other kinds of check.
 */
export async function probeHttp(
  client: RootShellHost,
  target: HealthCheckEndpoint,
  check: HttpRequest,
  seconds: number = 10,
): Promise<HttpProbeResult | null> {
  if (!check.http?.startsWith("http:")) return null;
  const { pathname, search, host } = new URL(check.http);
  const headers = Object.entries({
    Host: check.host ?? host,
    "User-Agent": "hb",
    Connection: "close",
    ...check.headers,
  });
  const exchange = `${CONNECT} && cat >&3 && read -rn 4 word <&3 && [ "$word" = HTTP ] && ` +
    "sed -un '1s/^/HTTP/;/^.$/q;p;100q' <&3";
  const response = await client.run(
    sh`timeout ${seconds} bash -c ${exchange} ${target.host} ${target.port} || echo exit $?`,
    [`GET ${pathname}${search} HTTP/1.1`, ...headers.map((pair) => pair.join(": ")), "\r\n"].join(
      "\r\n",
    ),
  );
  return resultOf(response, check, seconds);
}

/** Like `probeHttp`, but null if `client` lacks curl. The check itself verifies the certificate. */
export async function probeHttps(
  client: RootShellHost,
  { host, port }: HealthCheckEndpoint,
  check: HttpRequest,
  seconds: number = 10,
): Promise<HttpProbeResult | null> {
  if (check.http === undefined || !await client.succeeds("command -v curl")) return null;
  const url = new URL(check.http);
  const address = `::${host.includes(":") ? `[${host}]` : host}:${port}`;
  url.hostname = check.host ?? url.hostname;
  const headers = Object.entries({ Host: check.host ?? url.host, ...check.headers });
  // The URL and the headers may contain secrets, so they travel on standard input.
  const options = [["url", url.href], ...headers.map((pair) => ["header", pair.join(": ")])];
  const curl = [
    "curl",
    "-qgks",
    "-A",
    "hb",
    "-m",
    `${seconds}`,
    "--noproxy",
    "*",
    "--connect-to",
    address,
  ];
  const response = await client.run(
    `${shellCommand(curl)} --http1.1 -D - -o /dev/null -K - || echo exit $?`,
    options.map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`).join(""),
  );
  return resultOf(response, check, seconds);
}

const TOO_MANY_REQUESTS = 429;
const PAGE_HEADERS = /^(etag|content-length|content-type|last-modified):.*/gim;

function resultOf(response: string, check: HttpRequest, seconds: number): HttpProbeResult {
  const status = Number(/^HTTP\/\S+ ([2-5]\d\d)/m.exec(response)?.[1]);
  if (Number.isNaN(status)) {
    // The exit statuses of timeout and of curl.
    const isLate = /exit (124|28)$/m.test(response);
    const result = `no HTTP response${isLate ? ` within ${seconds} s` : ""}`;
    return { passed: false, isLate, result, redirectsToHttps: false };
  }
  const nameIn = (url = ""): string | undefined => URL.parse(url)?.hostname;
  const target = nameIn(/^location: *(\S+)/im.exec(response)?.[1]);
  return {
    status,
    target: target === (check.host ?? nameIn(check.http)) ? undefined : target,
    page: [status, ...response.match(PAGE_HEADERS) ?? []].join(),
    isLate: false,
    passed: status === TOO_MANY_REQUESTS || (check.status?.includes(status) ?? status < 400),
    result: `status ${status}`,
    redirectsToHttps: !check.http?.startsWith("https:") && /^location: *https:/im.test(response),
  };
}
