/** The routes that move with a virtual IP. Each function returns its problems as sentences. */
import type { VipRoute } from "../../config/mod.ts";
import { type Interface, readInterfaces } from "../net/interfaces.ts";
import { addRoute, removeRoute } from "../net/routes.ts";

/** Adds the missing routes. @param place the virtual IP's interface. */
export const addRoutes = (routes: readonly VipRoute[], place: Interface): readonly string[] =>
  routes.flatMap((route) => {
    const index = interfaceOf(route, place);
    const added = index === undefined ? null : addRoute(route, index);
    if (added?.ok) return [];
    const why = added?.problem.text ?? `interface ${route.device} does not exist`;
    return `Cannot add route ${route.text}: ${why}`;
  });

/** A route has vanished with its interface. Without `place`, the route may be on any interface. */
export const removeRoutes = (routes: readonly VipRoute[], place?: Interface): readonly string[] =>
  routes.toReversed().flatMap((route) => {
    const index = interfaceOf(route, place);
    const removed = index === undefined ? null : removeRoute(route, index);
    return removed?.ok === false
      ? `Cannot remove route ${route.text}: ${removed.problem.text}`
      : [];
  });

/** Null: the route names no interface. Undefined: its interface does not exist. */
function interfaceOf(
  { type, device, gateway, isOnLink }: VipRoute,
  place: Interface | undefined,
): number | null | undefined {
  if (device !== null) {
    const interfaces = readInterfaces();
    return interfaces.ok ? interfaces.value.get(device)?.index : undefined;
  }
  const needsInterface = gateway === null || isOnLink || /^fe[89ab].:/i.test(gateway);
  return type === "unicast" && needsInterface ? place?.index ?? null : null;
}
