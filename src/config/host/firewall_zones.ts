/** firewalld's zones, and the ports that they accept for one protocol. */
import {
  type ClusterConfig,
  isAttachedToLink,
  linkInterfaceOnNode,
  type NodeName,
} from "../../model/mod.ts";
import { isInNetwork, parseIpNetwork } from "../schema/address.ts";
import type { InterfaceFacts } from "./host.ts";

export type FirewallProtocol = "tcp" | "udp";

/**
 * firewalld's two rule sets. A reload or a reboot replaces the runtime rules with the permanent
 * rules.
 */
export const FIREWALLD_RULE_SET_NAMES = ["runtime", "permanent"] as const;
export type FirewalldRuleSetName = typeof FIREWALLD_RULE_SET_NAMES[number];

export interface FirewallZone {
  readonly name: string;
  readonly interfaces: readonly string[];
  readonly sources: readonly string[];
  readonly services: readonly string[];
  readonly acceptsAll: boolean;
  /** Ports and ranges (`690-699`), including those of services and rich rules. */
  readonly ports: readonly string[];
}

export interface FirewalldRules
  extends Readonly<Record<FirewalldRuleSetName, readonly FirewallZone[]>> {
  readonly defaultZone: string;
}

export interface FirewallZonePort {
  readonly zone: string;
  readonly port: number;
}

export const buildFirewallCmdArgv = (
  scope: FirewalldRuleSetName,
  ...options: readonly string[]
): readonly string[] => [
  "firewall-cmd",
  ...scope === "permanent" ? ["--permanent"] : [],
  ...options,
];

export const firewallCmdPortArguments = (
  verb: "add" | "remove",
  { zone, port }: FirewallZonePort,
  protocol: FirewallProtocol = "udp",
): readonly string[] => [`--zone=${zone}`, `--${verb}-port=${port}/${protocol}`];

const accepts = ({ acceptsAll, ports }: FirewallZone, port: number): boolean =>
  acceptsAll || ports.some((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return first <= port && port <= last;
  });

export const firewallRuleSetsBlockingPort = (
  firewall: FirewalldRules,
  { zone, port }: FirewallZonePort,
): readonly FirewalldRuleSetName[] =>
  FIREWALLD_RULE_SET_NAMES.filter((scope) =>
    !firewall[scope].some((one) => one.name === zone && accepts(one, port))
  );

/**
 * Returns the firewalld zones and ports on which this node receives heartbeats. In each entry,
 * `link` is the link's index in the configuration.
 */
export function heartbeatFirewallPorts(
  firewall: FirewalldRules,
  config: ClusterConfig,
  node: NodeName,
  { interfaces }: { readonly interfaces: readonly Pick<InterfaceFacts, "name" | "addresses">[] },
): readonly (FirewallZonePort & { readonly link: number })[] {
  return config.links.flatMap((link, index) => {
    if (link.kind === "serial" || !isAttachedToLink(link, node)) return [];
    const local = { ...link, interface: linkInterfaceOnNode(link, node) };
    const subnets = interfaces.find(({ name }) => name === local.interface)?.addresses;
    if (subnets === undefined) return [];
    const senders = link.kind === "ucast"
      ? Object.entries(link.addresses).flatMap(([peer, address]) =>
        peer === node ? [] : [[address]]
      )
      : [subnets];
    const zones = new Set(senders.map((networks) => zoneOf(firewall, local, networks)));
    return [...zones].map((zone) => ({ zone, port: link.port, link: index }));
  });
}

/**
 * Returns the firewalld zone that receives a link's traffic. It is the first of these that exists:
 * 1. A zone with a source that certainly matches the sender.
 * 2. A zone that accepts the link's port and has a source that might match the sender. Examples are
 *    an ipset and part of a broadcast subnet.
 * 3. The zone of the link's interface.
 */
function zoneOf(
  firewall: FirewalldRules,
  link: { readonly interface: string; readonly port: number },
  senders: readonly string[],
): string {
  const { runtime } = firewall;
  const tests = senders.map(covering);
  const matches = (source: string): boolean => tests.some((covers) => covers(source));
  const mayMatch = (source: string): boolean =>
    parseIpNetwork(source) === null || senders.some(covering(source));
  const zone = runtime.find(({ sources }) => sources.some(matches)) ??
    runtime.find((one) => accepts(one, link.port) && one.sources.some(mayMatch));
  return zone?.name ?? interfaceZone(firewall, link.interface);
}

/**
 * Returns the firewalld zones through which clients reach a service. These are the interface's zone
 * and, if one exists, a zone whose source covers the whole subnet. Zones that match only single
 * hosts, such as the cluster's nodes, are omitted.
 */
export function firewallZonesForClientTraffic(
  firewall: FirewalldRules,
  name: string,
  subnet: string,
): readonly string[] {
  const coversSubnet = covering(subnet);
  const local = firewall.runtime.find(({ sources }) => sources.some(coversSubnet));
  return [...new Set([interfaceZone(firewall, name), ...local ? [local.name] : []])];
}

const interfaceZone = ({ runtime, defaultZone }: FirewalldRules, name: string): string =>
  runtime.find(({ interfaces }) => interfaces.includes(name))?.name ?? defaultZone;

/** Returns a test for the networks that contain `inner`. A block list has thousands of them. */
function covering(inner: string): (outer: string) => boolean {
  const [part, address] = [parseIpNetwork(inner), inner.replace(/\/.*/, "")];
  return (outer) => {
    const network = parseIpNetwork(outer);
    return network !== null && part !== null && network.prefix <= part.prefix &&
      isInNetwork(address, network);
  };
}
