/** Queries the metadata of a configuration's resource and fence agents on this host. */
import {
  type AgentMetadata,
  METADATA_QUERY_TIMEOUT,
  parseMetadataQueryOutcome,
} from "../../engine/executor/mod.ts";
import { agentPath, type HostFacts } from "../../config/mod.ts";
import { refuse, type Result } from "../../base/mod.ts";
import {
  type AgentRef,
  type ClusterConfig,
  formatAgentRef,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

/** The timeout for querying a fence agent's metadata. */
const FENCE_METADATA_TIMEOUT: Millis = 10_000;

type Answer = Result<AgentMetadata, string>;
/**
 * The metadata of each agent, or the reason why it could not be queried. The key is the agent's
 * name in cluster.toml.
 */
export type MetadataByAgent = ReadonlyMap<string, Answer>;

/**
 * Queries the metadata of each configured resource agent and fence agent once. The result omits
 * agents that are not installed or provide no metadata.
 */
export async function queryAgentMetadata(
  { nodes, resources, fencing: { devices } }: ClusterConfig,
  node: NodeName,
  facts: HostFacts,
  io: CliIo,
): Promise<MetadataByAgent> {
  const isWitness = nodes.some(({ name, witness }) => name === node && witness);
  const questions = new Map<string, () => Promise<Answer | null>>();
  for (const resource of isWitness ? [] : resources) {
    const path = agentPath(resource.agent, facts);
    if (path === null) continue;
    questions.set(
      formatAgentRef(resource.agent),
      () => queryResourceAgent(resource, path, node, io),
    );
  }
  for (const { agent, from } of devices) {
    if (agent.kind !== "fence" || !from.includes(node) || !facts.commandPath(agent.name)) continue;
    questions.set(agent.name, () => io.queryFenceMetadata(agent.name, FENCE_METADATA_TIMEOUT));
  }
  const answers: [string, Answer][] = [];
  for (const [name, question] of questions) {
    const answer = await question();
    if (answer !== null) answers.push([name, answer]);
  }
  return new Map(answers);
}

async function queryResourceAgent(
  resource: ResourceConfig,
  path: string,
  node: NodeName,
  io: CliIo,
): Promise<Answer | null> {
  const host = io.agentHost(node);
  const outcome = await io.queryAgent(resource, "meta-data", host, METADATA_QUERY_TIMEOUT);
  if (outcome === null) {
    const why = isScript(resource.agent) ? await io.whyNotRun(path) : null;
    return why === null ? null : refuse(why);
  }
  // Ignore a failed query: an agent need not implement meta-data, and systemd is not running while
  // an OS image is being built.
  if (outcome.kind === "exited" && outcome.status !== 0) return null;
  const metadata = parseMetadataQueryOutcome(resource.agent, outcome);
  return !metadata.ok && outcome.kind === "timedOut"
    ? refuse(`${metadata.problem}; the timeouts shown ignore the agent's recommendations`)
    : metadata;
}

/**
 * LSB and Heartbeat scripts have no meta-data action, so hb checks only that they can be executed.
 */
const isScript = ({ class: kind }: AgentRef): boolean => kind === "lsb" || kind === "heartbeat";
