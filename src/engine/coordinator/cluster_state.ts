/**
 * Builds the cluster state from which the DC computes a plan. Other nodes can build it too. Their
 * copy lacks each resource's last active node and the unfinished actions, which only the DC tracks.
 */
import type {
  ClusterConfig,
  ClusterNodeState,
  ClusterState,
  DispatchedActionName,
  NodeName,
  ResourceId,
  RuntimeSettingsByKey,
  UnitName,
} from "../../model/mod.ts";
import {
  bansInRuntimeSettings,
  lastingMovesIn,
  pendingMoves,
  runtimeOverridesIn,
} from "../settings/mod.ts";

/**
 * A node's state, without the actions that the DC has dispatched to it. `version` changes whenever
 * the state of the node's resources changes.
 */
export type NodeStateWithoutDcOrders = Omit<ClusterNodeState, "ordered"> & {
  readonly version: string;
};

export interface ClusterStateInputs {
  readonly config: ClusterConfig;
  readonly definitions: ClusterState["definitions"];
  readonly settings: RuntimeSettingsByKey;
  readonly coordinator: NodeName | null;
  readonly quorum: boolean;
  readonly hadQuorum: boolean;
  readonly outdatedReplicas?: ClusterState["outdatedReplicas"];
  readonly hinderedReplicas?: ClusterState["hinderedReplicas"];
  readonly positions?: ClusterState["positions"];
  /** The latest wall-clock time passed to the engine, in seconds since 1970. */
  readonly wallSeconds: number;
}

/**
 * State that the DC collects while it is the DC, such as each resource's last active node. The
 * nodes' reports do not contain it. See `active_nodes.ts`.
 */
export interface CoordinatorEpochState {
  readonly kept: ReadonlyMap<UnitName, { readonly node: NodeName }>;
  readonly announce: ReadonlySet<UnitName>;
  readonly lastHolders: ReadonlyMap<ResourceId, NodeName>;
  readonly isFailbackDue: boolean;
}

export const EMPTY_COORDINATOR_EPOCH_STATE: CoordinatorEpochState = {
  kept: new Map(),
  announce: new Set(),
  lastHolders: new Map(),
  isFailbackDue: false,
};

export const buildClusterState = (
  {
    config,
    definitions,
    settings,
    coordinator,
    quorum,
    hadQuorum,
    wallSeconds,
    outdatedReplicas = [],
    hinderedReplicas = [],
    positions = {},
  }: ClusterStateInputs,
  nodes: readonly ClusterNodeState[],
  { kept, announce, lastHolders, isFailbackDue }: CoordinatorEpochState,
): ClusterState => ({
  config,
  coordinator,
  nodes,
  quorum,
  hadQuorum,
  now: wallSeconds,
  definitions,
  wishes: runtimeOverridesIn(settings),
  bans: bansInRuntimeSettings(settings, config),
  ...outdatedReplicas.length > 0 && { outdatedReplicas },
  ...hinderedReplicas.length > 0 && { hinderedReplicas },
  ...Object.keys(positions).length > 0 && { positions },
  moves: Object.fromEntries(pendingMoves(settings).map(({ unit, to }) => [unit, { to }])),
  ...lastingMovesIn(settings).length > 0 && { lastingMoves: lastingMovesIn(settings) },
  kept: Object.fromEntries([...kept].map(([unit, { node }]) => [unit, node])),
  lastHolders: Object.fromEntries(lastHolders),
  announce: [...announce],
  ...isFailbackDue && { isFailbackDue },
});

export const nodesWithInFlightActions = (
  nodes: readonly NodeStateWithoutDcOrders[],
  ordered: (node: NodeName) => ReadonlyMap<ResourceId, DispatchedActionName>,
): readonly (NodeStateWithoutDcOrders & ClusterNodeState)[] =>
  nodes.map((node) => ({ ...node, ordered: Object.fromEntries(ordered(node.name)) }));
