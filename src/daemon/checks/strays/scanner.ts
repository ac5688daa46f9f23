/**
 * Scans this host for the systemd units, virtual IPs and services of cluster resources. The engine
 * decides which of them are strays, that is, active or enabled outside of hb's control.
 *
 * A stray only causes a warning; hb does not stop it.
 */
import type { Result } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  singleInstanceResources,
  startsAtBoot,
  type StrayResource,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { type NetworkInterfaces, readNetworkInterfaces } from "../../../host/net/interfaces.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import {
  findVirtualIpsOnLocalInterfaces,
  indexResourcesByVirtualIp,
  type ResourcesByVirtualIp,
} from "./addresses.ts";
import { StrayServiceFinder } from "./services.ts";
import { ActiveOrEnabledSystemdUnitFinder } from "./units.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";

const INTERVAL: Millis = 10_000;
/**
 * The delay before the next scan of systemd units and virtual IPs, if the last scan found a change.
 * It is short, because the engine acts only after a second scan has confirmed the change.
 */
const RECHECK: Millis = 2000;
const TOOL_TIMEOUT: Millis = 10_000;
const PART = "the stray scan";

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, TOOL_TIMEOUT, keptBytes);

export class StrayCandidateScanner {
  readonly #units = new ActiveOrEnabledSystemdUnitFinder(run);
  #services: StrayServiceFinder | null = null;
  #resources: readonly ResourceConfig[] = [];
  #watched: ReadonlySet<ResourceId> = new Set();
  #owners: ResourcesByVirtualIp = new Map();
  /**
   * The findings of the last successful scan of this host. A failed scan
   * keeps the previous result, because it does not prove that anything has stopped.
   */
  #found: Record<"units" | "addresses" | "services", readonly StrayResource[]> = {
    units: [],
    addresses: [],
    services: [],
  };
  #addressCount = 0;
  #lastReport = "[]";
  readonly #failing = new Set<"units" | "services">();
  readonly #task = new PeriodicTask((isCancelled) => this.#scan(isCancelled), PART);

  constructor(
    private readonly self: NodeName,
    private readonly report: (findings: readonly StrayResource[]) => void,
    private readonly warn: (problem: string) => void,
    private readonly snapshot: () => ClusterStatusSnapshot,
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
      this.#services = new StrayServiceFinder(this.self, config, run);
    });
  }

  /** Scans soon after an address is removed, because the end of a duplicate needs gratuitous ARP. */
  review(interfaces: NetworkInterfaces): void {
    const count = [...interfaces.values()]
      .reduce(
        (sum, { addresses, ipv6Addresses }) => sum + addresses.length + ipv6Addresses.length,
        0,
      );
    if (count < this.#addressCount && this.#found.addresses.length > 0) {
      this.#task.runAfter(RECHECK);
    }
    this.#addressCount = count;
  }

  close(): void {
    this.#task.close();
  }

  async #scan(isCancelled: () => boolean): Promise<Millis> {
    if (hasSystemd()) {
      const units = await this.#units.scan(this.#resources, (id) => this.#watched.has(id));
      if (isCancelled()) return Infinity;
      this.#note("units", units);
    }
    const active = this.#found.units.filter((stray) => !startsAtBoot(stray));
    const known = new Set(active.map(({ resource }) => resource));
    const services = await this.#services?.scan(this.snapshot, known);
    if (isCancelled()) return Infinity;
    if (services !== undefined) this.#note("services", services);
    const interfaces = readNetworkInterfaces();
    if (interfaces.ok) {
      this.#found.addresses = findVirtualIpsOnLocalInterfaces(this.#owners, interfaces.value);
    }
    const findings = [...this.#found.addresses, ...this.#found.units, ...this.#found.services]
      .filter(({ resource }) => this.#watched.has(resource));
    const text = JSON.stringify(findings);
    const hasChanged = text !== this.#lastReport;
    this.#lastReport = text;
    if (hasChanged || findings.length > 0) this.report(findings);
    return hasChanged ? RECHECK : INTERVAL;
  }

  #note(what: "units" | "services", scanned: Result<readonly StrayResource[], string>): void {
    if (scanned.ok) {
      this.#found[what] = scanned.value;
      this.#failing.delete(what);
    } else if (!this.#failing.has(what)) {
      this.#failing.add(what);
      this.warn(
        `Cannot check for ${what} that are active or enabled outside of hb: ${scanned.problem}`,
      );
    }
  }
}
