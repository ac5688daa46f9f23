/** Merges the hosts' definitions of one virtual IP into the parameters of `hb:vip`. */
import { type TomlValue, VIP_PARAMS } from "../../config/mod.ts";
import { gap } from "./host.ts";
import type { Instance } from "./instance.ts";
import type { Judge } from "./judge.ts";
import { numberOf } from "./tracked.ts";
import type { VirtualAddress } from "./virtual_address.ts";

export interface HostAddress {
  readonly instance: Instance;
  readonly address: VirtualAddress;
}

/** Null if the subnet selects the interface, which hb supports only for IPv4. */
export const interfaceOf = ({ address, instance }: HostAddress): string | null =>
  address.interface ?? instance.said.get("interface")?.args[0] ??
    (address.address.includes(":") ? gap("its interface") : null);

export function addressParams(
  definitions: readonly HostAddress[],
  judge: Judge,
): Readonly<Record<string, TomlValue>> {
  const common = <Value>(what: string, read: (each: HostAddress) => Value): Value | null => {
    const values = definitions.map(read);
    for (const [index, { address }] of definitions.entries()) {
      if (values[index] === values[0]) continue;
      judge.left(address.entry, `the ${what} differs between definitions; hb uses the first`);
    }
    return values[0] ?? null;
  };
  const names = [...new Set(definitions.map(interfaceOf))];
  const perNode = definitions.flatMap((each) =>
    interfaceOf(each) === null ? [] : [`${each.instance.host.name}=${interfaceOf(each)}`]
  );
  const label = common("label", ({ address }) => address.label);
  const fits = label === null ||
    names.every((name) => VIP_PARAMS.label.explain(label, { interface: name ?? "" }) === null);
  for (const { address } of fits ? [] : definitions) {
    judge.left(
      address.entry,
      `the label ${label} is too long when combined with the interface name`,
    );
  }
  const params = {
    address: common("prefix length", ({ address }) => address.address),
    ...names.length > 1 ? { interfaces: [...new Set(perNode)] } : { interface: names[0] ?? null },
    label: fits ? label : null,
    preferred_lft: common("preferred_lft", ({ address }) => address.preferredLifetime),
    garp_refresh: common("garp_master_refresh", ({ instance }) => garpRefresh(instance, judge)),
  };
  return Object.fromEntries(
    Object.entries(params).flatMap(([key, value]) => value === null ? [] : [[key, value]]),
  );
}

function garpRefresh({ said }: Instance, judge: Judge): string | null {
  const entry = said.get("garp_master_refresh");
  const seconds = numberOf(said, "garp_master_refresh", [0, 86_400], judge);
  if (entry === undefined || seconds === null) return null;
  judge.cite([entry]);
  return seconds === 0 ? "off" : `${seconds}s`;
}
