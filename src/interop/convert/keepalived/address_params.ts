/** Merges the hosts' definitions of one virtual IP into the parameters of `hb:vip`. */
import { parseVipRoutes, type TomlValue, VIP_PARAMS } from "../../../config/mod.ts";
import { formatMissingValuePlaceholder } from "./host.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { readKeepalivedNumberInRange } from "./tracked.ts";
import type { KeepalivedVirtualIp } from "./virtual_address.ts";

export interface VirtualAddressDefinition {
  readonly instance: VrrpInstance;
  readonly address: KeepalivedVirtualIp;
}

/**
 * Returns the network interface that keepalived.conf specifies for a virtual IP. If it specifies
 * none, an IPv4 address gets null, because hb can select the interface by subnet. An IPv6 address
 * gets a placeholder that the user must fill in.
 */
export const interfaceOfVirtualAddress = (
  { address, instance }: VirtualAddressDefinition,
): string | null =>
  address.interface ?? instance.directives.get("interface")?.args[0] ??
    (address.address.includes(":") ? formatMissingValuePlaceholder("its interface") : null);

export function mergedVipParams(
  definitions: readonly VirtualAddressDefinition[],
  reporter: KeepalivedConversionReporter,
): Readonly<Record<string, TomlValue>> {
  const common = <Value>(
    what: string,
    read: (each: VirtualAddressDefinition) => Value,
  ): Value | null => {
    const values = definitions.map(read);
    for (const [index, { address }] of definitions.entries()) {
      if (values[index] === values[0]) continue;
      reporter.left(address.entry, `the ${what} differs between definitions; hb uses the first`);
    }
    return values[0] ?? null;
  };
  const names = [...new Set(definitions.map(interfaceOfVirtualAddress))];
  const perNode = definitions.flatMap((each) =>
    interfaceOfVirtualAddress(each) === null
      ? []
      : [`${each.instance.host.name}=${interfaceOfVirtualAddress(each)}`]
  );
  const label = common("label", ({ address }) => address.label);
  const fits = label === null ||
    names.every((name) => VIP_PARAMS.label.explain(label, { interface: name ?? "" }) === null);
  for (const { address } of fits ? [] : definitions) {
    reporter.left(
      address.entry,
      `the label ${label} is too long when combined with the interface name`,
    );
  }
  const garp = (keyword: string) =>
    common(keyword, ({ instance }) => garpTime(instance, keyword, reporter));
  // Attach a VRRP instance's routes to its last virtual IP, so that they are added after all its
  // addresses.
  const isLast = definitions[0]?.address === definitions[0]?.instance.addresses.at(-1);
  const params = {
    address: common("prefix length", ({ address }) => address.address),
    ...names.length > 1 ? { interfaces: [...new Set(perNode)] } : { interface: names[0] ?? null },
    label: fits ? label : null,
    preferred_lft: common("preferred_lft", ({ address }) => address.preferredLifetime),
    garp_refresh: garp("garp_master_refresh"),
    garp_delay: garp("garp_master_delay"),
    routes: isLast
      ? common("list of routes", ({ instance }) => routesOf(instance, reporter))
      : null,
  };
  return Object.fromEntries(
    Object.entries(params).flatMap(([key, value]) => value === null ? [] : [[key, value]]),
  );
}

function routesOf({ routes }: VrrpInstance, reporter: KeepalivedConversionReporter): string | null {
  const texts = routes.flatMap((entry) => {
    const text = [entry.keyword, ...entry.args].map((word) => word === "gw" ? "via" : word).join(
      " ",
    );
    const parsed = parseVipRoutes(text);
    if (parsed.ok) reporter.cite([entry]);
    else reporter.left(entry, `cannot convert this route: ${parsed.problem}`);
    return parsed.ok ? text : [];
  });
  return texts.join(", ") || null;
}

function garpTime(
  { directives }: VrrpInstance,
  keyword: string,
  reporter: KeepalivedConversionReporter,
): string | null {
  const entry = directives.get(keyword);
  const seconds = readKeepalivedNumberInRange(directives, keyword, [0, 86_400], reporter);
  if (entry === undefined || seconds === null) return null;
  reporter.cite([entry]);
  return seconds === 0 ? "off" : `${seconds}s`;
}
