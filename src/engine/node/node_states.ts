/**
 * Derives the state (online, offline, unclean, …) of every node from this node's knowledge. No
 * other code does so.
 *
 * Invariant: only the function `departed` marks a node as offline, and it requires evidence that
 * the node's resources have stopped (`model/state/stop_evidence.ts`).
 */
import { doesSenderFollowDcInEpoch, type NodeStateWithoutDcOrders } from "../coordinator/mod.ts";
import {
  type AlivePeer,
  isTwoNodeCluster,
  type Peer,
  type UnreachableNodeStopEvidence,
  type UnreachablePeer,
} from "../membership/mod.ts";
import {
  compareEpochs,
  digestListsOverlap,
  type FencingReport,
  type Instant,
  isFencingEnabled,
  isWitness,
  millisBetween,
  mustStopWithoutQuorum,
  type NodeName,
  type NodeReport,
  type NodeState,
  type RecognizedDcAndEpoch,
  type ResourceId,
  type ResourceReport,
  type ResourceStopEvidence,
  type UncleanReason,
  unfencingDevicesOf,
  withPossibleSuccessors,
} from "../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../reconfiguration/mod.ts";
import { configuredInstancesOf } from "../scheduler/mod.ts";
import {
  isInMaintenance,
  isNodeInStandby,
  leaseExemptionOf,
  nodeAttributesOrUtilizationOf,
  resourceListOf,
} from "../settings/mod.ts";
import type { FullHeartbeatMessage, SenderLifecyclePhase } from "../wire/mod.ts";
import type { NodeEngineComponents } from "./node_parts.ts";

/**
 * The inputs from which node states are derived: the engine's components, the active configuration
 * with its runtime state, and the current time.
 */
interface Sources extends NodeEngineComponents, ActiveConfigWithRuntimeState {
  readonly now: Instant;
}

export function deriveNodeStates(
  parts: NodeEngineComponents,
  view: ActiveConfigWithRuntimeState,
  now: Instant,
): readonly NodeStateWithoutDcOrders[] {
  const sources = { ...parts, ...view, now };
  return view.config.nodes.map(({ name }) => {
    const seen = name === parts.self ? ownNodeState(sources) : peerState(name, sources);
    const readiness = parts.readiness.of(name);
    const isDifferent = !seen.sameConfig && seen.departure === undefined;
    const outdated = isDifferent ? parts.transactions.installationOn(name) : null;
    return { ...seen, ...readiness && { readiness }, ...outdated && { outdated } };
  });
}

function ownNodeState(sources: Sources): NodeStateWithoutDcOrders {
  const { self, lifecycle: { phase }, executor, leadership, safeguards, now } = sources;
  const nodeState = leadership.coordinator === null
    ? "joining"
    : stateForPhase(phase, self, sources);
  const { resources } = executor.changesSince(0, now);
  const attributes = attributesOf(self, sources);
  const version = String(executor.version);
  return {
    name: self,
    standing: nodeState,
    sameConfig: true,
    resources,
    attributes,
    version,
    unclean: null,
    fenceProblem: null,
    reach: safeguards.pingScoreOf(self),
    ...unfencingState(self, safeguards.fencing, false, sources),
  };
}

/**
 * Returns the node's unfencing state, or an empty object if unfencing is done or not needed.
 * @param wasFenced if true, the node needs unfencing again (state "blocked"), whatever its report
 * shows. The node may not know yet that it was fenced.
 */
function unfencingState(
  name: NodeName,
  { unfencing }: FencingReport,
  wasFenced: boolean,
  { config }: Sources,
): Pick<NodeStateWithoutDcOrders, "unfencing"> {
  if (unfencing === undefined && unfencingDevicesOf(config.fencing, name).length === 0) return {};
  const state = wasFenced ? "blocked" : unfencing?.state ?? "blocked";
  return state === "done" ? {} : { unfencing: state };
}

/**
 * Merges a node's attributes. From highest to lowest precedence, the sources are transient
 * attributes, runtime settings and cluster.toml.
 */
export function attributesOf(
  name: NodeName,
  { config, settings, attributes }: Pick<Sources, "config" | "settings" | "attributes">,
): Readonly<Record<string, string>> {
  const configured = config.nodes.find((node) => node.name === name)?.attributes ?? {};
  return {
    ...nodeAttributesOrUtilizationOf(settings, "attribute", name, configured),
    ...attributes.dampenedOf(name),
  };
}

function peerState(name: NodeName, sources: Sources): NodeStateWithoutDcOrders {
  const report = sources.reports.of(name);
  const outdated = report === null ? [] : sources.manualControl.outdatedIn(report);
  return {
    unclean: null,
    fenceProblem: null,
    ...peerResources(name, sources),
    ...report &&
      unfencingState(
        name,
        report.fencing,
        sources.entries.wasFenced(name, report.generation),
        sources,
      ),
    reach: sources.safeguards.pingScoreOf(name),
    attributes: attributesOf(name, sources),
    version: `${report?.generation} ${report?.version} ${outdated.join()}`,
  };
}

type SeenResources =
  & Pick<NodeStateWithoutDcOrders, "name" | "standing" | "sameConfig" | "resources">
  & Partial<Pick<NodeStateWithoutDcOrders, "unclean" | "fenceProblem" | "departure">>;

function peerResources(name: NodeName, sources: Sources): SeenResources {
  const absence = absenceOf(name, sources);
  const peer = sources.membership.peer(name);
  // An unreachable node's resources normally count as stopped only after its lease has expired.
  // With `no_quorum = "ignore"`, do not wait for that, because each partition runs all resources
  // anyway.
  const isSure = absence.isLeaseExpired ||
    (sources.config.noQuorum === "ignore" && !hasReturnedElsewhere(name, peer, sources));
  const report = sources.reports.of(name);
  const ending = sources.entries.endingOf(name, sources.config, sources.now);
  if (ending === "fenced" || ending === "off") return absent(name, "fenced", sources);
  switch (peer.kind) {
    case "unseen":
      if (ending === "added") return departed(name, "neverEligible");
      if (ending === "left") return absent(name, "reported", sources);
      if (!sources.membership.off(name) || !isSure) return unknown(name, sources);
      return sources.config.fencing.startup
        ? stateAfterLeaseExpiry(name, { kind: "unheard" }, sources)
        : timedOut(name, sources);
    case "silent":
      if (peer.cause === "left") {
        if (hasFinalReport(name, peer, sources)) {
          const isGone = isSure || absence.isShutdownFinal ||
            !mustStopWithoutQuorum(sources.config);
          return isGone
            ? stateAfterShutdown(name, leftBehind(report), sources)
            : unknown(name, sources);
        }
        // The peer has announced its shutdown in a heartbeat, but its last report may still be in
        // transit. Wait up to deadtime for that report.
        if (millisBetween(peer.lastHeartbeatAt, sources.now) < sources.membership.deadtime) {
          return unknown(name, sources);
        }
      }
      if (ending === "left") return absent(name, "reported", sources);
      return isSure
        ? stateAfterLeaseExpiry(name, { kind: "silent" }, sources)
        : unknown(name, sources);
    case "alive":
      return reachablePeerState(name, peer, sources);
  }
}

/**
 * True if the node's daemon has restarted, and another member has seen this before the local node.
 * Heartbeats from the restarted daemon should soon reach the local node too.
 */
const hasReturnedElsewhere = (name: NodeName, peer: Peer, { leadership }: Sources): boolean =>
  leadership.generationOf(name) > (peer.kind === "unseen" ? 0 : peer.generation);

/**
 * Returns the state of a node whose lease has expired. Without fencing, the node is offline. With
 * fencing, it is unclean until it is confirmed to be off.
 */
function stateAfterLeaseExpiry(
  name: NodeName,
  why: UncleanReason,
  sources: Sources,
): SeenResources {
  const { config, reports, leadership: { pendingFences } } = sources;
  if (isWitness(sources.config, name)) return departed(name, "neverEligible");
  if (!isFencingEnabled(config.fencing)) return timedOut(name, sources);
  const resources = reports.lastOf(name)?.resources ?? null;
  const fenceProblem = pendingFences.find(({ node }) => node === name)?.problem ?? null;
  return { name, standing: "unclean", sameConfig: true, resources, unclean: why, fenceProblem };
}

/**
 * The state of a node that has shut down. If a stop failed there and fencing is configured, the
 * node is unclean.
 */
function stateAfterShutdown(
  name: NodeName,
  left: Readonly<Record<ResourceId, ResourceReport>>,
  sources: Sources,
): SeenResources {
  const stuck = Object.entries(left).find(([, { state }]) => state === "stopFailed");
  if (stuck !== undefined && isFencingEnabled(sources.config.fencing)) {
    return stateAfterLeaseExpiry(
      name,
      { kind: "leftRunning", resource: stuck[0] as ResourceId },
      sources,
    );
  }
  return absent(name, "reported", sources, left);
}

/**
 * True if this node has received the last report that the peer sent before it shut down. No newer
 * report can follow it.
 */
const hasFinalReport = (
  name: NodeName,
  { generation, report }: UnreachablePeer,
  sources: Pick<Sources, "reports">,
) => report !== null && sources.reports.current(name, generation, report) !== null;

/**
 * Returns the state of a reachable peer. The peer's report is trusted only in these cases:
 * - The peer is a member, and wrote the report in the current DC's epoch.
 * - The peer has accepted no DC, and the report is its latest.
 *
 * In both cases, no other DC can have changed the peer's resources since the report. See "Current
 * reports" in docs/internals/safety.md.
 */
function reachablePeerState(name: NodeName, peer: AlivePeer, sources: Sources): SeenResources {
  const { keepalive, generation } = peer;
  const report = sources.reports.of(name);
  // Check that the peer's heartbeat and report both use this node's configuration. A report is
  // meaningful only with the configuration that it was written for.
  const sameConfig = [keepalive?.configDigest, report?.configDigest].every((digest) =>
    digest !== undefined && digestListsOverlap(digest, sources.configDigest)
  );
  const unknownState = {
    ...unknown(name, sources),
    ...isWitness(sources.config, name) ? {} : { sameConfig },
  };
  if (keepalive === null || report?.generation !== generation) return unknownState;
  const { follows: followed, version } = report;
  const resources = withoutOutdatedProbes(report, sources);
  if (isFollower(name, keepalive, sources) && isInThisEpoch(followed, sources)) {
    const nodeState = stateForPhase(keepalive.phase, name, sources);
    return { name, standing: nodeState, sameConfig, resources };
  }
  const isFree = keepalive.coordinator === null && followed === null;
  const isLatest = version >= keepalive.report;
  const isKnown = isFree && isLatest && !isWitness(sources.config, name);
  return isKnown ? { name, standing: "joining", sameConfig, resources } : unknownState;
}

/**
 * Returns the resource states from a node's report. A resource's state is changed to "unknown" if
 * an administrator may have started it manually after it was last probed.
 */
function withoutOutdatedProbes(
  report: NodeReport,
  { manualControl }: Sources,
): NodeReport["resources"] {
  const outdated = manualControl.outdatedIn(report)
    .map((id) => [id, { ...report.resources[id], state: "unknown" }]);
  return outdated.length === 0
    ? report.resources
    : { ...report.resources, ...Object.fromEntries(outdated) };
}

/**
 * True if a peer wrote its report under this node's current DC and epoch. `followed` is the DC and
 * epoch recorded in that report.
 */
const isInThisEpoch = (
  followed: RecognizedDcAndEpoch | null,
  { leadership: { coordinator, accepted } }: Sources,
): boolean =>
  followed !== null && followed.node === coordinator &&
  compareEpochs(followed.epoch, accepted) === 0;

/** True if the node `name` is a cluster member and accepts the same DC as the local node. */
const isFollower = (
  name: NodeName,
  keepalive: FullHeartbeatMessage,
  { self, leadership: { coordinating, members }, membership }: Sources,
): boolean =>
  coordinating === null
    ? members.includes(name)
    : membership.isMutual(name) && doesSenderFollowDcInEpoch(keepalive, self, coordinating.epoch);

/**
 * Returns two facts about an unreachable node. The first is whether its lease has expired. The
 * second is whether it shut down cleanly and cannot have started a resource since. Only the DC
 * tracks these facts; other nodes assume both while they have quorum.
 */
function absenceOf(name: NodeName, { leadership, now }: Sources): UnreachableNodeStopEvidence {
  const { coordinating, absences, quorum } = leadership;
  return coordinating === null
    ? { isLeaseExpired: quorum.held, isShutdownFinal: quorum.held }
    : { ...absences.of(name, now), isLeaseExpired: leadership.hasRecordOf(name) };
}

function stateForPhase(
  phase: SenderLifecyclePhase,
  name: NodeName,
  { settings, config, rejoining }: Sources,
): NodeState {
  const maintenance = isInMaintenance(settings, name);
  const witness = isWitness(config, name);
  switch (phase) {
    case "ready":
      if (witness) return "witness";
      if (maintenance) return "maintenance";
      if (isNodeInStandby(settings, name)) return "standby";
      return rejoining.includes(name) ? "joining" : "online";
    case "leaving":
      return maintenance ? "maintenance" : "leaving";
    case "starting":
    case "releasing":
    case "left":
      return "joining";
  }
}

/** The resources that a node left running when it shut down. Empty if it has not shut down. */
export function resourcesLeftRunningOn(
  name: NodeName,
  sources: Pick<Sources, "membership" | "reports">,
): Readonly<Record<ResourceId, ResourceReport>> {
  const peer = sources.membership.peer(name);
  const left = peer.kind === "silent" && peer.cause === "left" &&
    hasFinalReport(name, peer, sources);
  return left ? leftBehind(sources.reports.of(name)) : {};
}

/**
 * True if the node has shut down cleanly, which requires two things:
 * - No resource failed to stop.
 * - The node had announced in advance that any resources still running there would outlive its
 *   lease.
 */
export function hasNodeShutDownCleanly(
  name: NodeName,
  parts: Pick<NodeEngineComponents, "membership" | "reports" | "runtimeSettings">,
): boolean {
  const peer = parts.membership.peer(name);
  if (peer.kind !== "silent" || !hasFinalReport(name, peer, parts)) return false;
  const exempt = leaseExemptionOf(parts.runtimeSettings.settings, name);
  return Object.entries(resourcesLeftRunningOn(name, parts)).every(([id, { state }]) =>
    state !== "stopFailed" && (exempt === "all" || exempt.includes(id as ResourceId))
  );
}

/**
 * Returns the resources that were not stopped, or were starting, in the last report that a node
 * sent before it shut down.
 */
function leftBehind(report: NodeReport | null): Readonly<Record<ResourceId, ResourceReport>> {
  const resources = Object.entries(report?.resources ?? {});
  return Object.fromEntries(
    resources.filter(([, { state, busy }]) =>
      state !== "stopped" || busy === "start" || busy === "migrate_from"
    ),
  );
}

/**
 * Returns the state of an unreachable node whose lease has expired and that has not been fenced.
 */
function timedOut(name: NodeName, sources: Sources): SeenResources {
  const { config } = sources;
  return absent(
    name,
    mustStopWithoutQuorum(config) && !isTwoNodeCluster(config) ? "leaseExpired" : "assumed",
    sources,
  );
}

/**
 * Returns the state of a node that is gone. Its resources count as stopped, except:
 * - those in its lease exemption, under any later name;
 * - those that an administrator may have started there manually;
 * - all, if hb has no proof of the stop and a virtual IP has answered a ping.
 *
 * @param left the running resources in its final report. They add nothing to the exemption, unless
 * the node runs release 0.1.0, which publishes none.
 */
function absent(
  name: NodeName,
  evidence: ResourceStopEvidence,
  { addressHold, manualStarts, settings, config, now }: Sources,
  left: Readonly<Record<ResourceId, ResourceReport>> = {},
): SeenResources {
  const isRefuted = evidence === "assumed" && addressHold.current?.node === name;
  const exempt = isRefuted ? "all" : leaseExemptionOf(settings, name);
  const all = configuredInstancesOf(config).map(({ resource }) => resource.id);
  const running = [...exempt === "all" ? all : exempt, ...Object.keys(left) as ResourceId[]];
  const except = new Set([
    ...withPossibleSuccessors(running, all, resourceListOf(settings, "notExempt", name)),
    ...manualStarts.on(name, config, now),
  ]);
  return departed(name, evidence, [...except], left);
}

function departed(
  name: NodeName,
  evidence: ResourceStopEvidence,
  except: readonly ResourceId[] = [],
  resources: Readonly<Record<ResourceId, ResourceReport>> = {},
): SeenResources {
  const nodeState = except.length === 0 ? "offline" : evidence === "reported" ? "left" : "silent";
  return {
    name,
    standing: nodeState,
    sameConfig: false,
    resources,
    departure: { evidence, except },
  };
}

/**
 * Returns the state of a node that may be running any resource, as far as this node knows. A
 * witness is the exception, because it never runs resources.
 */
function unknown(name: NodeName, sources: Sources): SeenResources {
  const peer = sources.membership.peer(name);
  const isAwaited = peer.kind === "alive" || (peer.kind === "unseen" && !peer.dead);
  const nodeState = isAwaited ? "joining" : "silent";
  if (isWitness(sources.config, name)) {
    return { ...departed(name, "neverEligible"), standing: isAwaited ? "joining" : "offline" };
  }
  return {
    name,
    standing: nodeState,
    sameConfig: true,
    resources: null,
    unclean: dueFencing(name, sources),
  };
}

/**
 * Returns the reason `notFencedYet` if the node is unreachable and will be fenced unless it returns
 * soon. Returns null otherwise.
 */
function dueFencing(name: NodeName, { membership, config }: Sources): UncleanReason | null {
  const peer = membership.peer(name);
  const isMissing = peer.kind === "silent"
    ? peer.cause !== "left"
    : peer.kind === "unseen" && peer.dead && config.fencing.startup;
  return isMissing && isFencingEnabled(config.fencing) ? { kind: "notFencedYet" } : null;
}
