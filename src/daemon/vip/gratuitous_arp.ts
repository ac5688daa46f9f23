/**
 * Sends and repeats gratuitous ARP and unsolicited neighbour advertisements.
 *
 * One packet is not enough: a kernel that has just learned an address ignores updates for about a
 * second (locktime in arp(7)), and a switch may lose a frame while it learns the port. Afterwards
 * the address is announced every `garp_refresh`, which corrects neighbours that learned another MAC
 * from a restored or partitioned host.
 */
import type { VipConflictStatusChange } from "../../engine/executor/mod.ts";
import type { Instant, Millis } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import type { SystemError } from "../../host/system/libc.ts";
import { formatMac } from "./packet_socket.ts";
import type { VipOnInterface } from "./address.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/**
 * The times at which gratuitous ARP packets are sent, counted from the first packet. They extend
 * beyond 1 s, the time for which a Linux neighbour ignores ARP updates (locktime).
 */
export const REPEATS: readonly Millis[] = [0, 100, 300, 600, 1100, 2000];

const repeatsWith = (delay: Millis): readonly Millis[] =>
  delay === Infinity
    ? REPEATS
    : [...REPEATS, ...REPEATS.map((after) => delay + after)].sort((one, other) => one - other);

/**
 * The delay after which a scheduled gratuitous ARP counts as late. A late timer suggests that this
 * process stalled, and that another node may have the address by now. So hb sends a late packet
 * only after checking that this node may still announce the address.
 */
const MAX_REPEAT_LATENESS: Millis = 250;

/** Settings for repeating the gratuitous ARP of a virtual IP after its start. */
export interface GratuitousArpRepeatSettings {
  /** The time between periodic announcements. Infinity disables them. */
  readonly interval: Millis;
  /**
   * The delay from the virtual IP's start until a second burst of gratuitous ARP. With Infinity, no
   * second burst is sent.
   */
  readonly delay: Millis;
  /**
   * Returns true if this node may still send gratuitous ARP for the address. Called immediately
   * before sending.
   */
  isAllowed(): boolean;
  /** Called after each periodic announcement. */
  onRefresh?(): void;
}

interface Known {
  readonly refresh: GratuitousArpRepeatSettings;
  readonly address: VipOnInterface;
  readonly mac: string;
  /** True if the virtual IP's interface was up and had a carrier when this entry was recorded. */
  readonly isConnected: boolean;
}

export class GratuitousArpSender {
  /** The timer of each address's next announcement, keyed by interface and address. */
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();
  /**
   * The virtual IPs that are active on this host. Each entry includes the MAC address that hb last
   * announced for it.
   */
  readonly #held = new Map<string, Known>();
  /**
   * For each virtual IP with an address conflict, the MAC of the other host that replies for it.
   */
  readonly #rivals = new Map<string, string>();
  /**
   * The address conflicts that have begun or ended since the virtual IP's last monitor. The next
   * monitor reports them.
   */
  readonly #notes = new Map<string, VipConflictStatusChange>();

  /**
   * Sends a gratuitous ARP for the address now, and schedules the repeats. Returns the error from
   * sending the first packet, or null.
   *
   * @param isPresent see `VipOnInterface.advertise`.
   */
  announce(
    address: VipOnInterface,
    refresh: GratuitousArpRepeatSettings,
    isPresent = false,
  ): SystemError | null {
    this.#cancelTimer(address);
    this.#held.set(keyOf(address), knownOf(address, refresh));
    const result = address.advertise(isPresent);
    if (result === "sent") this.#repeat(address, refresh, 1, bootNow());
    return typeof result === "string" ? null : result;
  }

  /**
   * Registers a virtual IP that a monitor found already active on this host. hb then sends
   * gratuitous ARP for it periodically, and when its interface gets a new MAC or regains its
   * carrier.
   */
  found(address: VipOnInterface, refresh: GratuitousArpRepeatSettings): void {
    const key = keyOf(address);
    if (!this.#held.has(key)) this.#held.set(key, knownOf(address, refresh));
    if (!this.#timers.has(key)) this.#refresh(address, refresh);
  }

  /**
   * Sends gratuitous ARP again for each address whose interface has a new MAC or has regained its
   * carrier. The MAC changes, for example, when a bond loses its first port. A regained carrier may
   * mean a different switch port. In both cases, neighbours and switches have stale entries.
   */
  review(interfaces: NetworkInterfaces): void {
    for (const [key, before] of this.#held) {
      const place = interfaces.get(before.address.place.name);
      if (!place?.mac) continue;
      const { mac, up, carrier } = before.address.place;
      if (mac === place.mac && up === place.up && carrier === place.carrier) continue;
      const now = knownOf({ ...before.address, place }, before.refresh);
      const isNew = now.mac !== before.mac || (now.isConnected && !before.isConnected);
      this.#held.set(key, now);
      if (isNew) this.#repeat(now.address, now.refresh, 0, bootNow());
    }
  }

  /**
   * Records the result of checking whether another host also uses one of this host's addresses.
   * `mac` is the other host's MAC, or null if no other host replied. The end of a conflict sends
   * gratuitous ARP, because neighbours may have cached the other host's MAC.
   */
  noteAnswer(address: VipOnInterface, mac: string | null): void {
    const key = keyOf(address);
    const known = this.#held.get(key);
    if (known === undefined || (this.#rivals.get(key) ?? null) === mac) return;
    if (mac === null) this.#rivals.delete(key);
    else this.#rivals.set(key, mac);
    this.#notes.set(key, { kind: "addressAnswered", address: address.name, mac });
    if (mac === null && known.refresh.isAllowed()) {
      this.#repeat(known.address, known.refresh, 0, bootNow());
    }
  }

  /** The MAC of the other host that answers for the address, or null. */
  rivalOf(address: VipOnInterface): string | null {
    return this.#rivals.get(keyOf(address)) ?? null;
  }

  /** Clears a known address conflict, so that it is reported again if it persists. */
  forgetRival(address: VipOnInterface): void {
    this.#rivals.delete(keyOf(address));
  }

  takeNotes(address: VipOnInterface): readonly VipConflictStatusChange[] {
    const note = this.#notes.get(keyOf(address));
    this.#notes.delete(keyOf(address));
    return note === undefined ? [] : [note];
  }

  /** Stops sending gratuitous ARP for the address, and forgets its conflicts. */
  stop(address: VipOnInterface): void {
    this.#cancelTimer(address);
    this.#held.delete(keyOf(address));
    this.#rivals.delete(keyOf(address));
    this.#notes.delete(keyOf(address));
  }

  #cancelTimer(address: VipOnInterface): void {
    const key = keyOf(address);
    clearTimeout(this.#timers.get(key));
    this.#timers.delete(key);
  }

  /** Schedules gratuitous ARP number `round` of the initial burst, which began at `start`. */
  #repeat(
    address: VipOnInterface,
    refresh: GratuitousArpRepeatSettings,
    round: number,
    start: Instant,
  ): void {
    const after = repeatsWith(refresh.delay)[round];
    if (after === undefined) return this.#refresh(address, refresh);
    const due = start + after;
    this.#schedule(address, Math.max(0, due - bootNow()), () => {
      const needsApproval = bootNow() > due + MAX_REPEAT_LATENESS || after >= refresh.delay;
      if (needsApproval && !refresh.isAllowed()) return this.#refresh(address, refresh);
      if (address.advertise() === "nothing") return this.#cancelTimer(address);
      this.#repeat(address, refresh, round + 1, start);
    });
  }

  #refresh(address: VipOnInterface, refresh: GratuitousArpRepeatSettings): void {
    if (refresh.interval === Infinity) return this.#cancelTimer(address);
    // Shorten the interval by a random 0-10%, so that virtual IPs that started together do not all
    // send gratuitous ARP at the same time.
    const timer = this.#schedule(address, refresh.interval * (1 - Math.random() / 10), () => {
      this.#refresh(address, refresh);
      if (!refresh.isAllowed()) return;
      if (address.advertise() === "nothing") this.#cancelTimer(address);
      else refresh.onRefresh?.();
    });
    // Do not let the timer keep the process alive. CLI commands also start virtual IPs to test
    // them, and those commands must be able to exit.
    Deno.unrefTimer(timer);
  }

  /**
   * Schedules the next gratuitous ARP for the address. Any earlier scheduled one is cancelled, even
   * if its timer has fired and it is waiting in the work queue.
   */
  #schedule(
    address: VipOnInterface,
    delay: Millis,
    task: () => void,
  ): ReturnType<typeof setTimeout> {
    const key = keyOf(address);
    const run = (): void => {
      if (this.#timers.get(key) === timer) task();
    };
    const timer = setTimeout(() => workQueue.add("background", run), delay);
    clearTimeout(this.#timers.get(key));
    this.#timers.set(key, timer);
    return timer;
  }
}

const keyOf = ({ name, place }: VipOnInterface): string => `${place.name} ${name}`;

const knownOf = (address: VipOnInterface, refresh: GratuitousArpRepeatSettings): Known => ({
  refresh,
  address,
  mac: macOf(address.place),
  isConnected: address.place.up && address.place.carrier,
});

/** Returns an empty string if the interface has no MAC. */
const macOf = ({ mac }: NetworkInterface): string => mac === null ? "" : formatMac(mac);
