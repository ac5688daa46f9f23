/** Checks the nodes and the heartbeat links between them. */
import { getOwnProperty } from "../../base/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import { formatTomlValue } from "../toml/toml_text.ts";
import type { ParsedLinkTable } from "../schema/cluster_schema.ts";

export const checkHasNodes: ConfigValidationRule = (checking) => {
  if (checking.draft.node?.length === 0) {
    checking.error([], "Cannot form a cluster: no nodes are defined; add a [[node]] for each host");
  }
};

export const checkHeartbeatLinks: ConfigValidationRule = (checking) => {
  const links = checking.draft.link;
  const several = (checking.draft.node?.length ?? 0) > 1;
  if (several && links?.length === 0) {
    checking.error(
      [],
      "Cannot form a cluster: no heartbeat links are defined; add a [[link]]",
    );
  }
  const lines = new Map<string, number>();
  for (const { index, value: link } of definedEntriesWithIndex(links)) {
    checkAddresses(checking, index, link);
    checkSocket(checking, index, link, lines);
  }
};

/** Maps each [[link]] key to the kinds of link that accept it. */
const OWN_KEYS: Readonly<Record<string, readonly string[]>> = {
  interface: ["ucast", "bcast", "mcast"],
  interfaces: ["ucast", "bcast", "mcast"],
  port: ["ucast", "bcast", "mcast"],
  addresses: ["ucast"],
  group: ["mcast"],
  ttl: ["mcast"],
  device: ["serial"],
  devices: ["serial"],
  baud: ["serial"],
};

function checkAddresses(
  checking: ConfigValidationContext,
  index: number,
  link: ParsedLinkTable,
): void {
  const { kind, addresses } = link;
  const path = ["link", index];
  if (kind === undefined) return;
  if (kind === "serial") checkSerialLink(checking, index, link);
  else if (link.interfaces !== null) checkInterfaces(checking, index, link);
  else if (link.interface === null) {
    checking.error(path, 'Cannot use this [[link]]: interface is missing; add interface = "eth0"');
  }
  for (const [foreign, kinds] of Object.entries(OWN_KEYS)) {
    if (kinds.includes(kind) || !link[foreign as keyof ParsedLinkTable]) continue;
    checking.error(
      [...path, foreign],
      `Cannot use ${foreign} on a ${kind} link: it applies only to ${kinds.join(", ")}; ` +
        `remove it, or set kind = "${kinds[0]}"`,
    );
  }
  if (kind !== "ucast" || addresses === undefined) return;
  const nodes = nodeNames(checking);
  const absent = nodes.filter((node) => !Object.hasOwn(addresses ?? {}, node));
  // Report missing addresses only if all node names are valid. If a name is invalid, the link may
  // list the address under that name.
  if (absent.length > 0 && nodes.length === checking.draft.node?.length) {
    checking.error(
      addresses === null ? path : [...path, "addresses"],
      `Cannot use this ucast link: it has no address for ${absent.join(", ")}; ` +
        `write addresses = ${
          formatTomlValue(Object.fromEntries(nodes.map((node) => [node, "…"])))
        }`,
    );
  }
  checkEachAddress(checking, index, addresses ?? {});
}

function checkInterfaces(
  checking: ConfigValidationContext,
  index: number,
  link: ParsedLinkTable,
): void {
  const { interfaces } = link;
  const path = ["link", index, "interfaces"];
  if (!interfaces) return;
  for (const node of Object.keys(interfaces)) {
    const why = checking.directory.explainUnknownNode(node);
    if (why !== null) {
      checking.error([...path, node], `Cannot use the interface of ${node}: ${why}`);
    }
  }
  const absent = nodeNames(checking).filter((node) => !Object.hasOwn(interfaces, node));
  if (link.interface !== null || absent.length === 0) return;
  checking.error(
    path,
    `Cannot use this [[link]]: it has no interface for ${absent.join(", ")}; ` +
      "list every node in interfaces, or set interface as the default",
  );
}

/** Checks that a serial link connects exactly two nodes. */
function checkSerialLink(
  checking: ConfigValidationContext,
  index: number,
  { device, devices }: ParsedLinkTable,
): void {
  const path = ["link", index];
  const nodes = nodeNames(checking);
  if (device === undefined || devices === undefined) return;
  if ((device === null) === (devices === null)) {
    checking.error(
      path,
      'Cannot use this serial link: set either device = "/dev/ttyS0" or devices = { … }',
    );
  } else if (device !== null && nodes.length > 2) {
    checking.error(
      [...path, "device"],
      "Cannot use this serial link: it can connect only two nodes; name them in devices = { … }",
    );
  } else if (devices !== null) {
    const ends = Object.keys(devices);
    if (ends.length === 2 && ends.every((end) => nodes.includes(end))) return;
    checking.error(
      [...path, "devices"],
      "Cannot use these devices: a serial link connects exactly two of the nodes " +
        `${nodes.join(", ")}`,
    );
  }
}

function checkEachAddress(
  checking: ConfigValidationContext,
  index: number,
  addresses: Readonly<Record<string, string | undefined>>,
): void {
  const families = new Set(Object.values(addresses).map((address) => address?.includes(":")));
  if (families.size > 1 && !families.has(undefined)) {
    checking.error(
      ["link", index, "addresses"],
      "Cannot mix IPv4 and IPv6 addresses on one link; define a separate link for each",
    );
  }
  const owners = new Map<string, string>();
  for (const [node, address] of Object.entries(addresses)) {
    const path = ["link", index, "addresses", node];
    const why = checking.directory.explainUnknownNode(node);
    if (why !== null) checking.error(path, `Cannot use the address of ${node}: ${why}`);
    if (address === undefined) continue;
    const owner = owners.get(address);
    if (owner !== undefined) {
      checking.error(path, `Cannot use address ${address} for ${node}: ${owner} already uses it`);
    }
    owners.set(address, owner ?? node);
  }
}

/**
 * Rejects a link with the same interface and port as an earlier link, because the two would receive
 * each other's datagrams.
 */
function checkSocket(
  checking: ConfigValidationContext,
  index: number,
  link: ParsedLinkTable,
  lines: Map<string, number>,
): void {
  const port = link.port === null ? checking.draft.cluster?.udpport : link.port;
  if (port === undefined) return;
  const path = ["link", index];
  // Check the link's default interface, and then each node's own interface. In the loop, an empty
  // node name selects the default interface.
  const nodes = nodeNames(checking);
  const fallback = link.interface ?? getOwnProperty(link.interfaces ?? {}, nodes[0] ?? "");
  for (const node of ["", ...nodes]) {
    const name = getOwnProperty(link.interfaces ?? {}, node) ?? fallback;
    if (!name) continue;
    const socket = `${node}:${name}:${port}`;
    const first = lines.get(socket);
    if (first !== undefined) {
      return checking.error(
        [...path, link.interfaces ? "interfaces" : "interface"],
        `Cannot use interface ${name} with port ${port}: the link on line ${first} ` +
          "already uses both; choose another interface or port",
      );
    }
    lines.set(socket, checking.line(path));
  }
}

const nodeNames = ({ draft }: ConfigValidationContext): readonly string[] =>
  definedEntriesWithIndex(draft.node).flatMap(({ value: { name } }) => name ?? []);
