/**
 * A cache of the kernel's network interfaces and addresses, updated from netlink notifications.
 *
 * Fetching the full list for each operation would take quadratic time with many virtual IPs.
 *
 * The cache is never out of date. The kernel queues a notification before it acknowledges a change,
 * and every read of the cache first applies the queued notifications. `refreshIpv6` handles the one
 * exception.
 */
import { ok, type Result } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { bootNow } from "../system/clock.ts";
import type { FfiByteBuffer, SystemError } from "../system/libc.ts";
import { InterfaceIpAddressTable } from "./address_table.ts";
import {
  decodeAddressMessage,
  decodeInterfaceMessage,
  encodeAddressMessage,
  type NetworkInterface,
  type NetworkInterfaces,
  RTM_DELADDR,
  RTM_GETADDR,
  RTM_GETLINK,
  RTM_NEWADDR,
  RTM_NEWLINK,
  SIZE_OF_IFADDRMSG,
  SIZE_OF_IFINFOMSG,
} from "./interface_messages.ts";
import {
  dumpNetlinkObjects,
  type NetlinkMessage,
  readNetlinkNotifications,
  requestNetlinkObject,
  subscribeToNetlinkGroups,
} from "./netlink.ts";

const RTMGRP_LINK = 1;
const RTMGRP_IPV4_IFADDR = 0x10;
const RTMGRP_IPV6_IFADDR = 0x100;

/**
 * After this time, the cache is rebuilt from a full netlink dump, in case the kernel did not report
 * a change.
 */
const MAX_AGE: Millis = 9000;

export class InterfaceCache {
  /**
   * Called after the cache has applied kernel notifications. A listener must not read the cache
   * synchronously.
   */
  readonly listeners = new Set<() => void>();
  #socket: number | null = null;
  #expiresAt = 0;
  #links: readonly NetworkInterface[] | null = null;
  /** The addresses of each interface, by its index. */
  readonly #addresses = new Map<number, InterfaceIpAddressTable>();
  #snapshot: NetworkInterfaces | null = null;

  /**
   * The netlink socket, which becomes readable after a change. It is null if subscribing to changes
   * has failed. Every read of the cache then requests a full dump from the kernel.
   */
  get socket(): number | null {
    return this.#socket ??= subscribeToNetlinkGroups(
      RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
    );
  }

  read(): Result<NetworkInterfaces, SystemError> {
    this.update();
    if (bootNow() >= this.#expiresAt) {
      const addresses = dumpNetlinkObjects(RTM_GETADDR, new Uint8Array(SIZE_OF_IFADDRMSG));
      if (!addresses.ok) return addresses;
      this.#addresses.clear();
      this.#links = this.#snapshot = null;
      for (const message of addresses.value) this.#apply(message);
      // A netlink dump can miss entries if addresses change while it runs. If a change notification
      // has arrived, leave the cache expired, so that the next read repeats the dump.
      if (!this.update()) this.#expiresAt = bootNow() + MAX_AGE;
    }
    if (this.#links === null) {
      const links = dumpNetlinkObjects(RTM_GETLINK, new Uint8Array(SIZE_OF_IFINFOMSG));
      if (!links.ok) return links;
      this.#links = links.value.filter(({ type }) => type === RTM_NEWLINK).map(
        decodeInterfaceMessage,
      );
    }
    this.#snapshot ??= new Map(this.#links.map((link) => [link.name, this.#withAddresses(link)]));
    return ok(this.#snapshot);
  }

  /** Applies the queued notifications. Returns false if nothing has changed. */
  update(): boolean {
    const { socket } = this;
    if (socket === null) return true;
    const messages = readNetlinkNotifications(socket);
    if (messages?.length === 0) return false;
    if (messages === null) this.#expiresAt = 0;
    for (const message of messages ?? []) this.#apply(message);
    for (const listener of this.listeners) listener();
    return true;
  }

  /**
   * Queries the kernel for one IPv6 address and updates the cache. This is needed for a new address
   * with the `nodad` flag. The kernel sends its notification late, and only once the interface has
   * a carrier.
   */
  refreshIpv6(index: number, address: FfiByteBuffer): void {
    this.update();
    const wanted = { address, prefix: 0, scope: 0, broadcast: null, label: null, refused: false };
    const found = requestNetlinkObject(RTM_GETADDR, encodeAddressMessage(index, wanted));
    if (found.ok) found.value.forEach((message) => this.#apply(message));
    else if (found.problem.name !== "EADDRNOTAVAIL") this.#expiresAt = 0;
  }

  #apply(message: NetlinkMessage): void {
    this.#snapshot = null;
    if (message.type !== RTM_NEWADDR && message.type !== RTM_DELADDR) {
      this.#links = null;
      return;
    }
    const entry = decodeAddressMessage(message);
    if (entry === null) return;
    const { index, key, address } = entry;
    const known = this.#addresses.get(index) ?? new InterfaceIpAddressTable();
    this.#addresses.set(index, known);
    known.set(key, message.type === RTM_NEWADDR ? address : null);
  }

  #withAddresses(link: NetworkInterface): NetworkInterface {
    const known = this.#addresses.get(link.index);
    return {
      ...link,
      addresses: known?.ipv4.slice() ?? [],
      ipv6Addresses: known?.ipv6.slice() ?? [],
    };
  }
}
