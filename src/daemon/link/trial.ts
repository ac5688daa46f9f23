/**
 * Tests the links before any daemon runs. Every node sends on the daemon's own sockets, so a
 * firewall treats these datagrams like heartbeats.
 */
import { isAttachedToLink, type LinkConfig, type Millis, type NodeName } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { setTimeout } from "../../host/system/timers.ts";
import { LinkManager } from "./links.ts";

const INTERVAL: Millis = 100;
/** A node that has received its peers keeps sending, because they may just have started. */
const LINGER: Millis = 1000;

/**
 * Returns a line for each link and peer from which nothing has arrived.
 * @param peers the other nodes that run this function now.
 */
export async function tryLinks(
  links: readonly LinkConfig[],
  self: NodeName,
  peers: readonly NodeName[],
  limit: Millis,
): Promise<readonly string[]> {
  const greetingOf = (node: NodeName): string => `hb link test from ${node}`;
  let awaited = links.filter((link) => isAttachedToLink(link, self)).flatMap((link) =>
    peers.filter((peer) => isAttachedToLink(link, peer)).map((peer) => ({ link, peer }))
  );
  const faults = new Map<string, string>();
  const manager = new LinkManager();
  manager.listen({
    onDatagram: (name, bytes) => {
      const text = new TextDecoder().decode(bytes);
      awaited = awaited.filter(({ link, peer }) => link.name !== name || text !== greetingOf(peer));
      return peers.some((peer) => text === greetingOf(peer));
    },
    onFlood: () => {},
    onState: (name, _, why) => faults.set(name, why),
  });
  manager.configure(links, self);
  for (let end = bootNow() + limit; bootNow() < end;) {
    manager.send(new TextEncoder().encode(greetingOf(self)), null, "keepalive");
    await new Promise<void>((resolve) => setTimeout(resolve, INTERVAL));
    if (awaited.length === 0) end = Math.min(end, bootNow() + LINGER);
  }
  manager.close();
  return awaited.map(({ link, peer }) =>
    `${self} receives nothing from ${peer} on ${link.name}: ` + (faults.get(link.name) ||
      (link.kind === "serial"
        ? "check the cable"
        : `check that the network and both hosts' firewalls admit port ${link.port}/udp`))
  );
}
