/**
 * Lists, for each node on which hb is stopped, the resources that an administrator may have
 * started there manually.
 *
 * The node's last report shows them as stopped, but maintenance permits a manual move afterwards,
 * and no daemon probes there. They are therefore unknown on that node when maintenance ends.
 * Keeping them unknown would block every later failover, so the DC removes a resource from the
 * list once a probe has found it on a member. The list also ends when the node returns or is
 * confirmed to be off.
 */
import type { NodeStateWithoutDcOrders, PeerReportStore } from "../../coordinator/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isMember,
  isResourceKnownToHaveRun,
  isWitness,
  type NodeName,
  type ResourceId,
  type ResourceReport,
  type RuntimeSettingsByKey,
  withPossibleSuccessors,
} from "../../../model/mod.ts";
import { configuredInstancesOf, type ConfiguredResourceInstance } from "../../scheduler/mod.ts";
import { changeResourceList, isInMaintenance, resourceListOf } from "../../settings/mod.ts";
import type { SenderLifecyclePhase } from "../../wire/mod.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

export class ManualStarts {
  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly executor: Executor,
    private readonly runtimeSettings: RuntimeSettings,
  ) {}

  /** The listed resources that hb manages again, and could otherwise start a second time. */
  on(node: NodeName, config: ClusterConfig, now: Instant): readonly ResourceId[] {
    const isManual = this.#manualIn(config, now);
    return listOf(this.runtimeSettings.settings, node, config).filter((id) => !isManual(id));
  }

  /** Writes this node's list at a shutdown, and clears it after the next daemon's probes. */
  publish(config: ClusterConfig, phase: SenderLifecyclePhase, now: Instant): void {
    const { self, runtimeSettings, runtimeSettings: { settings } } = this;
    if (this.executor.isProbing || phase === "releasing" || isWitness(config, self)) return;
    const ids = phase === "leaving" || phase === "left"
      ? limitedIn(config).map(idOf).filter(this.#manualIn(config, now))
      : [];
    runtimeSettings.adopt(changeResourceList(settings, "manualStart", self, ids, self));
  }

  /**
   * Updates all lists on the DC. A node that shut down before the maintenance began gains the
   * running resources, because they can be moved there too.
   */
  revise(
    settings: RuntimeSettingsByKey,
    config: ClusterConfig,
    nodes: readonly NodeStateWithoutDcOrders[],
    now: Instant,
  ): RuntimeSettingsByKey {
    const isManual = this.#manualIn(config, now);
    return nodes.reduce((all, { name, departure }) => {
      const listed = new Set(listOf(all, name, config));
      const hasLeft = departure?.evidence === "reported" && !isWitness(config, name);
      if (listed.size === 0 && !hasLeft) return all;
      const kept = limitedIn(config).filter((instance) => {
        const id = idOf(instance);
        if (listed.has(id)) return isManual(id) || !isFound(instance, nodes);
        return hasLeft && isManual(id) && nodes.some(({ resources }) => hasRun(resources?.[id]));
      });
      return changeResourceList(all, "manualStart", name, kept.map(idOf), this.self);
    }, settings);
  }

  /** Selects the resources that are unmanaged, or that run on a reachable node in maintenance. */
  #manualIn(config: ClusterConfig, now: Instant): (id: ResourceId) => boolean {
    const { self, executor, membership, reports, runtimeSettings: { settings, unmanaged } } = this;
    const paused = config.nodes.filter(({ name }) =>
      isInMaintenance(settings, name) && (name === self || membership.peer(name).kind === "alive")
    );
    return (id) =>
      unmanaged.onAllNodes(id) ||
      paused.some(({ name }) =>
        hasRun(name === self ? executor.reportOf(id, now) : reports.of(name)?.resources[id])
      );
  }
}

const idOf = ({ resource }: ConfiguredResourceInstance): ResourceId => resource.id;

const hasRun = (report: ResourceReport | undefined): boolean =>
  report !== undefined && isResourceKnownToHaveRun(report);

/** Omits the clones that may run on all nodes, because another instance does them no harm. */
const limitedIn = (config: ClusterConfig): readonly ConfiguredResourceInstance[] =>
  configuredInstancesOf(config).filter(({ limit }) =>
    limit.promoted > 0 || limit.active < Infinity
  );

function listOf(
  settings: RuntimeSettingsByKey,
  node: NodeName,
  config: ClusterConfig,
): readonly ResourceId[] {
  const ids = resourceListOf(settings, "manualStart", node);
  if (ids.length === 0) return ids;
  const unrelated = resourceListOf(settings, "notExempt", node);
  return withPossibleSuccessors(ids, configuredInstancesOf(config).map(idOf), unrelated);
}

/** Whether members run and monitor every instance, or every promoted one, that may exist. */
const isFound = (
  { resource: { id }, limit }: ConfiguredResourceInstance,
  nodes: readonly NodeStateWithoutDcOrders[],
): boolean =>
  nodes.filter((node) => {
    const report = node.resources?.[id];
    return isMember(node) && report?.state === "started" && report.busy !== "probe" &&
      report.manualControl === undefined && (limit.promoted === 0 || report.promoted);
  }).length >= (limit.promoted || limit.active);
