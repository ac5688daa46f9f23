/**
 * Derives the settings for running resource agents on this node from the configuration and the
 * agents' meta-data.
 */
import { configuredVipAddresses } from "../../config/mod.ts";
import {
  type Backends,
  backendsIn,
  type ClusterConfig,
  formatAgentRef,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
} from "../../model/mod.ts";
import { AGENT_TRAITS_WITHOUT_METADATA, type AgentTraitsMap } from "./agent/agent_traits.ts";
import { defaultNfsScopesIn } from "./agent/nfs_scope.ts";
import { type EffectiveCloneMetaAttributes, resourceInstancesOf } from "./clone_traits.ts";
import { earlyStartsIn } from "./monitoring/early_starts.ts";

export interface ResourceExecutorConfig {
  /**
   * Every resource that this node can run, paired with the settings of its clone. The settings are
   * null if the resource is not cloned.
   */
  readonly instances: readonly (readonly [ResourceConfig, EffectiveCloneMetaAttributes | null])[];
  readonly agents: AgentTraitsMap;
  /**
   * True once the agents' meta-data is known. No probe runs before that, because the meta-data
   * provides the timeouts.
   */
  readonly areAgentsKnown: boolean;
  readonly startFailureIsFatal: boolean;
  readonly retryFailed: boolean;
  readonly virtualIps?: ReadonlySet<string>;
  readonly backends?: Backends;
  readonly earlyStarts?: ReadonlySet<ResourceId>;
  readonly nfsScopes?: ReadonlyMap<ResourceId, string>;
}

/**
 * Derives the settings for running resource agents on this node. A witness gets an empty list of
 * resources.
 * @param agents the agents' meta-data, or null if it is not known yet.
 */
export const deriveResourceExecutorConfig = (
  config: ClusterConfig,
  agents: AgentTraitsMap | null,
  self: NodeName,
): ResourceExecutorConfig => ({
  instances: isWitness(config, self) ? [] : resourceInstancesOf(config),
  agents: agents ??
    new Map(
      config.resources.map(({ agent }) => [formatAgentRef(agent), AGENT_TRAITS_WITHOUT_METADATA]),
    ),
  areAgentsKnown: agents !== null,
  startFailureIsFatal: config.options.startFailureIsFatal,
  retryFailed: config.retryFailed,
  virtualIps: configuredVipAddresses(config),
  backends: backendsIn(config),
  earlyStarts: earlyStartsIn(config),
  nfsScopes: defaultNfsScopesIn(config),
});

const isWitness = ({ nodes }: ClusterConfig, self: NodeName): boolean =>
  nodes.some(({ name, witness }) => witness && name === self);
