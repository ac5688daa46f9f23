/** The pcs commands that list agents, or show the membership in Corosync's format. */
import type { PcsCommandLine } from "../../convert/mod.ts";
import type { ClusterConfig } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import {
  AGENT_STANDARDS,
  formatPcsAgentDescription,
  listAgentsWithSummaries,
  listAgentTypes,
  listOcfProviders,
} from "../agent_catalog.ts";
import { type ImitatedToolInvocation, ToolExitStatus, withActiveConfig } from "../tool.ts";
import { unwrapOrThrowPcsError } from "./host.ts";
import type { PcsRuntimeCommand } from "./runtime.ts";

type Lines = readonly string[];

const query = (
  usage: string,
  lines: (line: PcsCommandLine, call: ImitatedToolInvocation) => Lines | Promise<Lines>,
): PcsRuntimeCommand => ({
  usage,
  run: async (line, call) => {
    call.print(await lines(line, call));
    return ToolExitStatus.ok;
  },
});

const agentList = (kind: "resource" | "stonith"): PcsRuntimeCommand =>
  query(
    "[FILTER] [--nodesc]",
    ({ words: [filter = ""], options }, call) =>
      listAgentsWithSummaries(call, kind, filter, !options.has("--nodesc")),
  );

const description = (prefix: string): PcsRuntimeCommand =>
  query(
    "AGENT [--full]",
    ({ words: [name], options }, call) =>
      formatPcsAgentDescription(call, prefix + name, options.has("--full")),
  );

const snapshotQuery = (lines: (snapshot: ClusterStatusSnapshot) => Lines): PcsRuntimeCommand =>
  query("", async (_, call) => lines(unwrapOrThrowPcsError(await call.status()).snapshot));

const configQuery = (lines: (config: ClusterConfig) => Lines): PcsRuntimeCommand => ({
  usage: "",
  run: (_, call) =>
    withActiveConfig(call, (config) => {
      call.print(lines(config));
      return ToolExitStatus.ok;
    }),
});

const isConnected = ({ because }: NodeView): boolean => because === "self" || because === "heard";

const section = (title: string, ...lines: Lines): Lines => [
  title,
  "-".repeat(title.length),
  ...lines,
];

/**
 * Formats the member list as corosync-quorumtool does. Node IDs are positions in cluster.toml, as
 * in crm_node.
 */
const membership = ({ nodes, node: self }: ClusterStatusSnapshot): Lines =>
  section(
    "Membership information",
    "    Nodeid      Votes Name",
    ...nodes.flatMap((node, at) =>
      isConnected(node)
        ? `${String(at + 1).padStart(10)} ${String(node.votes).padStart(10)} ${node.name}` +
          (node.name === self ? " (local)" : "")
        : []
    ),
  );

function quorumStatus(snapshot: ClusterStatusSnapshot): Lines {
  const { nodes, node, quorum: { held, votes, of } } = snapshot;
  const isPair = nodes.length === 2 && of === 2;
  const field = (name: string, value: string | number): string => `${name}:`.padEnd(18) + value;
  return [
    ...section(
      "Quorum information",
      field("Nodes", nodes.filter(isConnected).length),
      field("Node ID", nodes.findIndex(({ name }) => name === node) + 1),
      field("Quorate", held ? "Yes" : "No"),
    ),
    "",
    ...section(
      "Votequorum information",
      field("Expected votes", of),
      field("Highest expected", of),
      field("Total votes", votes),
      field("Quorum", `${isPair ? 1 : Math.floor(of / 2) + 1}${held ? "" : " Activity blocked"}`),
      field("Flags", [...isPair ? ["2Node"] : [], ...held ? ["Quorate"] : []].join(" ")),
    ),
    "",
    ...membership(snapshot),
  ];
}

const clusterConfig = ({ name, nodes, links, deadtime }: ClusterConfig): Lines => [
  `Cluster Name: ${name}`,
  "Nodes:",
  ...nodes.flatMap((node, at) => [
    `  ${node.name}:`,
    ...links.flatMap((link, number) =>
      link.kind === "ucast" && node.name in link.addresses
        ? `    Link ${number} address: ${link.addresses[node.name]}`
        : []
    ),
    `    nodeid: ${at + 1}`,
  ]),
  "Totem Options:",
  `  token: ${deadtime}`,
];

export const PCS_QUERY_COMMANDS: Readonly<Record<string, PcsRuntimeCommand>> = {
  "resource standards": query("", () => AGENT_STANDARDS),
  "resource providers": query("", (_, call) => listOcfProviders(call)),
  "resource agents": query(
    "[STANDARD:PROVIDER]",
    ({ words }, call) => listAgentTypes(call, words[0]),
  ),
  "resource list": agentList("resource"),
  "stonith list": agentList("stonith"),
  "resource describe": description(""),
  "stonith describe": description("stonith:"),
  "status corosync": snapshotQuery((snapshot) => ["", ...membership(snapshot)]),
  "status quorum": snapshotQuery(quorumStatus),
  "quorum status": snapshotQuery(quorumStatus),
  "cluster config": configQuery(clusterConfig),
  "cluster config show": configQuery(clusterConfig),
};
