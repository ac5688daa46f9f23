/** Writes the [[node]] and [[link]] tables. */
import type { Entry } from "./entry.ts";
import { gap, type Host, unseenHost } from "./host.ts";
import type { Judge } from "./judge.ts";
import type { Router } from "./unit.ts";

/**
 * Writes the nodes and their links. Returns all hosts, including peers whose files were not given.
 */
export function writeNodes(
  hosts: readonly Host[],
  routers: readonly Router[],
  judge: Judge,
): readonly Host[] {
  const unicasts = routers.map(unicastOf);
  const strangers = Math.max(...unicasts.map((unicast) => unicast?.strangers.length ?? 0));
  // A cluster needs two nodes, so a single host gets a placeholder peer.
  const unseen = Math.max(strangers, hosts.length === 1 ? 1 : 0);
  const all = [
    ...hosts,
    ...Array.from({ length: unseen }, (_, index) => unseenHost(index + 1, unseen === 1)),
  ];
  for (const { name, nameFrom } of all) judge.draft.table("[[node]]").set("name", name, nameFrom);
  if (all.length > 2) {
    judge.draft.table("[cluster]").set("no_quorum", "ignore", NO_QUORUM);
  }
  const linked = new Set<string>();
  for (const [index, router] of routers.entries()) {
    writeLink(router, unicasts[index] ?? null, all, linked, judge);
  }
  return all;
}

const NO_QUORUM = "(*) As in VRRP, the last surviving node runs the virtual IPs, and a network " +
  "partition causes a split brain. Remove this key to require a majority of the nodes.";

/** The unicast address of each host in one virtual router. */
interface Unicast {
  readonly addresses: ReadonlyMap<Host, string>;
  /** The addresses of peers whose own files were not given. */
  readonly strangers: readonly string[];
  readonly entries: readonly Entry[];
}

/** Returns a virtual router's unicast addresses, or null if it uses multicast. */
function unicastOf(router: Router): Unicast | null {
  const peers = router.flatMap((instance) => instance.peers);
  if (peers.length === 0) return null;
  const sources = router.flatMap(({ said }) => said.get("unicast_src_ip") ?? []);
  const all = new Set([...sources, ...peers].map(addressIn));
  const addresses = new Map<Host, string>();
  for (const { host, said } of router) {
    const source = said.get("unicast_src_ip");
    if (source !== undefined) addresses.set(host, addressIn(source));
  }
  // A host without `unicast_src_ip` has the one address that the others list as a peer and it does
  // not.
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
  router: Router,
  unicast: Unicast | null,
  hosts: readonly Host[],
  linked: Set<string>,
  judge: Judge,
): void {
  const places = router.flatMap(({ said }) => said.get("interface") ?? []);
  const fallback = places[0]?.args[0] ?? gap("its interface");
  const names = hosts.map((host) =>
    router.find((each) => each.host === host)?.said.get("interface")?.args[0] ?? fallback
  );
  const cited = judge.cite(places);
  for (const { said, peers } of router) {
    const source = said.get("unicast_src_ip");
    if (source && unicast === null) {
      judge.needless(source, "a broadcast link needs no source address");
    }
    for (const peer of peers.filter(({ args }) => !PEER_OPTIONS.test(args.join(" ")))) {
      judge.refused(peer, "expected one address, optionally with min_ttl and max_ttl");
    }
  }
  if (linked.has(names.join())) {
    for (const entry of unicast?.entries ?? []) {
      judge.needless(entry, `a link on ${fallback} is already defined`);
    }
    return;
  }
  linked.add(names.join());
  const table = judge.draft.table("[[link]]");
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
      gap("its address"),
  ]);
  table.set("addresses", Object.fromEntries(addresses), judge.cite(unicast.entries));
}

/** The TTL limits protect against forged advertisements. hb signs its messages instead. */
const PEER_OPTIONS = /^((min|max)_ttl \d+ ?)*$/;

/**
 * Returns the address of a peer or source line. It drops a prefix length, as keepalived does, and
 * normalizes IPv6 so that the hosts' files match.
 */
function addressIn({ keyword, args }: Entry): string {
  const address = (keyword.endsWith("_src_ip") ? args[0] ?? "" : keyword).replace(/\/\d+$/, "");
  return URL.parse(`http://[${address}]`)?.hostname.slice(1, -1) ?? address;
}

const kindFrom = (unicast: Unicast | null): string =>
  unicast === null ? "broadcast on UDP port 694 replaces VRRP multicast" : "UDP port 694";
