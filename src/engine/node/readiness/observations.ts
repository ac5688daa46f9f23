/**
 * Builds this node's observations from the facts of its host and the observations of its peers.
 *
 * An occupied or closed port, a failing site and a missed deployment become flaws of the node. None
 * excludes it, because a degraded service is better than none.
 */
import { getOrInsertComputed, ok } from "../../../base/mod.ts";
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
  type ClusterConfig,
  type ClusterKey,
  type ClusterNodeState,
  companionsOf,
  type Disk,
  type FirewallVerdict,
  type Instant,
  isStartedAndNotStopping,
  type Millis,
  millisBetween,
  type NodeName,
  type NodeReport,
  type Observations,
  type ResourceId,
  type RuntimeSettingsByKey,
  type ServicePort,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import { isNodeInStandby } from "../../settings/mod.ts";
import type { Effect } from "../effect.ts";
import { absentPathsAmong, describeObsolete, findObsoletePaths } from "./absent_paths.ts";
import { flawsAmong, unequalFilesOf } from "./differences.ts";
import { compareNamed, FileComparison } from "./file_comparison.ts";
import {
  type ComparedFiles,
  type FileMatch,
  NOTHING_OBSERVED,
  type ObservedHost,
} from "./host_facts.ts";
import { type Generations, JoinScans } from "./join_scans.ts";
import { explainOccupiedPort, isWildcard, portsInUse, zoneThatCloses } from "./ports.ts";
import { comparableAmong, interestIn, packAnswers, withoutCheckedPage } from "./sites.ts";

const MAX_PORTS = 64;
const MAX_GAPS = 8;
const MAX_GAP_LENGTH = 400;
/** A service that has run this long without a port no longer needs its former ports. */
const FORGET_AFTER: Millis = 60_000;

const NO_OBSERVATIONS: Observations = { ports: [], firewall: [], files: [], gaps: [] };

type Resources = NodeReport["resources"];

type Comparison = Pick<ClusterNodeState, "differences" | "unequalFiles">;

interface Context {
  readonly config: ClusterConfig;
  readonly key: ClusterKey;
  /** Returns the resources that must not run on this node. It is slow. */
  readonly excluded: () => ReadonlySet<ResourceId>;
}

interface VirtualIp {
  readonly id: ResourceId;
  readonly addresses: readonly string[];
}

export class ObservationTracker {
  #host: ObservedHost = NOTHING_OBSERVED;
  #report: Observations | undefined;
  #occupied: ReadonlyMap<ResourceId, string> = new Map();
  /** The last known ports of each resource. They outlive the node that reported them. */
  readonly #needed = new Map<ResourceId, { ports: readonly ServicePort[]; at: Instant }>();
  /** The resources that have listened on this node since the daemon started. */
  readonly #served = new Set<ResourceId>();
  readonly #files = new FileComparison();
  readonly #namedFiles = new FileComparison();
  /** The resources whose sites this node compares, and the inputs from which that follows. */
  #comparable: { ids: readonly ResourceId[]; config?: ClusterConfig; version?: number } = {
    ids: [],
  };
  #interest: { readonly inputs: readonly unknown[]; readonly text: string } = {
    inputs: [],
    text: "[]",
  };
  readonly #joinScans = new JoinScans();
  readonly #virtualIps = new Map<ResourceId, readonly VirtualIp[]>();
  readonly #seen = new Map<NodeName, Observations | undefined>();
  /** The part of each peer's observations that outlives its report. */
  readonly #lasting = new Map<NodeName, Observations>();
  #config: ClusterConfig | null = null;
  #key: ClusterKey | null = null;
  #hasNews = false;
  #compared: {
    readonly config: ClusterConfig;
    readonly generations: string;
    readonly all: ReadonlyMap<NodeName, Observations>;
    readonly results: ReadonlyMap<NodeName, Comparison>;
  } | null = null;

  constructor(
    private readonly self: NodeName,
    private generation: number,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly executor: Executor,
  ) {}

  begin(generation: number): void {
    this.generation = generation;
  }

  /** Undefined until the node has observations. The object changes only with its content. */
  get report(): Observations | undefined {
    return this.#report;
  }

  /** In the order of the configuration. A node that has left keeps only its open ports and disks. */
  all({ nodes }: ClusterConfig): ReadonlyMap<NodeName, Observations> {
    return new Map(nodes.flatMap(({ name }) => {
      const found = this.#of(name);
      return found === undefined ? [] : [[name, found] as const];
    }));
  }

  disksOf(node: NodeName): readonly Disk[] | undefined {
    return this.#of(node)?.disks;
  }

  #of(node: NodeName): Observations | undefined {
    if (node === this.self) return this.#report;
    return this.#peerReport(node)?.observations ?? this.#lasting.get(node);
  }

  /** Every step asks, so the result lasts until an observation changes. */
  comparisons(config: ClusterConfig): ReadonlyMap<NodeName, Comparison> {
    const [all, last] = [this.all(config), this.#compared];
    const online = new Map([...this.#onlinePeers(), [this.self, this.generation]]);
    const generations = [...online].join();
    const isCurrent = last?.config === config && last.generations === generations &&
      all.size === last.all.size &&
      [...all].every(([name, one]) => one === last.all.get(name));
    if (isCurrent) return last.results;
    const results = new Map(config.nodes.map(({ name }): [NodeName, Comparison] => {
      const differences = flawsAmong(name, all);
      const unequalFiles = config.autoFailback
        ? unequalFilesOf(name, online.get(name), all, config)
        : [];
      return [name, {
        ...differences.length > 0 && { differences },
        ...unequalFiles.length > 0 && { unequalFiles },
      }];
    }));
    this.#compared = { config, generations, all, results };
    return results;
  }

  /** Returns the result for each online peer that can be compared. */
  compareFiles(own: ComparedFiles): ReadonlyMap<NodeName, FileMatch> {
    return new Map(
      this.membership.names.filter((node) => node !== this.self).flatMap((node) => {
        const { files = [], namedFiles = [] } = this.#peerReport(node)?.observations ?? {};
        const isEqual = this.#files.equals(own, files);
        const equalNamed = own.named ? this.#namedFiles.equalPaths(own.named, namedFiles) : [];
        return isEqual === undefined ? [] : [[node, { isEqual, equalNamed }] as const];
      }),
    );
  }

  noteHost(host: ObservedHost): void {
    this.#host = host;
    this.#hasNews = true;
  }

  notePeer(report: NodeReport | null): void {
    if (report === null || this.#seen.get(report.node) === report.observations) return;
    this.#seen.set(report.node, report.observations);
    const firewall = report.observations?.firewall.filter(({ closedIn }) => closedIn === null);
    const disks = report.observations?.disks;
    if (firewall) this.#lasting.set(report.node, { ...NO_OBSERVATIONS, firewall, disks });
    this.#hasNews = true;
  }

  /** Requests a file scan if a peer has joined or ended its standby. It must precede `settle`. */
  noteJoins(config: ClusterConfig, settings: RuntimeSettingsByKey): readonly Effect[] {
    const last = this.#joinScans.request;
    const peers = (failbackComparesFiles(config) ? [...this.#onlinePeers()] : [])
      .filter(([node]) => !isNodeInStandby(settings, node));
    if (this.#joinScans.update(new Map(peers))) this.#hasNews = true;
    const { request } = this.#joinScans;
    return request === last ? [] : [{ kind: "scanFiles", request }];
  }

  /** Follows the starts and stops of the servers. It must precede `settle`. */
  noteServers(config: ClusterConfig, now: Instant): void {
    const [{ version }, last] = [this.executor, this.#comparable];
    if (version === last.version && config === last.config) return;
    const ids = comparableAmong(config, () => this.executor.changesSince(0, now).resources);
    const isSame = ids.join() === last.ids.join();
    this.#comparable = { ids: isSame ? last.ids : ids, config, version };
    this.#hasNews ||= !isSame;
  }

  /** Tells the daemon which sites to request, if that has changed. It must follow `settle`. */
  watchSites(): readonly Effect[] {
    const { ids } = this.#comparable;
    const peers = ids.length === 0 ? [] : this.membership.onlinePeers
      .flatMap((node) => this.#peerReport(node)?.observations ?? []);
    const [inputs, last] = [[ids, this.#report, ...peers], this.#interest];
    if (
      inputs.length === last.inputs.length && inputs.every((one, at) => one === last.inputs[at])
    ) {
      return [];
    }
    const entries = ids.map((id) => [id, interestIn(id, this.#report, peers)] as const);
    this.#interest = { inputs, text: JSON.stringify(entries) };
    return this.#interest.text === last.text
      ? []
      : [{ kind: "watchSites", interest: new Map(entries) }];
  }

  /**
   * Updates the observations. Returns the reason for each resource whose port is occupied, or null
   * if nothing was to be updated. It needs no timer, because the daemon repeats the host's facts.
   */
  settle(context: Context, now: Instant): ReadonlyMap<ResourceId, string> | null {
    const { config, key } = context;
    if (this.#host === NOTHING_OBSERVED) return null;
    if (!this.#hasNews && config === this.#config && key === this.#key) return null;
    if (config !== this.#config) this.#configure(config);
    [this.#hasNews, this.#key] = [false, key];
    let excluded: ReadonlySet<ResourceId> | undefined;
    const mayRun = (id: ResourceId): boolean => !(excluded ??= context.excluded()).has(id);
    const { resources } = this.executor.changesSince(0, now);
    const peers = this.membership.names.filter((node) => node !== this.self)
      .flatMap((node) => this.#peerReport(node) ?? []);
    const { listeners, firewalls, files, fileGaps, disks, missing = ok([]) } = this.#host;
    const ports = portsInUse(listeners.ok ? listeners.value : [], (id) => isStarted(resources, id));
    for (const { resource } of ports) this.#served.add(resource);
    this.#learnPorts(config, ports.slice(0, MAX_PORTS), resources, peers, now);
    const firewall = this.#judgeFirewall(config)
      .filter(({ resource, closedIn }) => closedIn === null || mayRun(resource));
    const { files: namedFiles, unlisted } = this.#namedFiles.update(
      files.flatMap(({ resource, named }) => named && mayRun(resource) ? named : []),
      peers.flatMap(({ observations }) => observations?.namedFiles ?? []),
      key,
      now,
    );
    const compared = this.#files.update(
      files.filter(({ resource }) => mayRun(resource)),
      peers.flatMap(({ observations }) => observations?.files ?? []),
      key,
      now,
      (peer) => {
        const theirs = peers.find(({ observations }) => observations?.files.includes(peer));
        return compareNamed(peer.resource, namedFiles, theirs?.observations?.namedFiles) === "same";
      },
    );
    const widePrefixes = (this.#host.widePrefixes ?? []).filter(({ resource }) => mayRun(resource));
    const absentPaths = absentPathsAmong(missing.ok ? missing.value : []);
    const obsoletePaths = findObsoletePaths(
      config,
      (node) =>
        node === this.self ? absentPaths : this.#peerReport(node)?.observations?.absentPaths,
    );
    const { obsolete = [], needed = [] } = Object.groupBy(
      (missing.ok ? missing.value : [])
        .filter(({ resource }) => resource === undefined || mayRun(resource)),
      ({ comparedPath = "" }) => obsoletePaths.has(comparedPath) ? "obsolete" : "needed",
    );
    const comparable = new Set(this.#comparable.ids);
    const sites = (this.#host.sites ?? []).filter(({ resource, answers }) =>
      comparable.has(resource) && (answers.every(([, one]) => !one?.fault) || mayRun(resource))
    ).map((list) => withoutCheckedPage(list, resources));
    const routes = (this.#host.routes ?? []).slice(0, MAX_PORTS)
      .filter(({ resource, isPresent }) => isPresent || mayRun(resource));
    const isTruncated = Math.max(ports.length, firewall.length) > MAX_PORTS;
    this.#publish({
      ports: ports.slice(0, MAX_PORTS),
      firewall: firewall.slice(0, MAX_PORTS),
      files: compared.files,
      ...namedFiles.length > 0 && { namedFiles },
      ...failbackComparesFiles(config) &&
        { scannedAfter: this.#joinScans.before(this.#host.scanRequest ?? 0) },
      ...widePrefixes.length > 0 && { widePrefixes: widePrefixes.slice(0, MAX_GAPS) },
      ...absentPaths.length > 0 && { absentPaths },
      ...packAnswers(sites),
      ...routes.length > 0 && { routes },
      ...disks && { disks },
      missing: needed.map(({ message }) => message),
      gaps: [
        ...listeners.ok ? [] : [`the ports: ${listeners.problem}`],
        ...firewalls.ok ? [] : [`the firewall: ${firewalls.problem}`],
        ...isTruncated ? [`more than ${MAX_PORTS} ports`] : [],
        ...missing.ok ? [] : [`the required files: ${missing.problem}`],
        ...fileGaps,
        ...compared.gaps,
        ...unlisted.map((id) => `all files of ${id}: too many differ outside compare`),
        ...describeObsolete(obsolete),
      ],
    });
    return this.#occupied = this.#findOccupied(resources);
  }

  /**
   * Withdraws the observations after `settle` has thrown, and returns that no port is occupied. Only
   * new facts of the host end this. If a peer's report did, two nodes that fail on each other's
   * observations would withdraw and publish them in a tight loop.
   */
  withdraw(): ReadonlyMap<ResourceId, string> {
    // The disks keep the planner from a second mount, so they stay.
    const { disks } = this.#host;
    this.#host = NOTHING_OBSERVED;
    const gaps = ["ports and files: an internal error occurred"];
    this.#publish({ ...NO_OBSERVATIONS, ...disks && { disks }, gaps });
    return this.#occupied = new Map();
  }

  #onlinePeers(): Generations {
    return new Map(
      this.membership.names.filter((node) => node !== this.self).flatMap((node) => {
        const peer = this.membership.peer(node);
        return peer.kind === "alive" ? [[node, peer.generation] as const] : [];
      }),
    );
  }

  #peerReport(node: NodeName): NodeReport | null {
    const peer = this.membership.peer(node);
    return this.reports.latestOf(node, peer);
  }

  /** Forgets the ports of a resource that was removed or now runs another unit. */
  #configure(config: ClusterConfig): void {
    const agentIn = (one: ClusterConfig | null, id: ResourceId): string | undefined =>
      JSON.stringify(one?.resources.find((resource) => resource.id === id)?.agent);
    for (const id of this.#needed.keys()) {
      if (agentIn(config, id) === agentIn(this.#config, id)) continue;
      this.#needed.delete(id);
      this.#served.delete(id);
    }
    this.#config = config;
    this.#virtualIps.clear();
  }

  #learnPorts(
    config: ClusterConfig,
    own: readonly ServicePort[],
    resources: Resources,
    peers: readonly NodeReport[],
    now: Instant,
  ): void {
    const all = [...own, ...peers.flatMap(({ observations }) => observations?.ports ?? [])];
    const current = Map.groupBy(all, ({ resource }) => resource);
    const states = [resources, ...peers.map((peer) => peer.resources)];
    for (const { id } of config.resources) {
      const ports = current.get(id);
      const known = this.#needed.get(id);
      if (ports !== undefined) this.#needed.set(id, { ports, at: now });
      else if (known === undefined) continue;
      else if (!states.some((state) => isStarted(state, id))) known.at = now;
      else if (millisBetween(known.at, now) > FORGET_AFTER) this.#needed.delete(id);
    }
  }

  /** Judges each port that clients reach through a virtual IP that accompanies its resource. */
  #judgeFirewall(config: ClusterConfig): readonly FirewallVerdict[] {
    const { firewalls } = this.#host;
    if (!firewalls.ok || firewalls.value.size === 0) return [];
    const verdicts = new Map<string, FirewallVerdict>();
    for (const { id: resource } of config.resources) {
      for (const { protocol, port, address } of this.#needed.get(resource)?.ports ?? []) {
        if (verdicts.size > MAX_PORTS) break;
        const inFront = getOrInsertComputed(
          this.#virtualIps,
          resource,
          () => colocatedVirtualIps(resource, config),
        ).filter(({ addresses }) => isWildcard(address) || addresses.includes(address))
          .flatMap(({ id }) => firewalls.value.get(id) ?? []);
        const closedIn = zoneThatCloses({ protocol, port }, inFront, this.#served.has(resource));
        const name = `${resource} ${port}/${protocol}`;
        if (closedIn === undefined || verdicts.get(name)?.closedIn === null) continue;
        verdicts.set(name, { resource, protocol, port, closedIn });
      }
    }
    return [...verdicts.values()];
  }

  /** An operation in progress neither raises the problem nor ends it, because it may still fail. */
  #findOccupied(resources: Resources): ReadonlyMap<ResourceId, string> {
    const { listeners } = this.#host;
    return new Map([...this.#needed].flatMap(([id, { ports }]) => {
      const { state, busy } = resources[id] ?? {};
      const isIdle = state === "stopped" && busy !== "start" && busy !== "stop";
      const counts = isIdle || (state !== "started" && this.#occupied.has(id));
      const reason = counts && listeners.ok ? explainOccupiedPort(ports, listeners.value) : null;
      return reason === null ? [] : [[id, truncateWithEllipsis(reason, MAX_GAP_LENGTH)] as const];
    }));
  }

  #publish({ gaps, missing = [], ...rest }: Observations): void {
    const next = {
      ...rest,
      ...missing.length > 0 && { missing: shortened(missing) },
      gaps: shortened(gaps),
    };
    const isSame = JSON.stringify(next) === JSON.stringify(this.#report ?? NO_OBSERVATIONS);
    if (!isSame) this.#report = next;
  }
}

const failbackComparesFiles = ({ autoFailback, resources }: ClusterConfig): boolean =>
  autoFailback && resources.some(({ compare }) => compare !== undefined);

const shortened = (texts: readonly string[]): readonly string[] => [
  ...texts.slice(0, MAX_GAPS).map((text) => truncateWithEllipsis(text, MAX_GAP_LENGTH)),
  ...texts.length > MAX_GAPS ? [`${texts.length - MAX_GAPS} more items`] : [],
];

function isStarted(resources: Resources, id: ResourceId): boolean {
  const report = resources[id];
  return report !== undefined && isStartedAndNotStopping(report);
}

/** Returns the virtual IPs that a group or a colocation ties to the resource. It is slow. */
export function colocatedVirtualIps(
  resource: ResourceId,
  config: ClusterConfig,
): readonly VirtualIp[] {
  const tied = companionsOf(config, [resource]);
  return config.resources.filter(({ id }) => tied.has(id)).map((one, index) => ({
    id: one.id,
    addresses: ipAddressesAddedByResource(one, index).map(({ address }) => address),
  })).filter(({ addresses }) => addresses.length > 0);
}
