/**
 * Stores the peers' reports. Peers send incremental updates, which this module merges into complete
 * reports.
 */
import type { Peer } from "../membership/mod.ts";
import {
  EMPTY_FENCING_REPORT,
  type NodeName,
  type NodeReport,
  type PendingFencing,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { BlockedUnit, ReportMessage } from "../wire/mod.ts";

interface StoredReport {
  readonly report: NodeReport;
  readonly settings: RuntimeSettingsByKey;
  readonly blocked: readonly BlockedUnit[];
  readonly pending: readonly PendingFencing[];
}

/**
 * Nodes send their reports as incremental updates. This is how many updates per node are buffered
 * while an earlier update is missing.
 */
const MAX_EARLY = 8;

export class PeerReportStore {
  readonly #known = new Map<NodeName, StoredReport>();
  readonly #last = new Map<NodeName, NodeReport>();
  /**
   * Incremental report updates that arrived out of order. They wait here for the earlier updates.
   */
  readonly #early = new Map<NodeName, readonly ReportMessage[]>();

  /**
   * Applies an incremental update to a peer's report. Returns false if an earlier update is
   * missing, in which case the peer's full report is needed.
   */
  take(from: NodeName, generation: number, message: ReportMessage): boolean {
    if (message.report.node !== from || message.report.generation !== generation) return true;
    const waiting = [...this.#early.get(from) ?? [], message]
      .filter(({ report }) => report.generation === generation)
      .toSorted((one, other) => one.report.version - other.report.version)
      .filter((each) => !this.#apply(from, each));
    this.#early.set(from, waiting.slice(0, MAX_EARLY));
    return !waiting.includes(message);
  }

  #apply(from: NodeName, message: ReportMessage): boolean {
    const { report, base, blocked, pending, gone } = message;
    const { generation } = report;
    const known = this.of(from);
    const sameGeneration = known?.generation === generation;
    if (sameGeneration && known.version > report.version) return true;
    if (base > 0 && (!sameGeneration || known.version < base)) return false;
    const before = base > 0 ? known : null;
    const resources = { ...before?.resources, ...report.resources };
    for (const id of gone) delete (resources as Record<ResourceId, unknown>)[id];
    const attributes = Object.fromEntries(
      Object.entries({ ...before?.attributes, ...report.attributes })
        .filter((entry): entry is [string, string] => entry[1] !== null),
    );
    const fencing = report.fencing ?? known?.fencing ?? EMPTY_FENCING_REPORT;
    const delays = report.delays ?? before?.delays;
    const readiness = report.readiness ?? before?.readiness;
    const observations = report.observations ?? before?.observations;
    const whole = {
      ...report,
      ...delays && { delays },
      ...readiness && { readiness },
      ...observations && { observations },
      attributes,
      fencing,
      resources,
    };
    // An incremental update includes the runtime settings only if they have changed.
    const isUnchanged = base > 0 && Object.keys(message.settings).length === 0;
    const settings = isUnchanged ? this.settingsOf(from) : message.settings;
    this.#known.set(from, { report: whole, settings, blocked, pending });
    return true;
  }

  of(node: NodeName): NodeReport | null {
    return this.#known.get(node)?.report ?? null;
  }

  /** The node's last report, even if the node has since become unreachable. */
  lastOf(node: NodeName): NodeReport | null {
    return this.of(node) ?? this.#last.get(node) ?? null;
  }

  /**
   * Returns the node's report if it comes from the given generation and is no older than `version`.
   * Returns null otherwise.
   */
  current(node: NodeName, generation: number, version: number): NodeReport | null {
    const report = this.of(node);
    return report?.generation === generation && report.version >= version ? report : null;
  }

  /**
   * Returns the peer's stored report, or null if it is outdated. Each heartbeat from the peer
   * states the version of its newest report.
   */
  currentOf(node: NodeName, peer: Peer): NodeReport | null {
    return peer.kind === "alive" && peer.keepalive !== null
      ? this.current(node, peer.generation, peer.keepalive.report)
      : null;
  }

  /** Like `currentOf`, but the report may be older than the peer's latest heartbeat. */
  latestOf(node: NodeName, peer: Peer): NodeReport | null {
    return peer.kind === "alive" ? this.current(node, peer.generation, 0) : null;
  }

  /** The runtime settings that the node had on its disk when it sent its report. */
  savedSettingsOf(node: NodeName): RuntimeSettingsByKey {
    const unsaved = this.of(node)?.unsaved;
    if (unsaved === undefined) return this.settingsOf(node);
    if (unsaved.settings === undefined) return {};
    const keys = new Set(unsaved.settings);
    return Object.fromEntries(
      Object.entries(this.settingsOf(node)).filter(([key]) => !keys.has(key)),
    );
  }

  /** The runtime settings that the node had when it sent its report. */
  settingsOf(node: NodeName): RuntimeSettingsByKey {
    return this.#known.get(node)?.settings ?? {};
  }

  pendingBy(node: NodeName): readonly PendingFencing[] {
    return this.#known.get(node)?.pending ?? [];
  }

  blockedBy(node: NodeName): readonly BlockedUnit[] {
    return this.#known.get(node)?.blocked ?? [];
  }

  /**
   * Stops treating an unreachable node's report as current. The report remains available through
   * `lastOf`.
   */
  forget(node: NodeName): void {
    const report = this.of(node);
    if (report !== null) this.#last.set(node, report);
    this.#known.delete(node);
    this.#early.delete(node);
  }
}
