/** Resolves the agent names in pcs commands, and queries the agents' meta-data. */
import { METADATA_QUERY_TIMEOUT, parseMetadataQueryOutcome } from "../engine/executor/mod.ts";
import type { AgentNameAndMetadata, PcsAgentsByName } from "../interop/convert/mod.ts";
import { CHILD_PROCESS_PATH_DIRS } from "../host/mod.ts";
import { asNodeName, parseAgentRef } from "../model/mod.ts";
import { installedAgents, resourceConfigForAgentTest } from "./check/agent.ts";
import type { CliIo } from "./io.ts";

const UNIT_LISTING_BYTES = 1024 * 1024;

export async function listResourceAndFenceAgents(io: CliIo): Promise<readonly string[]> {
  const directories = await Promise.all(CHILD_PROCESS_PATH_DIRS.map((path) => io.namesIn(path)));
  const programs = directories.flatMap((names) => names.ok ? names.value : []);
  const units = await io.runTool(
    ["systemctl", "list-unit-files", "--type=service", "--no-legend"],
    UNIT_LISTING_BYTES,
  );
  return [
    "hb:vip",
    ...await installedAgents(io),
    ...units.output.match(/^\S+(?=\.service\s)/gm)?.map((unit) => `systemd:${unit}`) ?? [],
    ...programs.filter((name) => /^fence_(?!ack_manual$|legacy$)/.test(name))
      .map((name) => `stonith:${name}`),
  ];
}

export async function resolvePcsAgents(
  names: readonly string[],
  io: CliIo,
): Promise<PcsAgentsByName> {
  const agents = new Map<string, readonly AgentNameAndMetadata[]>();
  for (const typed of new Set(names)) {
    const matches = typed.includes(":")
      ? [typed]
      : (await installedAgents(io)).filter((name) =>
        name.startsWith("ocf:") && name.toLowerCase().endsWith(`:${typed.toLowerCase()}`)
      );
    agents.set(
      typed,
      await Promise.all(
        matches.map(async (name) => ({ name, metadata: await metadataOf(name, io) })),
      ),
    );
  }
  return agents;
}

async function metadataOf(name: string, io: CliIo): Promise<AgentNameAndMetadata["metadata"]> {
  const fenceAgent = /^stonith:(fence_[\w-]+)$/.exec(name)?.[1];
  if (fenceAgent !== undefined) {
    return await io.queryFenceMetadata(fenceAgent, METADATA_QUERY_TIMEOUT);
  }
  const agent = parseAgentRef(name);
  if (!agent.ok || agent.value.class !== "ocf") return null;
  const host = io.agentHost(asNodeName(io.hostname()));
  const outcome = await io.queryAgent(
    resourceConfigForAgentTest(agent.value, {}),
    "meta-data",
    host,
    METADATA_QUERY_TIMEOUT,
  );
  return outcome && parseMetadataQueryOutcome(agent.value, outcome);
}
