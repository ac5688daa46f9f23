/**
 * Detects that an interface has lost the host's default route.
 *
 * It periodically asks the kernel to look up a route, which sends no packet. Subscribing to route
 * changes or listing all routes would be too expensive on a router with a full routing table.
 */
import type { Millis } from "../../model/mod.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import { defaultRouteInterface } from "../../host/net/routes.ts";
import { clearInterval, setInterval } from "../../host/system/timers.ts";

type Version = 4 | 6;

const POLL_INTERVAL: Millis = 500;

interface Route {
  /** The name of the last interface that had the route. */
  readonly interface: string | undefined;
  readonly isLost: boolean;
}

export class DefaultRouteMonitor {
  readonly #routes = new Map<Version, Route>();
  #interfaces: NetworkInterfaces = new Map();
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(private readonly onChange: () => void) {}

  /**
   * Starts monitoring the default route for each of these IP versions. The first lookup happens
   * immediately.
   */
  watch(versions: ReadonlySet<Version>, interfaces: NetworkInterfaces): void {
    this.#interfaces = interfaces;
    for (const version of [4, 6] as const) {
      if (versions.has(version)) this.#update(version);
      else this.#routes.delete(version);
    }
    if (versions.size === 0) return this.close();
    this.#timer ??= setInterval(() => {
      const changed = [...this.#routes.keys()].filter((version) => this.#update(version));
      if (changed.length > 0) this.onChange();
    }, POLL_INTERVAL);
  }

  /** True if the host has lost its default route, and that route last used this interface. */
  isLost(version: Version, place: NetworkInterface): boolean {
    const route = this.#routes.get(version);
    return route?.interface === place.name && route.isLost;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#routes.clear();
  }

  /** Returns true if the route was lost or has returned. A failed lookup changes nothing. */
  #update(version: Version): boolean {
    const before = this.#routes.get(version) ?? { interface: undefined, isLost: false };
    const found = defaultRouteInterface(version);
    const after: Route = !found.ok ? before : found.value === null ? { ...before, isLost: true } : {
      interface: [...this.#interfaces.values()].find(({ index }) => index === found.value)?.name,
      isLost: false,
    };
    this.#routes.set(version, after);
    return after.isLost !== before.isLost;
  }
}
