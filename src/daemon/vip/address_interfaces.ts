/**
 * Watches the network interfaces on which this node has, or would add, its virtual IPs.
 *
 * If an interface is disabled, its virtual IP resource fails. The failure is cleared when the
 * interface is enabled again. Lost connectivity is not a failure, and only makes the scheduler
 * prefer a better node.
 *
 * The failure of a network switch affects all nodes, and must not move any resource. The active
 * node is therefore the last to report lost connectivity, and the first to report its return.
 */
import {
  carrierLossAttributeName,
  type ClusterConfig,
  type DefaultRoute,
  type Instant,
  isAttachedToLink,
  isFencingEnabled,
  isVirtualIp,
  linkInterfaceOnNode,
  type Millis,
  millisBetween,
  nodeAttributesUsedBy,
  type NodeName,
  type ResourceId,
  VIP_CONNECTIVITY_LEVELS,
  type VirtualIpConnectivity,
} from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { interfaceProblem } from "../link/link_interface.ts";
import { DefaultRouteMonitor } from "./default_routes.ts";
import type { VipInterfaceReadinessTracker } from "./host_addresses.ts";
import { readVipParams, type VipParams } from "./params.ts";
import type { MissingVipRestorer } from "./repairs.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

export interface VipNetworkInterfaceListener {
  /** Called when the resource's interface is enabled or disabled. */
  onSwitch(id: ResourceId, isOn: boolean): void;
  /** Called with the initial connectivity, and after each change. */
  onConnectivity(id: ResourceId, connectivity: VirtualIpConnectivity): void;
  /** See `UNPLUGGED_ATTRIBUTE`. Called after the first review, and after each change. */
  onUnplugged(isUnplugged: boolean): void;
  /** Called after each review, for the comparison of the nodes. */
  onDefaultRoutes(routes: readonly DefaultRoute[]): void;
  readonly onProblem: (problem: string) => void;
}

/**
 * The extra delay before the node that runs a virtual IP reports lost connectivity. If a network
 * switch fails, the other nodes report their loss first, so the DC does not move the virtual IP in
 * vain.
 */
const ACTIVE_NODE_DELAY: Millis = 1000;

/**
 * The delay before a node that does not run a virtual IP reports that its network connectivity is
 * restored. If the connectivity is flapping, the delay is `deadtime` instead.
 */
const STANDBY_DELAY: Millis = 2000;

/** If connectivity is lost twice within this time, it counts as flapping. */
const FLAP_WINDOW: Millis = 60_000;

interface Watched {
  readonly isOn: Debounced<boolean>;
  readonly connectivity: Debounced<VirtualIpConnectivity>;
  wasEverOn: boolean;
  /** The last two losses of connectivity, the latest first. */
  lostAt: readonly Instant[];
}

interface Placed {
  readonly vip: VipParams;
  readonly place: NetworkInterface;
}

export class VipInterfaceMonitor {
  readonly #watched = new Map<ResourceId, Watched>();
  readonly #routes: DefaultRouteMonitor;
  #repeatReview: () => void = () => {};
  #isUnplugged: boolean | null = null;

  constructor(
    private readonly self: NodeName,
    private readonly host: VipInterfaceReadinessTracker,
    private readonly repairs: Pick<MissingVipRestorer, "isTracked">,
    private readonly events: VipNetworkInterfaceListener,
    runtime: string,
  ) {
    this.#routes = new DefaultRouteMonitor(runtime, () => this.#repeatReview(), events.onProblem);
  }

  review(interfaces: NetworkInterfaces, config: ClusterConfig): void {
    this.#repeatReview = () => this.review(interfaces, config);
    const resources = config.resources.flatMap(({ id, agent, params }) => {
      const vips = isVirtualIp(agent) ? readVipParams(params, this.self) : null;
      return vips?.ok ? [{ id, vips: vips.value }] : [];
    });
    const versions = resources.flatMap(({ vips }) => vips.map(({ version }) => version));
    const hasScripts = config.notifyScripts.length > 0 ||
      config.resources.some(({ agent }) => agent.type === "Route");
    const routers = resources.filter(({ vips }) =>
      hasScripts || vips.some(({ routes }) => routes.some(({ prefix }) => prefix === 0))
    );
    const mayBeBorrowed = (): boolean =>
      routers.some(({ id, vips }) =>
        vips.some((vip) => {
          const place = this.host.placeOf(vip, interfaces);
          return place ? this.#isActive(id, { vip, place }) : false;
        })
      );
    this.#routes.watch(new Set(versions), interfaces, mayBeBorrowed);
    const routes: DefaultRoute[] = [];
    for (const { id, vips } of resources) {
      const placed = vips.flatMap((vip) => {
        const place = this.host.placeOf(vip, interfaces);
        return place?.up ? [{ vip, place }] : [];
      });
      const isOn = placed.length === vips.length;
      const watched = this.#watched.get(id) ?? this.#watch(id, isOn);
      // Report a re-enabled interface only after `deadtime`, because it may be flapping. Report it
      // immediately if it is up for the first time.
      watched.isOn.update(isOn, isOn && watched.wasEverOn ? config.deadtime : 0);
      watched.wasEverOn ||= isOn;
      this.#updateConnectivity(id, watched, isOn ? placed : [], interfaces, config);
      const found = placed.flatMap(({ vip, place }) =>
        bringsDefaultRoute(vips, vip.version)
          ? []
          : this.#routes.isPresent(vip.version, place) ?? []
      );
      if (found.length > 0) routes.push({ resource: id, isPresent: found.includes(true) });
    }
    this.events.onDefaultRoutes(routes);
    const isUnplugged = isFencingEnabled(config.fencing) && resources.some(({ id }) => {
      const { isOn, connectivity } = this.#watched.get(id) as Watched;
      return isOn.seen === false || connectivity.seen === "none";
    });
    if (isUnplugged !== this.#isUnplugged) this.events.onUnplugged(isUnplugged);
    this.#isUnplugged = isUnplugged;
  }

  #isActive(id: ResourceId, { vip, place }: Placed): boolean {
    return this.repairs.isTracked(id, vip) ||
      matchingInterfaceAddresses(place, vip.address).length > 0;
  }

  #updateConnectivity(
    id: ResourceId,
    watched: Watched,
    placed: readonly Placed[],
    interfaces: NetworkInterfaces,
    config: ClusterConfig,
  ): void {
    const { deadtime } = config;
    const { seen, reported } = watched.connectivity;
    const current = this.#connectivityOf(placed);
    if (current === "full" && seen === "full" && reported === "full") return;
    if (current !== "full" && seen === "full") {
      watched.lostAt = [bootNow(), ...watched.lostAt.slice(0, 1)];
    }
    const isActive = placed.some((one) => this.#isActive(id, one));
    const isLoss = VIP_CONNECTIVITY_LEVELS.indexOf(current) >
      VIP_CONNECTIVITY_LEVELS.indexOf(reported ?? "full");
    const [last, previous] = watched.lostAt;
    const flaps = last !== undefined && previous !== undefined &&
      millisBetween(previous, last) < FLAP_WINDOW;
    const recovery = flaps ? deadtime : Math.min(STANDBY_DELAY, deadtime);
    const onActive = (): Millis =>
      ACTIVE_NODE_DELAY + (this.#awaitsDeadtime(id, placed, interfaces, config) ? deadtime : 0);
    const delay = isLoss ? (isActive ? onActive() : 0) : (isActive ? 0 : recovery);
    watched.connectivity.update(current, delay);
  }

  /**
   * Whether this node must wait for `deadtime` before it reports that a virtual IP has lost
   * connectivity. It must wait if all its heartbeat links are down too, for example while
   * NetworkManager reactivates a profile, for two reasons:
   * - An earlier report would not reach any peer.
   * - If this node is the DC, it would stop the resource in order to move it to an unreachable
   *   node.
   *
   * The node does not wait if a location rule depends on the carrier state, because that rule may
   * require the resource to stop.
   */
  #awaitsDeadtime(
    id: ResourceId,
    placed: readonly Placed[],
    interfaces: NetworkInterfaces,
    config: ClusterConfig,
  ): boolean {
    // A link whose address is on `lo` stays up without a carrier.
    const dead = placed.flatMap(({ place }) => place.carrier ? [] : [place.name]);
    const isCutOff = config.links.filter((link) => isAttachedToLink(link, this.self))
      .every((link) =>
        link.kind !== "serial" &&
        (dead.includes(linkInterfaceOnNode(link, this.self)) ||
          interfaceProblem(link, this.self, interfaces) !== null)
      );
    return isCutOff &&
      !config.locations.some((location) =>
        nodeAttributesUsedBy(location).includes(carrierLossAttributeName(id))
      );
  }

  #connectivityOf(placed: readonly Placed[]): VirtualIpConnectivity {
    const isCutOff = placed.some(({ vip, place }) => {
      const obstacle = this.host.obstacle(vip, place);
      return obstacle !== null && obstacle !== "settling";
    });
    if (isCutOff) return "none";
    const lacksRoute = placed.some(({ vip, place }) => this.#routes.isLost(vip.version, place));
    return lacksRoute ? "subnet" : "full";
  }

  #watch(id: ResourceId, isOn: boolean): Watched {
    const { events } = this;
    const watched = {
      isOn: new Debounced((value) => events.onSwitch(id, value), isOn),
      connectivity: new Debounced<VirtualIpConnectivity>(
        (value) => events.onConnectivity(id, value),
        null,
      ),
      wasEverOn: isOn,
      lostAt: [],
    };
    this.#watched.set(id, watched);
    return watched;
  }

  close(): void {
    this.#routes.close();
    for (const { isOn, connectivity } of this.#watched.values()) {
      isOn.close();
      connectivity.close();
    }
  }
}

/** Reports a value once it has been stable for a delay. */
class Debounced<Value> {
  seen: Value | null = null;
  #seenAt: Instant = bootNow();
  #delay: Millis = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly report: (value: Value) => void, public reported: Value | null) {}

  /**
   * Sets the value. The listener is called once the value has been unchanged for `delay`. Another
   * call with the same value can shorten the wait, but cannot extend it.
   */
  update(value: Value, delay: Millis): void {
    if (value === this.seen && delay >= this.#delay) return;
    if (value !== this.seen) this.#seenAt = bootNow();
    this.seen = value;
    this.#delay = delay;
    clearTimeout(this.#timer);
    if (value === this.reported) return;
    const left = delay - millisBetween(this.#seenAt, bootNow());
    if (left <= 0) return this.#settle(value);
    this.#timer = setTimeout(() => this.#settle(value), left);
  }

  #settle(value: Value): void {
    this.reported = value;
    this.report(value);
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}

const bringsDefaultRoute = (
  vips: readonly VipParams[],
  version: 4 | 6,
): boolean =>
  vips.some(({ routes }) =>
    routes.some((one) => one.prefix === 0 && one.table === null && one.version === version)
  );
