/**
 * Builds status documents for tests. The sample cluster has two nodes, one link of each kind, and a
 * group `web` that contains vip and nginx.
 */
import {
  type AgentAction,
  asLinkName,
  asNodeName,
  asResourceId,
  asUnitName,
  type FinishedOperationReport,
  INFINITY,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  parseAgentRef,
  type ResourceState,
} from "../../../../src/model/mod.ts";
import type {
  ClusterStatusSnapshot,
  NodeView,
  ResourceStatusOnNode,
  ResourceView,
} from "../../../../src/engine/node/mod.ts";
import { renderStatusText, type StatusDocument } from "../../../../src/views/status/mod.ts";

/** Sun Nov 22 2026 08:52:13 UTC */
export const FIXTURE_TIME = Date.UTC(2026, 10, 22, 8, 52, 13);

export const n1 = asNodeName("n1");
export const n2 = asNodeName("n2");
export const n3 = asNodeName("n3");
export const web = asUnitName("web");
export const eth0 = asLinkName("bcast:eth0");
export const eth1 = asLinkName("ucast:eth1");

/** Renders the status as a single string. */
export const statusTextOf = (...drawn: Parameters<typeof renderStatusText>): string =>
  renderStatusText(...drawn).join("\n");

/** The view of the local node, which generates the document. */
export function localNodeView(changes: Partial<NodeView> = {}): NodeView {
  return {
    name: n1,
    standing: "online",
    state: "online",
    standby: false,
    maintenance: false,
    because: "self",
    generation: 4,
    heardAgo: null,
    worstSilence: 0,
    heardFor: null,
    late: false,
    hearsUs: null,
    sameConfig: true,
    hb: { version: "0.10.0", lowest: 1, highest: 1, understood: true },
    sameTerms: true,
    votes: 1,
    witness: false,
    unclean: null,
    watchdog: null,
    pings: {},
    attributes: { transient: {}, permanent: {}, utilization: {} },
    links: [],
    ...changes,
  };
}

/** The view of a healthy peer that is reachable over both links. */
export function peerView(changes: Partial<NodeView> = {}): NodeView {
  return {
    name: n2,
    standing: "online",
    state: "online",
    standby: false,
    maintenance: false,
    because: "heard",
    generation: 9,
    heardAgo: 120,
    worstSilence: 1210,
    heardFor: 100_000_000,
    late: false,
    hearsUs: true,
    sameConfig: true,
    hb: { version: "0.10.0", lowest: 1, highest: 1, understood: true },
    sameTerms: true,
    votes: 1,
    witness: false,
    unclean: null,
    watchdog: null,
    pings: {},
    attributes: { transient: {}, permanent: {}, utilization: {} },
    links: [
      { link: eth0, up: true, heardAgo: 120, gaps: [0, 1020, 1210] },
      { link: eth1, up: true, heardAgo: 121, gaps: [0, 1020, 1019] },
    ],
    ...changes,
  };
}

export function operationEntry(
  changes: Partial<FinishedOperationReport> = {},
): FinishedOperationReport {
  return {
    action: "start",
    interval: 0,
    role: null,
    status: 0,
    meaning: "ok",
    reason: "",
    wall: FIXTURE_TIME - 60_000,
    took: 37,
    ...changes,
  };
}

export const FAILED_MONITOR = operationEntry({
  action: "monitor",
  interval: 10_000,
  status: 7,
  meaning: "not running",
  reason: "no process matches /run/nginx.pid",
  wall: FIXTURE_TIME - 5000,
  took: 13,
});

export function reportOnNode(
  node: NodeView["name"],
  state: ResourceState,
  changes: Partial<ResourceStatusOnNode> & { readonly busy?: AgentAction | null } = {},
): ResourceStatusOnNode {
  const history = state === "started"
    ? [operationEntry()]
    : [operationEntry({ action: "stop", took: 86 })];
  const failures = { failcount: 0, lastFailure: null, failures: [] };
  return { node, state, promoted: false, busy: null, ...failures, history, ...changes };
}

export function resourceViewOf(id: string, agent: string, places: readonly ResourceStatusOnNode[]) {
  const parsed = parseAgentRef(agent);
  if (!parsed.ok) throw new Error(parsed.problem);
  const view: ResourceView = {
    id: asResourceId(id),
    agent: parsed.value,
    targetRole: null,
    managed: true,
    maintenance: false,
    migrationThreshold: INFINITY,
    on: places,
  };
  return view;
}

/** Builds the status of the resources vip and nginx. `places` gives their state on each node. */
export const webResourcesOn = (
  ...places: readonly ResourceStatusOnNode[]
): readonly ResourceView[] => [
  resourceViewOf("vip", "hb:vip", places),
  resourceViewOf("nginx", "lsb:nginx", places),
];

export function unitViewOf(
  resources: readonly ResourceView[],
  changes: Partial<ClusterStatusSnapshot["units"][number]> = {},
): ClusterStatusSnapshot["units"][number] {
  const { holder = n1 } = changes;
  return {
    name: web,
    isGroup: true,
    clone: null,
    targetRole: null,
    managed: true,
    maintenance: false,
    holders: holder === null ? [] : [holder],
    holder,
    lacks: null,
    blocked: null,
    unsureOf: null,
    resources,
    scores: [],
    ...changes,
  };
}

export function snapshotOf(changes: Partial<ClusterStatusSnapshot> = {}): ClusterStatusSnapshot {
  return {
    cluster: "shop",
    node: n1,
    generation: 4,
    phase: "joined",
    coordinator: n2,
    apart: null,
    epoch: { counter: 7, node: n2, generation: 9 },
    quorum: { held: true, votes: 2, of: 2, waitsFor: [] },
    given: null,
    fencing: { enabled: false, devices: [], history: [], pending: [] },
    arbiter: null,
    configDigest: "5f2c",
    level: 1,
    config: { outdated: false, next: null, keyless: [] },
    nodes: [localNodeView(), peerView()],
    units: [unitViewOf(webResourcesOn(reportOnNode(n1, "started"), reportOnNode(n2, "stopped")))],
    links: [{ link: eth0, up: true, why: "" }, { link: eth1, up: true, why: "" }],
    pace: { worstLateness: 0, agentsAtOnce: 4 },
    maintenance: false,
    wishes: NO_RUNTIME_RESOURCE_OVERRIDES,
    limited: [],
    properties: {},
    warnings: [],
    counters: { sent: 120, received: 118, "junk.badSignature": 2 },
    ...changes,
  };
}

/**
 * Sample entries for the split-brain guarantees in the status. They describe a two-node cluster
 * without fencing, after a node crashes and after a node hangs.
 */
const GUARANTEES: StatusDocument["promises"] = [
  {
    fault: "crash",
    atMostOne: true,
    atLeastOne: true,
    provided: null,
    because: "the others take over after 10s of silence",
    strengthen: [],
  },
  {
    fault: "hang",
    atMostOne: false,
    atLeastOne: true,
    provided: null,
    because: "there is no fencing",
    strengthen: ["fencing: a [[fence]] for every node"],
  },
];

/** Builds the status document of a healthy cluster, with the given changes. */
export function statusDocumentOf(
  changes: Partial<ClusterStatusSnapshot> = {},
  more: Partial<StatusDocument> = {},
): StatusDocument {
  return {
    madeAt: FIXTURE_TIME,
    madeBy: n1,
    version: "0.10.0",
    snapshot: snapshotOf(changes),
    events: [
      { wall: FIXTURE_TIME - 61_000, event: { kind: "started", generation: 4 } },
      { wall: FIXTURE_TIME - 60_500, event: { kind: "coordinator", node: n2, epoch: 7 } },
    ],
    activity: [{
      unit: web,
      spans: [{ from: FIXTURE_TIME - 3_600_000, to: FIXTURE_TIME - 5000, on: [n1] }],
    }],
    loopTurnedAgo: 20,
    deadtime: 10_000,
    promises: GUARANTEES,
    ...more,
  };
}
