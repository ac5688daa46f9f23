/**
 * Converts the media of ha.cf to [[link]] tables: one per network interface and one per serial
 * line.
 */
import { formatTomlValue, isInNetwork, parseIpNetwork } from "../../../config/mod.ts";
import type { ConvertedConfigBuilder, ConvertedTomlTableBuilder } from "../draft.ts";
import type { SourceStatement } from "../statement.ts";
import type { ConverterHostFacts } from "../task.ts";
import {
  type HaCfDirectiveLookup,
  nodeNamesEqualIgnoringCase,
  readUnsignedInteger,
} from "./ha_cf.ts";
import {
  DEFAULT_UDP_PORT,
  type HaCfMediaAndUdpPorts,
  type HeartbeatMedium,
  readHeartbeatMedia,
} from "./media.ts";
import type { IpaddrArgument } from "./ipaddr_argument.ts";

export interface LinkConversionContext {
  readonly nodes: readonly string[];
  /** The virtual IPs defined in haresources. */
  readonly virtualIps: readonly IpaddrArgument[];
  /** Facts about the local host, or null if it is not a cluster node. */
  readonly host: ConverterHostFacts | null;
}

/** The address of each node on one link, by node name. */
type Addresses = Readonly<Record<string, string>>;

export function convertHeartbeatLinks(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
  around: LinkConversionContext,
): void {
  const { account } = settings;
  const { media, ports } = readHeartbeatMedia(settings);
  // Take the cluster's UDP port from the first link that is not mcast, because mcast lines specify
  // their own port.
  const first = media.find(({ kind }) => kind !== "mcast");
  const port = (first ?? ports.at(-1))?.port ?? DEFAULT_UDP_PORT;
  convertPort(draft.table("[cluster]"), port, ports, first?.statement.line ?? Infinity);
  const mediaByInterface = Map.groupBy(media, (medium) => medium.interface);
  const isSure = [...mediaByInterface.values()].some((each) =>
    each.some(({ kind }) => kind === "bcast")
  );
  for (const [interfaceName, each] of mediaByInterface) {
    const broadcast = each.find(({ kind }) => kind === "bcast") ??
      each.find(({ kind }) => kind === "mcast");
    const table = draft.table("[[link]]");
    if (broadcast === undefined) writeUnicastLink(table, each, around, isSure);
    else {
      write(table, broadcast.kind, interfaceName, broadcast.statement);
      const { group, ttl = 1 } = broadcast;
      if (group !== undefined) table.set("group", group, broadcast.statement);
      if (ttl !== 1) table.set("ttl", ttl, broadcast.statement);
      for (const { kind, statement } of each) {
        if (statement === broadcast.statement) continue;
        const why = kind === broadcast.kind ? "is already defined" : "reaches the same hosts";
        account.needless(statement, `the ${broadcast.kind} link on ${interfaceName} ${why}`);
      }
    }
    const own = each[0]?.port ?? port;
    if (own !== port) table.set("port", own, each.map(({ statement }) => statement));
  }
  convertSerial(settings, draft);
}

/** Converts `serial DEVICE…` and `baud RATE`. Source: ha.cf(5). */
function convertSerial(settings: HaCfDirectiveLookup, draft: ConvertedConfigBuilder): void {
  const lines = settings.all("serial");
  const baud = settings.last("baud");
  const speed = readUnsignedInteger(baud?.values[0] ?? "");
  if (baud !== null && lines.length === 0) {
    settings.account.needless(
      baud.statement,
      "baud applies only to serial links, and none is configured",
    );
  }
  for (const { values, statement } of lines) {
    for (const device of values) {
      const table = draft.table("[[link]]").set("kind", "serial", statement);
      table.set("device", device, statement);
      if (baud !== null) table.setUnless(19200, "baud", speed ?? 19200, baud.statement);
    }
  }
}

/**
 * Sets the cluster's default UDP port, and reports `udpport` lines that have no effect.
 *
 * @param first the line number of the first link.
 */
function convertPort(
  cluster: ConvertedTomlTableBuilder,
  port: number,
  ports: HaCfMediaAndUdpPorts["ports"],
  first: number,
): void {
  const { account } = cluster;
  const last = ports.findLast(({ statement }) => statement.line < first);
  for (const udpport of ports) {
    const { statement } = udpport;
    if (udpport === last || udpport.port === DEFAULT_UDP_PORT && port === DEFAULT_UDP_PORT) {
      cluster.setUnless(DEFAULT_UDP_PORT, "udpport", port, statement);
    } else if (udpport.port === port) {
      account.needless(statement, `the links already use port ${port}`);
    } else if (statement.line < first) {
      account.needless(
        statement,
        `overridden by line ${last?.statement.line}`,
      );
    } else {
      account.refused(
        statement,
        `udpport comes after the links, so Heartbeat and the new file use port ${port}; ` +
          `to change it, set udpport = ${udpport.port} in [cluster]`,
      );
    }
  }
}

function write(
  table: ConvertedTomlTableBuilder,
  kind: HeartbeatMedium["kind"],
  interfaceName: string,
  ...from: SourceStatement[]
): void {
  table.set("kind", kind, from).set("interface", interfaceName, from);
}

/** The kind and addresses of the [[link]] that replaces one interface's `ucast` lines in ha.cf. */
interface Choice {
  readonly kind: "ucast" | "bcast";
  readonly addresses?: Addresses;
  /**
   * How `hb convert` flags this link in its output. `changed`: the link differs from ha.cf. `left`:
   * the administrator must review it. Unset if there is nothing to flag.
   */
  readonly outcome?: "changed" | "left";
  readonly text?: string;
}

function writeUnicastLink(
  table: ConvertedTomlTableBuilder,
  media: readonly HeartbeatMedium[],
  around: LinkConversionContext,
  isSure: boolean,
): void {
  const { account } = table;
  const [first] = media;
  if (first === undefined) return;
  const peers = [...new Set(media.flatMap(({ peer }) => peer ?? []))];
  const statements = media.map(({ statement }) => statement);
  const interfaceName = first.interface;
  const { kind, addresses, outcome, text = "" } = choose(interfaceName, peers, around, isSure);
  write(table, kind, interfaceName, ...statements);
  if (addresses !== undefined) table.set("addresses", addresses, statements);
  else if (kind === "ucast") table.note(`Fill in: ${wanted(around.nodes)}`);
  if (outcome !== undefined) account[outcome](first.statement, text);
}

/**
 * Chooses the [[link]] that replaces one interface's `ucast` lines in ha.cf. hb needs to know which
 * node has each address, but ha.cf does not specify that. If the converter has to guess, the result
 * includes a remark for the administrator.
 */
function choose(
  interfaceName: string,
  peers: readonly string[],
  around: LinkConversionContext,
  isSure: boolean,
): Choice {
  const { nodes, virtualIps } = around;
  const known = addressesHere(interfaceName, peers, around);
  if (known !== null) return { kind: "ucast", addresses: known };
  if (virtualIps.some((address) => isOnSameNetwork(address, interfaceName, peers))) {
    const text = "converted to bcast because ha.cf does not list both nodes' addresses; this " +
      "network has a virtual IP, so broadcasts reach both nodes";
    return { kind: "bcast", outcome: "changed", text };
  }
  if (peers.length === nodes.length && peers.every(isAddress)) {
    const addresses = Object.fromEntries(nodes.map((node, at) => [node, peers[at] ?? ""]));
    const text = "ha.cf does not map addresses to nodes, so they were assigned in node " +
      "order; run hb check on each node to verify them";
    return { kind: "ucast", addresses, outcome: "left", text };
  }
  const unknown = `ha.cf does not list every node's address on ${interfaceName}`;
  if (isSure) {
    const text = `${unknown}, so the link was converted to bcast; if broadcasts do not reach ` +
      `the peer, set kind = "ucast" and ${wanted(nodes)}`;
    return { kind: "bcast", outcome: "left", text };
  }
  // Suggest running `hb convert` on a node only if there are at most two nodes. It can detect the
  // local address and read one peer's address from ha.cf, but no more.
  const finder = nodes.length > 2
    ? ""
    : ", or run hb convert on one of the nodes to detect the addresses";
  const text = `${unknown}; complete this [[link]] with ${wanted(nodes)}${finder}`;
  return { kind: "ucast", outcome: "left", text };
}

const wanted = (nodes: readonly string[]): string =>
  `addresses = ${formatTomlValue(Object.fromEntries(nodes.map((node) => [node, "…"])))}`;

const isAddress = (text: string): boolean => /^\d+\.\d+\.\d+\.\d+$/.test(text);

/**
 * Determines both nodes' addresses on a ucast link. The local address comes from the local
 * interface, and the peer's from ha.cf. This works only if the local host is one of exactly two
 * nodes. Returns null if the addresses cannot be determined.
 */
function addressesHere(
  interfaceName: string,
  peers: readonly string[],
  { nodes, host, virtualIps }: LinkConversionContext,
): Addresses | null {
  const self = nodes.find((node) =>
    host !== null && nodeNamesEqualIgnoringCase(node, host.hostname)
  );
  const other = nodes.find((node) => node !== self);
  if (host === null || self === undefined || other === undefined || nodes.length !== 2) return null;
  const held = (host.interfaces.find(({ name }) => name === interfaceName)?.addresses ?? [])
    .filter((each) => virtualIps.every(({ address }) => !each.startsWith(`${address}/`)));
  const own = held.map((address) => address.split("/")[0] ?? "");
  const [peer, ...more] = peers.filter((address) => !own.includes(address));
  if (peer === undefined || more.length > 0 || !isAddress(peer)) return null;
  const named = peers.find((address) => own.includes(address));
  const beside = held.find((address) => isWithin(peer, address))?.split("/")[0];
  const mine = named ?? beside;
  return mine === undefined ? null : { [self]: mine, [other]: peer };
}

/** The prefix length assumed for a virtual IP without a netmask. */
const DEFAULT_PREFIX = 24;

/**
 * Returns true if the virtual IP is on this link's network. That shows that the network carries
 * broadcasts, because a virtual IP needs them for gratuitous ARP.
 */
function isOnSameNetwork(
  { address, prefix, interface: at }: IpaddrArgument,
  interfaceName: string,
  peers: readonly string[],
): boolean {
  if (at !== null) return at === interfaceName;
  return peers.some((peer) => isWithin(peer, `${address}/${prefix ?? DEFAULT_PREFIX}`));
}

function isWithin(address: string, network: string): boolean {
  const parsed = parseIpNetwork(network);
  return parsed !== null && isInNetwork(address, parsed);
}
