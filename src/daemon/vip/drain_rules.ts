/**
 * The nftables rules of draining, in the tables `hb_drain` of three families.
 *
 * Every rule applies only to addresses in the set `live`, whose elements expire. The rules of a
 * daemon that has crashed therefore stop matching.
 */
import type { TcpPeer } from "../../host/net/connections.ts";

/** How long the rules work without a renewal. They must outlast the address on `lo`. */
const LIFETIME_SECONDS = 15;

/**
 * Marks a forwarded segment, so that the old node can distinguish it from one that a client sent
 * directly. No system starts with a time to live near this value. Forwarding may subtract 1.
 */
const MARK_TTL = 201;

export const TABLE = "hb_drain";
const FAMILIES = ["ip", "ip6", "arp"] as const;
type Family = (typeof FAMILIES)[number];

/** A virtual IP that has left this node. `hop` is the node's own address on that network. */
export interface DrainRule {
  readonly address: string;
  readonly hop: string;
  /** The index of the interface. */
  readonly device: number;
  /** True while the node accepts new connections. */
  readonly isOpen: boolean;
}

/** A virtual IP that has come to this node from the nodes with the addresses `hops`. */
export interface ForwardRule {
  readonly address: string;
  readonly hops: readonly string[];
  /** The index of the interface. */
  readonly device: number;
  /** This node's earlier connections, which connection tracking may not know. */
  readonly own: readonly TcpPeer[];
}

/** Names the counter of the segments that the new node has sent, or that the old one has received. */
export const counterName = (kind: "sent" | "received", address: string): string =>
  `${kind}_${address.replaceAll(":", ".")}`;

/** Returns a script for `nft -f` that replaces the rules in one transaction. */
export function drainScript(
  drains: readonly DrainRule[],
  forwards: readonly ForwardRule[],
): string {
  const lines = FAMILIES.flatMap((family) => {
    const isOfFamily = ({ address }: { address: string }): boolean =>
      address.includes(":") === (family === "ip6");
    const [leaving, arrived] = [drains.filter(isOfFamily), forwards.filter(isOfFamily)];
    if (family === "arp") return table(family, leaving, arpChains(leaving));
    return table(family, [...leaving, ...arrived], ipChains(family, leaving, arrived), arrived, [
      ...leaving.map(({ address }) => counterName("received", address)),
      ...arrived.map(({ address }) => counterName("sent", address)),
    ]);
  });
  return `${lines.join("\n")}\n`;
}

/** The rules of each chain, by its hook. */
type Chains = Readonly<Record<string, readonly string[]>>;

/** The old node neither answers ARP for the address nor names it as the sender of a request. */
const arpChains = (drains: readonly DrainRule[]): Chains => ({
  input: ["arp daddr ip @live drop"],
  output: drains.map(({ address, hop }) =>
    `arp saddr ip ${address} arp saddr ip @live arp saddr ip set ${hop}`
  ),
});

function ipChains(
  ip: "ip" | "ip6",
  drains: readonly DrainRule[],
  forwards: readonly ForwardRule[],
): Chains {
  const tooBig = ip === "ip" ? "icmp type destination-unreachable" : "icmpv6 type packet-too-big";
  const ttl = ip === "ip" ? "ip ttl" : "ip6 hoplimit";
  const prerouting = [
    `${ip} daddr != @live accept`,
    "iif lo accept",
    ...drains.map(({ address }) =>
      `${ip} daddr ${address} ${ttl} ${MARK_TTL - 1}-${MARK_TTL} ` +
      `counter name "${counterName("received", address)}"`
    ),
    // A container's replies to the health check arrive on another interface.
    ...drains.filter(({ isOpen }) => !isOpen).flatMap(({ address, device }) => [
      `iif ${device} ${ip} daddr ${address} tcp flags & syn == syn drop`,
      `iif ${device} ${ip} daddr ${address} meta l4proto != { tcp, icmp, ipv6-icmp } drop`,
    ]),
    ...forwards.flatMap(({ address, hops, device }) => {
      const copy = hops.map((hop) => `dup to ${hop} device ${device}`).join(" ");
      return [
        `${ip} daddr ${address} tcp flags & syn == 0 ct state new,invalid ` +
        `${ip} saddr . tcp sport . tcp dport != @own ${ttl} set ${MARK_TTL} ` +
        `counter name "${counterName("sent", address)}" ${copy} drop`,
        `${ip} daddr ${address} ${tooBig} ${copy}`,
      ];
    }),
  ];
  // A forwarded segment may belong to another node, so the kernel must not answer it with a reset.
  // The reset of a real socket also has the ACK flag.
  const output = drains.map(({ address }) =>
    `${ip} saddr ${address} ${ip} saddr @live tcp flags == rst drop`
  );
  return { prerouting, output };
}

/** Keeps the chains and flushes them, because a packet could slip between an old and a new chain. */
function table(
  family: Family,
  live: readonly { readonly address: string }[],
  chains: Chains,
  forwards: readonly ForwardRule[] = [],
  counters: readonly string[] = [],
): readonly string[] {
  const name = `${family} ${TABLE}`;
  if (live.length === 0) return [`add table ${name}`, `delete table ${name}`];
  const type = family === "ip6" ? "ipv6_addr" : "ipv4_addr";
  const set = (id: string, definition: string, elements: readonly string[]): readonly string[] => [
    `add set ${name} ${id} { ${definition} }`,
    `flush set ${name} ${id}`,
    ...elements.length === 0 ? [] : [`add element ${name} ${id} { ${elements.join(", ")} }`],
  ];
  const own = forwards.flatMap((rule) =>
    rule.own.map(({ address, port, localPort }) => `${address} . ${port} . ${localPort}`)
  );
  return [
    `add table ${name}`,
    ...set("live", `type ${type}; timeout ${LIFETIME_SECONDS}s;`, live.map((one) => one.address)),
    ...family === "arp"
      ? []
      : set("own", `type ${type} . inet_service . inet_service;`, [...new Set(own)]),
    ...counters.map((counter) => `add counter ${name} ${counter}`),
    ...Object.entries(chains).flatMap(([hook, rules]) => [
      // After connection tracking, and before NAT and firewalld.
      `add chain ${name} ${hook} { type filter hook ${hook} priority -150; }`,
      `flush chain ${name} ${hook}`,
      ...rules.map((rule) => `add rule ${name} ${hook} ${rule}`),
    ]),
  ];
}
