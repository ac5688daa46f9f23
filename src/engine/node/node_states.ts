/**
 * Derives the state (online, offline, unclean, …) of every node from this node's knowledge. No
 * other code does so.
 *
 * Invariant: only the function `departed` marks a node as offline, and only with evidence from
 * `stopEvidenceOf`.
 */
import type { NodeStateWithoutDcOrders } from "../coordinator/mod.ts";
import { lastHeartbeatOfAlivePeer } from "../membership/mod.ts";
import {
  digestListsOverlap,
  type FencingReport,
  type Instant,
  isWitness,
  type NodeName,
  type NodeReport,
  type NodeState,
  type ResourceId,
  type ResourceStopEvidence,
  safetyPolicyOf,
  unfencingDevicesOf,
  withPossibleSuccessors,
} from "../../model/mod.ts";
import type { ActiveConfigWithRuntimeState, ConfigTransactions } from "../reconfiguration/mod.ts";
import { configuredInstancesOf, instancesNeedingProof } from "../scheduler/mod.ts";
import {
  isInMaintenance,
  isNodeInStandby,
  leaseExemptionOf,
  nodeAttributesOrUtilizationOf,
  resourceListOf,
} from "../settings/mod.ts";
import type { SenderLifecyclePhase } from "../wire/mod.ts";
import type { TransientAttributes } from "./settings/attributes.ts";
import type { Executor } from "../executor/mod.ts";
import type { Lifecycle } from "./lifecycle.ts";
import type { ManualControl } from "./resources/manual_control.ts";
import type { ManualStarts } from "./resources/manual_starts.ts";
import type { ObservationTracker } from "./readiness/observations.ts";
import type { ResourceReadinessTracker } from "./readiness/readiness.ts";
import type { RejoiningNodeTracker } from "./resources/rejoining.ts";
import type { Safeguards } from "./safeguards/safeguards.ts";
import type { ServiceHold } from "./safeguards/service_hold.ts";
import { assert, type Guard } from "../../base/mod.ts";
import { peerFactsOf, type PeerSources, resourcesLeftRunningOn } from "./peer_facts.ts";
import { stopEvidenceOf, type Uncovered } from "./stop_evidence.ts";

export interface NodeStateParts extends PeerSources {
  readonly attributes: Pick<TransientAttributes, "dampenedOf">;
  readonly executor: Pick<Executor, "changesSince" | "version">;
  readonly lifecycle: Pick<Lifecycle, "phase">;
  readonly manualControl: Pick<ManualControl, "outdatedIn">;
  readonly manualStarts: Pick<ManualStarts, "on">;
  readonly guard: Guard;
  readonly observations: Pick<ObservationTracker, "comparisons" | "disksOf">;
  readonly readiness: Pick<ResourceReadinessTracker, "of">;
  readonly rejoining: Pick<RejoiningNodeTracker, "includes">;
  readonly safeguards: Pick<
    Safeguards,
    "fencing" | "hasOnlyVmWatchdog" | "pingScoreOf" | "watchdogOf"
  >;
  readonly serviceHold: Pick<ServiceHold, "resources">;
  readonly transactions: Pick<ConfigTransactions, "installationOn">;
}

interface Sources extends NodeStateParts, ActiveConfigWithRuntimeState {
  readonly now: Instant;
}

export function deriveNodeStates(
  parts: NodeStateParts,
  view: ActiveConfigWithRuntimeState,
  now: Instant,
): readonly NodeStateWithoutDcOrders[] {
  const sources = { ...parts, ...view, now };
  const comparisons = parts.guard.run(
    "the flaws of the nodes",
    () => parts.observations.comparisons(view.config),
  );
  return view.config.nodes.map(({ name }) => {
    const seen = name === parts.self ? ownNodeState(sources) : peerState(name, sources);
    const readiness = parts.readiness.of(name);
    const isDifferent = !seen.sameConfig && seen.departure === undefined;
    const outdated = isDifferent ? parts.transactions.installationOn(name) : null;
    const disks = parts.observations.disksOf(name);
    return {
      ...seen,
      ...comparisons?.get(name),
      ...disks && { disks },
      ...readiness && { readiness },
      ...outdated && { outdated },
    };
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
  const { config, leadership, reports, safeguards, now } = sources;
  // A node that cannot be fenced must not hold back the resources that may overlap.
  const fences = safetyPolicyOf(config).fences && !safeguards.hasOnlyVmWatchdog(name, config);
  const policy = { ...safetyPolicyOf(config), fences };
  const verdict = stopEvidenceOf(peerFactsOf(name, sources, config, now), policy);
  switch (verdict.kind) {
    case "reporting":
      return reportedState(name, sources);
    case "gone":
      return departed(name, verdict.evidence, verdict.except, sources);
    case "joining":
      return verdict.evidence === null
        ? { name, standing: "joining", sameConfig: !hasOtherConfig(name, sources), resources: null }
        : { ...departed(name, verdict.evidence, "none", sources), standing: "joining" };
    case "silent": {
      const unclean = verdict.isFencingDue ? { kind: "notFencedYet" } as const : null;
      return { name, standing: "silent", sameConfig: true, resources: null, unclean };
    }
    case "unclean":
      return {
        name,
        standing: "unclean",
        sameConfig: true,
        resources: reports.lastOf(name)?.resources ?? null,
        unclean: verdict.why,
        fenceProblem: leadership.pendingFences.find(({ node }) => node === name)?.problem ?? null,
      };
  }
}

function reportedState(name: NodeName, sources: Sources): SeenResources {
  const keepalive = lastHeartbeatOfAlivePeer(sources.membership.peer(name));
  const report = sources.reports.of(name);
  assert(keepalive !== null && report !== null, "a reporting peer has a heartbeat and a report");
  return {
    name,
    standing: report.follows === null ? "joining" : stateForPhase(keepalive.phase, name, sources),
    sameConfig: !hasOtherConfig(name, sources),
    resources: withoutOutdatedProbes(report, sources),
  };
}

/** Checks the report too, because it is valid only for the configuration that it was written for. */
function hasOtherConfig(name: NodeName, { membership, reports, configDigest }: Sources): boolean {
  const peer = membership.peer(name);
  return peer.kind === "alive" &&
    [peer.keepalive?.configDigest, reports.of(name)?.configDigest].some((digest) =>
      digest === undefined || !digestListsOverlap(digest, configDigest)
    );
}

/**
 * Returns the resource states from a node's report. A resource's state is changed to "unknown" if
 * an administrator may have started or repaired it after it was last probed.
 */
function withoutOutdatedProbes(
  report: NodeReport,
  { manualControl }: Sources,
): NodeReport["resources"] {
  const outdated = manualControl.outdatedIn(report)
    .map((id) => {
      const resource = report.resources[id];
      return [id, { ...resource, ...resource?.provisional && NO_FAILURES, state: "unknown" }];
    });
  return outdated.length === 0
    ? report.resources
    : { ...report.resources, ...Object.fromEntries(outdated) };
}

/** A fail count bans the node even while the state is unknown, and would stop dependent resources. */
const NO_FAILURES = { failcount: 0, failures: [], lastFailure: null, retry: undefined } as const;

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

function departed(
  name: NodeName,
  evidence: ResourceStopEvidence,
  uncovered: Uncovered,
  sources: Sources,
): SeenResources {
  const left: NodeReport["resources"] = uncovered === "leftRunning"
    ? resourcesLeftRunningOn(name, sources)
    : {};
  const answering = evidence === "assumed" ? sources.serviceHold.resources(sources.config) : [];
  const except = [
    ...new Set([
      ...mayStillRun(name, uncovered, Object.keys(left) as ResourceId[], sources),
      ...answering,
    ]),
  ];
  const standing = except.length === 0 ? "offline" : evidence === "reported" ? "left" : "silent";
  // An administrator may have promoted a replica after its daemon's last report.
  const manual = uncovered === "none"
    ? []
    : sources.manualStarts.on(name, sources.config, sources.now);
  const isInDoubt = (id: ResourceId): boolean =>
    manual.includes(id) && !left[id]?.promoted &&
    configuredInstancesOf(sources.config).some(({ resource, limit }) =>
      resource.id === id && limit.promoted > 0
    );
  const resources = Object.fromEntries(
    Object.entries(left).filter(([id]) => !isInDoubt(id as ResourceId)),
  );
  const isOff = sources.entries.endingOf(name, sources.config, sources.now) === "off";
  const departure = { evidence, except, ...isOff && { isOff } };
  return { name, standing, sameConfig: false, resources, departure };
}

/**
 * Lists the uncovered resources, under any later name.
 * @param left the running resources in the final report. They add nothing to the exemption, unless
 * the node runs release 0.1.0, which publishes none.
 */
function mayStillRun(
  name: NodeName,
  uncovered: Uncovered,
  left: readonly ResourceId[],
  { manualStarts, settings, config, now }: Sources,
): readonly ResourceId[] {
  if (uncovered === "none") return [];
  const exempt = uncovered === "all" ? "all" : leaseExemptionOf(settings, name);
  const all = configuredInstancesOf(config).map(({ resource }) => resource.id);
  const running = [...exempt === "all" ? all : exempt, ...left];
  const renamed = withPossibleSuccessors(running, all, resourceListOf(settings, "notExempt", name));
  const unproven = uncovered === "unproven" ? instancesNeedingProof(config) : [];
  return [...new Set([...renamed, ...unproven, ...manualStarts.on(name, config, now)])];
}
