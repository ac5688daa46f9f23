/**
 * Gathers the facts for this node's observations: its listening sockets, its firewall, its files,
 * its sites and the requirements that it lacks. Each has its own task, so that a hung mount
 * or firewalld delays nothing else.
 */
import { getOrInsertComputed, ok, refuse } from "../../../base/mod.ts";
import { findWidePrefixes, type InterfaceFacts, type Requirement } from "../../../config/mod.ts";
import {
  type ClientFirewall,
  NOTHING_OBSERVED,
  type ObservedHost,
} from "../../../engine/node/mod.ts";
import {
  type DefaultRoute,
  type Disk,
  isIpAddressAgent,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type SiteInterest,
} from "../../../model/mod.ts";
import { isTryingFiles } from "../../../host/facts/deployment.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { readText } from "../../../host/file/text_file.ts";
import { readRuleSetGeneration } from "../../../host/net/nftables.ts";
import { readOnLinkRoutes } from "../../../host/net/routes.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { readLoadTimes } from "../../../host/process/workers.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { placesOfVirtualIp } from "./vip_places.ts";
import { DrainTrial } from "./drain_trial.ts";
import { clusterMounts, hashComparedFiles, hasNewDeployment } from "./files.ts";
import { FirewallWatch } from "./firewall_watch.ts";
import { ListenerScanner } from "./listeners.ts";
import { LoadWatch } from "./load_watch.ts";
import { findMissingRequirements } from "./requirements.ts";
import { fileScanner } from "./scanner.ts";
import { SiteSurvey } from "./site_survey.ts";

const INTERVAL: Millis = 10_000;
/** The delay before the scan that confirms a new socket. */
const RECHECK: Millis = 2000;
/** Longer than a command waits for a verification, so that it never takes old sockets for new. */
const REFRESH_LIMIT: Millis = 5000;
const FILE_INTERVAL: Millis = 60_000;
/** The pause after a slow pass over the files is this many times as long as its cost. */
const FILE_BACKOFF = 20;
const MAX_FILE_PAUSE: Millis = 600_000;
const TOOL_TIMEOUT: Millis = 30_000;
const PORT_SCAN = "the port scan";
const BUG = "an internal error occurred";

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, TOOL_TIMEOUT, keptBytes);
const runSlowly = (argv: readonly string[], keptBytes?: number) =>
  runHostUtility(["nice", ...argv], TOOL_TIMEOUT, keptBytes);

export class HostObserver {
  #resources: readonly ResourceConfig[] = [];
  #facts: ObservedHost = NOTHING_OBSERVED;
  /** Null if the host has no systemd resource. */
  #listeners: ListenerScanner | null = null;
  #scan: Promise<void> = Promise.resolve();
  #hashing: Promise<Millis> | null = null;
  /** The earliest time of an extra pass over the files. Infinity during a pass. */
  #restedAt = Infinity;
  #scanRequest = 0;
  #isClosed = false;
  readonly #firewall = new FirewallWatch(
    { runTool: runSlowly, readFile: readText },
    readRuleSetGeneration,
  );
  readonly #loads = new LoadWatch();
  readonly #drainTrial = new DrainTrial();
  readonly #listenerTask = new PeriodicTask(async () => {
    await this.#scanListeners(false);
    return this.#listeners === null ? Infinity : this.#listeners.hasNewSocket ? RECHECK : INTERVAL;
  }, PORT_SCAN);
  readonly #firewallTask = new PeriodicTask(
    () => this.#readFirewall(),
    "the firewall check",
    () => this.#update({ firewalls: refuse(BUG) }),
  );
  readonly #fileTask = new PeriodicTask(
    (isCancelled) => this.#hashing = this.#hashFiles(isCancelled),
    "the file scan",
    () =>
      this.#update({ files: [], fileGaps: [`the files: ${BUG}`], scanRequest: this.#scanRequest }),
  );
  readonly #requirementTask = new PeriodicTask(
    (isCancelled) => this.#testRequirements(isCancelled),
    "the check of required files",
    () => this.#update({ missing: refuse(BUG) }),
  );
  readonly #sites = new SiteSurvey((sites) => this.#update({ sites }));

  constructor(
    private readonly self: NodeName,
    private readonly interfaces: () => readonly InterfaceFacts[],
    private readonly report: (facts: ObservedHost) => void,
    private readonly requirements: () => readonly Requirement[] = () => [],
  ) {}

  /**
   * Adopts the resources and reports the sockets now, so that a planned move sees fresh facts.
   * @param isRequested a command waits for them, so the sites are requested too.
   */
  async refresh(resources: readonly ResourceConfig[], isRequested = false): Promise<void> {
    if (resources !== this.#resources) guard.run(PORT_SCAN, () => this.#configure(resources));
    this.#requirementTask.runNow();
    guard.run("the check of prefixes", () => this.#comparePrefixes());
    const scan = this.#listeners && this.#scanListeners(true);
    const sweep = isRequested && this.#sites.sweep();
    await awaitWithTimeout(REFRESH_LIMIT, Promise.all([scan, sweep, this.#refreshFiles()]));
  }

  /** A pass in progress ends first. Otherwise a peer that keeps rejoining would cancel them all. */
  scanFiles(request: number): void {
    this.#scanRequest = request;
    this.#fileTask.runAfter(0);
  }

  watchSites(interest: SiteInterest): void {
    this.#sites.noteInterest(interest);
  }

  noteRoutes(routes: readonly DefaultRoute[]): void {
    if (JSON.stringify(routes) !== JSON.stringify(this.#facts.routes ?? [])) {
      this.#update({ routes });
    }
  }

  noteDisks(disks: readonly Disk[]): void {
    this.#update({ disks });
  }

  noteSurveys(surveys: ObservedHost["surveys"]): void {
    this.#update({ surveys });
  }

  #comparePrefixes(): void {
    const widePrefixes = findWidePrefixes(
      this.#resources,
      this.self,
      this.interfaces(),
      readOnLinkRoutes,
    );
    if (widePrefixes.length > 0 || this.#facts.widePrefixes?.length) this.#update({ widePrefixes });
  }

  async #refreshFiles(): Promise<void> {
    if (bootNow() >= this.#restedAt || await hasNewDeployment(this.#facts.files)) {
      this.#fileTask.runNow();
    }
    // The task reports its own exceptions.
    await Promise.allSettled([this.#hashing]);
  }

  close(): void {
    this.#isClosed = true;
    for (const task of [this.#listenerTask, this.#firewallTask, this.#fileTask]) task.close();
    this.#requirementTask.close();
    this.#sites.close();
  }

  #configure(resources: readonly ResourceConfig[]): void {
    this.#resources = resources;
    this.#sites.configure(resources);
    const hasUnits = resources.some(({ agent }) => agent.class === "systemd") &&
      hasSystemd();
    this.#listeners = hasUnits ? new ListenerScanner(resources, run) : null;
    if (this.#facts === NOTHING_OBSERVED && !hasUnits && !resources.some((one) => one.compare)) {
      return;
    }
    this.#listenerTask.runAfter(RECHECK);
    this.#firewallTask.runAfter(INTERVAL);
    this.#fileTask.runNow();
  }

  #update(changes: Partial<ObservedHost>): void {
    this.#facts = { ...this.#facts, ...changes };
    if (!this.#isClosed) this.report(this.#facts);
  }

  /** Scans run one after another, so that an older result never replaces a newer one. */
  #scanListeners(isThorough: boolean): Promise<void> {
    return this.#scan = this.#scan.then(async () => {
      if (this.#isClosed) return;
      const listeners = await guard.runAsync(
        PORT_SCAN,
        () => this.#listeners?.scan(isThorough, bootNow()) ?? ok([]),
      );
      this.#update({ listeners: listeners ?? refuse(BUG) });
    });
  }

  async #readFirewall(): Promise<Millis> {
    const virtualIps = this.#resources.filter(({ agent }) => isIpAddressAgent(agent));
    if (this.#listeners === null || virtualIps.length === 0) {
      this.#update({ firewalls: NOTHING_OBSERVED.firewalls });
      return Infinity;
    }
    const rules = await this.#firewall.read(bootNow());
    if (!rules.ok) {
      this.#update({ firewalls: rules });
      return INTERVAL;
    }
    const interfaces = this.interfaces();
    const known = new Map<string, ClientFirewall>();
    const firewalls = new Map(virtualIps.flatMap((resource) => {
      const { name, subnet } = placesOfVirtualIp(resource, this.self, interfaces)
        .find(({ name }) => name !== null) ?? {};
      if (!name || subnet === undefined) return [];
      const firewall = getOrInsertComputed(
        known,
        `${name} ${subnet}`,
        () => rules.value(name, subnet),
      );
      return [[resource.id, firewall] as const];
    }));
    this.#update({ firewalls: ok(firewalls) });
    return INTERVAL;
  }

  /** Each readiness verification runs this, so it sets no timer. */
  async #testRequirements(isCancelled: () => boolean): Promise<Millis> {
    const absent = await findMissingRequirements(this.requirements(), this.#resources, run);
    const missing = absent.ok
      ? ok([
        ...absent.value,
        ...await this.#drainTrial.run(this.#resources, this.self, absent.value),
      ])
      : absent;
    const isNews = this.#facts.missing !== undefined || !missing.ok || missing.value.length > 0;
    if (isNews && !isCancelled()) this.#update({ missing });
    return Infinity;
  }

  async #hashFiles(isCancelled: () => boolean): Promise<Millis> {
    this.#restedAt = Infinity;
    if (await isTryingFiles()) return RECHECK;
    const [resources, scanRequest] = [this.#resources, this.#scanRequest];
    const isComparing = resources.some(({ compare }) => compare !== undefined);
    const mounts = isComparing ? await clusterMounts(resources, runSlowly) : [];
    const { cost, sites, ...hashed } = await hashComparedFiles(resources, mounts, fileScanner, {
      isLoaded: async ({ id, agent }, seen) =>
        this.#loads.isLoaded(id, seen, ...await readLoadTimes(agent, runSlowly)),
    });
    // A deployment may have begun during the pass.
    if (await isTryingFiles()) return RECHECK;
    if (isCancelled()) return Infinity;
    this.#update({ ...hashed, scanRequest });
    this.#sites.noteScans(sites);
    if (!isComparing) return Infinity;
    if (scanRequest !== this.#scanRequest) return 0;
    const pause = FILE_BACKOFF * cost;
    this.#restedAt = bootNow() + pause;
    return Math.min(MAX_FILE_PAUSE, Math.max(FILE_INTERVAL, pause));
  }
}
