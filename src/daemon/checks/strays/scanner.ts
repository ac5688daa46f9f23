/**
 * Scans this host for the systemd units and virtual IPs of cluster resources. The engine then
 * decides which of them are strays, that is, active or enabled outside of hb's control.
 */
import {
  type ClusterConfig,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  singleInstanceResources,
  type StrayResource,
} from "../../../model/mod.ts";
import { statOrNull } from "../../../host/file/stat.ts";
import { readNetworkInterfaces } from "../../../host/net/interfaces.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import {
  findVirtualIpsOnLocalInterfaces,
  indexResourcesByVirtualIp,
  type ResourcesByVirtualIp,
} from "./addresses.ts";
import { ActiveOrEnabledSystemdUnitFinder } from "./units.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";

const INTERVAL: Millis = 10_000;
/**
 * The delay before the next scan of systemd units and virtual IPs, if the last scan found a change.
 * It is short, because the engine acts only after a second scan has confirmed the change.
 */
const RECHECK: Millis = 2000;
const SYSTEMCTL_TIMEOUT: Millis = 10_000;
const PART = "the stray scan";

export class StrayCandidateScanner {
  readonly #units = new ActiveOrEnabledSystemdUnitFinder((argv, kept) =>
    runHostUtility(argv, SYSTEMCTL_TIMEOUT, kept)
  );
  #resources: readonly ResourceConfig[] = [];
  #watched: ReadonlySet<ResourceId> = new Set();
  #owners: ResourcesByVirtualIp = new Map();
  /**
   * The systemd units and virtual IPs found by the last successful scan of this host. A failed scan
   * keeps the previous result, because it does not prove that anything has stopped.
   */
  #found: Record<"units" | "addresses", readonly StrayResource[]> = { units: [], addresses: [] };
  #lastReport = "[]";
  #isFailing = false;
  readonly #task = new PeriodicTask((isCancelled) => this.#scan(isCancelled), PART);

  constructor(
    private readonly self: NodeName,
    private readonly report: (findings: readonly StrayResource[]) => void,
    private readonly warn: (problem: string) => void,
  ) {}

  start(config: ClusterConfig): void {
    this.configure(config);
    this.#task.runAfter(RECHECK);
  }

  configure(config: ClusterConfig): void {
    guard.run(PART, () => {
      this.#watched = singleInstanceResources(config, this.self);
      this.#resources = this.#watched.size === 0 ? [] : config.resources;
      this.#owners = indexResourcesByVirtualIp(this.#resources);
    });
  }

  close(): void {
    this.#task.close();
  }

  async #scan(isCancelled: () => boolean): Promise<Millis> {
    // The directory exists only if the host runs systemd (sd_booted(3)).
    if (statOrNull("/run/systemd/system") !== null) await this.#scanSystemdUnits(isCancelled);
    if (isCancelled()) return Infinity;
    const interfaces = readNetworkInterfaces();
    if (interfaces.ok) {
      this.#found.addresses = findVirtualIpsOnLocalInterfaces(this.#owners, interfaces.value);
    }
    const findings = [...this.#found.addresses, ...this.#found.units]
      .filter(({ resource }) => this.#watched.has(resource));
    const text = JSON.stringify(findings);
    const hasChanged = text !== this.#lastReport;
    this.#lastReport = text;
    if (hasChanged || findings.length > 0) this.report(findings);
    return hasChanged ? RECHECK : INTERVAL;
  }

  async #scanSystemdUnits(isCancelled: () => boolean): Promise<void> {
    const units = await this.#units.scan(this.#resources);
    if (units.ok) this.#found.units = units.value;
    else if (!this.#isFailing && !isCancelled()) {
      this.warn(
        `Cannot check for units that are active or enabled outside of hb: ${units.problem}`,
      );
    }
    this.#isFailing = !units.ok;
  }
}
