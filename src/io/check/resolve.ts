/** Resolves the host of a health check. */

/**
 * getaddrinfo(3) cannot be cancelled and occupies a thread that file operations need too. Attempts
 * therefore share a pending lookup.
 */
const pending = new Map<string, Promise<readonly string[]>>();

export function resolveHost(host: string): Promise<readonly string[]> {
  if (/^[\d.]+$|:/.test(host)) return Promise.resolve([host]);
  const addresses = pending.get(host) ?? lookUp(host).finally(() => pending.delete(host));
  pending.set(host, addresses);
  return addresses;
}

async function lookUp(host: string): Promise<readonly string[]> {
  const { lookup } = await import("node:dns/promises");
  return (await lookup(host, { all: true })).map(({ address }) => address);
}
