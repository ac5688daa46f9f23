/** The addresses of one interface, in the kernel's order. A change modifies the arrays in place. */
import type { FfiByteBuffer } from "../system/libc.ts";
import type { InterfaceAddress } from "./interface_messages.ts";
import type { IpAddress } from "../../base/mod.ts";

export class InterfaceIpAddressTable {
  readonly ipv4: InterfaceAddress[] = [];
  readonly ipv6: InterfaceAddress<FfiByteBuffer>[] = [];
  readonly #byKey = new Map<string, InterfaceAddress<IpAddress>>();

  /**
   * Stores `address` under `key`, replacing any previous address. If `address` is null, the entry
   * is removed.
   */
  set(key: string, address: InterfaceAddress<IpAddress> | null): void {
    const old = this.#byKey.get(key) ?? null;
    if (address === null) this.#byKey.delete(key);
    else this.#byKey.set(key, address);
    replace(typeof (address ?? old)?.address === "number" ? this.ipv4 : this.ipv6, old, address);
  }
}

type Entry = InterfaceAddress<IpAddress>;

function replace(all: Entry[], old: Entry | null, next: Entry | null): void {
  if (old && next && rank(old) === rank(next)) return void all.splice(all.indexOf(old), 1, next);
  if (old !== null) all.splice(all.indexOf(old), 1);
  if (next !== null) all.splice(all.findLastIndex((each) => rank(each) <= rank(next)) + 1, 0, next);
}

/**
 * The sort key that reproduces the kernel's order: primary IPv4 addresses first, beginning with the
 * narrowest scope.
 */
const rank = ({ address, isSecondary, scope }: Entry): number =>
  typeof address !== "number" || isSecondary ? 1 : -scope;
