/** The status of a member of a Heartbeat 3 cluster, in the form of hb's own snapshot. */
import {
  type ClusterConfig,
  type Condition,
  conditionOf,
  type HbReleaseInfo,
  type Instant,
  millisBetween,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type NodeName,
  type ResourceReport,
  STOPPED_RESOURCE_REPORT,
} from "../../../model/mod.ts";
import {
  buildUnitViews,
  type ClusterStatusSnapshot,
  type LocalLinkStateTracker,
  type NodeLifecyclePhase,
  type NodeView,
} from "../../../engine/node/mod.ts";
import type { Executor } from "../../../engine/executor/mod.ts";
import type { ParsedAuthkeysFile } from "../protocol/mod.ts";
import type { HaresourcesGroupReconciler } from "./group_runner.ts";
import { ownershipMaskFromOtherNodesView } from "./group_ownership.ts";
import type { HaresourcesLine } from "./haresources_lines.ts";
import type { Heartbeat3PeerLivenessTracker } from "./partner.ts";
import type { GroupOwnershipProtocol } from "./takeover.ts";

/**
 * The state of a node that is a member of a Heartbeat 3 cluster. Status queries and administrator
 * commands use it.
 */
export interface Heartbeat3MemberState {
  readonly config: ClusterConfig;
  readonly self: NodeName;
  readonly heartbeatGeneration: number;
  readonly release: HbReleaseInfo;
  readonly authkeys: ParsedAuthkeysFile;
  readonly partner: Heartbeat3PeerLivenessTracker;
  readonly lines: readonly HaresourcesLine[];
  readonly groups: HaresourcesGroupReconciler;
  readonly executor: Executor;
  readonly takeover: GroupOwnershipProtocol;
  readonly links: LocalLinkStateTracker;
  readonly phase: NodeLifecyclePhase;
  /**
   * The warning to show while this node waits to switch from the Heartbeat 3 protocol to hb's own.
   * Null if there is no warning.
   */
  readonly awaited: string | null;
  readonly counters: Readonly<Record<string, number>>;
}

export function clusterSnapshotInHeartbeat3Mode(
  sources: Heartbeat3MemberState,
  now: Instant,
): ClusterStatusSnapshot {
  const { config, self, partner, groups, lines, release } = sources;
  const isPeerAlive = partner.state === "alive";
  const theirs = Object.fromEntries(
    lines.filter(({ side }) =>
      isPeerAlive && (ownershipMaskFromOtherNodesView(sources.takeover.theirs) & side) !== 0
    )
      .flatMap(({ unit }) => unit.members.map(({ id }) => [id, STARTED_REPORT] as const)),
  );
  const blocked = groups.givenUp.map((unit) => ({
    unit,
    why: `it failed to start on ${self}; to retry, run: hb cleanup`,
  }));
  const conditions = conditionsOf(sources);
  return {
    cluster: config.name,
    node: self,
    generation: sources.heartbeatGeneration,
    phase: sources.phase,
    // Heartbeat has no DC. Each node decides for itself, so it is shown as its own DC.
    apart: null,
    coordinator: sources.phase === "starting" ? null : self,
    epoch: null,
    quorum: { held: true, votes: isPeerAlive ? 2 : 1, of: 2, waitsFor: [] },
    fencing: { enabled: false, devices: [], history: [], pending: [] },
    arbiter: null,
    configDigest: "",
    level: release.highest,
    config: { outdated: false, next: null, keyless: [] },
    given: null,
    nodes: config.nodes.map(({ name }) =>
      name === self ? viewSelf(sources) : viewPartner(sources, now)
    ),
    units: buildUnitViews({
      nodes: [],
      config,
      units: lines.map(({ unit }) => unit),
      overrides: NO_RUNTIME_RESOURCE_OVERRIDES,
      resources: new Map([[self, groups.reports], [partner.name, theirs]]),
      left: new Map(),
      blocked: blocked.map((one) => ({ ...one, unsureOf: null })),
      placements: [],
    }),
    maintenance: false,
    wishes: NO_RUNTIME_RESOURCE_OVERRIDES,
    limited: [],
    links: sources.links.all(),
    pace: { worstLateness: 0, agentsAtOnce: 0 },
    properties: { "cluster-infrastructure": "heartbeat", "cluster-name": config.name },
    conditions,
    warnings: conditions.map(({ text }) => text),
    counters: sources.counters,
  };
}

const STARTED_REPORT: ResourceReport = { ...STOPPED_RESOURCE_REPORT, state: "started" };

function conditionsOf({ authkeys, awaited }: Heartbeat3MemberState): readonly Condition[] {
  const isSigned = authkeys.keys.get(authkeys.signs)?.method !== "crc";
  return [
    conditionOf(
      "heartbeat3_mode",
      "Heartbeat 3 compatibility mode (heartbeat3 in [compat]): hb's usual guarantees do " +
        "not apply. To see which do, run: hb check",
    ),
    ...isSigned ? [] : [
      conditionOf(
        "heartbeat3_unauthenticated",
        "Unauthenticated heartbeats: authkeys uses the crc method, so any host that can " +
          "reach the port can control this cluster",
      ),
    ],
    ...awaited === null ? [] : [conditionOf("heartbeat3_waiting", awaited)],
  ];
}

const COMMON = {
  standby: false,
  maintenance: false,
  worstSilence: 0,
  sameConfig: null,
  sameTerms: null,
  votes: 1,
  witness: false,
  unclean: null,
  watchdog: null,
  pings: {},
  attributes: { transient: {}, permanent: {}, utilization: {} },
  links: [],
} as const;

const SHOWN = {
  joining: { standing: "pending", state: "joining" },
  online: { standing: "online", state: "online" },
  offline: { standing: "offline", state: "offline" },
} as const;

const viewSelf = (
  { self, phase, heartbeatGeneration, release }: Heartbeat3MemberState,
): NodeView => ({
  ...COMMON,
  name: self,
  ...SHOWN[phase === "starting" ? "joining" : "online"],
  because: "self",
  generation: heartbeatGeneration,
  heardAgo: null,
  heardFor: null,
  late: false,
  hearsUs: null,
  hb: { ...release, understood: true },
});

function viewPartner({ partner }: Heartbeat3MemberState, now: Instant): NodeView {
  const { name, state, generation, aliveSince } = partner;
  const isPeerAlive = state === "alive";
  const isAwaited = isPeerAlive ? !partner.isActive : state === "unseen";
  return {
    ...COMMON,
    name,
    ...SHOWN[isAwaited ? "joining" : isPeerAlive ? "online" : "offline"],
    because: isPeerAlive ? "heard" : state,
    generation: generation === 0 ? null : generation,
    heardAgo: generation === 0 ? null : partner.silentFor(now),
    heardFor: isPeerAlive && aliveSince !== null ? millisBetween(aliveSince, now) : null,
    late: isPeerAlive && partner.isLate,
    hearsUs: null,
    hb: null,
  };
}
