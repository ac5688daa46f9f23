/**
 * Detects that an interface has lost the host's default route.
 *
 * It periodically asks the kernel to look up a route, which sends no packet. Subscribing to route
 * changes or listing all routes would be too expensive on a router with a full routing table.
 *
 * On a gateway, the default route may come and go with the virtual IP. Its absence is then normal
 * on a standby. Such a route counts as the host's only if it exists without the virtual IP.
 * A daemon that restarts on the active node cannot observe that, so an empty file records it.
 */
import type { Millis } from "../../model/mod.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import { defaultRouteInterface } from "../../host/net/routes.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { clearInterval, setInterval } from "../../host/system/timers.ts";

type Version = 4 | 6;

const POLL_INTERVAL: Millis = 500;
/** A notify script may need this many polls to remove its route after the virtual IP has gone. */
const REMOVAL_POLLS = 60;

interface Route {
  /** The name of the last interface that had the route. */
  readonly interface: string | undefined;
  readonly isLost: boolean;
}

export class DefaultRouteMonitor {
  readonly #routes = new Map<Version, Route>();
  #interfaces: NetworkInterfaces = new Map();
  /** While positive, a default route may belong to a resource. */
  #doubt = 0;
  #mayBeBorrowed: () => boolean = () => false;
  #timer: ReturnType<typeof setInterval> | undefined;

  /** @param runtime a directory whose content survives a daemon restart, but not a reboot. */
  constructor(
    private readonly runtime: string,
    private readonly onChange: () => void,
    private readonly onProblem: (problem: string) => void,
  ) {}

  /**
   * Starts monitoring the default route for each of these IP versions. The first lookup happens
   * immediately.
   * @param mayBeBorrowed true while a resource that may have set a default route is active on this node.
   */
  watch(
    versions: ReadonlySet<Version>,
    interfaces: NetworkInterfaces,
    mayBeBorrowed: () => boolean,
  ): void {
    this.#mayBeBorrowed = mayBeBorrowed;
    if (mayBeBorrowed()) this.#doubt = REMOVAL_POLLS;
    this.#interfaces = interfaces;
    for (const version of [4, 6] as const) {
      if (versions.has(version)) this.#update(version);
      else this.#routes.delete(version);
    }
    if (versions.size === 0) return this.close();
    this.#timer ??= setInterval(() => {
      this.#doubt = this.#mayBeBorrowed() ? REMOVAL_POLLS : Math.max(0, this.#doubt - 1);
      const changed = [...this.#routes.keys()].filter((version) => this.#update(version));
      if (changed.length > 0) this.onChange();
    }, POLL_INTERVAL);
  }

  /** True if the host has lost its default route, and that route last used this interface. */
  isLost(version: Version, place: NetworkInterface): boolean {
    const route = this.#routes.get(version);
    return route?.interface === place.name && route.isLost;
  }

  /** True if the host's own route uses this interface, false if it has had none, or undefined. */
  isPresent(version: Version, place: NetworkInterface): boolean | undefined {
    const { interface: name, isLost } = this.#routes.get(version) ?? {};
    return isLost ? name === undefined ? false : undefined : name === place.name || undefined;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#routes.clear();
  }

  /** Returns true if the route was found or lost. A failed lookup changes nothing. */
  #update(version: Version): boolean {
    const before = this.#routes.get(version) ?? { interface: undefined, isLost: false };
    const marker = `${this.runtime}/default-route-ipv${version}`;
    const isInherited = !this.#routes.has(version) && statOrNull(marker) !== null;
    const wasOwn = isInherited || before.interface !== undefined;
    if (!wasOwn && this.#doubt > 0) {
      this.#routes.set(version, before);
      return false;
    }
    const found = defaultRouteInterface(version);
    const after: Route = !found.ok ? before : found.value === null ? { ...before, isLost: true } : {
      interface: [...this.#interfaces.values()].find(({ index }) => index === found.value)?.name,
      isLost: false,
    };
    this.#routes.set(version, after);
    const isOwn = after.interface !== undefined;
    if (isOwn !== wasOwn) this.#mark(marker, isOwn);
    return after.isLost !== before.isLost || isOwn !== wasOwn;
  }

  #mark(marker: string, isOwn: boolean): void {
    try {
      if (isOwn) Deno.writeTextFileSync(marker, "");
      else Deno.removeSync(marker);
    } catch (error) {
      this.onProblem(`Cannot update ${marker}: ${(error as Error).message}`);
    }
  }
}
