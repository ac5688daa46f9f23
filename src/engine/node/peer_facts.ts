/** Collects the facts about a peer from which `stopEvidenceOf` decides. */
import {
  type AbsentNodes,
  doesSenderFollowDcInEpoch,
  type Leadership,
  type PeerReportStore,
} from "../coordinator/mod.ts";
import type { AlivePeer, Membership, UnreachablePeer } from "../membership/mod.ts";
import {
  type ClusterConfig,
  compareEpochs,
  type Instant,
  isWitness,
  millisBetween,
  type NodeName,
  type NodeReport,
  type RecognizedDcAndEpoch,
  type ResourceId,
  type ResourceReport,
  safetyPolicyOf,
  WATCHDOG_MARGIN,
} from "../../model/mod.ts";
import { leaseExemptionOf } from "../settings/mod.ts";
import type { FullHeartbeatMessage } from "../wire/mod.ts";
import type { AddressHold } from "./safeguards/address_hold.ts";
import type { Safeguards } from "./safeguards/safeguards.ts";
import type { NodeEntries } from "./node_entries.ts";
import type { RuntimeSettings } from "./settings/runtime_settings.ts";
import type { Contact, PeerFacts } from "./stop_evidence.ts";

export interface PeerSources {
  readonly self: NodeName;
  readonly absentNodes: AbsentNodes;
  readonly addressHold: Pick<AddressHold, "current">;
  readonly entries: NodeEntries;
  readonly leadership: Leadership;
  readonly membership: Membership;
  readonly reports: PeerReportStore;
  readonly safeguards: Pick<Safeguards, "watchdogOf">;
}

export function peerFactsOf(
  name: NodeName,
  sources: PeerSources,
  config: ClusterConfig,
  now: Instant,
): PeerFacts {
  const { absentNodes, addressHold, entries, leadership, membership } = sources;
  const peer = membership.peer(name);
  // Only the DC tracks absence. Other nodes start nothing, and assume it while they have quorum.
  const isDc = leadership.coordinating !== null;
  const failedStop = Object.entries(resourcesLeftRunningOn(name, sources))
    .find(([, { state }]) => state === "stopFailed");
  return {
    contact: contactWith(name, sources, config, now),
    isWitness: isWitness(config, name),
    ending: entries.endingOf(name, config, now),
    isAbsent: (isDc ? absentNodes.hasRecordOf(name) : leadership.quorum.held) &&
      !isAboutToJoin(name, membership, config, now),
    isShutdownFinal: isDc ? absentNodes.isShutdownFinal(name, now) : leadership.quorum.held,
    hasReturned: peer.kind !== "alive" &&
      leadership.generationOf(name) > (peer.kind === "unseen" ? 0 : peer.generation),
    failedStop: failedStop === undefined ? null : failedStop[0] as ResourceId,
    answersPing: addressHold.current?.node === name && addressHold.current.service === undefined,
    isReset: isResetByWatchdog(name, sources, config, now),
  };
}

/**
 * A node that boots within `deadtime` is admitted by its first heartbeat after that time. A fencing
 * that began just before would reset the new generation without covering it, and so repeat forever.
 */
function isAboutToJoin(
  name: NodeName,
  membership: Membership,
  config: ClusterConfig,
  now: Instant,
): boolean {
  const peer = membership.peer(name);
  return peer.kind === "silent" && membership.identity.hasWaitingSuccessor(name) &&
    millisBetween(peer.lastHeartbeatAt, now) < config.deadtime + 2 * config.keepalive &&
    safetyPolicyOf(config).fences;
}

function isResetByWatchdog(
  name: NodeName,
  { absentNodes, leadership, membership, safeguards }: PeerSources,
  config: ClusterConfig,
  now: Instant,
): boolean {
  const [peer, reset] = [membership.peer(name), safeguards.watchdogOf(name, config)];
  if (reset === null || peer.kind !== "silent") return false;
  const absentFor = leadership.coordinating === null
    ? millisBetween(peer.lastHeartbeatAt, now) - config.deadtime
    : absentNodes.absentFor(name, now);
  return absentFor !== null && absentFor >= reset * WATCHDOG_MARGIN;
}

function contactWith(
  name: NodeName,
  sources: PeerSources,
  config: ClusterConfig,
  now: Instant,
): Contact {
  const { membership } = sources;
  const peer = membership.peer(name);
  switch (peer.kind) {
    case "alive":
      return hasCurrentReport(name, peer, sources, config) ? "reporting" : "alive";
    case "unseen":
      return peer.dead ? "unheard" : membership.off(name) ? "unexpected" : "awaited";
    case "silent":
      if (peer.cause !== "left") return "silent";
      if (hasFinalReport(name, peer, sources)) return "left";
      return millisBetween(peer.lastHeartbeatAt, now) < membership.deadtime
        ? "leftReportDue"
        : "leftReportLost";
  }
}

/**
 * A report is current if no other DC can have changed the peer's resources since: a member wrote it
 * in this epoch, or the peer follows no DC and has written no later one. See "Current reports" in
 * src/engine/safety.md.
 */
function hasCurrentReport(
  name: NodeName,
  { keepalive, generation }: AlivePeer,
  sources: PeerSources,
  config: ClusterConfig,
): boolean {
  const report = sources.reports.of(name);
  if (keepalive === null || report?.generation !== generation) return false;
  const { follows: followed, version } = report;
  if (isFollower(name, keepalive, sources) && isInThisEpoch(followed, sources)) return true;
  const isFree = keepalive.coordinator === null && followed === null;
  return isFree && version >= keepalive.report && !isWitness(config, name);
}

/**
 * True if a peer wrote its report under this node's current DC and epoch. `followed` is the DC and
 * epoch recorded in that report.
 */
const isInThisEpoch = (
  followed: RecognizedDcAndEpoch | null,
  { leadership: { coordinator, accepted } }: PeerSources,
): boolean =>
  followed !== null && followed.node === coordinator &&
  compareEpochs(followed.epoch, accepted) === 0;

/** True if the node `name` is a cluster member and accepts the same DC as the local node. */
const isFollower = (
  name: NodeName,
  keepalive: FullHeartbeatMessage,
  { self, leadership: { coordinating, members }, membership }: PeerSources,
): boolean =>
  coordinating === null
    ? members.includes(name)
    : membership.isMutual(name) && doesSenderFollowDcInEpoch(keepalive, self, coordinating.epoch);

/**
 * True if this node has received the last report that the peer sent before it shut down. No newer
 * report can follow it.
 */
const hasFinalReport = (
  name: NodeName,
  { generation, report }: UnreachablePeer,
  sources: Pick<PeerSources, "reports">,
) => report !== null && sources.reports.current(name, generation, report) !== null;

/** The resources that a node left running when it shut down. Empty if it has not shut down. */
export function resourcesLeftRunningOn(
  name: NodeName,
  sources: Pick<PeerSources, "membership" | "reports">,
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
  parts: Pick<PeerSources, "membership" | "reports"> & {
    readonly runtimeSettings: RuntimeSettings;
  },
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
