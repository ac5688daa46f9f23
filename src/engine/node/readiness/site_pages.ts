/**
 * Decides whether this node could serve each site's page.
 *
 * An address's check runs only where the address is, so a standby with a broken site looks ready.
 * Every node therefore also requests the page on loopback. One result proves nothing: loopback may
 * have another site, and a shared backend fails on each node at a slightly different time. So a
 * node reports a result only once it has repeated, and it matters only if another node's differs.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  isIpAddressAgent,
  isStartedAndNotStopping,
  type NodeReport,
  type PageTrial,
  type ResourceConfig,
  type ResourceId,
} from "../../../model/mod.ts";

const REPETITIONS = 3;

interface Streak extends PageTrial {
  readonly count: number;
}

export class SitePages {
  readonly #counted = new WeakSet<PageTrial>();
  #streaks: readonly Streak[] = [];

  /** @param trials the latest of each site. Each counts once, however often it is passed. */
  update(
    trials: readonly PageTrial[],
    config: ClusterConfig,
    resources: NodeReport["resources"],
  ): readonly PageTrial[] {
    const earlier = new Map(this.#streaks.map((one) => [one.resource, one]));
    this.#streaks = trials.flatMap((trial) => {
      const last = earlier.get(trial.resource);
      if (this.#counted.has(trial)) return last ?? [];
      this.#counted.add(trial);
      const isSame = last && (last.failure === null) === (trial.failure === null);
      return { ...trial, count: isSame ? last.count + 1 : 1 };
    });
    this.#streaks = this.#streaks.filter(({ resource, failure }) =>
      failure === null || isUnexplained(resource, config, resources)
    );
    return this.#streaks.filter(({ count }) => count >= REPETITIONS)
      .map(({ resource, failure }) => ({ resource, failure }));
  }
}

/**
 * The address's own check, and a service that is stopped or fails, have their own warnings. Only a
 * stateless service works alike on a standby; a replica, for example, rejects writes.
 */
function isUnexplained(
  site: ResourceId,
  config: ClusterConfig,
  resources: NodeReport["resources"],
): boolean {
  return resources[site]?.state === "stopped" &&
    servicesOf(site, config).every(({ id, stateless }) => {
      const report = resources[id];
      return stateless && report !== undefined && isStartedAndNotStopping(report) &&
        (report.check?.state ?? "passing") === "passing";
    });
}

const SERVICES = new WeakMap<ClusterConfig, Map<ResourceId, readonly ResourceConfig[]>>();

/** The site's stateless services, and the resources that move with it. */
function servicesOf(site: ResourceId, config: ClusterConfig): readonly ResourceConfig[] {
  const find = (): readonly ResourceConfig[] =>
    (["primaries", "dependents"] as const)
      .flatMap((side) => colocatedUnits(config, [site], side, ({ score }) => score > 0))
      .flatMap(({ members }) => members).filter(({ agent }) => !isIpAddressAgent(agent));
  return getOrInsertComputed(getOrInsertComputed(SERVICES, config, () => new Map()), site, find);
}
