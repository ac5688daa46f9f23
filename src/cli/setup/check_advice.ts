/** Tells the administrator if the health check of `hb setup` does not test an HTTPS site. */
import { healthCheckEndpoint, isCheapToRestart, type ResourceConfig } from "../../model/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { probeHttp } from "./probes.ts";
import { isUsualTlsPort } from "./request.ts";

/**
 * Returns why the service's check misses a fault of its HTTPS site, or null.
 * @param address where `client` reaches the service now.
 */
export async function findWeakCheck(
  client: RootShellHost,
  address: string,
  { agent, check }: ResourceConfig,
): Promise<string | null> {
  const port = check && healthCheckEndpoint(check)?.port;
  if (check === undefined || port === undefined) return null;
  if (check.tcp !== undefined) {
    return isCheapToRestart(agent.type) && isUsualTlsPort(port)
      ? `the TCP check of port ${port} passes even if ${agent.type} responds with errors`
      : null;
  }
  return (await probeHttp(client, { host: address, port }, check))?.redirectsToHttps
    ? `port ${port} only redirects to HTTPS, so the check passes even if the site fails`
    : null;
}

export const adviceBeforeSetup = (weakness: string): string =>
  `Warning: weak health check: ${weakness}. To check the site, name a page that hb can ` +
  "request with --url https://NAME/PATH. Add --insecure to accept any certificate";

export const adviceAfterSetup = (weakness: string): string =>
  `Warning: weak health check: ${weakness}. To check the site, run hb config edit and give the ` +
  'check a page that hb can request. An https:// URL needs host = "NAME" or insecure = true';
