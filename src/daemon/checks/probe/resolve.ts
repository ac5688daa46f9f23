/** Resolves the host of a health check. */
import { SingleFlight } from "../../../host/system/shared_calls.ts";

const lookups = new SingleFlight<readonly string[]>();

export function resolveHostnameToAddresses(host: string): Promise<readonly string[]> {
  if (/^[\d.]+$|:/.test(host)) return Promise.resolve([host]);
  return lookups.run(host, () => lookUp(host));
}

async function lookUp(host: string): Promise<readonly string[]> {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(host, { all: true })).map(({ address }) => address);
}
