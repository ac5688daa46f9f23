/** Prepares the configuration for printing by redacting its secrets. */
import { type AgentMetadataByName, redactConfig, redactToml } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { ImitatedToolInvocation } from "./tool.ts";

/**
 * Environment variables that identify an automated caller. hb sets the first for resource agents,
 * and DRBD sets the second for its handlers.
 */
const CALLER_VARIABLES: readonly string[] = ["OCF_RESOURCE_INSTANCE", "DRBD_RESOURCE"];

export const isCalledByAgentOrDrbdHandler = (call: ImitatedToolInvocation): boolean =>
  CALLER_VARIABLES.some((name) => call.environment(name));

/**
 * Returns the configuration with its secrets redacted, unless the user passed `--show-secrets`.
 * Redaction is also skipped if the caller is a resource agent or DRBD handler. Those callers need
 * the real values, and must not wait while the redaction reads agent meta-data.
 */
export async function redactConfigUnlessSecretsWanted(
  call: ImitatedToolInvocation,
  config: ClusterConfig,
  showSecrets: boolean,
): Promise<ClusterConfig> {
  if (showSecrets || isCalledByAgentOrDrbdHandler(call)) return config;
  return redactConfig(config, await agentsOf(call, config));
}

/** Redacts the text of cluster.toml, which `config` was parsed from. */
export const redactSource = async (
  call: ImitatedToolInvocation,
  config: ClusterConfig,
  text: string,
): Promise<string> => redactToml(text, await agentsOf(call, config), false);

async function agentsOf(
  call: ImitatedToolInvocation,
  config: ClusterConfig,
): Promise<AgentMetadataByName> {
  const resources = config.resources.filter(({ params }) => Object.keys(params).length > 0);
  return await call.describeAgents?.({ ...config, resources }) ?? new Map();
}
