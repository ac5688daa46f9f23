/**
 * Determines the ports that firewalld admits to each virtual IP.
 *
 * A port is closed only if no rule can admit it. hb does not know the clients' addresses, and does
 * not interpret policies or direct rules fully, so such rules make a port uncertain.
 */
import { getOrInsertComputed, ok, type Result } from "../../../base/mod.ts";
import {
  type FirewallProtocol,
  type FirewallZone,
  firewallZonesForClientTraffic,
  parseIpNetwork,
} from "../../../config/mod.ts";
import type { AdmittedPorts, ClientFirewall, PortRange } from "../../../engine/node/mod.ts";
import { type FirewalldHostIo, readZone, runFirewallCmd } from "../../../host/facts/firewalld.ts";

const ALL_PORTS: PortRange = [0, 65_535];

/** A zone or a policy, with the part of firewall-cmd's listing that describes it. */
interface Section extends Readonly<Record<FirewallProtocol, FirewallZone>> {
  readonly text: string;
}

/** Returns the firewall for an interface and the subnet of a virtual IP. */
export type FirewallLookup = (name: string, subnet: string) => ClientFirewall;

/** Reads the runtime rules of a running firewalld. The calls are sequential to spread the load. */
export async function readClientFirewall(
  host: FirewalldHostIo,
): Promise<Result<FirewallLookup, string>> {
  const listing = await runFirewallCmd(host, "runtime", "--list-all-zones");
  if (!listing.ok) return listing;
  const defaultZone = await runFirewallCmd(host, "runtime", "--get-default-zone");
  if (!defaultZone.ok) return defaultZone;
  const direct = await listIfSupported(host, "--direct", "--get-all-rules");
  if (!direct.ok) return direct;
  const listed = await listIfSupported(host, "--list-all-policies");
  if (!listed.ok) return listed;
  const zones = await readSections(listing.value, host);
  const policies = (await readSections(listed.value, host))
    .filter(({ text }) => /^.*\(active\)/.test(text) && /^ +egress-zones:.*\bHOST\b/m.test(text));
  const rules = {
    runtime: zones.map(({ tcp }) => tcp),
    permanent: [],
    defaultZone: defaultZone.value,
  };
  const lookUp: FirewallLookup = (name, subnet) => {
    const names = firewallZonesForClientTraffic(rules, name, subnet);
    const inFront = zones.filter(({ tcp }) => names.includes(tcp.name));
    const bySource = zones.filter(({ tcp }) => tcp.sources.length > 0);
    const admitted = (protocol: FirewallProtocol): AdmittedPorts => ({
      open: inFront.flatMap((zone) => openPorts(zone[protocol])),
      uncertain: [
        ...inFront.length === 0 ? [ALL_PORTS] : [],
        ...policies.flatMap((policy) => openPorts(policy[protocol])),
        ...bySource.flatMap(({ [protocol]: zone }) =>
          zone.acceptsAll && zone.sources.every(isSingleHost)
            ? zone.ports.map(rangeOf)
            : openPorts(zone)
        ),
        ...[...inFront, ...policies, ...bySource].flatMap(({ text }) =>
          otherwiseAdmitted(text, protocol)
        ),
        ...admittedByDirectRules(direct.value, protocol),
      ],
    });
    return { zone: names.at(-1) ?? "", tcp: admitted("tcp"), udp: admitted("udp") };
  };
  const known = new Map<string, ClientFirewall>();
  return ok((name, subnet) =>
    getOrInsertComputed(known, `${name} ${subnet}`, () => lookUp(name, subnet))
  );
}

/** Policies exist since firewalld 0.9, and direct rules are deprecated. */
async function listIfSupported(
  host: FirewalldHostIo,
  ...options: readonly string[]
): Promise<Result<string, string>> {
  const listed = await runFirewallCmd(host, "runtime", ...options);
  return !listed.ok && listed.problem.includes("unrecognized arguments") ? ok("") : listed;
}

async function readSections(listing: string, host: FirewalldHostIo): Promise<readonly Section[]> {
  const sections: Section[] = [];
  for (const text of listing.split(/^(?=\S)/m).filter((text) => text !== "")) {
    const [tcp, udp] = [await readZone(text, "tcp", host), await readZone(text, "udp", host)];
    sections.push({ text, tcp, udp });
  }
  return sections;
}

function rangeOf(text: string): PortRange {
  const [first = 0, last = first] = text.split(/[-:]/).map(Number);
  return [first, last];
}

const openPorts = ({ acceptsAll, ports }: FirewallZone): readonly PortRange[] => [
  ...acceptsAll ? [ALL_PORTS] : [],
  ...ports.map(rangeOf),
];

/** Many clusters trust their own nodes, which admits no client. */
function isSingleHost(source: string): boolean {
  return parseIpNetwork(source)?.prefix === (source.includes(":") ? 128 : 32);
}

/** Finds forwarded ports, and rules that accept traffic to any port. */
function otherwiseAdmitted(text: string, protocol: FirewallProtocol): readonly PortRange[] {
  const forwarded = new RegExp(`port="?([0-9-]+)(?::proto=|" protocol=")${protocol}"?[: ]to`, "g");
  const acceptsAnyPort = (text.match(/^[ \t]+rule .*\baccept\b.*$/gm) ?? []).some((rule) => {
    const named = / protocol value="(.*?)"/.exec(rule)?.[1] ?? protocol;
    const source = / source address="(.*?)"/.exec(rule)?.[1] ?? "";
    return !/ (port port|service name|icmp-type name)=/.test(rule) && named === protocol &&
      !isSingleHost(source);
  });
  return [
    ...[...text.matchAll(forwarded)].map(([, ports = ""]) => rangeOf(ports)),
    ...acceptsAnyPort ? [ALL_PORTS] : [],
  ];
}

function admittedByDirectRules(rules: string, protocol: FirewallProtocol): readonly PortRange[] {
  return rules.split("\n").filter((rule) =>
    /-j (ACCEPT|DNAT|REDIRECT)/.test(rule) && !/^\S+ \S+ (OUTPUT|FORWARD)/.test(rule) &&
    (/ (?:-p|--protocol) (\S+)/.exec(rule)?.[1] ?? protocol) === protocol
  ).flatMap((rule) =>
    / --(?:dports?|destination-ports?) ([\d:,]+)( |$)/.exec(rule)?.[1]?.split(",").map(rangeOf) ??
      [ALL_PORTS]
  );
}
