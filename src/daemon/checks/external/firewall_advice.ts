/** Explains why other hosts may be unable to reach a port of this host. */
import {
  buildFirewallCmdArgv,
  firewallCmdPortArguments,
  type FirewalldRules,
  firewallRuleSetsBlockingPort,
  firewallZonesForClientTraffic,
  type InterfaceFacts,
} from "../../../config/mod.ts";
import type { Result } from "../../../base/mod.ts";
import type { HealthCheckEndpoint, NodeName } from "../../../model/mod.ts";

/**
 * Returns the likely reason why other hosts cannot reach a port of this host, and how to fix
 * it.
 * @param firewall firewalld's rules for the protocol, or null if firewalld is not running.
 */
export function explainUnreachablePort(
  node: NodeName,
  { host, port, protocol: udp }: HealthCheckEndpoint,
  firewall: Result<FirewalldRules, string> | null,
  interfaces: readonly InterfaceFacts[],
): string {
  const protocol = udp ?? "tcp";
  const otherCauses = "Check for an address conflict, other packet filters, the service's access " +
    "rules and the network";
  const place = interfaces.find(({ addresses }) =>
    addresses.some((one) => one.startsWith(`${host}/`))
  );
  if (place === undefined) {
    return `No interface of ${node} has ${host}. Check for an address conflict`;
  }
  if (firewall === null) return `firewalld is not running on ${node}. ${otherCauses}`;
  if (!firewall.ok) return `Cannot check the firewall on ${node}: ${firewall.problem}`;
  const subnet = place.addresses.find((one) => one.startsWith(`${host}/`)) ?? host;
  const zones = firewallZonesForClientTraffic(firewall.value, place.name, subnet);
  const zone = zones.findLast((zone) =>
    firewallRuleSetsBlockingPort(firewall.value, { zone, port }).includes("runtime")
  );
  if (zone === undefined) {
    const where = `in firewalld zone ${zones.join(" and ")}`;
    return `Port ${port}/${protocol} has an accept rule ${where} on ${node}. ${otherCauses}`;
  }
  const closed = firewallRuleSetsBlockingPort(firewall.value, { zone, port });
  const commands = closed.map((scope) =>
    buildFirewallCmdArgv(scope, ...firewallCmdPortArguments("add", { zone, port }, protocol)).join(
      " ",
    )
  );
  return `Port ${port}/${protocol} is closed in firewalld zone ${zone}. On ${node}, run: ${
    commands.join(" && ")
  }`;
}
