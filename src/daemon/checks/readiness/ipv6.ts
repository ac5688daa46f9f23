/** Verifies that an IPv6 virtual IP has an interface, and that it accepts IPv6 addresses. */
import type { InterfaceFacts } from "../../../config/mod.ts";
import { isVirtualIp, type NodeName, type ResourceConfig } from "../../../model/mod.ts";
import { statOrNull } from "../../../host/file/stat.ts";
import { readTextSync } from "../../../host/file/text_file.ts";
import { placesOfVirtualIp } from "../observe/vip_places.ts";

/** Returns why an interface has no IPv6, or null if it has IPv6 or that is unknown. */
export type Ipv6Probe = (name: string) => string | null;

export const probeIpv6: Ipv6Probe = (name) => {
  const setting = readTextSync(`/proc/sys/net/ipv6/conf/${name}/disable_ipv6`);
  if (setting.ok) {
    // sysctl writes a dot in an interface's name as a slash.
    const key = `net.ipv6.conf.${name.replaceAll(".", "/")}.disable_ipv6`;
    return Number(setting.value) === 0 ? null : `set the sysctl ${key} to 0`;
  }
  const isAbsent = statOrNull(`/proc/sys/net/ipv4/conf/${name}`) !== null &&
    statOrNull(`/proc/sys/net/ipv6/conf/${name}`) === null;
  return isAbsent ? "check the kernel option ipv6.disable and the interface's MTU" : null;
};

export function explainMissingIpv6(
  resource: ResourceConfig,
  node: NodeName,
  interfaces: readonly InterfaceFacts[],
  probe: Ipv6Probe,
): string | null {
  for (const { address, name } of placesOfVirtualIp(resource, node, interfaces)) {
    if (!address.includes(":")) continue;
    // An interface without IPv6 has no subnet by which a virtual IP could select it.
    const suspects = interfaces.filter((one) =>
      (name === null ? one.up && one.name !== "lo" : one.name === name) &&
      !one.addresses.some((held) => held.includes(":"))
    );
    for (const suspect of suspects) {
      const remedy = probe(suspect.name);
      if (remedy === null) continue;
      const lead = name === null ? `no interface is in the subnet of ${address}, and ` : "";
      return `${lead}IPv6 is disabled on ${suspect.name}; ${remedy}`;
    }
    if (name === null && isVirtualIp(resource.agent)) {
      return `no interface on this host is in the subnet of ${address}; add interface = "…" to params`;
    }
  }
  return null;
}
