/**
 * Adds and removes the routes that move with a virtual IP. Each function returns its error
 * messages.
 */
import { isLinkLocalIpv6, type VipRoute } from "../../config/mod.ts";
import { ok, type Result } from "../../base/mod.ts";
import type { SystemError } from "../../host/system/libc.ts";
import { type NetworkInterface, readNetworkInterfaces } from "../../host/net/interfaces.ts";
import { addRoute, removeRoute } from "../../host/net/routes.ts";

/** Adds the missing routes. @param place the virtual IP's interface. */
export const addVipRoutes = (
  routes: readonly VipRoute[],
  place: NetworkInterface,
): readonly string[] =>
  routes.flatMap((route) => {
    const index = interfaceOf(route, place);
    if (!index.ok) return `Cannot add route ${route.text}: ${whyUnknown(index.problem)}`;
    const added = index.value === undefined ? null : addRoute(route, index.value);
    if (added?.ok) return [];
    const why = added?.problem.text ?? `interface ${route.device} does not exist`;
    return `Cannot add route ${route.text}: ${why}`;
  });

/**
 * Removes a virtual IP's routes, and returns any error messages. A route whose interface is gone
 * counts as removed.
 *
 * @param place the virtual IP's interface. If it is omitted, a route may be on any interface.
 */
export const removeVipRoutes = (
  routes: readonly VipRoute[],
  place?: NetworkInterface,
): readonly string[] =>
  routes.toReversed().flatMap((route) => {
    const index = interfaceOf(route, place);
    if (!index.ok) return `Cannot remove route ${route.text}: ${whyUnknown(index.problem)}`;
    const removed = index.value === undefined ? null : removeRoute(route, index.value);
    return removed?.ok === false
      ? `Cannot remove route ${route.text}: ${removed.problem.text}`
      : [];
  });

const whyUnknown = ({ text }: SystemError): string => `cannot read the network interfaces: ${text}`;

/**
 * Returns the index of the route's network interface. The result is null if the route needs no
 * interface, and undefined if the interface does not exist.
 */
function interfaceOf(
  { type, device, gateway, isOnLink }: VipRoute,
  place: NetworkInterface | undefined,
): Result<number | null | undefined, SystemError> {
  if (device !== null) {
    const interfaces = readNetworkInterfaces();
    return interfaces.ok ? ok(interfaces.value.get(device)?.index) : interfaces;
  }
  const needsInterface = gateway === null || isOnLink || isLinkLocalIpv6(gateway);
  return ok(type === "unicast" && needsInterface ? place?.index ?? null : null);
}
