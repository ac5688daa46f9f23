/** Builders for small clusters, for tests of a single scheduler stage. */
import type { OperationOptions, ResourceMetaAttributes } from "../../../../src/model/mod.ts";
import type {
  ResourceStateOnNode,
  SchedulerClusterProperties,
  SchedulerInput,
  SchedulerNodeInput,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../../../../src/engine/scheduler/input.ts";

export const DEFAULT_CLUSTER_OPTIONS: SchedulerClusterProperties = {
  clusterName: null,
  noQuorumPolicy: "stop",
  symmetric: true,
  stopAllResources: false,
  maintenanceMode: false,
  enableStartupProbes: true,
  fencingEnabled: false,
  fencingAction: "reboot",
  startupFencing: true,
  concurrentFencing: false,
  priorityFencingDelay: 0,
  watchdogFencing: false,
  stopOrphanResources: true,
  stopOrphanActions: true,
  removeAfterStop: false,
  nodeHealth: { strategy: "none", base: 0, red: 0, yellow: 0, green: 0 },
  placementStrategy: "default",
  shutdownLock: null,
  unfencing: false,
};

export const aNode = (
  name: string,
  changes: Partial<SchedulerNodeInput> = {},
): SchedulerNodeInput => ({
  id: name,
  name,
  kind: "member",
  online: true,
  unclean: null,
  pending: false,
  standby: false,
  maintenance: false,
  shutdown: false,
  seen: true,
  dc: false,
  score: 0,
  attributes: new Map(),
  utilization: new Map(),
  probes: true,
  ...changes,
});

const AGENT = { class: "ocf", provider: "heartbeat", type: "Dummy" };

export const aPrimitive = (
  id: string,
  meta: ResourceMetaAttributes = {},
  operations: readonly OperationOptions[] = [],
  changes: Partial<SchedulerPrimitiveInput> = {},
): SchedulerPrimitiveInput => ({
  kind: "primitive",
  id,
  meta,
  defaults: {},
  agent: AGENT,
  operations,
  operationDefaults: () => ({}),
  utilization: new Map(),
  params: new Map(),
  ...changes,
});

export const aFact = (
  resource: string,
  node: string,
  changes: Partial<ResourceStateOnNode> = {},
): ResourceStateOnNode => ({
  resource,
  node,
  agent: AGENT,
  role: "started",
  failureIgnored: false,
  reaction: null,
  nextRole: null,
  bans: [],
  pending: null,
  recurring: [],
  definition: "same",
  ...changes,
});

export const aCluster = (
  nodes: readonly SchedulerNodeInput[],
  resources: readonly SchedulerResourceInput[],
  facts: readonly ResourceStateOnNode[],
  changes: Partial<SchedulerInput> = {},
): SchedulerInput => ({
  now: 1_000_000,
  options: DEFAULT_CLUSTER_OPTIONS,
  quorum: true,
  nodes,
  resources,
  constraints: {
    locations: [],
    colocations: [],
    colocationSets: [],
    orders: [],
    orderSets: [],
    tickets: [],
  },
  tickets: [],
  facts,
  failures: [],
  ...changes,
});
