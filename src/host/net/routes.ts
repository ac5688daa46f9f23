/** Reads and changes routes (rtnetlink(7)). */
import type { InterfaceSubnet, VipRoute } from "../../config/mod.ts";
import { type IpAddress, ipv4FromBytes, ok, parseIp, type Result } from "../../base/mod.ts";
import { AF_INET, AF_INET6, cInt, type FfiByteBuffer, type SystemError } from "../system/libc.ts";
import { readNetworkInterfaces } from "./interfaces.ts";
import { ipAddressBytes, ipv4Bytes } from "./ip.ts";
import {
  buildNetlinkBody,
  dumpSelectedNetlinkObjects,
  NLM_F_CREATE,
  readNetlinkAttributes,
  requestNetlinkObject,
  sendNetlinkChangeWithAck,
} from "./netlink.ts";

const RTM_NEWROUTE = 24;
const RTM_DELROUTE = 25;
const RTM_GETROUTE = 26;
/** The size of struct rtmsg. */
const RTMSG = 12;
const RT_TABLE_MAIN = 254;
const RTN_UNICAST = 1;
const RTPROT_KERNEL = 2;
const RTPROT_STATIC = 4;
const RTA_DST = 1;
const RTA_OIF = 4;
const RTA_GATEWAY = 5;
const RTA_PRIORITY = 6;
const RTA_PREFSRC = 7;
const RTA_METRICS = 8;
const RTA_FLOW = 11;
const RTA_TABLE = 15;
const RTA_VIA = 18;
const RTA_ENCAP_TYPE = 21;
const RTA_ENCAP = 22;
const RTNH_F_ONLINK = 4;

/**
 * hb copies the default route to change its source address. These are the attributes that the copy
 * keeps from the original route. RTA_METRICS includes the MTU.
 */
const INHERITED = [
  RTA_OIF,
  RTA_GATEWAY,
  RTA_PRIORITY,
  RTA_METRICS,
  RTA_FLOW,
  RTA_VIA,
  RTA_ENCAP_TYPE,
  RTA_ENCAP,
];

interface DefaultRoute {
  readonly fixed: FfiByteBuffer;
  readonly attributes: ReadonlyMap<number, FfiByteBuffer>;
}

/**
 * Makes `source` the source address of traffic that uses the interface's default route.
 *
 * The function inserts a copy of the route with the new source before the original, as `ip route
 * prepend` does. The kernel deletes the copy when the address is removed. The original route is
 * never changed, so it stays intact even if hb crashes.
 *
 * @returns false if the interface has no default route.
 */
export function setDefaultRouteSource(index: number, source: number): Result<boolean, SystemError> {
  const routes = defaultRoutes(index);
  if (!routes.ok) return routes;
  const [first] = routes.value;
  if (first === undefined) return ok(false);
  const wanted = ipv4Bytes(source);
  if (String(first.attributes.get(RTA_PREFSRC)) === String(wanted)) return ok(true);
  const kept = INHERITED.flatMap((type): [number, FfiByteBuffer][] => {
    const value = first.attributes.get(type);
    return value === undefined ? [] : [[type, value]];
  });
  const fixed = first.fixed.slice();
  fixed[5] = RTPROT_STATIC;
  // Keep only the ONLINK flag. The other route flags report the link's state, and the kernel
  // rejects them in a request.
  fixed.set([(fixed[8] ?? 0) & RTNH_F_ONLINK, 0, 0, 0], 8);
  const body = buildNetlinkBody(fixed, [...kept, [RTA_PREFSRC, wanted]]);
  // First delete the copies of the default route that hb added earlier. An old copy may have an
  // outdated gateway. It may also be identical to the new copy, which would make the addition fail
  // with EEXIST.
  for (const { fixed, attributes } of routes.value) {
    const isCopy = fixed[5] === RTPROT_STATIC &&
      String(attributes.get(RTA_PREFSRC)) === String(wanted) &&
      String(attributes.get(RTA_PRIORITY)) === String(first.attributes.get(RTA_PRIORITY));
    if (isCopy) sendNetlinkChangeWithAck(RTM_DELROUTE, 0, buildNetlinkBody(fixed, [...attributes]));
  }
  const added = sendNetlinkChangeWithAck(RTM_NEWROUTE, NLM_F_CREATE, body);
  return added.ok ? ok(true) : added;
}

/**
 * The value of the route's protocol field that marks a route as added by hb. No routing protocol
 * uses this number, so hb cannot mistake one of the host's routes for its own and delete it.
 */
const RTPROT_HB = 104;
const RT_SCOPE_LINK = 253;
const ROUTE_TYPES: Readonly<Record<VipRoute["type"], number>> = {
  unicast: RTN_UNICAST,
  blackhole: 6,
  unreachable: 7,
  prohibit: 8,
};

/** Puts the route before any other to the same destination, as `ip route prepend` does. */
export function addRoute(route: VipRoute, index: number | null): Result<null, SystemError> {
  const added = sendNetlinkChangeWithAck(RTM_NEWROUTE, NLM_F_CREATE, routeMessage(route, index));
  return added.ok || added.problem.name === "EEXIST" ? ok(null) : added;
}

export function removeRoute(route: VipRoute, index: number | null): Result<null, SystemError> {
  const removed = sendNetlinkChangeWithAck(RTM_DELROUTE, 0, routeMessage(route, index));
  return removed.ok || removed.problem.name === "ESRCH" ? ok(null) : removed;
}

/**
 * Builds the body of a netlink message that adds or deletes the route.
 *
 * @param index the index of the outgoing interface. If null, the kernel derives the interface from
 * the gateway.
 */
function routeMessage(route: VipRoute, index: number | null): FfiByteBuffer {
  const { type, version, destination, prefix, gateway, source, metric, table, isOnLink } = route;
  const scope = type === "unicast" && gateway === null ? RT_SCOPE_LINK : 0;
  const fixed = new Uint8Array(RTMSG);
  fixed.set([version === 4 ? AF_INET : AF_INET6, prefix, 0, 0, RT_TABLE_MAIN, RTPROT_HB, scope]);
  fixed.set([ROUTE_TYPES[type], isOnLink ? RTNH_F_ONLINK : 0], 7);
  const values: readonly (readonly [number, string | number | null])[] = [
    [RTA_DST, destination],
    [RTA_GATEWAY, gateway],
    [RTA_PREFSRC, source],
    [RTA_OIF, index],
    [RTA_PRIORITY, metric],
    [RTA_TABLE, table],
  ];
  const encode = (value: string | number): FfiByteBuffer =>
    typeof value === "number" ? cInt(value) : ipAddressBytes(parseIp(value) ?? 0);
  return buildNetlinkBody(
    fixed,
    values.flatMap(([key, value]): [number, FfiByteBuffer][] =>
      value === null ? [] : [[key, encode(value)]]
    ),
  );
}

/**
 * Addresses for finding the default route. They are reserved for documentation (RFC 5737, RFC
 * 3849), so no other route should match them.
 */
const REMOTE: Readonly<Record<4 | 6, FfiByteBuffer>> = {
  4: Uint8Array.of(203, 0, 113, 251),
  6: Uint8Array.of(0x20, 0x01, 0x0d, 0xb8, ...new Uint8Array(12).fill(0xfb)),
};

/**
 * The errors of a route lookup if the route is missing, or is of type unreachable, prohibit or
 * blackhole.
 */
const NO_ROUTE: readonly string[] = ["ENETUNREACH", "EHOSTUNREACH", "EACCES", "EINVAL"];

/** The index of the interface that leads to remote hosts, or null. The lookup sends no packet. */
export function defaultRouteInterface(version: 4 | 6): Result<number | null, SystemError> {
  const route = lookUpRemote(version);
  return route.ok ? ok(interfaceOf(route.value)) : route;
}

/** The router that leads to remote hosts, if it is on the interface with this index. */
export function defaultGateway(version: 4 | 6, index: number): IpAddress | undefined {
  const route = lookUpRemote(version);
  const bytes = route.ok && interfaceOf(route.value) === index && route.value.get(RTA_GATEWAY);
  return !bytes ? undefined : version === 4 ? ipv4FromBytes(bytes) : Uint8Array.from(bytes);
}

/** The route's attributes, which are empty if there is none. */
function lookUpRemote(version: 4 | 6): Result<ReadonlyMap<number, FfiByteBuffer>, SystemError> {
  const address = REMOTE[version];
  const asked = new Uint8Array(RTMSG);
  asked.set([version === 4 ? AF_INET : AF_INET6, 8 * address.length]);
  const route = requestNetlinkObject(RTM_GETROUTE, buildNetlinkBody(asked, [[RTA_DST, address]]));
  if (!route.ok) return NO_ROUTE.includes(route.problem.name) ? ok(new Map()) : route;
  const body = route.value[0]?.body;
  return ok(body === undefined ? new Map() : readNetlinkAttributes(body, RTMSG));
}

function interfaceOf(attributes: ReadonlyMap<number, FfiByteBuffer>): number | null {
  const out = attributes.get(RTA_OIF);
  return out === undefined ? null : new DataView(out.buffer, out.byteOffset).getInt32(0, true);
}

/** A router may have a million routes. The kernel lists a table by destination, from 0.0.0.0. */
const MAX_ROUTES = 1000;

interface MainRoute extends DefaultRoute {
  readonly prefix: number;
  readonly protocol: number;
}

/** Returns the main table's unicast routes in the kernel's order, and whether more may follow. */
function mainRoutes(
  family: number,
): Result<{ readonly routes: readonly MainRoute[]; readonly isPartial: boolean }, SystemError> {
  const asked = new Uint8Array(RTMSG);
  asked[0] = family;
  asked[4] = RT_TABLE_MAIN;
  const dump = dumpSelectedNetlinkObjects(MAX_ROUTES, RTM_GETROUTE, asked);
  if (!dump.ok) return dump;
  const routes = dump.value.flatMap(({ type, body }): readonly MainRoute[] => {
    const fixed = new Uint8Array(body.buffer, body.byteOffset, RTMSG);
    const [actual, prefix = 0, , , table, protocol = 0, , kind] = fixed;
    const isWanted = type === RTM_NEWROUTE && actual === family && table === RT_TABLE_MAIN &&
      kind === RTN_UNICAST;
    return isWanted
      ? [{ fixed, attributes: readNetlinkAttributes(body, RTMSG), prefix, protocol }]
      : [];
  });
  return ok({ routes, isPartial: dump.value.length >= MAX_ROUTES });
}

/** Returns the main table's IPv4 default routes through the interface, in the kernel's order. */
function defaultRoutes(index: number): Result<readonly DefaultRoute[], SystemError> {
  const main = mainRoutes(AF_INET);
  if (!main.ok) return main;
  return ok(
    main.value.routes.filter(({ prefix, attributes }) =>
      prefix === 0 && interfaceOf(attributes) === index
    ),
  );
}

/** See `ReadOnLinkRoutes`. */
export function readOnLinkRoutes(): readonly InterfaceSubnet[] | null {
  const interfaces = readNetworkInterfaces();
  if (!interfaces.ok) return null;
  const names = new Map([...interfaces.value.values()].map(({ index, name }) => [index, name]));
  const found: InterfaceSubnet[] = [];
  for (const family of [AF_INET, AF_INET6]) {
    const main = mainRoutes(family);
    if (!main.ok || main.value.isPartial) return null;
    for (const { prefix, protocol, attributes } of main.value.routes) {
      const name = names.get(interfaceOf(attributes) ?? 0);
      const hasGateway = attributes.has(RTA_GATEWAY) || attributes.has(RTA_VIA);
      if (name === undefined || hasGateway || protocol === RTPROT_KERNEL) continue;
      const bytes = Uint8Array.from(attributes.get(RTA_DST) ?? new Uint8Array(16));
      const address = family === AF_INET ? ipv4FromBytes(bytes) : bytes;
      found.push({ interface: name, address, prefix });
    }
  }
  return found;
}
