/** Finds the mistyped agent names and parameters that a configuration change introduces. */
import {
  checkConfigAgainstHost,
  type ConfigParseResult,
  type ConfigProblem,
} from "../../config/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import { queryAgentMetadata } from "./agent_metadata.ts";
import type { CliIo } from "../io.ts";

/**
 * Returns the new warnings about agents and their parameters that the change from `before` to
 * `after` causes. Queries only this host's agents, and only for changed resources and fence
 * devices. Omits errors, because the daemons report them.
 */
export async function agentWarningsAddedByChange(
  before: ConfigParseResult,
  after: ConfigParseResult,
  file: string,
  node: NodeName,
  io: CliIo,
): Promise<readonly ConfigProblem[]> {
  const { config } = after;
  if (config === null) return [];
  const resources = changed(config.resources, before.config?.resources);
  const devices = changed(config.fencing.devices, before.config?.fencing.devices);
  if (resources.length + devices.length === 0) return [];
  const host = io.hostFacts(config.keysFile);
  const subset = { ...config, resources, fencing: { ...config.fencing, devices } };
  const facts = { ...host, agents: await queryAgentMetadata(subset, node, host, io) };
  const known = new Set(
    checkConfigAgainstHost(before, node, facts, file).map(({ message }) => message),
  );
  return checkConfigAgainstHost(after, node, facts, file)
    .filter(({ severity, message }) => severity === "warning" && !known.has(message));
}

function changed<Item extends { readonly agent: unknown; readonly params: unknown }>(
  items: readonly Item[],
  before: readonly Item[] = [],
): readonly Item[] {
  const keyOf = ({ agent, params }: Item): string => JSON.stringify([agent, params]);
  const known = new Set(before.map(keyOf));
  return items.filter((item) => !known.has(keyOf(item)));
}
