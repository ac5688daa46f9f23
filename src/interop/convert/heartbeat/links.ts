/**
 * Converts the media of ha.cf to [[link]] tables: one per network interface and one per serial
 * line.
 */
import { isInNetwork, parseNetwork, tomlValue } from "../../../config/mod.ts";
import type { Draft, Table } from "../draft.ts";
import type { Statement } from "../statement.ts";
import type { Host } from "../task.ts";
import { isCalled, readNumber, type Settings } from "./ha_cf.ts";
import { type Media, type Medium, PORT, readMedia } from "./media.ts";
import type { MovingAddress } from "./moving_address.ts";

export interface DaemonServices {
  readonly nodes: readonly string[];
  /** The virtual IPs defined in haresources. */
  readonly moving: readonly MovingAddress[];
  /** Facts about the local host, or null if it is not a cluster node. */
  readonly host: Host | null;
}

/** The address of each node on one link, by node name. */
type Addresses = Readonly<Record<string, string>>;

export function convertLinks(settings: Settings, draft: Draft, around: DaemonServices): void {
  const { account } = settings;
  const { media, ports } = readMedia(settings);
  // Skip mcast lines, which specify their own port.
  const first = media.find(({ kind }) => kind !== "mcast");
  const port = (first ?? ports.at(-1))?.port ?? PORT;
  convertPort(draft.table("[cluster]"), port, ports, first?.statement.line ?? Infinity);
  const cards = Map.groupBy(media, (medium) => medium.interface);
  const isSure = [...cards.values()].some((each) => each.some(({ kind }) => kind === "bcast"));
  for (const [card, each] of cards) {
    const broadcast = each.find(({ kind }) => kind === "bcast") ??
      each.find(({ kind }) => kind === "mcast");
    const table = draft.table("[[link]]");
    if (broadcast === undefined) speakTo(table, each, around, isSure);
    else {
      write(table, broadcast.kind, card, broadcast.statement);
      const { group, ttl = 1 } = broadcast;
      if (group !== undefined) table.set("group", group, broadcast.statement);
      if (ttl !== 1) table.set("ttl", ttl, broadcast.statement);
      for (const { kind, statement } of each) {
        if (statement === broadcast.statement) continue;
        const why = kind === broadcast.kind ? "is already defined" : "reaches the same hosts";
        account.needless(statement, `the ${broadcast.kind} link on ${card} ${why}`);
      }
    }
    const own = each[0]?.port ?? port;
    if (own !== port) table.set("port", own, each.map(({ statement }) => statement));
  }
  convertSerial(settings, draft);
}

/** Converts `serial DEVICE…` and `baud RATE`. Source: ha.cf(5). */
function convertSerial(settings: Settings, draft: Draft): void {
  const lines = settings.all("serial");
  const baud = settings.last("baud");
  const speed = readNumber(baud?.values[0] ?? "");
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
function convertPort(cluster: Table, port: number, ports: Media["ports"], first: number): void {
  const { account } = cluster;
  const last = ports.findLast(({ statement }) => statement.line < first);
  for (const said of ports) {
    const { statement } = said;
    if (said === last || said.port === PORT && port === PORT) {
      cluster.setUnless(PORT, "udpport", port, statement);
    } else if (said.port === port) {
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
          `to change it, set udpport = ${said.port} in [cluster]`,
      );
    }
  }
}

function write(table: Table, kind: Medium["kind"], card: string, ...from: Statement[]): void {
  table.set("kind", kind, from).set("interface", card, from);
}

/** The link that replaces the ucast lines of one interface. */
interface Choice {
  readonly kind: "ucast" | "bcast";
  readonly addresses?: Addresses;
  /** The kind of remark to report for this choice, if any. */
  readonly fate?: "changed" | "left";
  readonly text?: string;
}

function speakTo(
  table: Table,
  media: readonly Medium[],
  around: DaemonServices,
  isSure: boolean,
): void {
  const { account } = table;
  const [first] = media;
  if (first === undefined) return;
  const peers = [...new Set(media.flatMap(({ peer }) => peer ?? []))];
  const statements = media.map(({ statement }) => statement);
  const card = first.interface;
  const { kind, addresses, fate, text = "" } = choose(card, peers, around, isSure);
  write(table, kind, card, ...statements);
  if (addresses !== undefined) table.set("addresses", addresses, statements);
  else if (kind === "ucast") table.note(`Fill in: ${wanted(around.nodes)}`);
  if (fate !== undefined) account[fate](first.statement, text);
}

/**
 * Chooses the link for the ucast lines of one interface. They list addresses without node names,
 * whereas hb needs the address of each node. Every guess is marked with a remark.
 */
function choose(
  card: string,
  peers: readonly string[],
  around: DaemonServices,
  isSure: boolean,
): Choice {
  const { nodes, moving } = around;
  const known = addressesHere(card, peers, around);
  if (known !== null) return { kind: "ucast", addresses: known };
  if (moving.some((address) => isBeside(address, card, peers))) {
    const text = "converted to bcast because ha.cf does not list both nodes' addresses; this " +
      "network has a virtual IP, so broadcasts reach both nodes";
    return { kind: "bcast", fate: "changed", text };
  }
  if (peers.length === nodes.length && peers.every(isAddress)) {
    const addresses = Object.fromEntries(nodes.map((node, at) => [node, peers[at] ?? ""]));
    const text = "ha.cf does not map addresses to nodes, so they were assigned in node " +
      "order; run hb check on each node to verify them";
    return { kind: "ucast", addresses, fate: "left", text };
  }
  const unknown = `ha.cf does not list every node's address on ${card}`;
  if (isSure) {
    const text = `${unknown}, so the link was converted to bcast; if broadcasts do not reach ` +
      `the peer, set kind = "ucast" and ${wanted(nodes)}`;
    return { kind: "bcast", fate: "left", text };
  }
  // With three or more nodes, running on a node would identify only that node's address.
  const finder = nodes.length > 2
    ? ""
    : ", or run hb convert on one of the nodes to detect the addresses";
  const text = `${unknown}; complete this [[link]] with ${wanted(nodes)}${finder}`;
  return { kind: "ucast", fate: "left", text };
}

const wanted = (nodes: readonly string[]): string =>
  `addresses = ${tomlValue(Object.fromEntries(nodes.map((node) => [node, "…"])))}`;

const isAddress = (text: string): boolean => /^\d+\.\d+\.\d+\.\d+$/.test(text);

/**
 * Maps addresses to nodes if this host is one of two nodes: the local interface has one address,
 * and ha.cf has the other.
 */
function addressesHere(
  card: string,
  peers: readonly string[],
  { nodes, host, moving }: DaemonServices,
): Addresses | null {
  const self = nodes.find((node) => host !== null && isCalled(node, host.hostname));
  const other = nodes.find((node) => node !== self);
  if (host === null || self === undefined || other === undefined || nodes.length !== 2) return null;
  const held = (host.interfaces.find(({ name }) => name === card)?.addresses ?? [])
    .filter((each) => moving.every(({ address }) => !each.startsWith(`${address}/`)));
  const own = held.map((address) => address.split("/")[0] ?? "");
  const [peer, ...more] = peers.filter((address) => !own.includes(address));
  if (peer === undefined || more.length > 0 || !isAddress(peer)) return null;
  const named = peers.find((address) => own.includes(address));
  const beside = held.find((address) => isWithin(peer, address))?.split("/")[0];
  const mine = named ?? beside;
  return mine === undefined ? null : { [self]: mine, [other]: peer };
}

/** The prefix length assumed for a virtual IP without a netmask. */
const USUAL_PREFIX = 24;

/**
 * True if the virtual IP is on this link's network. A virtual IP relies on gratuitous ARP, so
 * broadcasts must reach both nodes there.
 */
function isBeside(
  { address, prefix, interface: at }: MovingAddress,
  card: string,
  peers: readonly string[],
): boolean {
  if (at !== null) return at === card;
  return peers.some((peer) => isWithin(peer, `${address}/${prefix ?? USUAL_PREFIX}`));
}

function isWithin(address: string, network: string): boolean {
  const parsed = parseNetwork(network);
  return parsed !== null && isInNetwork(address, parsed);
}
