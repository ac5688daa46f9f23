/**
 * Decides when a node's "stopped" is outdated because an administrator may have started the resource.
 *
 * No monitor runs for a stopped resource, so hb does not notice a manual start. An administrator may
 * start a resource anywhere if it is unmanaged, if the cluster is in maintenance, or if it runs on a
 * node in maintenance (a manual move). On a node in maintenance, they may start any resource.
 *
 * 1. Each node derives a tag from these conditions, and reports it with every "stopped".
 * 2. If the tag changes, the DC may be free to start the resource, so the node probes it again.
 * 3. The DC may notice the change first. It derives the same tag, and treats a "stopped" with an
 *    outdated tag as unknown.
 */
import { createHash } from "node:crypto";
import type { Executor } from "../agent/mod.ts";
import type { Reports } from "../coordinator/mod.ts";
import {
  type ClusterConfig,
  getOrInsertComputed,
  type Instant,
  type NodeName,
  type NodeReport,
  type ResourceId,
  type Settings,
} from "../model/mod.ts";
import { currentExemptionOf, isInMaintenance } from "../settings/mod.ts";
import type { Wishes } from "./wishes.ts";

/** No node starts the resource, so no probe is needed until this tag ends. */
const UNMANAGED = "*";

type Resources = NodeReport["resources"];

export class ManualControl {
  #inputs: readonly unknown[] = [];
  /** The nodes in maintenance, with their resources. */
  #inMaintenance: ReadonlyMap<NodeName, Resources> = new Map();
  /** Caches, which last until an input changes. */
  #digests = new Map<string, string>();
  #outdated = new WeakMap<NodeReport, readonly ResourceId[]>();

  constructor(
    private readonly self: NodeName,
    private readonly executor: Executor,
    private readonly reports: Reports,
    private readonly wishes: Wishes,
  ) {}

  /** Tags this node's resources, and probes those whose tag is outdated. */
  update(config: ClusterConfig, now: Instant): void {
    const { self, executor, reports, wishes: { settings } } = this;
    const nodes = config.nodes.map(({ name }) => name)
      .filter((name) => isInMaintenance(settings, name)).toSorted();
    const versions = nodes.map((name) => name === self ? executor.version : reports.of(name));
    const inputs = [config, settings, ...versions];
    if (inputs.every((input, index) => input === this.#inputs[index])) return;
    this.#inputs = inputs;
    this.#inMaintenance = new Map(nodes.map((name) => [
      name,
      (name === self ? executor.changesSince(0, now) : reports.of(name))?.resources ?? {},
    ]));
    this.#digests.clear();
    this.#outdated = new WeakMap();
    executor.reprobe((id, tag) => this.#isOutdated(tag, self, id));
    executor.tagManualControl((id) => this.#tagOf(self, id));
  }

  /** The resources that a peer reports as stopped but has to probe again. */
  outdatedIn(report: NodeReport): readonly ResourceId[] {
    return getOrInsertComputed(this.#outdated, report, ({ node, resources }) => {
      const isExempt = exemptIn(this.wishes.settings, report);
      return (Object.keys(resources) as ResourceId[]).filter((id) => {
        if (resources[id]?.state !== "stopped") return false;
        const tag = resources[id].manualControl ?? (isExempt(id) ? UNMANAGED : undefined);
        return this.#isOutdated(tag, node, id);
      });
    });
  }

  #isOutdated(tag: string | undefined, node: NodeName, id: ResourceId): boolean {
    return tag !== undefined && ![tag, UNMANAGED].includes(this.#tagOf(node, id) ?? "");
  }

  /** Undefined: only hb may start the resource on the node. */
  #tagOf(node: NodeName, id: ResourceId): string | undefined {
    if (this.wishes.unmanaged.onAllNodes(id)) return UNMANAGED;
    // A repeated probe must not change a tag, or two nodes would probe in turns forever.
    const active = [...this.#inMaintenance].filter(([, { [id]: resource }]) =>
      resource !== undefined && resource.state !== "stopped" && resource.definition !== null
    ).map(([name]) => name);
    if (active.length === 0 && !this.#inMaintenance.has(node)) return undefined;
    const conditions = JSON.stringify([[...this.#inMaintenance.keys()], active]);
    return getOrInsertComputed(this.#digests, conditions, digestOf);
  }
}

/** Version 0.2.0 reports no tags, but its lease exemption lists the unmanaged resources. */
function exemptIn(settings: Settings, report: NodeReport): (id: ResourceId) => boolean {
  const exemption = currentExemptionOf(settings, report);
  const ids = new Set(exemption === "all" ? Object.keys(report.resources) : exemption);
  return (id) => ids.has(id);
}

/** A tag has a fixed length, because a report has one for each resource. */
const digestOf = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 12);
