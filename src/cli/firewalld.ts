/** Reads firewalld's zones, and finds the zones that block a cluster link. */
import { isInNetwork, parseNetwork } from "../config/mod.ts";
import {
  type ClusterConfig,
  type NetworkLinkConfig,
  type NodeName,
  ok,
  refuse,
  type Result,
} from "../model/mod.ts";
import type { World } from "./world.ts";

/** A reload or a reboot replaces the runtime rules with the permanent rules. */
export const SCOPES = ["runtime", "permanent"] as const;
export type Scope = typeof SCOPES[number];

export interface Zone {
  readonly name: string;
  readonly interfaces: readonly string[];
  readonly sources: readonly string[];
  readonly services: readonly string[];
  readonly acceptsAllUdp: boolean;
  /** UDP ports and ranges (`690-699`), including those of services and rich rules. */
  readonly ports: readonly string[];
}

export interface Firewall extends Readonly<Record<Scope, readonly Zone[]>> {
  readonly defaultZone: string;
}

export interface ZonePort {
  readonly zone: string;
  readonly port: number;
}

const OUTPUT_BYTES = 512 * 1024;

export const commandLine = (scope: Scope, ...options: readonly string[]): readonly string[] => [
  "firewall-cmd",
  ...scope === "permanent" ? ["--permanent"] : [],
  ...options,
];

export const portOptions = (
  verb: "add" | "remove",
  { zone, port }: ZonePort,
): readonly string[] => [`--zone=${zone}`, `--${verb}-port=${port}/udp`];

/** The time limit keeps a hung firewalld from failing the `hb check` that precedes an upgrade. */
export async function firewallCmd(
  world: World,
  scope: Scope,
  ...options: readonly string[]
): Promise<Result<string, string>> {
  const argv = commandLine(scope, ...options);
  const { status, output } = await world.runTool(["timeout", "25", ...argv], OUTPUT_BYTES);
  if (status === 0) return ok(output);
  return refuse(`${argv.join(" ")}: ${status === 124 ? "timed out" : output}`);
}

/** Returns null if firewalld is not running. */
export async function readFirewall(world: World): Promise<Result<Firewall, string> | null> {
  if ((await world.runTool(["systemctl", "is-active", "firewalld"])).status !== 0) return null;
  const [runtime, permanent, defaultZone] = await Promise.all([
    firewallCmd(world, "runtime", "--list-all-zones"),
    firewallCmd(world, "permanent", "--list-all-zones"),
    firewallCmd(world, "runtime", "--get-default-zone"),
  ]);
  if (!runtime.ok) return runtime;
  if (!permanent.ok) return permanent;
  if (!defaultZone.ok) return defaultZone;
  const zones = (listing: string): Promise<Zone[]> =>
    Promise.all(listing.split(/^(?=\S)/m).map((text) => readZone(text, world)));
  return ok({
    runtime: await zones(runtime.value),
    permanent: await zones(permanent.value),
    defaultZone: defaultZone.value,
  });
}

const captures = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, capture = ""]) => capture);

/** A rich rule counts regardless of its source, so that hb never widens a deliberate restriction. */
async function readZone(text: string, world: World): Promise<Zone> {
  const field = (name: string): readonly string[] =>
    new RegExp(`^ +${name}:(.*)$`, "m").exec(text)?.[1]?.match(/\S+/g) ?? [];
  const rules = captures(text, /^\s+(rule .* accept\b.*)$/gm);
  const services = [...field("services"), ...captures(rules.join(), / service name="(.*?)"/g)];
  return {
    name: text.split(/\s/, 1).join(),
    interfaces: field("interfaces"),
    sources: field("sources"),
    services: field("services"),
    acceptsAllUdp: field("target").includes("ACCEPT") || field("protocols").includes("udp"),
    ports: [
      ...captures(field("ports").join(), /([\d-]+)\/udp/g),
      ...captures(rules.join(), / port port="([\d-]+)" protocol="udp"/g),
      ...(await Promise.all(services.map((name) => servicePorts(name, world)))).flat(),
    ],
  };
}

/** Reads the definition from its file, because each firewall-cmd call is slow. */
async function servicePorts(name: string, world: World): Promise<readonly string[]> {
  for (const directory of ["/etc/firewalld", "/usr/lib/firewalld"]) {
    const xml = await world.readFile(`${directory}/services/${name}.xml`);
    if (xml.ok) return captures(xml.value, /<port(?=[^>]*protocol=.udp)[^>]*\sport=.([\d-]+)/g);
  }
  return [];
}

const accepts = ({ acceptsAllUdp, ports }: Zone, port: number): boolean =>
  acceptsAllUdp || ports.some((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return first <= port && port <= last;
  });

export const closedScopes = (firewall: Firewall, { zone, port }: ZonePort): readonly Scope[] =>
  SCOPES.filter((scope) => !firewall[scope].some((one) => one.name === zone && accepts(one, port)));

/** The zones and ports on which this node receives heartbeats, with the index of each link. */
export function linkPorts(
  firewall: Firewall,
  config: ClusterConfig,
  node: NodeName,
  world: World,
): readonly (ZonePort & { readonly link: number })[] {
  const { interfaces } = world.hostFacts(config.keysFile);
  return config.links.flatMap((link, index) => {
    if (link.kind === "serial") return [];
    const subnets = interfaces.find(({ name }) => name === link.interface)?.addresses;
    if (subnets === undefined) return [];
    const senders = link.kind === "ucast"
      ? Object.entries(link.addresses).flatMap(([peer, address]) =>
        peer === node ? [] : [[address]]
      )
      : [subnets];
    const zones = new Set(senders.map((networks) => zoneOf(firewall, link, networks)));
    return [...zones].map((zone) => ({ zone, port: link.port, link: index }));
  });
}

/**
 * firewalld selects a zone by the source address, then by the interface. A source that only may
 * match the sender (an ipset, or part of a broadcast subnet) counts if its zone accepts the port.
 */
function zoneOf(
  { runtime, defaultZone }: Firewall,
  link: NetworkLinkConfig,
  senders: readonly string[],
): string {
  const matches = (source: string): boolean => senders.some((sender) => contains(source, sender));
  const mayMatch = (source: string): boolean =>
    parseNetwork(source) === null || senders.some((sender) => contains(sender, source));
  const zone = runtime.find(({ sources }) => sources.some(matches)) ??
    runtime.find((one) => one.sources.some(mayMatch) && accepts(one, link.port)) ??
    runtime.find(({ interfaces }) => interfaces.includes(link.interface));
  return zone?.name ?? defaultZone;
}

function contains(outer: string, inner: string): boolean {
  const [network, part] = [parseNetwork(outer), parseNetwork(inner)];
  return network !== null && part !== null && network.prefix <= part.prefix &&
    isInNetwork(inner.replace(/\/.*/, ""), network);
}
