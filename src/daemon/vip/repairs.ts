/**
 * Restores virtual IPs that another program, such as NetworkManager, has removed.
 *
 * If the interface is not ready (see `host_addresses.ts`), hb waits indefinitely before it adds the
 * address. It does not fail the resource, because a reboot of the network switch would then ban the
 * resource from all nodes. The scheduler moves the resource if another node has better
 * connectivity.
 *
 * This process restores only the addresses that it has started or seen on their interface, and has
 * not stopped since. Immediately before it adds an address, it checks that the engine still allows
 * it. If not, the repair is abandoned, because the address may be moving to another node. A monitor
 * then reports the address as missing.
 *
 * That check is a read-only query, so a repair causes no report and no plan.
 */
import { type Instant, type Millis, millisBetween, type ResourceId } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type { LogLineTopicAndResource } from "../log/mass_events.ts";
import {
  type NetworkInterface,
  type NetworkInterfaces,
  readNetworkInterfaces,
} from "../../host/net/interfaces.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { createVipOnInterface, type VipOnInterface } from "./address.ts";
import {
  INTERFACE_NOT_READY_TEXTS,
  type InterfaceNotReadyReason,
  type VipInterfaceReadinessTracker,
} from "./host_addresses.ts";
import {
  doesVipHideNodeIsolation,
  isHostAddressSecondaryToVip,
  reAddVipAsSecondaryAddress,
  removeVipFromInterface,
} from "./host_precedence.ts";
import { buildVipInterfaceAddress, formatVipAddress, type VipParams } from "./params.ts";

/**
 * The callbacks that are needed to restore a removed virtual IP. Only the daemon provides them, so
 * a CLI command never restores an address.
 */
export interface VipRestoreCallbacks {
  /**
   * True if the engine allows this node to add the resource's virtual IPs now. The answer is valid
   * only until the caller yields to the event loop.
   */
  mayClaim(resource: ResourceId): boolean;
  hasOnlinePeer(): boolean;
  /** Called if an address is missing and will not be restored. */
  onLost(resource: ResourceId): void;
  log(text: string, subject: LogLineTopicAndResource): void;
}

/**
 * The steps that are needed both to start a virtual IP and to restore it. Each returns an error
 * message, or an empty string on success.
 */
interface StartSteps {
  checkConflict(address: VipOnInterface): Promise<string>;
  announce(resource: ResourceId, vip: VipParams, address: VipOnInterface): string;
}

interface Tracked {
  readonly resource: ResourceId;
  /**
   * The virtual IP's parameters, including the interface and prefix length in use. hb may have
   * derived both from one of the host's subnets. They are stored here because that subnet can
   * disappear later.
   */
  readonly vip: VipParams & { readonly interface: string };
  /**
   * The explanation to use if the virtual IP is missing from its interface. Another program
   * `removed` it, hb has `withdrawn` it, or hb has `deferred` adding it.
   */
  absence: "removed" | "withdrawn" | "deferred";
  repairedAt: readonly Instant[];
}

interface Repair {
  /**
   * Resolves when the current attempt to restore the address ends. The value is the reason why the
   * interface is not ready, or null for any other outcome.
   */
  attempt: PromiseWithResolvers<InterfaceNotReadyReason | null>;
  conflictCheck: "due" | "running" | "passed";
  /** The last logged reason why the interface is not ready. */
  logged: InterfaceNotReadyReason | null;
}

/** If another program keeps removing the address, the resource must fail so that it can recover. */
const MAX_REPAIRS = 10;
const WINDOW: Millis = 60_000;

/**
 * The longest time to spend on restoring virtual IPs without a break. An equally long pause
 * follows, so that the rest of the daemon can run.
 */
const SLICE: Millis = 10;

export class MissingVipRestorer {
  supervisor: VipRestoreCallbacks | null = null;
  /**
   * How often each resource's virtual IPs have been restored. There is an entry for every resource
   * that this daemon process has run.
   */
  readonly counts = new Map<ResourceId, number>();
  readonly #tracked = new Map<string, Tracked>();
  readonly #pending = new Map<Tracked, Repair>();
  /**
   * The missing virtual IPs that hb should try to restore next. Any other missing virtual IP waits
   * until a network interface changes.
   */
  readonly #due = new Set<Tracked>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly steps: StartSteps,
    private readonly host: VipInterfaceReadinessTracker,
  ) {}

  /**
   * Starts tracking a virtual IP that is on the interface `place`, so that it is restored if it
   * disappears.
   */
  track(resource: ResourceId, wanted: VipParams, place: NetworkInterface): void {
    const { prefix } = matchingInterfaceAddresses(place, wanted.address)[0] ??
      buildVipInterfaceAddress(wanted, place);
    this.#track(resource, { ...wanted, prefix, interface: place.name }, "removed");
  }

  /**
   * Postpones adding the virtual IP of a starting resource until its network interface is ready.
   */
  defer(resource: ResourceId, wanted: VipParams, place: NetworkInterface): void {
    void this.#begin(this.#track(resource, { ...wanted, interface: place.name }, "deferred"));
  }

  #track(resource: ResourceId, vip: Tracked["vip"], absence: Tracked["absence"]): Tracked {
    const key = keyOf(resource, vip);
    const repairedAt = this.#tracked.get(key)?.repairedAt ?? [];
    const tracked = { resource, vip, absence, repairedAt };
    this.forget(resource, vip);
    this.#tracked.set(key, tracked);
    this.counts.set(resource, this.counts.get(resource) ?? 0);
    return tracked;
  }

  isTracked(resource: ResourceId, vip: VipParams): boolean {
    return this.#tracked.has(keyOf(resource, vip));
  }

  /**
   * Stops tracking a virtual IP, and cancels any pending attempt to restore it. Call this before hb
   * removes the address on purpose.
   */
  forget(resource: ResourceId, vip: VipParams): void {
    const key = keyOf(resource, vip);
    const tracked = this.#tracked.get(key);
    if (tracked !== undefined) this.#finish(tracked);
    this.#tracked.delete(key);
  }

  /**
   * Checks each tracked virtual IP against the current interfaces, and corrects three problems:
   * - A missing virtual IP is restored.
   * - A virtual IP that has displaced the host's own address as the primary address is added again
   *   as a secondary address.
   * - A virtual IP is removed if its interface has lost the address of the node's only cluster
   *   link. Otherwise the isolated node would keep sending heartbeats from the virtual IP.
   */
  review(interfaces: NetworkInterfaces): void {
    const { supervisor, host } = this;
    if (supervisor === null) return;
    let hasPeer: boolean | undefined;
    for (const tracked of this.#tracked.values()) {
      const { resource, vip } = tracked;
      const place = placeWith(vip, interfaces);
      if (place === null) void this.#begin(tracked);
      else if (isHostAddressSecondaryToVip(vip, place, host)) {
        if (supervisor.mayClaim(resource)) this.#reorder(tracked, place, interfaces);
      } else if (
        doesVipHideNodeIsolation(vip, place, host) && (hasPeer ??= supervisor.hasOnlinePeer())
      ) {
        if (supervisor.mayClaim(resource) && removeVipFromInterface(vip, place)) {
          tracked.absence = "withdrawn";
        }
      }
    }
  }

  /**
   * Begins to repair one address. Returns a promise for the attempt's result, or null if no repair
   * is needed or possible.
   */
  repair(
    resource: ResourceId,
    vip: VipParams,
    interfaces: NetworkInterfaces,
  ): Promise<InterfaceNotReadyReason | null> | null {
    const tracked = this.#tracked.get(keyOf(resource, vip));
    if (tracked === undefined || this.supervisor === null) return null;
    return placeWith(tracked.vip, interfaces) === null ? this.#begin(tracked) : null;
  }

  #reorder(
    { resource, vip }: Tracked,
    place: NetworkInterface,
    interfaces: NetworkInterfaces,
  ): void {
    const isDone = reAddVipAsSecondaryAddress(vip, place);
    if (isDone) this.steps.announce(resource, vip, createVipOnInterface(vip, place, interfaces));
    const topic = isDone ? "Virtual IP made secondary" : "Cannot make virtual IP secondary";
    const text = `${
      formatVipAddress(vip)
    } (${resource}) had become the primary address of ${place.name}`;
    this.supervisor?.log(`${topic}: ${text}`, { topic, resource });
  }

  #begin(tracked: Tracked): Promise<InterfaceNotReadyReason | null> {
    const repair: Repair = this.#pending.get(tracked) ??
      { attempt: Promise.withResolvers(), conflictCheck: firstCheck(tracked), logged: null };
    this.#pending.set(tracked, repair);
    this.#due.add(tracked);
    this.#timer ??= setTimeout(() => this.#work(), 0);
    return repair.attempt.promise;
  }

  #work(): void {
    const began = bootNow();
    for (const tracked of [...this.#due]) {
      const repair = this.#pending.get(tracked);
      if (!this.#due.delete(tracked) || repair === undefined) continue;
      this.#advance(tracked, repair);
      if (millisBetween(began, bootNow()) > SLICE) break;
    }
    this.#timer = this.#due.size > 0 ? setTimeout(() => this.#work(), SLICE) : undefined;
  }

  #advance(tracked: Tracked, repair: Repair): void {
    const { supervisor } = this;
    const { resource, vip } = tracked;
    const interfaces = readNetworkInterfaces();
    if (!interfaces.ok) return this.#giveUp(tracked, interfaces.problem.text);
    const place = interfaces.value.get(vip.interface);
    if (!place?.up) return this.#giveUp(tracked, "the interface is down or missing");
    const address = createVipOnInterface(vip, place, interfaces.value);
    if (supervisor === null || address.held.length > 0) return this.#finish(tracked);
    const now = bootNow();
    const recent = tracked.repairedAt.filter((at) => millisBetween(at, now) < WINDOW);
    if (recent.length >= MAX_REPAIRS) {
      return this.#giveUp(tracked, `it was already restored ${MAX_REPAIRS} times within a minute`);
    }
    if (!supervisor.mayClaim(resource)) {
      return this.#giveUp(
        tracked,
        "the resource is unmanaged or changing state, or this node may no longer run it",
      );
    }
    const obstacle = this.host.obstacle(vip, place);
    if (obstacle !== null) return this.#wait(tracked, repair, obstacle);
    if (repair.conflictCheck === "running") return;
    if (repair.conflictCheck === "due") return void this.#checkConflict(tracked, repair, address);
    const added = address.adding.make();
    if (!added.ok && added.problem.name !== "EEXIST") {
      return this.#giveUp(tracked, added.problem.text);
    }
    const problem = this.steps.announce(resource, vip, address);
    if (tracked.absence === "removed") {
      tracked.repairedAt = [...recent, now];
      this.counts.set(resource, (this.counts.get(resource) ?? 0) + 1);
    }
    const topic = tracked.absence === "deferred" ? "Virtual IP added" : "Virtual IP restored";
    const text = `${topic}: ${describeAbsence(tracked)}${problem && `. ${problem}`}`;
    supervisor.log(text, { topic, resource });
    tracked.absence = "removed";
    this.#finish(tracked);
  }

  #wait(tracked: Tracked, repair: Repair, obstacle: InterfaceNotReadyReason): void {
    const { resource, vip } = tracked;
    repair.attempt.resolve(obstacle);
    repair.attempt = Promise.withResolvers();
    // Repeat the duplicate address check after the wait, because another host may take the address
    // meanwhile.
    repair.conflictCheck = firstCheck(tracked);
    // An interface is "settling", and not ready, for a short time after its carrier returns. Keep
    // polling, because the kernel sends no notification when that time ends.
    if (obstacle === "settling") this.#due.add(tracked);
    if (repair.logged === obstacle) return;
    repair.logged = obstacle;
    const why = `${vip.interface} ${INTERFACE_NOT_READY_TEXTS[obstacle]}`;
    this.supervisor?.log(
      `Virtual IP waiting: ${why}; hb adds ${
        formatVipAddress(vip)
      } (${resource}) when the interface is ready`,
      { topic: `Virtual IP waiting (${why})`, resource },
    );
  }

  async #checkConflict(tracked: Tracked, repair: Repair, address: VipOnInterface): Promise<void> {
    repair.conflictCheck = "running";
    const problem = await this.steps.checkConflict(address);
    if (this.#pending.get(tracked) !== repair || repair.conflictCheck !== "running") return;
    if (problem !== "") return this.#giveUp(tracked, problem);
    repair.conflictCheck = "passed";
    void this.#begin(tracked);
  }

  #giveUp(tracked: Tracked, why: string): void {
    this.forget(tracked.resource, tracked.vip);
    this.supervisor?.log(`Virtual IP not restored: ${describeAbsence(tracked)}; ${why}`, {
      topic: `Virtual IP not restored (${why})`,
      resource: tracked.resource,
    });
    this.supervisor?.onLost(tracked.resource);
  }

  #finish(tracked: Tracked): void {
    this.#pending.get(tracked)?.attempt.resolve(null);
    this.#due.delete(tracked);
    this.#pending.delete(tracked);
  }
}

const keyOf = (resource: ResourceId, { address }: VipParams): string => `${resource} ${address}`;

const firstCheck = ({ vip }: Tracked): Repair["conflictCheck"] =>
  vip.conflict === "refuse" ? "due" : "passed";

/** The address's interface, or null if the address is missing. */
function placeWith(vip: Tracked["vip"], interfaces: NetworkInterfaces): NetworkInterface | null {
  const place = interfaces.get(vip.interface);
  return place !== undefined && matchingInterfaceAddresses(place, vip.address).length > 0
    ? place
    : null;
}

const describeAbsence = ({ resource, vip, absence }: Tracked): string =>
  `${formatVipAddress(vip)} (${resource}) ` + {
    removed: `was removed from ${vip.interface} outside hb`,
    withdrawn: `was withdrawn from ${vip.interface}, which had lost the host's own address`,
    deferred: `had to wait for ${vip.interface}`,
  }[absence];
