/** The addresses of one interface, in the kernel's order. A change replaces an array without sorting it. */
import type { Bytes } from "../host/libc.ts";
import type { Address } from "./interface_messages.ts";
import type { IpAddress } from "./ip.ts";

export class AddressTable {
  ipv4: readonly Address[] = [];
  ipv6: readonly Address<Bytes>[] = [];
  readonly #byKey = new Map<string, Address<IpAddress>>();

  /** @param address null removes the entry. */
  set(key: string, address: Address<IpAddress> | null): void {
    const old = this.#byKey.get(key) ?? null;
    if (address === null) this.#byKey.delete(key);
    else this.#byKey.set(key, address);
    if (typeof (address ?? old)?.address === "number") {
      this.ipv4 = replaced(this.ipv4, old, address) as readonly Address[];
    } else this.ipv6 = replaced(this.ipv6, old, address) as readonly Address<Bytes>[];
  }
}

type Entry = Address<IpAddress>;

function replaced(all: readonly Entry[], old: Entry | null, next: Entry | null): readonly Entry[] {
  if (old && next && rank(old) === rank(next)) return all.with(all.indexOf(old), next);
  const others = all.slice();
  if (old !== null) others.splice(all.indexOf(old), 1);
  if (next !== null) {
    others.splice(others.findLastIndex((each) => rank(each) <= rank(next)) + 1, 0, next);
  }
  return others;
}

/** The kernel lists primary IPv4 addresses first, beginning with the narrowest scope. */
const rank = ({ address, isSecondary, scope }: Entry): number =>
  typeof address !== "number" || isSecondary ? 1 : -scope;
