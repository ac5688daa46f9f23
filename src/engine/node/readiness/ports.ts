/**
 * The rules for ports. A standby cannot see which ports a stopped service needs, so it learns them
 * from the node that runs the service. If the evidence is ambiguous, a rule reports nothing.
 */
import type { ResourceId, ServicePort } from "../../../model/mod.ts";
import type { ClientFirewall, Listener, PortRange } from "./host_facts.ts";

type Socket = Pick<ServicePort, "protocol" | "address" | "port">;

export const isWildcard = (address: string): boolean => address === "0.0.0.0" || address === "::";

/** Only sockets of one family collide. An IPv6 wildcard that covers IPv4 is listed for both. */
const collide = (one: Socket, other: Socket): boolean =>
  one.port === other.port && one.protocol === other.protocol &&
  one.address.includes(":") === other.address.includes(":") &&
  (one.address === other.address || isWildcard(one.address) || isWildcard(other.address));

/** Returns a test for a collision with any of the sockets. Thousands of them may share a port. */
function collisionTest(sockets: readonly Socket[]): (socket: Socket) => boolean {
  const keyOf = ({ protocol, address, port }: Socket, scope: string): string =>
    `${port} ${protocol} ${address.includes(":")} ${scope}`;
  const bound = (socket: Socket): string => isWildcard(socket.address) ? "all" : socket.address;
  const keys = new Set(sockets.flatMap((one) => [keyOf(one, "some"), keyOf(one, bound(one))]));
  return (socket) =>
    keys.size > 0 && (isWildcard(socket.address) ? ["some"] : ["all", socket.address])
      .some((scope) => keys.has(keyOf(socket, scope)));
}

/** Returns the ports of the started resources, in a stable order and without repetitions. */
export function portsInUse(
  listeners: readonly Listener[],
  isStarted: (resource: ResourceId) => boolean,
): readonly ServicePort[] {
  const isOccupied = collisionTest(listeners.filter(({ occupant }) => occupant !== null));
  const ports = new Map<string, ServicePort>();
  for (const listener of listeners) {
    const { protocol, address, port, owners, isActivated } = listener;
    for (const resource of owners.filter(isStarted)) {
      const key = `${String(port).padStart(5, "0")} ${protocol} ${address} ${resource}`;
      if (ports.has(key)) continue;
      const shared = isActivated || isOccupied(listener);
      ports.set(key, { resource, protocol, port, address, shared });
    }
  }
  return [...ports].toSorted(([one], [other]) => one < other ? -1 : 1).map(([, port]) => port);
}

/** Explains why a resource could not bind to its ports, or returns null. */
export function explainOccupiedPort(
  needed: readonly ServicePort[],
  listeners: readonly Listener[],
): string | null {
  for (const wanted of needed.filter(({ shared }) => !shared)) {
    const taken = listeners.find((listener) =>
      listener.occupant !== null && collide(wanted, listener) &&
      !listener.yieldsTo.includes(wanted.resource)
    );
    if (taken) return `port ${taken.port}/${taken.protocol} is in use by ${taken.occupant}`;
  }
  return null;
}

/**
 * Returns the zone that closes a port, null if the port is open, or undefined if that is unknown or
 * proves nothing. A firewall that admits every port shows that clients use this one only on a node
 * that has served them.
 */
export function zoneThatCloses(
  { protocol, port }: Pick<ServicePort, "protocol" | "port">,
  firewalls: readonly ClientFirewall[],
  hasServed: boolean,
): string | null | undefined {
  const covers = ([first, last]: PortRange): boolean => first <= port && port <= last;
  const verdicts = firewalls.map((firewall) => {
    if (firewall === "off") return hasServed ? null : undefined;
    const open = firewall[protocol].open.filter(covers);
    if (open.some(([first, last]) => hasServed || first === last)) return null;
    return open.length > 0 || firewall[protocol].uncertain.some(covers) ? undefined : firewall.zone;
  });
  // With several virtual IPs, a port may be meant for only one of their networks.
  if (verdicts.includes(null)) return null;
  return verdicts.includes(undefined) ? undefined : verdicts[0];
}
