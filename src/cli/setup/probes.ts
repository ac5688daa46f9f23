/** Connects to a service from a host. bash is the client, because the host may lack hb and curl. */
import type { HealthCheck, HealthCheckEndpoint } from "../../model/mod.ts";
import { type RootShellHost, sh } from "./host.ts";

const CONNECT = 'exec 3<>"/dev/tcp/$0/$1"';

export const canConnectOverTcp = (
  client: RootShellHost,
  { host, port }: HealthCheckEndpoint,
): Promise<boolean> => client.succeeds(sh`timeout 10 bash -c ${CONNECT} ${host} ${port}`);

export interface HttpProbeResult {
  readonly passed: boolean;
  readonly result: string;
  readonly redirectsToHttps: boolean;
}

/**
 * Sends the request of an HTTP health check from the host `client` to `target`. Returns null for
 * HTTPS and other kinds of check.
 */
export async function probeHttp(
  client: RootShellHost,
  target: HealthCheckEndpoint,
  check: HealthCheck,
): Promise<HttpProbeResult | null> {
  if (!check.http?.startsWith("http:")) return null;
  const { pathname, search, host } = new URL(check.http);
  const headers = Object.entries({
    Host: check.host ?? host,
    "User-Agent": "hb",
    Connection: "close",
    ...check.headers,
  });
  const exchange = `${CONNECT} && cat >&3 && sed -un '1{/^HTTP/!q};/^.$/q;p;100q' <&3`;
  const response = await client.run(
    sh`timeout 10 bash -c ${exchange} ${target.host} ${target.port} || true`,
    [`GET ${pathname}${search} HTTP/1.1`, ...headers.map((pair) => pair.join(": ")), "\r\n"].join(
      "\r\n",
    ),
  );
  const status = Number(/^HTTP\/\S+ (\d{3})/.exec(response)?.[1]);
  return {
    passed: check.status?.includes(status) ?? (status >= 200 && status < 400),
    result: Number.isNaN(status) ? "no HTTP response" : `status ${status}`,
    redirectsToHttps: /^location: *https:/im.test(response),
  };
}
