/**
 * Announces an address several times.
 *
 * Once is not enough. A kernel that has just learned an address ignores further announcements for
 * about a second (locktime in arp(7)), and a switch may lose a frame while it learns the port. After that it
 * is announced every `garp_refresh`: whoever has learnt another holder, from a host that was restored or cut off,
 * finds this one again though nothing happens here.
 */
import type { AgentNote } from "../../engine/executor/mod.ts";
import type { Instant, Millis } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import type { Interface, Interfaces } from "../../host/net/interfaces.ts";
import type { Refusal } from "../../host/system/libc.ts";
import { formatMac } from "./packet_socket.ts";
import type { VipAddress } from "./address.ts";

/** Delays of the gratuitous ARP packets. The last exceeds the kernel's ARP locktime of 1 s. */
const REPEATS: readonly Millis[] = [0, 100, 300, 600, 1100, 2000];

const repeatsWith = (delay: Millis): readonly Millis[] =>
  delay === Infinity
    ? REPEATS
    : [...REPEATS, ...REPEATS.map((after) => delay + after)].sort((one, other) => one - other);

/**
 * A later repeat needs the engine's approval, because this process may have stalled and another node
 * may have the address by now.
 */
const LATEST: Millis = 250;

/** The periodic announcements of an address. */
export interface Refresh {
  /** Infinity disables them. */
  readonly interval: Millis;
  /** After this time, the first announcements are repeated once. Infinity disables that. */
  readonly delay: Millis;
  /** Queried immediately before each announcement. */
  isAllowed(): boolean;
}

interface Known {
  readonly refresh: Refresh;
  readonly address: VipAddress;
  readonly mac: string;
  /** Whether its interface was up and had a carrier. */
  readonly isConnected: boolean;
}

export class GratuitousArpSender {
  /** The timer of the next repeat. The key is interface and address. */
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();
  /** The addresses that are held here, with the MAC that the neighbours know. */
  readonly #held = new Map<string, Known>();
  /** Other hosts that answer for an address that is held here. */
  readonly #rivals = new Map<string, string>();
  /** What of them is still to be told. */
  readonly #notes = new Map<string, AgentNote>();

  /**
   * Announces the address now, and again later. Null: the first announcement was sent.
   *
   * @param isThere see `VipAddress.tellEveryone`.
   */
  announce(address: VipAddress, refresh: Refresh, isThere = false): Refusal | null {
    this.#silence(address);
    this.#held.set(keyOf(address), knownOf(address, refresh));
    const said = address.tellEveryone(isThere);
    if (said === "sent") this.#repeat(address, refresh, 1, bootNow());
    return typeof said === "string" ? null : said;
  }

  /** The address was found here. `review` takes care of it from now on. */
  found(address: VipAddress, refresh: Refresh): void {
    const key = keyOf(address);
    if (!this.#held.has(key)) this.#held.set(key, knownOf(address, refresh));
    if (!this.#timers.has(key)) this.#refresh(address, refresh);
  }

  /**
   * Announces addresses again whose interface has a new MAC, such as a bond that has lost its first
   * card, or is connected again, perhaps to another port of the switch. Neighbours and switches would go on
   * with what they remember.
   */
  review(interfaces: Interfaces): void {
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

  /** Others were asked for an address that is held here. @param mac null: none has answered. */
  noteAnswer(address: VipAddress, mac: string | null): void {
    const key = keyOf(address);
    if (!this.#held.has(key) || (this.#rivals.get(key) ?? null) === mac) return;
    if (mac === null) this.#rivals.delete(key);
    else this.#rivals.set(key, mac);
    this.#notes.set(key, { kind: "addressAnswered", address: address.name, mac });
  }

  hasRival(address: VipAddress): boolean {
    return this.#rivals.has(keyOf(address));
  }

  /** If there is one still it is to be told of anew. */
  forgetRival(address: VipAddress): void {
    this.#rivals.delete(keyOf(address));
  }

  takeNotes(address: VipAddress): readonly AgentNote[] {
    const note = this.#notes.get(keyOf(address));
    this.#notes.delete(keyOf(address));
    return note === undefined ? [] : [note];
  }

  /** Stops the repeats. */
  stop(address: VipAddress): void {
    this.#silence(address);
    this.#held.delete(keyOf(address));
    this.#rivals.delete(keyOf(address));
    this.#notes.delete(keyOf(address));
  }

  #silence(address: VipAddress): void {
    const key = keyOf(address);
    clearTimeout(this.#timers.get(key));
    this.#timers.delete(key);
  }

  /** @param start of the rounds. */
  #repeat(address: VipAddress, refresh: Refresh, round: number, start: Instant): void {
    const after = repeatsWith(refresh.delay)[round];
    if (after === undefined) return this.#refresh(address, refresh);
    const due = start + after;
    this.#schedule(address, Math.max(0, due - bootNow()), () => {
      const needsApproval = bootNow() > due + LATEST || after >= refresh.delay;
      if (needsApproval && !refresh.isAllowed()) return this.#refresh(address, refresh);
      if (address.tellEveryone() === "nothing") return this.#silence(address);
      this.#repeat(address, refresh, round + 1, start);
    });
  }

  #refresh(address: VipAddress, refresh: Refresh): void {
    if (refresh.interval === Infinity) return this.#silence(address);
    // The jitter spreads the announcements of addresses that started together.
    const timer = this.#schedule(address, refresh.interval * (1 - Math.random() / 10), () => {
      this.#refresh(address, refresh);
      if (refresh.isAllowed() && address.tellEveryone() === "nothing") this.#silence(address);
    });
    // A command that has tested an address must not wait for this timer.
    Deno.unrefTimer(timer);
  }

  /** Replaces the address's next announcement, even if that is already in the work queue. */
  #schedule(address: VipAddress, delay: Millis, task: () => void): ReturnType<typeof setTimeout> {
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

const keyOf = ({ name, place }: VipAddress): string => `${place.name} ${name}`;

const knownOf = (address: VipAddress, refresh: Refresh): Known => ({
  refresh,
  address,
  mac: macOf(address.place),
  isConnected: address.place.up && address.place.carrier,
});

/** Empty where it has none. */
const macOf = ({ mac }: Interface): string => mac === null ? "" : formatMac(mac);
