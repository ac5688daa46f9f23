/** Prepares the configuration for printing by redacting its secrets. */
import { redactConfig } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { ToolCall } from "./tool.ts";

/** hb sets the first variable for resource agents, and DRBD sets the second for its handlers. */
const CALLER_VARIABLES: readonly string[] = ["OCF_RESOURCE_INSTANCE", "DRBD_RESOURCE"];

export const isAgentCall = (call: ToolCall): boolean =>
  CALLER_VARIABLES.some((name) => call.environment(name));

/**
 * Redacts the secrets unless the user passed `--show-secrets`. Agents and handlers receive the real
 * values, because they act on them and must not wait for the meta-data of other agents.
 */
export async function configForDisplay(
  call: ToolCall,
  config: ClusterConfig,
  showSecrets: boolean,
): Promise<ClusterConfig> {
  if (showSecrets || isAgentCall(call)) return config;
  const resources = config.resources.filter(({ params }) => Object.keys(params).length > 0);
  return redactConfig(config, await call.describeAgents?.({ ...config, resources }));
}
