/** [[node]] and [[link]]: who there is, and how they hear each other. */
import type { Entry } from "./entry.ts";
import { gap, type Host, unseenHost } from "./host.ts";
import type { Judge } from "./judge.ts";
import type { Router } from "./unit.ts";

/** Writes the nodes and their links. @returns all hosts, with those that only others speak of. */
export function writeNodes(
  hosts: readonly Host[],
  routers: readonly Router[],
  judge: Judge,
): readonly Host[] {
  const unicasts = routers.map(unicastOf);
  const strangers = Math.max(...unicasts.map((unicast) => unicast?.strangers.length ?? 0));
  // A single host is no cluster, so there is another one, whoever it is.
  const unseen = Math.max(strangers, hosts.length === 1 ? 1 : 0);
  const all = [
    ...hosts,
    ...Array.from({ length: unseen }, (_, index) => unseenHost(index + 1, unseen === 1)),
  ];
  for (const { name, nameFrom } of all) judge.draft.table("[[node]]").set("name", name, nameFrom);
  const linked = new Set<string>();
  for (const [index, router] of routers.entries()) {
    writeLink(router, unicasts[index] ?? null, all, linked, judge);
  }
  return all;
}

/** By which address each host speaks. */
interface Unicast {
  readonly addresses: ReadonlyMap<Host, string>;
  /** Peers whose own files were not given. */
  readonly strangers: readonly string[];
  readonly entries: readonly Entry[];
}

/** Null: it speaks to all on its network. */
function unicastOf(router: Router): Unicast | null {
  const peers = router.flatMap((instance) => instance.peers);
  if (peers.length === 0) return null;
  const sources = router.flatMap(({ said }) => said.get("unicast_src_ip") ?? []);
  const all = new Set([
    ...sources.map(({ args }) => args[0] ?? ""),
    ...peers.map(({ keyword }) => keyword),
  ]);
  const addresses = new Map<Host, string>();
  for (const { host, said } of router) {
    const source = said.get("unicast_src_ip")?.args[0];
    if (source !== undefined) addresses.set(host, source);
  }
  // Who does not say its own is the one that the others speak to and it does not.
  for (const { host, peers } of router) {
    if (addresses.has(host)) continue;
    const others = new Set([...addresses.values(), ...peers.map(({ keyword }) => keyword)]);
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
  const card = places[0]?.args[0] ?? gap("its interface");
  for (const { args, statement } of places) {
    if (args[0] === card) continue;
    judge.left(
      { statement },
      "hb requires the same interface name on all hosts, and the first file uses " +
        `${card}; rename the interface with a systemd.link(5) file`,
    );
  }
  const cited = judge.cite(places.filter(({ args }) => args[0] === card));
  if (linked.has(card)) {
    for (const entry of unicast?.entries ?? []) {
      judge.needless(entry, `a link on ${card} is already defined`);
    }
    return;
  }
  linked.add(card);
  const table = judge.draft.table("[[link]]");
  const isIpv6 = unicast !== null &&
    unicast.entries.some((entry) => addressIn(entry).includes(":"));
  table.set("kind", unicast === null || isIpv6 ? "bcast" : "ucast", kindFrom(unicast));
  table.set(
    "interface",
    card,
    cited.length > 0 ? cited : "(*) the network interface that connects the nodes",
  );
  if (unicast === null) return;
  if (isIpv6) {
    for (const entry of unicast.entries) {
      judge.left(
        entry,
        "hb convert supports only IPv4 unicast peers; this link uses broadcast instead",
      );
    }
    return;
  }
  const strangers = [...unicast.strangers];
  const addresses = hosts.map((host) => [
    host.name,
    unicast.addresses.get(host) ?? (host.entries === null ? strangers.shift() : undefined) ??
      gap("its address"),
  ]);
  table.set("addresses", Object.fromEntries(addresses), judge.cite(unicast.entries));
}

const addressIn = ({ keyword, args }: Entry): string =>
  keyword === "unicast_src_ip" ? args[0] ?? "" : keyword;

const kindFrom = (unicast: Unicast | null): string =>
  unicast === null ? "broadcast on UDP port 694 replaces VRRP multicast" : "UDP port 694";
