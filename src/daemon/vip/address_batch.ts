/**
 * Adds or removes the addresses of all pending `hb:vip` operations before those operations run.
 *
 * A whole operation takes several times as long as the address change in the kernel. A node that
 * has lost quorum must remove all its addresses before a deadline. So the addresses are changed
 * first, many in each system call.
 *
 * The batch does not decide whether an operation succeeds. Each operation later reads the kernel's
 * state, makes any change that the batch skipped or the kernel refused, and reports the errors.
 */
import type { IpAddress, Result } from "../../base/mod.ts";
import type { ResourceId } from "../../model/mod.ts";
import type { SystemError } from "../../host/system/libc.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import { resetTcpConnections } from "../../host/net/connections.ts";
import {
  encodeAddressMessage,
  RTM_DELADDR,
  RTM_NEWADDR,
} from "../../host/net/interface_messages.ts";
import {
  type InterfaceAddress,
  type NetworkInterface,
  type NetworkInterfaces,
  readNetworkInterfaces,
  secondaryAddressesOf,
} from "../../host/net/interfaces.ts";
import { NLM_F_CREATE, NLM_F_EXCL, sendNetlinkChangesWithoutAck } from "../../host/net/netlink.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import type { VipInterfaceReadinessTracker } from "./host_addresses.ts";
import { buildVipInterfaceAddress, findVipInterface, type VipParams } from "./params.ts";
import type { MissingVipRestorer } from "./repairs.ts";
import { removeVipRoutes } from "./vip_routes.ts";

/** The batch size. The kernel needs about 5 ms for this many addresses. */
const ADDRESSES_PER_CALL = 100;

type Change = "add" | "remove";

interface Pending {
  readonly resource: ResourceId;
  readonly vip: VipParams;
  readonly signal: AbortSignal;
  readonly isUrgent?: boolean;
}

export class VipAddressChangeBatch {
  readonly #pending: Record<Change, Pending[]> = { add: [], remove: [] };
  readonly #tasks: Record<Change, () => void> = {
    add: () => this.#send("add"),
    remove: () => this.#send("remove"),
  };
  /**
   * A cached list of the network interfaces, read before the pending addresses are added. Rereading
   * it after each netlink call would double the time that a batch takes. Removals do not use the
   * cache, because removing one address can affect others.
   */
  #beforeAdding: Result<NetworkInterfaces, SystemError> | null = null;

  constructor(
    private readonly repairs: Pick<MissingVipRestorer, "forget" | "supervisor">,
    private readonly host: VipInterfaceReadinessTracker,
  ) {}

  add(resource: ResourceId, vips: readonly VipParams[], signal: AbortSignal): void {
    const needsProbe = vips.some(({ conflict }) => conflict === "refuse");
    // An address without a prefix length may inherit it from an earlier address of the same
    // resource. Such addresses must be added one after another, so they are not batched.
    const needsOrder = vips.length > 1 && vips.some(({ prefix }) => prefix === null);
    if (needsProbe || needsOrder) return;
    this.#beforeAdding = null;
    for (const vip of vips) this.#pending.add.push({ resource, vip, signal });
    workQueue.add("add", this.#tasks.add);
  }

  /**
   * Queues the removal of a resource's addresses.
   * @param isUrgent true if another node may be about to take over, or if the connections are
   * draining. An urgent removal does not first reset connections or remove routes.
   */
  remove(
    resource: ResourceId,
    vips: readonly VipParams[],
    signal: AbortSignal,
    isUrgent = false,
  ): void {
    for (const vip of vips) this.#pending.remove.push({ resource, vip, signal, isUrgent });
    workQueue.add("remove", this.#tasks.remove);
  }

  #send(change: Change): void {
    const taken = this.#pending[change].splice(0, ADDRESSES_PER_CALL);
    if (this.#pending[change].length > 0) workQueue.add(change, this.#tasks[change]);
    const interfaces = change === "add" ? this.#readBeforeAdding() : readNetworkInterfaces();
    if (!interfaces.ok) return;
    const next = taken.filter(({ vip }) => {
      const place = change === "remove" ? findVipInterface(vip, interfaces.value) : undefined;
      return place === undefined || !this.host.isOnlyHostAddress(vip, place, interfaces.value);
    });
    const messages = next.flatMap(({ resource, vip, signal }) => {
      const place = signal.aborted ? undefined : findVipInterface(vip, interfaces.value);
      if (place === undefined) return [];
      if (change === "remove") this.repairs.forget(resource, vip);
      const addresses = change === "add" ? addable(vip, place, this.host) : removable(vip, place);
      if (change === "add" && addresses.length > 0) this.host.noteAdded(vip.address);
      return addresses.map((address) => encodeAddressMessage(place.index, address));
    });
    if (change === "add") {
      sendNetlinkChangesWithoutAck(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, messages);
    } else {
      const planned = next.filter(({ signal, isUrgent }) => !signal.aborted && !isUrgent);
      // The order matters. Reset the TCP connections first, because the reset packets may need the
      // virtual IP's routes. Remove the routes next and the addresses last, so that a daemon crash
      // cannot leave routes without their address.
      this.#resetConnections(planned, interfaces.value);
      for (const { vip } of planned) {
        if (vip.routes.length > 0) {
          removeVipRoutes(vip.routes, findVipInterface(vip, interfaces.value));
        }
      }
      sendNetlinkChangesWithoutAck(RTM_DELADDR, 0, messages);
    }
  }

  #resetConnections(batch: readonly Pending[], interfaces: NetworkInterfaces): void {
    const held = batch.filter(({ vip }) => {
      const place = vip.resetsConnections ? findVipInterface(vip, interfaces) : undefined;
      return place !== undefined && matchingInterfaceAddresses(place, vip.address).length > 0;
    });
    const problem = held.length === 0
      ? null
      : resetTcpConnections(held.map(({ vip }) => vip.address));
    if (problem === null) return;
    const topic = "Connections not reset";
    for (const resource of new Set(held.map(({ resource }) => resource))) {
      const text = `${topic}: idle clients of ${resource} may not notice its stop: ${problem}`;
      this.repairs.supervisor?.log(text, { topic, resource });
    }
  }

  /**
   * Returns the host's network interfaces, from the cache if possible. A failed read is retried on
   * the next call.
   */
  #readBeforeAdding(): Result<NetworkInterfaces, SystemError> {
    if (!this.#beforeAdding?.ok) this.#beforeAdding = readNetworkInterfaces();
    return this.#beforeAdding;
  }
}

const addable = (
  vip: VipParams,
  place: NetworkInterface,
  host: VipInterfaceReadinessTracker,
): readonly InterfaceAddress<IpAddress>[] =>
  place.up && matchingInterfaceAddresses(place, vip.address).length === 0 &&
    host.obstacle(vip, place) === null
    ? [buildVipInterfaceAddress(vip, place)]
    : [];

/**
 * Returns the kernel's address entries for the virtual IP that a batch may safely remove. Entries
 * with secondary addresses are excluded, because the kernel may remove those addresses too. Only
 * the resource's regular stop operation restores them.
 */
const removable = (
  vip: VipParams,
  place: NetworkInterface,
): readonly InterfaceAddress<IpAddress>[] =>
  matchingInterfaceAddresses(place, vip.address).filter((address) =>
    secondaryAddressesOf(place, address).length === 0
  );
