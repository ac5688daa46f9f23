/** `hb link add` and `hb link remove`: the [[link]] tables of a running cluster. */
import {
  configuredVipAddresses,
  insertTomlItem,
  parseConfig,
  unsetTomlValue,
} from "../../config/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import {
  type ClusterConfig,
  isAttachedToLink,
  linkInterfaceOnNode,
  type NetworkLinkConfig,
  networkLinksOfNode,
} from "../../model/mod.ts";
import { joinWithAnd } from "../../views/status/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { defineEditCommand } from "../config/edit_command.ts";
import type { CliIo } from "../io.ts";
import {
  abortProcedure,
  parseConfigOrAbort,
  runAllOrAbort,
  unwrapOrAbort,
} from "../ssh/failure.ts";
import { type InspectedHostAddress, readAddresses } from "../ssh/addresses.ts";
import {
  fetchClusterStatusConfigAndKeys,
  prepareConfigCommitStep,
  requireClusterNode,
} from "./local_cluster.ts";
import { dynamicAddressWarnings, findHostAddressInSameSubnet } from "./network.ts";
import { planLinkPorts, type ServiceNode } from "./ports.ts";
import {
  type Connect,
  pollUntilNoProblem,
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  runProcedure,
} from "../ssh/procedure.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";

export const linkAddCommand: Command = {
  name: "link add",
  operands: "INTERFACE [HOST…]",
  summary: "Add a heartbeat link over SSH, and test it",
  details:
    "Run this command as root on a node. The ucast link connects the nodes with an address in\n" +
    "the subnet of INTERFACE, and hb opens its port in firewalld. HOST, as in hb setup,\n" +
    "defaults to the nodes' names.",
  examples: [
    { args: "eth1", purpose: "Add a second link" },
  ],
  options: PROCEDURE_OPTIONS,
  run: (given, io) => {
    const [name = "", ...hosts] = given.operands;
    const plan = (connect: Connect) => planLink(name, connect, given, io);
    return runProcedure("link add", hosts, plan, given, io);
  },
};

export const linkRemoveCommand: Command = defineEditCommand({
  name: "link remove",
  operands: "LINK",
  summary: "Remove a heartbeat link",
  details: "hb status shows the links' names. The port stays open.",
  examples: [{ args: "ucast:eth1", purpose: "Remove the link on eth1" }],
  options: [],
  prepare: ({ operands: [name = ""] }) =>
    ok((text) => {
      const names = parseConfig(text, "").config?.links.map((link): string => link.name) ?? [];
      return names.includes(name)
        ? unsetTomlValue(["link", names.indexOf(name)])(text)
        : refuse(`there is no link ${name}; the file defines ${names.join(", ")}`);
    }),
});

const MAX_INTERFACE_NAME = 15;

interface LinkEnd extends ServiceNode {
  readonly end: InspectedHostAddress;
}

async function planLink(
  name: string,
  connect: Connect,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  if (name.length > MAX_INTERFACE_NAME) {
    abortProcedure(`An interface name has at most ${MAX_INTERFACE_NAME} characters; see: ip link`);
  }
  const cluster = await fetchClusterStatusConfigAndKeys(given, io);
  const vips = configuredVipAddresses(cluster.config);
  const hosts = await connect(cluster.config.nodes.map((node) => node.name));
  const nodes = await runAllOrAbort(hosts, async (host): Promise<ServiceNode> => {
    await requireClusterNode(host, cluster);
    const addresses = await readAddresses(host);
    return { host, addresses: addresses.filter(({ address }) => !vips.has(address)) };
  });
  const ends = findEnds(name, nodes, cluster.snapshot.node);
  for (const { host, end } of ends) {
    dynamicAddressWarnings(host.name, [end]).forEach((line) => io.printError(line));
  }
  const existing = findExisting(ends, cluster.config);
  const byNode = (some: readonly LinkEnd[], key: "interface" | "address") =>
    Object.fromEntries(some.map(({ host, end }) => [host.name, end[key]]));
  const different = ends.filter(({ end }) => end.interface !== name);
  const text = existing ? cluster.text : unwrapOrAbort(
    insertTomlItem(["link"], {
      kind: "ucast",
      interface: name,
      ...different.length > 0 && { interfaces: byNode(different, "interface") },
      addresses: byNode(ends, "address"),
    })(cluster.text),
  );
  const config = parseConfigOrAbort(text);
  const link = existing ?? config.links.at(-1) as NetworkLinkConfig;
  for (const node of config.nodes.filter((node) => !isAttachedToLink(link, node.name))) {
    io.print(`The link omits ${node.name}`);
  }
  const places = ends.map(({ host, end }) => `${host.name} ${end.address}`).join(", ");
  const commit = existing
    ? []
    : [prepareConfigCommitStep(`add link ${link.name} (${places})`, cluster, text, given, io)];
  const ports = await runAllOrAbort(
    ends,
    (end) => planLinkPorts(end, config, [link]),
  );
  return {
    phases: [ports.flat(), commit],
    finish: async (timeout) => {
      io.print(`Waiting for heartbeats on ${link.name}`);
      await pollUntilNoProblem(() => explainSilence(ends, link), timeout, io);
      io.print(`${link.name} works between ${joinWithAnd(ends.map(({ host }) => host.name))}.`);
    },
  };
}

/** The interface of the local node selects the subnet, or else that of the first node with one. */
function findEnds(name: string, nodes: readonly ServiceNode[], local: string): readonly LinkEnd[] {
  const named = nodes.flatMap((node) =>
    node.addresses.filter((end) => end.interface === name).map((end) => ({ ...node, end }))
  );
  const first = named.find(({ host }) => host.name === local) ?? named[0] ??
    abortProcedure(
      `No node has an address on ${name}. Assign one on each node, and bring ${name} up`,
    );
  const ends = nodes.flatMap((node) => {
    const end = node.host === first.host
      ? first.end
      : findHostAddressInSameSubnet(node, first.end.address);
    return end === undefined ? [] : { ...node, end };
  });
  return ends.length > 1 ? ends : abortProcedure(
    `Only ${first.host.name} has an address in the subnet of ${first.end.address}/` +
      `${first.end.prefix}. Assign one on another node, and bring its interface up`,
  );
}

/** Finds the link that an earlier run added. Aborts if another link uses one of the interfaces. */
function findExisting(
  ends: readonly LinkEnd[],
  { links }: ClusterConfig,
): NetworkLinkConfig | undefined {
  const used = ends.map(({ host, end }) =>
    networkLinksOfNode(links, host.name).find((link) =>
      linkInterfaceOnNode(link, host.name) === end.interface
    )
  );
  const link = used.find((one) => one !== undefined);
  if (link === undefined || used.every((one) => one === link)) return link;
  const others = ends.filter((_, at) => used[at] !== link).map(({ host }) => host.name);
  return abortProcedure(
    `The link ${link.name} already uses this network, without ${joinWithAnd(others)}. Extend it ` +
      `with hb config edit, or first run: hb link remove ${link.name}`,
  );
}

async function explainSilence(
  ends: readonly LinkEnd[],
  link: NetworkLinkConfig,
): Promise<string | null> {
  for (const { host } of ends) {
    const { nodes } = await fetchClusterSnapshotViaHost(host);
    const silent = ends.find((peer) =>
      peer.host !== host && !nodes.find(({ name }) => name === peer.host.name)?.links
        .some((one) => one.link === link.name && one.up)
    );
    if (silent === undefined) continue;
    return `${host.name} receives no heartbeats from ${silent.host.name} on ${link.name}. Check ` +
      `the cable, and the firewall on ${host.name} for port ${link.port}/udp. ` +
      `To undo, run: hb link remove ${link.name}`;
  }
  return null;
}
