/** Writes the [[node]] and [[link]] tables. */
import type { KeepalivedDirective } from "./entry.ts";
import {
  formatMissingValuePlaceholder,
  type KeepalivedHost,
  placeholderVrrpPeerHost,
} from "./host.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import type { VrrpInstanceOrSyncGroup, VrrpVirtualRouter } from "./unit.ts";

/**
 * Writes the [[node]] and [[link]] tables. Returns all hosts, including placeholders for peers
 * whose keepalived.conf is not among the input.
 */
export function writeNodesAndLinks(
  hosts: readonly KeepalivedHost[],
  routers: readonly VrrpVirtualRouter[],
  reporter: KeepalivedConversionReporter,
): readonly KeepalivedHost[] {
  const unicasts = routers.map(unicastOf);
  const strangers = Math.max(...unicasts.map((unicast) => unicast?.strangers.length ?? 0));
  // A cluster needs two nodes, so a single host gets a placeholder peer.
  const unseen = Math.max(strangers, hosts.length === 1 ? 1 : 0);
  const all = [
    ...hosts,
    ...Array.from(
      { length: unseen },
      (_, index) => placeholderVrrpPeerHost(index + 1, unseen === 1),
    ),
  ];
  for (const { name, nameFrom } of all) {
    reporter.draft.table("[[node]]").set("name", name, nameFrom);
  }
  if (all.length > 2) {
    reporter.draft.table("[cluster]").set("no_quorum", "ignore", NO_QUORUM);
  }
  const linked = new Set<string>();
  for (const [index, router] of routers.entries()) {
    writeLink(router, unicasts[index] ?? null, all, linked, reporter);
  }
  return all;
}

const NO_QUORUM = "(*) As in VRRP, the last surviving node runs the virtual IPs, and a network " +
  "partition causes a split brain. Remove this key to require a majority of the nodes.";

/**
 * Reports each instance or sync group whose VRRP election ignores a network that hb uses as a link.
 * keepalived fails over if the advertisements stop on the instance's own networks, but hb only if
 * the heartbeats stop on all links.
 */
export function reportSeparateNetworks(
  units: readonly VrrpInstanceOrSyncGroup[],
  reporter: KeepalivedConversionReporter,
): void {
  const all = units.flatMap(({ routers }) => routers.flat());
  const hosts = new Set(all.map(({ host }) => host));
  const counts = new Map(hosts.values().map((host) => [host, interfacesOn(host, all).size]));
  for (const { routers } of units) {
    const own = routers.flat();
    const isSeparate = (host: KeepalivedHost): boolean =>
      interfacesOn(host, own).size < (counts.get(host) ?? 0);
    const first = own.find(({ host }) => isSeparate(host));
    const entry = first?.directives.get("interface");
    if (first === undefined || entry === undefined) continue;
    const names = [...interfacesOn(first.host, own)].join(" and ");
    reporter.left(
      entry,
      `keepalived fails over if the master is cut off on ${names} alone, as by a missing VLAN; ` +
        "hb does not while the carrier stays and another link works; add a [[ping]] with the " +
        "address of a router in each network",
    );
  }
}

const interfacesOn = (
  host: KeepalivedHost,
  instances: readonly VrrpInstance[],
): ReadonlySet<string> =>
  new Set(
    instances.filter((instance) => instance.host === host)
      .flatMap(({ directives }) => directives.get("interface")?.args[0] ?? []),
  );

/** The unicast address of each host in one virtual router. */
interface Unicast {
  readonly addresses: ReadonlyMap<KeepalivedHost, string>;
  /** The addresses of VRRP peers whose keepalived.conf is not among the input. */
  readonly strangers: readonly string[];
  readonly entries: readonly KeepalivedDirective[];
}

/** Returns a virtual router's unicast addresses, or null if it uses multicast. */
function unicastOf(router: VrrpVirtualRouter): Unicast | null {
  const peers = router.flatMap((instance) => instance.peers);
  if (peers.length === 0) return null;
  const sources = router.flatMap(({ directives }) => directives.get("unicast_src_ip") ?? []);
  const all = new Set([...sources, ...peers].map(addressIn));
  const addresses = new Map<KeepalivedHost, string>();
  for (const { host, directives } of router) {
    const source = directives.get("unicast_src_ip");
    if (source !== undefined) addresses.set(host, addressIn(source));
  }
  // Infer the address of each host that has no `unicast_src_ip`. A host does not list itself as a
  // peer, so its address is the one that only the other hosts list in `unicast_peer`.
  for (const { host, peers } of router) {
    if (addresses.has(host)) continue;
    const others = new Set([...addresses.values(), ...peers.map(addressIn)]);
    const [own, ...more] = [...all].filter((address) => !others.has(address));
    if (own !== undefined && more.length === 0) addresses.set(host, own);
  }
  const known = new Set(addresses.values());
  const strangers = [...all].filter((address) => !known.has(address));
  return { addresses, strangers, entries: [...sources, ...peers] };
}

function writeLink(
  router: VrrpVirtualRouter,
  unicast: Unicast | null,
  hosts: readonly KeepalivedHost[],
  linked: Set<string>,
  reporter: KeepalivedConversionReporter,
): void {
  const places = router.flatMap(({ directives }) => directives.get("interface") ?? []);
  const fallback = places[0]?.args[0] ?? formatMissingValuePlaceholder("its interface");
  const names = hosts.map((host) =>
    router.find((each) => each.host === host)?.directives.get("interface")?.args[0] ?? fallback
  );
  const cited = reporter.cite(places);
  for (const { directives, peers } of router) {
    const source = directives.get("unicast_src_ip");
    if (source && unicast === null) {
      reporter.needless(source, "a broadcast link needs no source address");
    }
    for (const peer of peers.filter(({ args }) => !PEER_OPTIONS.test(args.join(" ")))) {
      reporter.refused(peer, "expected one address, optionally with min_ttl and max_ttl");
    }
  }
  if (linked.has(names.join())) {
    for (const entry of unicast?.entries ?? []) {
      reporter.needless(entry, `a link on ${fallback} is already defined`);
    }
    return;
  }
  linked.add(names.join());
  const table = reporter.draft.table("[[link]]");
  table.set("kind", unicast === null ? "bcast" : "ucast", kindFrom(unicast));
  if (new Set(names).size > 1) {
    const perNode = hosts.map(({ name }, index) => [name, names[index]]);
    table.set("interfaces", Object.fromEntries(perNode), cited);
  } else {
    table.set(
      "interface",
      fallback,
      cited.length > 0 ? cited : "(*) the network interface that connects the nodes",
    );
  }
  if (unicast === null) return;
  const strangers = [...unicast.strangers];
  const addresses = hosts.map((host) => [
    host.name,
    unicast.addresses.get(host) ?? (host.entries === null ? strangers.shift() : undefined) ??
      formatMissingValuePlaceholder("its address"),
  ]);
  table.set("addresses", Object.fromEntries(addresses), reporter.cite(unicast.entries));
}

/**
 * Matches the TTL options of a `unicast_peer` line. They protect against forged VRRP
 * advertisements, and can be dropped because hb signs its messages.
 */
const PEER_OPTIONS = /^((min|max)_ttl \d+ ?)*$/;

/**
 * Returns the address in a `unicast_peer` entry or `unicast_src_ip` line. A prefix length is
 * dropped, as in keepalived. IPv6 addresses are normalized, so that they can be compared between
 * hosts.
 */
function addressIn({ keyword, args }: KeepalivedDirective): string {
  const address = (keyword.endsWith("_src_ip") ? args[0] ?? "" : keyword).replace(/\/\d+$/, "");
  return URL.parse(`http://[${address}]`)?.hostname.slice(1, -1) ?? address;
}

const kindFrom = (unicast: Unicast | null): string =>
  unicast === null ? "broadcast on UDP port 694 replaces VRRP multicast" : "UDP port 694";
